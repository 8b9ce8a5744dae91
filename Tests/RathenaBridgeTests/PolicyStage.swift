import RathenaBridge
import RathenaProtocol
import Wire

@testable import RathenaTestSupport

extension Made {
  /// A frame of zeros with these fields. A variable one needs its size.
  static func frame(
    _ command: UInt16, size: Int? = nil, _ u32: [Int: UInt32] = [:], u16: [Int: UInt16] = [:], u8: [Int: UInt8] = [:],
    text: [Int: String] = [:]
  ) -> [UInt8] {
    var length = size ?? 0
    for table in [FrameTable.toCharServer, .toMapServer] {
      if case .fixed(let fixed) = table.length(of: command) { length = fixed }
    }
    var bytes = [UInt8](repeating: 0, count: length)
    bytes.overwrite(at: 0) { $0.u16(command) }
    if let size { bytes.overwrite(at: 2) { $0.u16(UInt16(size)) } }
    for (offset, value) in u32 { bytes.overwrite(at: offset) { $0.u32(value) } }
    for (offset, value) in u16 { bytes.overwrite(at: offset) { $0.u16(value) } }
    for (offset, value) in u8 { bytes[offset] = value }
    for (offset, value) in text { bytes.overwrite(at: offset) { $0.append(Array(value.utf8)) } }
    return bytes
  }
}

/// A character with what belongs to it. Its party, guild, castle, companions and mail all have the id `things`.
struct Person: Sendable {
  let key: PlayerKey
  let name: String
  let things: UInt32

  var account: UInt32 { key.account }
  var character: UInt32 { key.character }
  var partner: UInt32 { key.character + 50 }
  var doorPlayer: DoorPlayer { DoorPlayer(key: key, loginID1: 77) }
  var door: DoorID { Made.doorID(UInt64(things)) }

  /// Plays on shard 2.
  static let visitor = Person(key: Made.player(1), name: "Vera", things: 11)
  /// Is offline.
  static let victim = Person(key: Made.player(2), name: "Xena", things: 12)
  /// Plays where a test needs a second player.
  static let other = Person(key: Made.player(3), name: "Otto", things: 13)

  func entry(group: UInt32 = 0, loginID1: UInt32 = 77, changing: Bool = false, guild: UInt32 = 0, party: UInt32 = 0)
    -> [UInt8]
  {
    Made.frame(
      0x2afd, size: 25 + 300,
      [
        4: account, 8: loginID1, 12: loginID1 == 0 ? 0 : 88, 20: group, 25: character, 29: account, 33: partner,
        125: party, 129: guild,
      ], u8: [24: changing ? 1 : 0], text: [25 + 169: name, 25 + 238: "map2", 25 + 264: "map1"])
  }

  func save(final: Bool = false, name: String? = nil, partner: UInt32? = nil) -> [UInt8] {
    Made.frame(
      0x2b01, size: 13 + 300, [4: account, 8: character, 13: character, 17: account, 21: partner ?? self.partner],
      u8: [12: final ? 1 : 0], text: [13 + 169: name ?? self.name, 13 + 238: "map2", 13 + 264: "map1"])
  }

  func variable(_ name: String, _ value: UInt64 = 3) -> [UInt8] {
    VariableChange.frame([Made.name(name) + [0, 0, 0, 0, 0] + Made.number(value)], for: key)
  }

  /// 3821 with this person as leader.
  func party(with members: [Person] = []) -> [UInt8] {
    var fields = [8: things]
    for (place, member) in ([self] + members).enumerated() {
      (fields[40 + 56 * place], fields[44 + 56 * place]) = (member.account, member.character)
    }
    return Made.frame(0x3821, size: 40 + 56 * 12, fields)
  }

  /// 3831 with this person as master. The members have position 19, which has no permissions.
  func guild(with members: [Person] = []) -> [UInt8] {
    var (fields, positions) = ([4: things, 4 + 6_168 + 24: 0x111], [Int: UInt16]())
    for (place, member) in ([self] + members).enumerated() {
      (fields[92 + 80 * place], fields[96 + 80 * place]) = (member.account, member.character)
      positions[126 + 80 * place] = place == 0 ? 0 : 19
    }
    return Made.frame(0x3831, size: 12_000, fields, u16: positions, text: [40: "Guild", 4 + 6_888: "Secret plan"])
  }

