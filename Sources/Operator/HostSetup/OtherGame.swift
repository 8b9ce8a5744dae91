package import Configuration
package import Control
package import KeyStore
import RathenaTree

/// Another game on this machine. Finding them blocks.
package struct OtherGame {
  /// Nil for an rAthena that is known only by its processes.
  package let node: (folder: NodeFolder, settings: Settings)?
  /// The node's folder, or else the tree.
  package let place: String
  /// Its trees, without links.
  let roots: [String]
  /// Nil unless this machine is its home, or can be.
  package let claims: GameClaims?

  package var shown: String { "the game in \(place.printable())" }
  package var hasFailover: Bool { node?.settings.home.isEnabled ?? false }

  /// The games of `--game`, whether they run or not.
  package static func all(beside own: GameFolder) throws(Fault) -> [OtherGame] {
    try Account.root.run { () throws(Fault) in
      try own.siblings().map { folder throws(Fault) in
        do throws(Fault) {
          return try OtherGame(folder)
        } catch {
          var fault = error
          fault.notes.append("This concerns the other game in \(folder.path.printable()), which must be checked too.")
          throw fault
        }
      }.compactMap(\.self)
    }
  }

  /// Also every other rAthena that runs, unless it does so from `root`.
  package static func all(beside own: GameFolder, root: String?) throws(Fault) -> [OtherGame] {
    let named = try all(beside: own)
    return try Account.root.run {
      var running: [String: [GameServers.Server]] = [:]
      for process in RunningProcess.all() {
        guard let server = GameServers.Server(rawValue: process.name), server != .map, process.isOnThisNetwork,
          let tree = process.directory, tree != root, !named.contains(where: { $0.roots.contains(tree) })
        else { continue }
        running[tree, default: []] += server == .char ? [.char, .map] : [server]
      }
      // The folder of a server in a container cannot be read. Its ports still show as taken.
      return named
        + running.sorted { $0.key < $1.key }.map { tree, servers in
          OtherGame(node: nil, place: tree, roots: [tree], claims: try? GameClaims(of: tree, servers: servers))
        }
    }
  }

  /// Whether it has or may open one of these TCP ports.
  func uses(_ ports: ClosedRange<Int>) -> Bool {
    var used = (claims?.ports ?? []).map { Int($0.number)...Int($0.number) }
    if let settings = node?.settings {
      used += settings.network.ports.blocks + [settings.supervisor.databasePort...settings.supervisor.databasePort]
      if hasFailover { used.append(settings.home.firstPort...settings.home.firstPort + HomePorts.count - 1) }
    }
    return used.contains { $0.overlaps(ports) }
  }
}

extension OtherGame {
  /// Nil unless a node has been set up or has run there.
  private init?(_ folder: GameFolder) throws(Fault) {
    guard PrivateFile.exists(folder.path + "/"),
      try FolderWalk.names(in: folder.path).contains("setup.conf") || NodeFolder(folder.path).hasStore
    else { return nil }
    place = try PrivateFile.whole(folder.path)
    let (settings, files) = try Account(ownerOf: place).run { () throws(Fault) in
      try NodeSetup.load(directory: folder.path, configuration: nil, options: [], environment: [:]).get()
    }
    node = (files, settings)
    roots = [settings.operatorTree, settings.supervisor.rathenaDirectory].compactMap { try? PrivateFile.whole($0) }
    guard settings.bridge.isEnabled, settings.hasOperatorTree, let root = try? PrivateFile.whole(settings.operatorTree)
    else {
      claims = nil
      return
    }
    claims = try GameClaims(of: root, servers: GameServers(root: root).installed)
  }
}

extension PortRange {
  /// The ports for hosts, players and invitations, and those of the private database and the map-servers.
  var blocks: [ClosedRange<Int>] { [Int(first)...Int(first) + 2, Int(first) + 10_000...Int(last) + 10_000] }
}
