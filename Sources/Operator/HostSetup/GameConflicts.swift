package import Configuration
package import Control
package import KeyStore
import RathenaTree

/// Finds how a game and the other games of this machine would harm each other. All methods block, and change nothing.
package struct GameConflicts {
  /// The login-server has a slot for each server account below this id.
  private static let serverSlots: Int = 5

  private let others: [OtherGame]
  private let folder: GameFolder
  private let root: String?
  private let command: String

  /// - Parameter root: this game's tree, as an absolute path without links.
  package init(_ folder: GameFolder, root: String?, command: String) throws(Fault) {
    (self.folder, self.root, self.command) = (folder, root, command)
    others = try OtherGame.all(beside: folder, root: root)
  }

  private func conflict(_ reason: String, _ advice: String) -> Fault {
    Fault(.setupBlocked, ["reason": reason, "command": command], notes: [advice])
  }

  /// The games whose players have the same accounts.
  package func sharers(of own: GameClaims) -> [OtherGame] {
    others.filter { $0.claims.map { !$0.databases.isEmpty && own.hasSameAccounts(as: $0) } ?? false }
  }

  /// For a plan that may restart the login-server.
  package func loginSteps(_ own: GameClaims, isShared: Bool) -> [String] {
    isShared
      ? ["Use another game's login-server, at \(own.charServer.loginHost):\(own.charServer.loginPort)"]
      : sharers(of: own).map { "If the login-server restarts, let logins to \($0.shown) wait for up to 10 s" }
  }

  // MARK: The node

  /// What is in the way of starting and stopping this game's home.
  package func ofNode(in directory: String, _ settings: Settings, _ own: GameClaims) -> [Fault] {
    ofFolders(directory: directory, settings) + ofReplacing(settings, by: own) + ofServers(own)
  }

  /// Returns `wanted`, or with `mayChoose` the first free range from there in steps of 1,000.
  package func ports(_ wanted: PortRange, mayChoose: Bool) throws(Fault) -> PortRange {
    func user(of range: PortRange) -> OtherGame? { others.first { range.blocks.contains(where: $0.uses) } }
    let advice = "Choose a range with --set network.port_range=FIRST-LAST. Map-servers use its ports plus 10,000."
    guard mayChoose else {
      guard let other = user(of: wanted) else { return wanted }
      throw conflict("\(other.shown) uses ports of the range \(wanted.first)-\(wanted.last)", advice)
    }
    // Further ranges would meet the first one's map-servers.
    for step: UInt16 in stride(from: 0, to: 10_000, by: 1_000) {
      let range = PortRange(first: wanted.first + step, last: wanted.last + step)
      let isTaken = range.blocks.flatMap { $0.prefix(3) }.contains { ServerPort.isTaken(UInt16($0)) }
      if !isTaken, user(of: range) == nil { return range }
    }
    throw conflict("this machine has no free range of ports", advice)
  }

  /// A tree's backups and map-servers must not get another game's keys, and its deploys must not replace that game's files.
  package func ofFolders(directory: String, _ settings: Settings) -> [Fault] {
    others.compactMap { other -> Fault? in
      guard let theirs = other.node?.settings else { return nil }
      if let root, other.roots.contains(root) {
        return conflict("\(other.shown) uses \(root) already", "Check --game, or give each game a tree of its own.")
      }
      let inner = [directory] + (root.map { [$0] } ?? [])
      if other.roots.contains(where: { tree in inner.contains { $0.hasPrefix(tree + "/") } })
        || root.map({ tree in ([other.place] + other.roots).contains { $0.hasPrefix(tree + "/") } }) == true
      {
        return conflict(
          "this game and \(other.shown) would have files inside each other's tree",
          "Put the trees side by side, and the nodes' folders outside them.")
      }
      guard settings.bridge.database != .sqlite, settings.bridge.database == theirs.bridge.database else { return nil }
      return conflict("\(other.shown) writes the same status tables", "Set another bridge.database.")
    }
  }

  /// A command without the right `--game` would put another game in the place of this node's.
  private func ofReplacing(_ settings: Settings, by own: GameClaims) -> [Fault] {
    guard settings.bridge.isEnabled, let present = try? PrivateFile.whole(settings.operatorTree), present != root,
      let old = try? GameDatabase.all(of: present).first, !own.databases.contains(where: { $0.isSame(as: old) })
    else { return [] }
    return [
      conflict(
        "the node in \(folder.path) runs another game, from \(present)",
        "For a further game, give --game NAME. To replace this one, run `mesh-ctl setup --undo` first.")
    ]
  }

  // MARK: rAthena

  /// What starting the servers and changing the server account's password would harm.
  private func ofServers(_ own: GameClaims) -> [Fault] {
    let ports = own.ports.compactMap { port -> Fault? in
      let user = others.first { other in
        let same = other.claims?.ports.filter { $0.number == port.number } ?? []
        return same.isEmpty ? other.uses(Int(port.number)...Int(port.number)) : same.contains(where: port.overlaps)
      }
      return user.map { conflict("\($0.shown) has the \(port.server)-server's port \(port.number)", port.advice) }
    }
    return ports
      + sharers(of: own).filter { $0.claims?.account.user.lowercased() == own.account.user.lowercased() }.map {
        conflict("\($0.shown) uses the server account `\(own.account.user.printable())`", accountAdvice)
      }
  }

  package func ofDatabases(_ own: GameClaims) -> [Fault] {
    others.flatMap { other -> [Fault] in
      guard let theirs = other.claims else { return [] }
      var faults = own.databases.filter { database in theirs.databases.contains { $0.isSame(as: database) } }.map {
        let keys = $0.users.filter { own.runsLogin || !GameDatabase.loginPrefixes.contains($0) }.map { $0 + "_db" }
        return conflict(
          "\(other.shown) uses the database \($0.name.printable())",
          "Give this game one of its own, as \(keys.joined(separator: ", ")) in conf/import/inter_conf.txt.")
      }
      guard own.usesLoginServer(of: theirs) else { return faults }
      if other.hasFailover {
        faults.append(
          conflict(
            "the login-server of \(other.shown) has failover, and cannot be shared",
            "Give this game its own login-server, or run `home undo` for that game."))
      } else if !own.hasSameAccounts(as: theirs) {
        faults.append(
          conflict(
            "the char-server calls the login-server of \(other.shown), but this tree names another login database",
            "Set login_port in conf/import/char_conf.txt. With --shared-login, copy that game's login_server_ settings."
          ))
      }
      return faults
    }
  }

  private var accountAdvice: String {
    "Add an account with the sex S and a higher id below \(GameConflicts.serverSlots) to the login table. "
      + "Name it as userid and passwd in conf/import/char_conf.txt and map_conf.txt."
  }

  /// These hold also if the login-server's own game is stopped, or on another machine.
  package func requireSharable(_ own: GameClaims) throws(Fault) {
    guard own.logins?.servesOnlyLogins == true else {
      throw conflict(
        "with a shared login-server, the login database must hold none of this game's data",
        "In conf/import/inter_conf.txt, name the other game's database only as login_server_db and ipban_db_db.")
    }
    let accounts = try own.account.all(below: GameConflicts.serverSlots, command: command)
    guard !accounts.dropFirst().contains(where: { $0.lowercased() == own.account.user.lowercased() }) else { return }
    throw conflict(
      "`\(own.account.user.printable())` is not a further server account of the login-server", accountAdvice)
  }

  // MARK: Failover of home

  /// - Parameter moving: the databases that would leave the operator's server.
  package func ofFailover(_ own: GameClaims, moving: [String]) throws(Fault) -> [Fault] {
    let advice = "Failover moves the login-server and the databases between machines, so a game must have its own."
    var reasons = others.filter(\.hasFailover).map { "this machine takes part in the failover of \($0.shown)" }
    for other in others {
      let used = (other.claims?.databases ?? []) + [other.claims?.logins].compactMap(\.self)
      guard let database = used.first(where: { $0.isOnThisMachine && moving.contains($0.name) }) else { continue }
      reasons.append("\(other.shown) uses the database \(database.name.printable()), which would move")
    }
    var faults = reasons.map { Fault(.failoverBlocked, ["reason": $0], notes: [advice]) }
    let accounts = try own.account.all(below: GameConflicts.serverSlots, command: command)
    if accounts.count > 1 {
      let reason = "several games can use the login-server, as \(accounts.joined(separator: ", ").printable())"
      faults.append(
        Fault(.failoverBlocked, ["reason": reason], notes: [advice, "Delete the server accounts that no game uses."]))
    }
    return faults
  }
}
