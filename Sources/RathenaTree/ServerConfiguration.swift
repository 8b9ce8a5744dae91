import Configuration
package import Control
import KeyStore

/// Lines `key: value` of a rAthena configuration, read as its servers do: imports where they stand, later lines win, what is
/// not understood is passed over. (Lists of maps have a reader of their own, `MapList`.)
package struct ServerConfiguration: Sendable {
  /// rAthena has no limits; a file that imports itself has to end somewhere.
  package static let depthLimit = 16
  package static let fileLimit = 64
  package static let sizeLimit = 4 << 20

  package struct Line: Hashable, Sendable {
    /// In lower case.
    package var key: String
    package var value: String
    /// Relative to the tree, with the line: `conf/char_athena.conf:12`.
    package var place: String
  }

  /// `inter_athena.conf` may have `//` in a value, a password for instance.
  package enum Comments: Sendable { case anywhere, atTheStart }

  package private(set) var lines: [Line] = []
  /// Imports of files that are not there: stock passes them over.
  package private(set) var missing: [Line] = []
  private var files = 0

  /// - Parameter file: relative to `root`, as its imports are. It must be there.
  package init(_ file: String, of root: String, comments: Comments = .anywhere) throws(Fault) {
    guard try include(file, root, comments, depth: 0) else {
      throw Fault(.cannotRead, ["file": "\(root)/\(file)", "reason": "there is no such file"], at: "\(root)/\(file)")
    }
  }

  /// What counts of a key: its last line.
  package subscript(key: String) -> Line? { lines.last { $0.key == key } }

  package func all(_ key: String) -> [Line] { lines.filter { $0.key == key } }

  /// A switch, by the words that rAthena takes for yes; everything else (`true` too) is a number, and 0 without digits.
  func isOn(_ key: String, byDefault isOn: Bool) -> Bool {
    guard let value = self[key]?.value.lowercased() else { return isOn }
    return ["on", "yes", "oui", "ja", "si", "sim"].contains(value) || (Int(value.prefix { $0.isNumber }) ?? 0) != 0
  }

  /// Of `inter_athena.conf`: databases that a map-server writes into, and that are not on this machine.
  package var databasesElsewhere: [Line] {
    ["map_server_ip", "log_db_ip"].compactMap { self[$0] }.filter { !Reachability.isHere($0.value) }
  }

  private mutating func include(
    _ file: String, _ root: String, _ comments: Comments, depth: Int
  ) throws(Fault) -> Bool {
    let path = file.hasPrefix("/") ? file : "\(root)/\(file)"
    guard depth <= ServerConfiguration.depthLimit, files < ServerConfiguration.fileLimit else {
      throw Fault(.cannotRead, ["file": path, "reason": "too many files import each other"], at: path)
    }
    files += 1
    let bytes: [UInt8]
    switch SystemFiles().read(path, limit: ServerConfiguration.sizeLimit) {
    case .found(let facts, let content):
      guard facts.isRegular, content.count <= ServerConfiguration.sizeLimit else {
        throw Fault(.cannotRead, ["file": path, "reason": "it is no configuration file"], at: path)
      }
      bytes = content
    case .missing: return false
    case .failed(let reason): throw Fault(.cannotRead, ["file": path, "reason": reason], at: path)
    }
    for (index, text) in bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).enumerated() {
      guard let (key, value) = ServerConfiguration.pair(text, comments) else { continue }
      let line = Line(key: key, value: value, place: "\(file):\(index + 1)")
      guard key == "import" else {
        lines.append(line)
        continue
      }
      if try !include(value, root, comments, depth: depth + 1) { missing.append(line) }
    }
    return true
  }

  private static func pair(_ line: ArraySlice<UInt8>, _ comments: Comments) -> (key: String, value: String)? {
    let text = String(decoding: line, as: UTF8.self).replacing("\r", with: "")
    guard !text.hasPrefix("//") else { return nil }
    let rest = comments == .anywhere ? text.split(separator: "//", maxSplits: 1).first ?? "" : text[...]
    guard let colon = rest.firstIndex(of: ":"), colon > rest.startIndex else { return nil }
    var value = rest[rest.index(after: colon)...].drop { $0 == " " || $0 == "\t" }
    while let last = value.last, last == " " || last == "\t" { value.removeLast() }
    return value.isEmpty ? nil : (rest[..<colon].lowercased(), String(value))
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
