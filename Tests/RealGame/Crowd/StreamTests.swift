import Control
import MeshLab
import RathenaProtocol

/// Every player of a crowd gets exactly the packets that the map-servers have written for that player, in order.
final class StreamTests {
  private final class Recording {
    var bytes: [UInt8] = []
  }

  /// Enough for batches.
  private static let crowd: Int = 70
  /// What a door drops, adds or delays to hide a re-entry.
  private static let editedByDoors: Set<Int> = [0x0283, 0x0b18, 0x02eb, 0x0091, 0x007f, 0x0ae2]
  /// What a door leaves out of a repeated login if the client already knows it (`ClientMemory`).
  private static let news: Set<Int> = [0x00b0, 0x0acb, 0x07d8, 0x09e7, 0x016c, 0x09f8, 0x0a23, 0x0a24, 0x0196, 0x0983]
  /// Follows the steps of a login.
  private static let initialStatus: Int = 0x00bd

  private let game: Game
  /// Has the street at first. The other two hosts are the doors.
  private let owner: Host
  /// Has the map to which players cross, and has the street from the move until the crash.
  private let neighbour: Host
  private let tap: OutputTap
  private let street: Street
  private var recordings: [(player: GameClient, recording: Recording)] = []
  private var mesh: Mesh { game.mesh }

  init(_ game: Game, neighbour: Host) throws {
    (self.game, owner, self.neighbour) = (game, game.mesh.hosts[1], neighbour)
    (tap, street) = (try OutputTap(game), Street(game.meshed))
  }

  func play() throws {
    defer { for (player, _) in recordings { game.meshed.dismiss(player) } }
    try mesh.pin(Street.shard, to: owner)
    try mesh.pin(mesh.shard(of: "geffen"), to: neighbour)
    try mesh.settle()
    try street.grow(to: StreamTests.crowd, prepare: record)
    let machine = try game.network.addMachine("guest-\(neighbour.name)")
    // The guest then resumes from each door at the other one.
    try run("ip route add unreachable \(owner.machine.address)", on: machine)
    let guest = try logInThroughConnect(on: machine)
    street.workload = .street
    for door in mesh.hosts where door !== owner {
      try crossAndReturn(at: door)
      try resume(guest, on: machine)
    }
    try awaitReturn { try mesh.move(Street.shard, to: neighbour) }
    try awaitReturn { try mesh.killMapServer(of: Street.shard) }
    street.workload = nil
    try game.meshed.awaitAnswers()
    try compare()
  }

  private func record(_ player: GameClient) {
    let recording = Recording()
    player.recordsMapOutput = { recording.bytes.append(contentsOf: $0) }
    recordings.append((player, recording))
  }

  private func logInThroughConnect(on machine: Machine) throws -> GameClient {
    try NetworkPlayers.startConnect(on: [machine], game)
    var server = GameServer(host: "127.0.0.1", port: Rathena.loginPort, packets: game.meshed.server.packets)
    server.sourceAddress = 0
    let guest = game.loop.addClient(
      user: try game.meshed.newAccount(.init(place: street.randomPlace())), server: server)
    record(guest)
    try machine.visit(guest.logIn)
    return guest
  }

  private func crossAndReturn(at door: Host) throws {
    let accounts = try mesh.players().filter { $0.door?.name == door.name }.map { Int($0.account) }
    let players = street.players.filter { accounts.contains($0.account) }
    guard !players.isEmpty else { throw LabError("the door of \(door.name) has no player") }
    for player in players.suffix(3) {
      for place in [.geffen, street.randomPlace()] { try game.meshed.warp(player, to: place) }
    }
  }

  /// Breaks the tunnel to the guest's door.
  private func resume(_ guest: GameClient, on machine: Machine) throws {
    func door() throws -> Host? {
      let name = try mesh.players().first { $0.account == guest.account }?.door?.name
      return mesh.hosts.first { $0.name == name }
    }
    // Spare tunnels and a ticket for one of them take a few seconds.
    try game.loop.run(for: 5)
    guard let first = try door() else { throw LabError("the guest has no door") }
    let loads = guest.loads
    try run("ip route add unreachable \(first.machine.address)", on: machine)
    try run("ss -Kt dst \(first.machine.address)", on: machine)
    try game.loop.wait(for: "the guest to resume", every: 0.2) { try door().map { $0 !== first } == true }
    try guest.ask("zeny")
    guard guest.loads == loads else { throw LabError("the guest has seen a loading screen") }
    try run("ip route delete unreachable \(first.machine.address)", on: machine)
  }

  private func run(_ line: String, on machine: Machine) throws {
    let words = line.split(separator: " ").map(String.init)
    try Command.demand(machine.command(words, in: machine.folder), folder: machine.folder)
  }

  private func awaitReturn(after outage: () throws -> Void) throws {
    let loads = recordings.map(\.player.loads)
    try outage()
    try game.loop.wait(for: "the crowd's return") { zip(recordings, loads).allSatisfy { $0.player.loads > $1 } }
    try mesh.settle()
  }

  /// All that was written before the call must arrive.
  private func compare() throws {
    guard !tap.stays.isEmpty else { throw LabError("nothing was captured") }
    var written: [Int: [(packet: GamePacket, isOptional: Bool)]] = [:]
    for stay in tap.stays {
      let account: Int = GamePacket(bytes: stay.bytes).u32(at: 2)
      var isRepeatedLogin: Bool = written[account]?.isEmpty == false
      for packet in try unedited(stay.bytes) {
        if packet.id == StreamTests.initialStatus { isRepeatedLogin = false }
        written[account, default: []].append((packet, isRepeatedLogin && StreamTests.news.contains(packet.id)))
      }
    }
    var size: Int = 0
    for (player, recording) in recordings {
      guard let expected = written[player.account] else { throw LabError("no output for \(player.name) was captured") }
      try player.ask("zeny")
      var received: ArraySlice<GamePacket> = try unedited(recording.bytes)[...]
      for (number, (packet, isOptional)) in expected.enumerated() {
        if received.first?.bytes == packet.bytes {
          size += received.removeFirst().bytes.count
        } else if !isOptional {
          throw LabError(
            "as packet \(number) of \(expected.count), \(player.name) has \(received.first?.bytes.prefix(16) ?? []) "
              + "instead of \(packet.bytes.prefix(16))")
        }
      }
    }
    Report.note(
      "\(size) bytes of \(tap.stays.count) stays are equal; \(tap.stays.count(where: \.isOnPlayLink)) used a play link")
  }

  /// A door hides a refused entry, and all that follows an order to cross.
  private func unedited(_ stream: [UInt8]) throws -> [GamePacket] {
    var (cutter, kept, hasCrossed) = (FrameCutter(table: game.meshed.server.packets), [GamePacket](), false)
    var hasEntered = false
    try stream.withUnsafeBytes { bytes in
      try cutter.cut(bytes) { packet in
        let id = Int(packet[0]) | Int(packet[1]) << 8
        (hasEntered, hasCrossed) = (hasEntered || id == 0x02eb, hasCrossed || id == 0x0ac7)
        if !hasCrossed, !StreamTests.editedByDoors.contains(id) { kept.append(GamePacket(bytes: Array(packet))) }
      }
    }
    return hasEntered ? kept : []
  }
}
