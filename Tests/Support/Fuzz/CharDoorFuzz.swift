import RathenaDoor
import RathenaProtocol
import Wire

/// What a client sends to the char door after its first packet. A marked piece is followed by the permission to edit.
/// The char-server must get every byte once and in order, and none while an edit is held.
enum CharDoorFuzz {
  static var seeds: [[UInt8]] {
    let ping: [UInt8] = [0x87, 0x01, 0xd4, 0x08, 0, 0]
    let move: [UInt8] = [0xd4, 0x08, 0, 0, 1, 0, 1, 0]
    let unknown: [UInt8] = [0x55, 0x55, 1]
    let streams: [[[UInt8]]] = [[ping + move, ping], [unknown, move], move.map { [$0] }]
    return streams.map { FuzzSeeds.led($0) }
  }

  static func run(_ bytes: UnsafeRawBufferPointer) {
    let (mesh, account) = (EmptyMesh(now: FuzzWorld.shared.now), FuzzPlayers.player.key.account)
    let client = PlainConnectionID(PlainConnectionID.acceptedBit | 1)
    var door = Door()
    var effects = RathenaEffects()
    var sent: [UInt8] = []
    func send(_ piece: [UInt8]) {
      sent += piece
      piece.withUnsafeBytes { _ = door.handle(.received($0), on: client, in: mesh, into: &effects) }
    }

    door.handle(.charClient(client, from: nil), in: mesh, into: &effects)
    send([0x65, 0])
    send(FuzzPlayers.accountBytes + [UInt8](repeating: 0, count: 11))
    guard case .open(let server, _)? = effects.actions.last else { preconditionFailure("the client was not let in") }
    _ = door.handle(.opened, on: server, in: mesh, into: &effects)

    var pieces = Pieces(Reader(bytes))
    while let (piece, isAllowed) = pieces.next() {
      let (isHeld, known) = (!door.accountsWithHeldEdits.isEmpty, effects.actions.count)
      if !piece.isEmpty { send(piece) }
      for case .write in effects.actions[known...] { precondition(!isHeld, "bytes have overtaken an edit") }
      if isAllowed { door.handle(.editAllowed(account: account), in: mesh, into: &effects) }
    }
    door.handle(.editAllowed(account: account), in: mesh, into: &effects)

    var passed: [UInt8] = []
    var isClosed: Bool = false
    for action in effects.actions {
      if case .write(let id, let message) = action, id == server { passed += effects.bytes(of: message) }
      if case .close = action { isClosed = true }
    }
    precondition(isClosed ? sent.starts(with: passed) : sent == passed, "the door has changed the stream")
  }
}

/// The char door reads only the time.
private struct EmptyMesh: MeshView {
  let now: Now
  let ownHost: HostID = FuzzPlayers.home.host
  let linkedHosts: [HostID] = []
  let placements: [ShardPlacement] = []

  func host(_ id: HostID) -> MeshHost { MeshHost(id: id, roles: [], trustClass: 2) }
  var protocolLevel: ProtocolLevel { .oldest }
  func hosts(withRole role: Roles) -> [MeshHost] { [] }
  func isAdmitted(_ host: HostID) -> Bool { false }
  func isAlive(_ host: HostID) -> Bool { host == ownHost }
  func generation(of host: HostID) -> UInt64? { nil }
  func endpoint(of host: HostID) -> Endpoint? { nil }
  func roundTrip(to host: HostID) -> UInt64? { nil }
  func isLinked(to host: HostID) -> Bool { false }
  func isCongested(_ host: HostID) -> Bool { false }
  func playUnderWay(to host: HostID) -> Int { 0 }
  func placement(of shard: ShardID) -> ShardPlacement? { nil }
  func record(of shard: ShardID) -> (reign: Reign, members: [HostID])? { nil }
  func mayAct(for shard: ShardID) -> Bool { false }
  func hasLeaseLapsed(of shard: ShardID) -> Bool { false }
  func holdsCopy(of shard: ShardID) -> Bool { false }
  func entries(of shard: ShardID, prefix: [UInt8]) -> [(key: [UInt8], value: [UInt8])] { [] }
  func seal(_ bytes: [UInt8], for host: HostID) -> [UInt8]? { nil }
  func unseal(_ bytes: [UInt8]) -> [UInt8]? { nil }
  func verify(_ signature: Signature, of message: [UInt8], key: [UInt8]) -> Bool { false }
}