  /// The char-server's answers that hand over the companions and the mail.
  var possessions: [[UInt8]] {
    [
      Made.frame(0x3881, size: 80, [4: account, 17: things]),
      Made.frame(0x3891, size: 80, [4: account, 33: things, 37: character], u8: [8: 1]),
      Made.frame(0x3870, size: 40, [5: things, 9: character], u8: [4: 1]),
      Made.frame(0x387c, size: 40, [5: things, 9: character], u8: [4: 1]),
      Made.frame(0x3848, size: 18 + 30 * 16, [4: character, 18: things]),
    ]
  }
}

/// Home serves shard 1, a host of the class under test shard 2, and a host of class 1 shard 3. Doors are of class 0.
extension Rig {
  enum Fate: Equatable {
    /// Sent to the char-server, or handled by the bridge.
    case passed
    /// Waits for evidence, or is not needed.
    case withheld
    case refused(FrameRefusal)

    static func denied(_ denial: Denial) -> Fate { .refused(.unauthorised(denial)) }
  }

  static func trustStage(
    class trustClass: UInt8 = 1, ownersClass: UInt8 = 1, _ change: (inout MultiplexerSettings) -> Void = { _ in }
  ) -> Rig {
    var rig = Rig.stage(serving: 0, change)
    rig.handle(.host(HostID(rawValue: 2), trustClass: trustClass))
    rig.handle(.host(HostID(rawValue: 3), trustClass: 1))
    let castles: [UInt16: LinkMapName] = [11: Made.map("in2"), 12: Made.map("in1")]
    rig.handle(
      .worldRules(WorldRules(ownersTrustClass: ownersClass, castles: castles, bonusScripts: [Array("heal 1,0;".utf8)])))
    for number in UInt64(1)...3 { rig.start(number) }
    rig.forget()
    return rig
  }

  /// A whole login, from the char door on.
  mutating func login(_ person: Person, at shard: UInt64 = 2, group: UInt32 = 0, door: DoorID? = nil) {
    handle(.chosen(person.key, Made.map("map\(shard)")))
    handle(.door(door ?? person.door, .enter(person.doorPlayer)))
    send(Made.authRequest(person.key), from: shard)
    down(person.entry(group: group))
  }

  mutating func cross(_ person: Person, from: UInt64 = 2, to: UInt64 = 1) {
    send(Made.changeServer(person.key, map: "map\(to)", address: Made.door(UInt32(to))), from: from)
    follow(person.key, from: from, to: to, door: person.door)
  }

  mutating func logout(_ person: Person, at shard: UInt64 = 2) {
    send(person.save(final: true), from: shard)
    down(Made.saveAnswer(person.key))
    handle(.door(person.door, .closed))
  }

  mutating func report(_ intent: ClientIntent, of person: Person) { handle(.door(person.door, .intent(intent))) }

  /// Longer than a host keeps rights over a player who has left, with a char-server that stays alive.
  mutating func passGrace(times: Int = 1) {
    for _ in 0..<7 * times {
      pass(Nanoseconds.seconds(10))
      down([0x24, 0x2b])
    }
  }

  @discardableResult
  mutating func send(_ frame: [UInt8], from shard: UInt64 = 2) -> Fate {
    let (sent, seen, before) = (upstream.count, events.count, multiplexer.counters)
    up(StreamID(shard), Rig.reign(shard), frame)
    if let refusal = refusal(since: seen) { return .refused(refusal) }
    if frame.command == Command.changeServer, downstream[StreamID(shard)]?.last?.command == Command.changeServerAnswer {
      return .passed
    }
    let isLocal = [0x2af8, 0x2afa, 0x2afe, 0x2aff, 0x2b13, 0x2b18, 0x2b23, 0x3002].contains(frame.command)
    if isLocal, multiplexer.counters.framesWithoutStream == before.framesWithoutStream { return .passed }
    return upstream[sent...].contains { $0.command == frame.command } ? .passed : .withheld
  }

  /// The same after the time that a frame may wait for its evidence.
  mutating func settle(_ frame: [UInt8], from shard: UInt64 = 2) -> Fate {
    let (fate, seen) = (send(frame, from: shard), events.count)
    guard fate == .withheld else { return fate }
    pass(Nanoseconds.seconds(2))
    return refusal(since: seen).map(Fate.refused) ?? .withheld
  }

  private func refusal(since seen: Int) -> FrameRefusal? {
    for case .refused(_, let refusal, _) in events[seen...] { return refusal }
    return nil
  }

  /// The shards whose map-servers get a frame of the char-server.
  mutating func readers(of frame: [UInt8]) -> [UInt64] {
    downstream = [:]
    down(frame)
    return downstream.filter { $0.value.contains(frame) }.keys.map(\.rawValue).sorted()
  }
}
