import Configuration
package import Control
import Glibc
import KeyStore
import Wire
import WorldData

/// Lines `key: value` of a rAthena configuration, read as its servers do: imports where they stand, later lines win, what is
/// not understood is passed over. (Lists of maps have a reader of their own, `MapList`.)
package struct ServerConfiguration: Sendable {
  /// rAthena has no limits; a file that imports itself has to end somewhere.
  package static let depthLimit = 16
  package static let fileLimit = 256
  package static let sizeLimit = 4 << 20
  /// Of different keys, maps and scripts. A world could not list more.
  package static let keyLimit: Int = TreeListing.fileLimit

  package struct Line: Hashable, Sendable {
    /// In lower case.
    package var key: String
    package var value: String { String(decoding: bytes, as: UTF8.self) }
    /// Relative to the tree, with the line: `conf/char_athena.conf:12`.
    package var place: String { "\(file):\(number)" }
    let bytes: [UInt8]
    let file: String
    let number: Int
    /// Written by `rathena write`.
    let isManaged: Bool

    /// The leading digits, as rAthena reads numbers.
    package var integer: Int { strtol(value, nil, 10) }
    var port: UInt16 { UInt16(truncatingIfNeeded: integer) }
    /// The part of a user name or password that the servers exchange.
    var credential: String { String(decoding: bytes.prefix(LinkPassword.limit), as: UTF8.self) }

    var unprefixedKey: String {
      let prefix = ServerConfiguration.renewalPrefix
      return key.hasPrefix(prefix) ? String(key.dropFirst(prefix.count)) : key
    }
  }

  static let renewalPrefix: String = "renewal-"
  static let yesWords: Set<String> = ["on", "yes", "oui", "ja", "si", "sim"]

  package private(set) var lines: [Line] = []
  /// Imports of files that are not there: stock passes them over.
  package private(set) var missing: [Line] = []
  private(set) var imports: [Line] = []
  /// The first file and every imported file.
  private(set) var files: [String] = []
  /// The number of `lines` that had been read when each file ended, in that order.
  private var ends: [(file: String, count: Int)] = []
  private var keys: Set<String> = []
  /// Encodings and line ends that hide settings from rAthena, one sentence each.
  private(set) var encodingProblems: [String] = []

  /// - Parameter file: relative to `root`, as its imports are. It must be there.
  package init(_ file: String, of root: String, dialect: ConfigurationDialect = .map) throws(Fault) {
    guard try include(file, root, dialect, prefix: "", depth: 0) else {
      let path = TreePath.resolved(file, in: root)
      throw Fault(.cannotRead, ["file": path, "reason": "there is no such file"], at: path)
    }
  }

  /// The inter configuration as the tree's map-server reads it: `renewal-` lines count in a renewal build only.
  package init(inter file: String, of root: String) throws(Fault) {
    try self.init(file, of: root, dialect: .plain)
    guard lines.contains(where: { $0.key != $0.unprefixedKey }), RenewalMode.isRenewal(root) else { return }
    for index in lines.indices { lines[index].key = lines[index].unprefixedKey }
  }

  /// The file for a value of `supervisor.inter_config`, which is relative to the node's working folder.
  static func interFile(_ setting: String) throws(Fault) -> String {
    setting.isEmpty ? "conf/inter_athena.conf" : try PrivateFile.whole(setting)
  }

  /// The scripts that `rathena write --script` has added for this host.
  var managedScripts: [String] { all("npc").filter(\.isManaged).map(\.value) }

  /// The index of the first line that is read after a file of the tree; `nil` if nothing imports the file.
  func end(of path: String, in root: String) -> Int? {
    let absolute = ((try? PrivateFile.whole(root)) ?? root) + "/" + path
    return ends.last { [path, absolute].contains(TreePath.normalized($0.file)) }?.count
  }

  /// What counts of a key: its last line.
  package subscript(key: String) -> Line? { lines.last { $0.key == key } }

  package func all(_ key: String) -> [Line] { lines.filter { $0.key == key } }

  /// A switch, by the words that rAthena takes for yes; everything else (`true` too) is a number, and 0 without digits.
  package func isOn(_ key: String, byDefault isOn: Bool) -> Bool {
    guard let value = self[key]?.value.lowercased() else { return isOn }
    return ServerConfiguration.yesWords.contains(value) || strtol(value, nil, 0) != 0
  }

  /// Of `inter_athena.conf`: databases that a map-server writes into, and that are not on this machine.
  package var databasesElsewhere: [Line] {
    ["map_server_ip", "log_db_ip"].compactMap { self[$0] }.filter { !Reachability.isHere($0.value) }
  }

  /// - Parameter prefix: `renewal-` below a `renewal-import` line.
  private mutating func include(
    _ file: String, _ root: String, _ dialect: ConfigurationDialect, prefix: String, depth: Int
  ) throws(Fault) -> Bool {
    guard depth <= ServerConfiguration.depthLimit, files.count < ServerConfiguration.fileLimit else {
      let path = TreePath.resolved(file, in: root)
      throw Fault(.cannotRead, ["file": path, "reason": "too many files import each other"], at: path)
    }
    files.append(file)
    defer { ends.append((file, lines.count)) }
    guard let bytes = try TreePath.content(file, in: root, limit: ServerConfiguration.sizeLimit) else { return false }
    let pairs = dialect.pairs(in: bytes) { pair in
      keys.insert(pair.key == "map" || pair.key == "npc" ? "\(pair.key):\(pair.text)" : pair.key)
      return keys.count <= ServerConfiguration.keyLimit
    }
    guard keys.count <= ServerConfiguration.keyLimit else {
      let path = TreePath.resolved(file, in: root)
      let reason: String = "the configuration has more than \(ServerConfiguration.keyLimit) settings, maps and scripts"
      throw Fault(.cannotRead, ["file": path, "reason": reason], at: path)
    }
    noteEncoding(of: file, bytes, pairs, dialect)
    let managed = ImportFile.managedLines(in: bytes)
    for pair in pairs {
      var line = Line(
        key: pair.key, bytes: pair.value, file: file, number: pair.line, isManaged: managed.contains(pair.line))
      if !prefix.isEmpty { line.key = prefix + line.unprefixedKey }
      guard (dialect == .plain ? line.unprefixedKey : line.key) == "import" else {
        lines.append(line)
        continue
      }
      imports.append(line)
      let inherited = line.key == "import" ? "" : ServerConfiguration.renewalPrefix
      if try !include(line.value, root, dialect, prefix: inherited, depth: depth + 1) { missing.append(line) }
    }
    return true
  }

  private mutating func noteEncoding(
    of file: String, _ bytes: [UInt8], _ pairs: [ConfigurationDialect.Pair], _ dialect: ConfigurationDialect
  ) {
    if SavedText.hasUTF16Mark(bytes) {
      encodingProblems.append("\(file)  is UTF-16, so all its settings are ignored; save it as UTF-8 without a BOM")
    } else if bytes.hasByteOrderMark, pairs.first?.line == 1, !bytes.withoutByteOrderMark.starts(with: "//".utf8) {
      encodingProblems.append("\(file):1  a byte order mark hides this setting; save the file without a BOM")
    } else if RuleText.offset(of: "\r", in: bytes) != nil, let text = SavedText.normalized(bytes),
      dialect.pairs(in: text).count > pairs.count
    {
      encodingProblems.append("\(file)  CR line ends hide settings; save it with LF or CRLF line ends")
    }
  }
}

