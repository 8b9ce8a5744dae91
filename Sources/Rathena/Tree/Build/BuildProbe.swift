import Configuration
package import Control
import Glibc
import KeyStore
import WorldData

/// Measures an rAthena build with its own compiler and options. Blocks for seconds unless the result is cached.
package struct BuildProbe: Sendable {
  /// Raise it whenever the same sources may give other tables, also after a change to the shipped ones.
  /// Cached measurements outlive an upgrade that keeps it.
  static let revision: UInt8 = 2
  private static let cacheSlots: UInt64 = 64

  /// The compiler's answers. A part is `nil` when it could not be measured.
  struct Measurement: Codable {
    var key: UInt64 = 0
    var layout: LayoutProbe?
    var link: LinkProbe?
    var client: ClientProbe?
    var failures: [String] = []
  }

  private let root: String
  private let cacheFolder: String?
  private let timeLimit: Duration

  package init(root: String, cacheFolder: String? = BuildProbe.userCacheFolder, timeLimit: Duration = .seconds(180)) {
    self.root = root
    self.cacheFolder = cacheFolder
    self.timeLimit = timeLimit
  }

  package static var userCacheFolder: String? {
    [("XDG_CACHE_HOME", ""), ("HOME", "/.cache")].compactMap { (name: String, rest: String) -> String? in
      Environment.variables[name].flatMap { $0.hasPrefix("/") ? "\($0)\(rest)/athena-mesh" : nil }
    }.first
  }

  package static func nodeCacheFolder(in dataFolder: String) -> String { dataFolder + "/build-cache" }

  /// Spares the node its own run of the compiler, which would need 400 MB while the first map-servers load.
  package func measureForNode(dataFolder: String) throws(Fault) {
    _ = try measure()
    let tree = SourceTree(root: try PrivateFile.whole(root))
    guard tree.has("src/common/mmo.hpp") else { return }
    guard let measurement = cached(cacheKey(tree, try tree.digest(.unused), CompileCommand(tree))) else { return }
    BuildProbe(root: root, cacheFolder: BuildProbe.nodeCacheFolder(in: dataFolder)).store(measurement)
  }

  /// - Throws: for unreadable sources and an invalid override file. What the compiler cannot measure is reported in the result.
  package func measure(memo: FileMemo = .unused, isCancelled: @escaping () -> Bool = { false }) throws(Fault)
    -> BuildReport
  {
    let tree = SourceTree(root: try PrivateFile.whole(root))
    let overrides = try LengthOverrides(root: root)
    let command = CompileCommand(tree)
    var measurement = Measurement()
    if tree.has("src/common/mmo.hpp") {
      let digest = try tree.digest(memo)
      let key = cacheKey(tree, digest, command)
      if let cached = cached(key) {
        measurement = cached
      } else {
        measurement = try compile(tree, tree.findSenders(), command, isCancelled)
        measurement.key = key
        if measurement.failures.isEmpty { store(measurement) }
      }
    }
    return try BuildReport(tree, command, measurement, overrides)
  }

  private func compile(
    _ tree: SourceTree, _ senders: [String], _ command: CompileCommand, _ isCancelled: @escaping () -> Bool
  ) -> Measurement {
    var failures: [String] = []
    func attempt<Part>(_ name: String, _ body: () throws(ProbeFailure) -> Part) -> Part? {
      do throws(ProbeFailure) {
        return try body()
      } catch {
        failures.append(
          "\(name) not measured: " + error.reason.replacing(tree.root + "/", with: "").printable(limit: 240))
        return nil
      }
    }
    var result = Measurement()
    let common = attempt("layouts and lengths") { () throws(ProbeFailure) in
      let compiler = try Compiler(command, timeLimit: timeLimit, isCancelled: isCancelled)
      let headers = try LayoutProbe.headers(tree, compiler)
      return (compiler, headers, try LayoutProbe(headers: headers, compiler: compiler))
    }
    if let (compiler, headers, layout) = common {
      result.layout = layout
      result.link = attempt("char-link frames") { () throws(ProbeFailure) in
        try LinkProbe(tree, headers: headers, compiler: compiler)
      }
      result.client = attempt("client packets") { () throws(ProbeFailure) in
        guard tree.has(ClientProbe.mainUnit) else { throw ProbeFailure(reason: "\(ClientProbe.mainUnit) is missing") }
        return try ClientProbe(tree, senders: senders, compiler: compiler)
      }
    }
    result.failures = failures
    return result
  }

  private func cacheKey(_ tree: SourceTree, _ digest: UInt64, _ command: CompileCommand) -> UInt64 {
    var system = utsname()
    uname(&system)
    let options = command.options.map { $0.replacing(tree.root, with: "") }
    let text = "\(BuildProbe.revision) \(LayoutProbe.questions) \(digest) \(command.compiler) \(options)"
    return (Array(text.utf8) + withUnsafeBytes(of: system.machine) { Array($0) }).withUnsafeBytes(TreeListing.check)
  }

  private func cacheFile(_ key: UInt64) -> String? {
    cacheFolder.map { "\($0)/build-\(key % BuildProbe.cacheSlots).json" }
  }

  private func cached(_ key: UInt64) -> Measurement? {
    guard let file = cacheFile(key), case .found(let facts, let bytes) = SystemFiles().read(file, limit: 4 << 20),
      facts.owner == geteuid(), let measurement = JSONLine.decode(Measurement.self, from: bytes), measurement.key == key
    else { return nil }
    return measurement
  }

  /// A cache that cannot be written costs only time.
  private func store(_ measurement: Measurement) {
    guard let file = cacheFile(measurement.key) else { return }
    try? PrivateFile.makeFolder(PrivateFile.folder(of: file))
    JSONLine.encode(measurement).withUnsafeBytes {
      _ = try? PrivateFile.write(file, $0, replacing: .always, isDurable: false)
    }
  }
}
