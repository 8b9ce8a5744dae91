import Configuration
import Control
import Glibc
import KeyStore
import Wire
import WorldData

/// Read access to the sources of an rAthena tree. Paths are relative to its root.
struct SourceTree {
  /// The largest stock source has 1 MB.
  static let fileLimit: Int = 16 << 20

  /// Absolute.
  let root: String

  func has(_ path: String) -> Bool { modified(path) != nil }

  func bytes(_ path: String) -> [UInt8]? {
    guard case .found(let facts, let bytes) = SystemFiles().read("\(root)/\(path)", limit: SourceTree.fileLimit),
      facts.isRegular, bytes.count <= SourceTree.fileLimit
    else { return nil }
    return Array(bytes.withoutByteOrderMark)
  }

  func text(_ path: String) -> String? { bytes(path).map { String(decoding: $0, as: UTF8.self) } }

  /// Unix seconds.
  func modified(_ path: String) -> Double? {
    var status = stat()
    return stat("\(root)/\(path)", &status) == 0
      ? Double(status.st_mtim.tv_sec) + Double(status.st_mtim.tv_nsec) / 1e9 : nil
  }

  /// The folders of the root.
  var folders: [String] { names(in: ".").filter { has($0 + "/.") } }

  /// The paths of what a folder contains.
  func entries(of folder: String) -> [String] { names(in: folder).map { "\(folder)/\($0)" } }

  private func names(in folder: String) -> [String] {
    ((try? Paths.names(in: "\(root)/\(folder)")) ?? []).filter { !$0.hasPrefix(".") }.sorted()
  }

  /// One number for the servers' sources.
  func digest(_ memo: FileMemo) throws(Fault) -> UInt64 {
    let derive: (String, [UInt8]) -> [String] = { _, content in ["\(content.withUnsafeBytes(TreeListing.check))"] }
    let sources = try memo.walk("source", ["src"], of: root, wants: SourceTree.isSource, derive: derive)
    var checks: String = ""
    for source in sources { checks += "\(source.path) \(source.facts[0])\n" }
    return Array(checks.utf8).withUnsafeBytes(TreeListing.check)
  }

  /// Translation units of the map-server that may write to clients.
  func findSenders() throws(Fault) -> [String] {
    var units: [(path: String, content: [UInt8])] = []
    var includedSenders: [String] = []
    func sends(_ content: [UInt8]) -> Bool { SendSite.functions.contains { content.contains(text: $0) } }
    try FolderWalk.read(["src"], of: root, wants: SourceTree.isSource, skipped: { _, _ in }) {
      path, content throws(Fault) in
      if path.hasPrefix("src/map/"), path.hasSuffix(".cpp") {
        units.append((path, content))
      } else if path.hasPrefix("src/map/") || path.hasPrefix("src/custom/"), path != "src/map/clif.hpp", sends(content)
      {
        includedSenders.append(String(PrivateFile.name(of: path)))
      }
    }
    let senders = units.filter { unit in
      sends(unit.content) || includedSenders.contains { unit.content.contains(text: $0) }
    }
    return senders.map(\.path)
  }

  /// A source of `program` (`map` or `char`) that was changed after the program was linked.
  func source(newerThan program: String) throws(Fault) -> String? {
    guard let linked = modified("\(program)-server") else { return nil }
    var found: String?
    func visit(_ path: String) -> Bool {
      guard SourceTree.isSource(path) else { return false }
      let isUsed = program == "map" || !(path.hasSuffix(".inc") || path.hasPrefix(InstalledExtension.folder + "/"))
      if !path.hasSuffix("/"), isUsed, found == nil, modified(path) ?? 0 > linked { found = path }
      return path.hasSuffix("/")
    }
    try FolderWalk.read(
      ["common", "config", "custom", program].map { "src/" + $0 }, of: root, wants: visit, skipped: { _, _ in },
      { _, _ throws(Fault) in })
    return found
  }

  static func isSource(_ path: String) -> Bool {
    path.hasSuffix("/")
      ? !["/obj/", "/obj-gen/", "/CMakeFiles/"].contains(where: path.hasSuffix)
      : [".cpp", ".hpp", ".h", ".inc"].contains(where: path.hasSuffix)
  }
}

extension [UInt8] {
  /// Searches up to the first zero byte.
  func contains(text: String) -> Bool {
    (self + [0]).withUnsafeBytes { bytes in
      bytes.baseAddress.map { strstr($0.assumingMemoryBound(to: CChar.self), text) != nil } ?? false
    }
  }
}
