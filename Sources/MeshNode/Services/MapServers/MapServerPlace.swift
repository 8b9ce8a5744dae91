import Configuration
import Control
import EventLoop
import GameFiles
import GameLogs
import Glibc
import KeyStore
import RathenaProtocol

/// Where the map-servers of this host have their programs and files. All paths are whole and without links, because a
/// map-server works in another folder than the node, and takes `//` in a configuration for the begin of a comment.
struct MapServerPlace: Sendable {
  static let program = "map-server"
  /// A line of a configuration is read up to 1,023 bytes; there has to be room for names behind it.
  static let pathLimit = 900

  /// What the operator has there.
  struct Installation: Sendable {
    /// rAthena's root.
    let root: String
    /// Relative to it, or whole.
    let interConfiguration: String

    var programPath: String { "\(root)/\(MapServerPlace.program)" }
  }

  private let settings: Settings.Supervisor
  /// Ours, in the node's data folder.
  let folder: String
  let charLinkPort: UInt16

  init(_ settings: Settings.Supervisor, dataFolder: String, charLinkPort: UInt16) throws(Fault) {
    self.settings = settings
    try PrivateFile.makeFolder(dataFolder + "/map-servers")
    folder = try MapServerPlace.whole(dataFolder + "/map-servers", "node.data_dir")
    self.charLinkPort = charLinkPort
  }

  var template: TemplatePlace { TemplatePlace(in: folder) }
  var spool: LogSpool { LogSpool(in: folder) }
  var hasPrivateDatabase: Bool { settings.databasePort != 0 }

  /// Looked at for each start: a host without a tree is still a voter, a door and a holder of copies, and takes up
  /// map-servers when somebody has brought one.
  func installation(deployed: String?) throws(Fault) -> Installation {
    let root = deployed ?? settings.rathenaDirectory
    guard PrivateFile.exists(root) else {
      throw Fault(
        .mapServerRefused, ["reason": "there is no folder \(root)"], at: root,
        notes: [
          "Bring the mesh's revision of rAthena there and build it: git clone https://github.com/rathena/rathena \(root)"
            + " && cd \(root) && git checkout REVISION && ./configure && make server. The path stands in the setting"
            + " supervisor.rathena_dir."
        ])
    }
    return Installation(
      root: try MapServerPlace.whole(root, "supervisor.rathena_dir"),
      interConfiguration: settings.interConfiguration.isEmpty
        ? "conf/inter_athena.conf" : try MapServerPlace.whole(settings.interConfiguration, "supervisor.inter_config"))
  }

  private var numberPath: String { folder + "/process-number" }

  private static func whole(_ path: String, _ setting: String) throws(Fault) -> String {
    let whole: String
    do { whole = try Paths.resolved(path) } catch {
      throw Fault(
        .mapServerRefused, ["reason": "\(path): \(error)"], at: path,
        notes: ["The path stands in the setting \(setting)."])
    }
    let isSafe = whole.utf8.count <= pathLimit && !whole.utf8.contains { $0 < 0x20 } && whole.utf8.last != 0x20
    guard isSafe else {
      throw Fault(
        .mapServerRefused, ["reason": "a map-server cannot be told the path \(whole.printable(limit: 60))"], at: path,
        notes: ["It is too long, or has characters that end a line."])
    }
    return whole
  }

  // MARK: The number of the youngest process

  /// Above that of every process before. The clock is the floor, in milliseconds: the file matters only when the clock was set
  /// back, and a new one begins where a lost one cannot have been.
  func lastProcess(wall: UInt64) throws(Fault) -> ProcessNumber {
    let saved = try PrivateFile.read(numberPath, limit: 64) { UInt64(String(decoding: $0, as: UTF8.self)) }
    return ProcessNumber(max((saved ?? nil) ?? 0, wall / 1_000_000))
  }

  func keep(_ process: ProcessNumber) throws(Fault) {
    try MapServerPlace.write("\(process.rawValue)", to: numberPath, isDurable: true)
  }

  static func write(_ text: String, to path: String, isDurable: Bool = false) throws(Fault) {
    let result = Array(text.utf8).withUnsafeBytes { bytes in
      Result { () throws(Fault) in try PrivateFile.write(path, bytes, replacing: .always, isDurable: isDurable) }
    }
    try result.get()
  }
}
