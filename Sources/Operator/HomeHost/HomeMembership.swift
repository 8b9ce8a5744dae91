package import Configuration
package import Control
import Glibc
package import HostSetup
import KeyStore
import RathenaTree
package import Wire

/// Changes a node's settings when its host becomes a home host, or stops being one. The node must restart afterwards.
package enum HomeMembership {
  /// Each host has its own value of these.
  private static let ownKeys: [String] = [
    "bridge.enable", "bridge.char_door", "bridge.passwd_file", "bridge.time_zone", "bridge.log_config",
    "bridge.database", "bridge.proxy", "home.rathena_dir",
  ]

  /// Home's settings that the other two hosts need, for a charter.
  package static func sharedSettings(_ settings: Settings) -> [String] {
    // Status tables in the game's database need no password on those hosts, because the tree has an account.
    let followsGame: Bool = (try? GameDatabase.login(for: settings.bridge.database, in: settings.servedTree)) != nil
    let common: [String] = followsGame ? ["bridge.database", "bridge.database_user"] : []
    return Schema.settings.compactMap { setting in
      let (key, value) = (String(setting.path.trimmingPrefix("p2p_settings.")), setting.text(in: settings))
      guard HomeCharter.sections.contains(where: key.hasPrefix),
        common.contains(key) || !ownKeys.contains(where: key.hasPrefix),
        value != setting.text(in: Settings()), !settings.sharedPaths.contains(setting.path)
      else { return nil }
      // Another machine does not have this address.
      let door = key == "bridge.map_door" ? settings.bridge.mapDoor.map { "\"0.0.0.0:\($0.port)\"" } : nil
      return "\(key)=\(door ?? value)"
    }
  }

  /// Stores a charter on a host that is no home host yet, or returns the obstacle. It blocks.
  ///
  /// A database of another charter lacks what other hosts have confirmed since, so it must not vote.
  package static func accept(_ charter: HomeCharter, into folder: HomeFolder, peers: [Endpoint]) -> String? {
    guard (try? folder.charter())?.stamp != charter.stamp else { return nil }
    if let obstacle = charDoorObstacle(port: charter.charPort, peers: peers) { return obstacle }
    do throws(Fault) {
      close(folder.lock())
      try folder.setDatabaseAside()
      try folder.store(charter)
      return nil
    } catch {
      return "reports: " + error.sentence
    }
  }

  /// Why the other games of this machine keep it from becoming a home host. It blocks.
  package static func obstacles(beside directory: String) -> [String] {
    do throws(Fault) {
      return try OtherGame.all(beside: GameFolder(directory)).filter { $0.claims != nil || $0.hasFailover }
        .map { "is a home of \($0.shown), whose ports this game may need" }
    } catch {
      return ["cannot check its other games: " + error.sentence]
    }
  }

  /// Why this host's char door could not listen.
  private static func charDoorObstacle(port: UInt16, peers: [Endpoint]) -> String? {
    guard let address = ThisMachine.outgoingAddress(peers: peers)?.addressText else { return "has no IPv4 address" }
    let isTaken = [address, "127.0.0.1"].contains { Reachability.failure(host: $0, port: port) == nil }
    return isTaken ? "has another program on the char-server's port \(port)" : nil
  }

  /// - Parameter directory: the node's folder, as an absolute path.
  package static func join(
    _ charter: HomeCharter, in directory: String, _ settings: Settings, _ file: NodeConfigurationFile, peers: [Endpoint]
  ) throws(Fault) {
    let folder = HomeFolder(dataFolder: try PrivateFile.whole(settings.node.dataDirectory))
    guard let own = ThisMachine.outgoingAddress(peers: peers)?.addressText ?? settings.bridge.charDoor?.host else {
      throw Fault(.failoverBlocked, ["reason": "this machine has no IPv4 address"])
    }
    // Home's char-server has left 127.0.0.1 if its door is on all addresses.
    let isEverywhere = charter.settings.contains { $0.hasPrefix("bridge.char_server=") && $0.contains("127.0.0.2:") }
    let address = settings.bridge.charDoor?.host ?? (isEverywhere ? HostAndPort.everywhere(port: 0).host : own)
    try PrivateFile.replace(folder.linkPasswordFile, with: Array((charter.linkPassword + "\n").utf8))
    var file = file
    for key in sharedSettings(settings) { file.remove(String(key.prefix { $0 != "=" })) }
    file.keep(options: charter.settings)
    file.set("bridge.enable", "yes")
    file.set("bridge.char_door", text: "\(address):\(charter.charPort)")
    file.set("bridge.passwd_file", text: folder.linkPasswordFile)
    if !settings.home.isEnabled { file.set("home.rathena_dir", text: HomeFolder.copiedTree(inNodeFolder: directory)) }
    try folder.store(charter)
    try file.write()
  }

  /// The charter and the database stay, because home may still ask this host to replicate.
  package static func leave(_ settings: Settings, _ file: NodeConfigurationFile) throws(Fault) {
    var file = file
    for section in HomeCharter.homeSections { file.remove(section) }
    try file.write()
    unlink(HomeFolder(dataFolder: settings.node.dataDirectory).linkPasswordFile)
  }
}
