import RathenaProtocol
import Wire

/// What the bridge knows of the hosts' doors, and of the side from which each player reaches them.
struct BridgeDoors {
  var directory: DoorDirectory = DoorDirectory()
  var spares: SpareDoorOrders = SpareDoorOrders()
  var arrivals: Arrivals = Arrivals()
  /// By account, as this host's char door saw them.
  private var sides: NewestEntries<UInt32, PlayerSide> = NewestEntries(atLeast: Presence.limit)
  private var unprovenChoices: UInt64 = 0
  /// Hosts with players at their doors.
  private var doorHosts: Set<HostID> = []

  /// True if the host had players at its door.
  mutating func linkDown(_ host: HostID) -> Bool {
    directory.linkDown(host)
    spares.linkDown(host)
    return doorHosts.remove(host) != nil
  }

  mutating func stopServing() {
    spares.reset()
    arrivals.stopServing()
    doorHosts = []
  }

  /// True for the door's first player.
  mutating func notePlayer(at host: HostID) -> Bool { doorHosts.insert(host).inserted }

  func tell(_ message: CharLinkMessage.FromBridge, _ effects: inout RathenaEffects) {
    for host in doorHosts.sorted() { effects.send(message, to: host) }
  }

  /// The map door for a client of this host's char door.
  mutating func choose(
    for player: PlayerKey, on map: LinkMapName?, from side: PlayerSide, source: AddressAlias?,
    _ multiplexer: Multiplexer, _ mesh: any MeshView, _ events: inout [BridgeEvent]
  ) -> DoorAddress? {
    sides.set(side, for: player.account)
    arrivals.noteSelection(by: player.account, from: source, mesh)
    let (door, isProven) = door(for: player.account, on: map, multiplexer, mesh)
    if let door, multiplexer.isActive {
      arrivals.noteLogin(of: player, on: map, sentTo: door, at: mesh.now.monotonic)
    }
    if let door, !isProven {
      unprovenChoices += 1
      if unprovenChoices.nonzeroBitCount == 1 { events.append(.unprovenDoor(door.address, count: unprovenChoices)) }
    }
    return door
  }

  /// Must precede these answers. A volunteer's door would otherwise use an alias from its own secret.
  func tellAliases(
    before answers: [DoorAnswer], _ multiplexer: Multiplexer, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    for answer in answers where mesh.host(answer.door.host).trustClass > 0 {
      guard case .route = answer.verdict, let player = multiplexer.scene.sessions.doors[answer.door]?.player else {
        continue
      }
      // The known login outlasts a change of bridges.
      let known: KnownLogin? = multiplexer.scene.sessions.logins[player.key.account]
      let stated: AddressAlias? = known.flatMap { $0.player == player ? $0.alias : nil }
      guard let alias = stated ?? arrivals.source(of: player.key.account) else { continue }
      AliasOrder(session: answer.door.number, alias: alias).bytes.withUnsafeBytes {
        effects.send(.reply(topic: .alias, $0), to: answer.door.host)
      }
    }
  }

  /// Follows the clients that these answers send to another door.
  mutating func note(_ answers: [DoorAnswer], _ multiplexer: Multiplexer, at time: UInt64) {
    for answer in answers {
      guard case .redirect(let address, _) = answer.verdict,
        let player = multiplexer.scene.sessions.doors[answer.door]?.player,
        let host = multiplexer.scene.sessions.changes.target(of: player)
      else { continue }
      arrivals.noteChange(of: player.key.account, to: host, address, at: time)
    }
  }

  /// Puts the address of a door into a 2b06. Only a client whose door cannot read its packets follows that address.
  func redirect(
    _ bytes: UnsafeRawBufferPointer, _ multiplexer: Multiplexer, _ mesh: any MeshView, exposed: inout [MultiplexerInput]
  )
    -> [UInt8]?
  {
    var reader = Reader(bytes)
    guard (try? reader.u16()) == Command.changeServerAnswer,
      let answer = try? ChangeServerFrame(Frame(bytes, table: .toMapServer)),
      let door = door(for: answer.player.account, on: answer.map, multiplexer, mesh).door
    else { return nil }
    if !door.isTrusted, multiplexer.needsTrustedDoor(account: answer.player.account) {
      exposed.append(.chosen(answer.player, answer.map, isExposed: true))
    }
    var frame = [UInt8](bytes)
    let place = ChangeServerFrame.addressOffset
    frame.replaceSubrange(place..<place + 6, with: written(6) { $0.linkAddress(door.address) })
    return frame
  }

  func choice(_ multiplexer: Multiplexer, _ mesh: any MeshView) -> DoorChoice {
    DoorChoice(directory: directory, arrivals: arrivals, multiplexer: multiplexer, mesh: mesh)
  }

  private func door(for account: UInt32, on map: LinkMapName?, _ multiplexer: Multiplexer, _ mesh: any MeshView)
    -> (door: DoorAddress?, isProven: Bool)
  {
    choice(multiplexer, mesh).atLogin(
      of: account, from: sides[account] ?? .unknown, owner: map.flatMap { multiplexer.owner(of: $0) }?.host)
  }
}
