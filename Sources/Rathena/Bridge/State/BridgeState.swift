import RathenaProtocol
package import Wire

/// What a bridge leaves to the one after it, or to itself after a restart: a `StateEntry` for each key of the reserved
/// shard `@bridge`. Any host may hold a replica, so logins are sealed and answers are authenticated.
package enum BridgeState {
  package static let name: String = "@bridge"
  package static let shard: ShardID = .bridge

  private typealias Prefix = StateEntry.Prefix

  static func write(
    _ entry: StateEntry, _ settings: MultiplexerSettings, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    guard case .login(let account, let known) = entry else { return effects.writes.append(entry.write(settings)) }
    let bridges: [HostID] = [mesh.ownHost] + mesh.otherBridges
    let renewed: [[UInt8]] = known.map { known in bridges.map { key(of: known, for: $0) } } ?? []
    // A host that is no longer a bridge may become one again, and must not find an older login.
    for (key, _) in mesh.entries(of: shard, prefix: Prefix.login.key { $0.u32(account) }) where !renewed.contains(key) {
      effects.writes.append((shard, key, nil))
    }
    if let known { for bridge in bridges { write(known, for: bridge, mesh, &effects) } }
  }

  /// A host that has become a bridge since a player's login has no entry, and would refuse that player's next re-entry.
  static func shareLogins(of multiplexer: Multiplexer, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let bridges = mesh.otherBridges
    guard multiplexer.isActive, !bridges.isEmpty else { return }
    let stored = Set(mesh.entries(of: shard, prefix: Prefix.login.key()).map(\.key))
    for known in multiplexer.scene.sessions.logins.sorted {
      for bridge in bridges where !stored.contains(key(of: known, for: bridge)) {
        write(known, for: bridge, mesh, &effects)
      }
    }
  }

  private static func write(
    _ known: KnownLogin, for bridge: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    let bytes = written(KnownLogin.sizeLimit) { known.write(into: &$0) }
    guard let sealed = mesh.seal(bytes, for: bridge) else { return effects.commands.append(.countLostEntry) }
    effects.writes.append((shard, key(of: known, for: bridge), sealed))
  }

  private static func key(of known: KnownLogin, for bridge: HostID) -> [UInt8] {
    Prefix.login.key { $0.u32(known.player.key.account) } + written(8) { $0.hostID(bridge) }
  }

  /// The inputs that give a multiplexer the state of the previous bridge.
  ///
  /// A `backup` takes the place of that state, except for quarantines and acknowledgements, which are about hosts.
  static func restore(
    from mesh: any MeshView, recent: RecentWrites, backup: SavedGame?, _ settings: MultiplexerSettings,
    _ effects: inout RathenaEffects
  ) -> [MultiplexerInput] {
    var (inputs, logins, rows): ([MultiplexerInput], [KnownLogin], [PresenceRow]) = ([], [], [])
    let own: [UInt8] = written(8) { $0.hostID(mesh.ownHost) }
    for (key, value) in recent.repair(mesh.entries(of: shard, prefix: []), &effects) {
      func has(_ prefix: Prefix) -> Bool { key.starts(with: prefix.rawValue.utf8) }
      if backup != nil, !has(.quarantine), !has(.taken) {
        effects.writes.append((shard, key, nil))
      } else if has(.login) {
        guard key.suffix(own.count).elementsEqual(own) else { continue }
        let known: KnownLogin? = mesh.unseal(value)?.withUnsafeBytes {
          var reader = Reader($0)
          return try? KnownLogin(from: &reader)
        }
        if let known { logins.append(known) } else { effects.commands.append(.countLostEntry) }
      } else if has(.answer) {
        if let input = restore(answer: value, at: key, settings, &effects) { inputs.append(input) }
      } else if let entry = StateEntry(key: key, value: value) {
        if case .player(_, let row?) = entry { rows.append(row) } else { inputs.append(.inherit(entry)) }
      } else {
        effects.commands.append(.countLostEntry)
      }
    }
    let answers: [StateEntry?] = backup?.answers.map { .answer(number: $0.number, $0) } ?? []
    // A restored game starts anew.
    let variables: [SavedGame.Variable] = backup?.variables.filter { $0.key != GameStart.nodesKey } ?? []
    let adopted: [StateEntry?] = answers + variables.map { VariableEntry($0).map(StateEntry.variable) }
    for entry in adopted {
      if let entry { effects.writes.append(entry.write(settings)) } else { effects.commands.append(.countLostEntry) }
    }
    return inputs + [.restoreLogins(logins), .restore(rows)] + adopted.compactMap { $0.map(MultiplexerInput.inherit) }
  }

  /// Stores the answer again if this bridge's secrets differ from its writer's.
  private static func restore(
    answer value: [UInt8], at key: [UInt8], _ settings: MultiplexerSettings, _ effects: inout RathenaEffects
  ) -> MultiplexerInput? {
    if let kept = KeptAnswer(stored: value, secret: settings.password, hostSecret: settings.hostSecret) {
      let entry: StateEntry = .answer(number: kept.number, kept)
      if entry.write(settings).value != value { effects.writes.append(entry.write(settings)) }
      return .inherit(entry)
    }
    effects.commands.append(.countLostEntry)
    guard let claim = KeptAnswer(unverified: value), Prefix.answer.key({ $0.u64(claim.number) }) == key else {
      return nil
    }
    return .unverifiedAnswer(number: claim.number, character: claim.player.character)
  }
}