/// `127.0.0.1`, `10.0.0.0/8` or `10.0.0.0/255.0.0.0`, as rAthena writes addresses and ranges of them.
package struct IPv4Range: Hashable, Sendable {
  package var address: UInt32
  package var mask: UInt32

  package init(address: UInt32, mask: UInt32) {
    self.address = address
    self.mask = mask
  }

  /// Also `all`.
  package init?(_ text: String) {
    guard text != "all" else {
      self.init(address: 0, mask: 0)
      return
    }
    let parts = text.split(separator: "/", omittingEmptySubsequences: false)
    guard (1...2).contains(parts.count), let address = IPv4Range.number(parts[0]) else { return nil }
    guard parts.count == 2 else {
      self.init(address: address, mask: .max)
      return
    }
    if let bits = UInt32(parts[1]) {
      guard bits <= 32 else { return nil }
      self.init(address: address, mask: bits == 0 ? 0 : UInt32.max << (32 - bits))
    } else {
      guard let mask = IPv4Range.number(parts[1]) else { return nil }
      self.init(address: address, mask: mask)
    }
  }

  /// The value of an `allow` or `deny` line. rAthena ignores text after the numbers, but not after `all`.
  init?(rule text: String) {
    var (rest, numbers) = (Array(text.utf8)[...], [String]())
    // As `scanf` reads: blanks, at most three digits, and then exactly the separator.
    for separator in ".../... ".utf8 {
      rest = rest.drop(while: ConfigurationDialect.isSpace)
      let digits = rest.prefix(3).prefix { (0x30...0x39).contains($0) }
      guard !digits.isEmpty else { break }
      numbers.append(String(decoding: digits, as: UTF8.self))
      rest = rest.dropFirst(digits.count)
      guard rest.popFirst() == separator else { break }
    }
    let mask = numbers.count == 8 ? numbers.suffix(4) : numbers.dropFirst(4).prefix(1)
    let parts = [numbers.prefix(4), mask].filter { !$0.isEmpty }.map { $0.joined(separator: ".") }
    self.init(text == "all" ? text : parts.joined(separator: "/"))
  }

  package func contains(_ other: UInt32) -> Bool { other & mask == address & mask }

  func covers(_ other: IPv4Range) -> Bool { mask & ~other.mask == 0 && contains(other.address) }

  func overlaps(_ other: IPv4Range) -> Bool { (address ^ other.address) & mask & other.mask == 0 }

  /// An IPv4 address in its usual form.
  package static func number(_ text: some StringProtocol) -> UInt32? {
    let parts = text.split(separator: ".", omittingEmptySubsequences: false).map { UInt8($0) }
    guard parts.count == 4, !parts.contains(nil) else { return nil }
    return parts.reduce(0) { $0 << 8 | UInt32($1 ?? 0) }
  }

  static let loopback = IPv4Range(address: 0x7f00_0000, mask: 0xff00_0000)
}
