import Control
import KeyStore
import RathenaProtocol

/// Where a host keeps home's settings, for itself and for the servers that it starts. All methods block.
enum HomeFiles {
  private static func path(_ dataFolder: String) -> String { dataFolder + "/home-settings" }

  /// Nil for a damaged file too: the serving bridge sends the content again.
  static func load(from dataFolder: String) -> HomeSettings? {
    try? PrivateFile.read(path(dataFolder), limit: CharLinkMessage.requestLimit) { try? HomeSettings($0) } ?? nil
  }

  static func store(_ settings: HomeSettings, in dataFolder: String) throws(Fault) {
    try PrivateFile.replace(path(dataFolder), with: settings.bytes)
  }

  /// The environment entry that gives a server this zone. A zone file is written to `folder`, which the server may read.
  static func variable(for zone: GameTimeZone, in folder: String) throws(Fault) -> String {
    guard let file = zone.file else { return "TZ=\(zone.rule)" }
    let path = try PrivateFile.whole(folder) + "/time-zone"
    try PrivateFile.replace(path, with: file)
    return "TZ=:\(path)"
  }
}
