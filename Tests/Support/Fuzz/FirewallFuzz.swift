import RathenaFirewall
import RathenaProtocol
import Wire

/// The firewall's stored records, and a sequence of frames in both directions: {flags 1, length 2, bytes} each.
enum FirewallFuzz {
  private static let player: PlayerKey = PlayerKey(account: 1, character: 2)
  private static let host: HostID = HostID(rawValue: 1)

  static var seeds: [[UInt8]] {
    func step(_ flags: UInt8, _ command: UInt16, _ body: [UInt8]) -> [UInt8] {
      written(7 + body.count) {
        $0.u8(flags)
        $0.u16(UInt16(4 + body.count))
        $0.u16(command)
        $0.u16(UInt16(4 + body.count))
        $0.append(body)
      }
    }
    func filled(_ count: Int, _ byte: UInt8) -> [UInt8] { [UInt8](repeating: byte, count: count) }
    let (account, character): ([UInt8], [UInt8]) = ([1, 0, 0, 0], [2, 0, 0, 0])
    let ids = account + character
    let bank: [UInt8] = [11] + Array("#BANKVAULT".utf8) + filled(6, 0) + filled(8, 1)
    let steps: [[UInt8]] = [
      step(1, Command.authAccepted, account + filled(17, 0) + character + filled(280, 0x21)),
      step(1, Command.storage, [1] + account + [1] + filled(101, 1)),
      step(0, Command.saveCharacter, ids + [0] + character + filled(280, 0x70)),
      step(2, Command.saveStorage, [1] + ids + filled(101, 2)),
      step(0, Command.saveRegistry, ids + [1, 0] + bank),
      step(0, Command.saveGuildStorage, ids + filled(101, 2)),
      step(0, Command.sendMail, filled(4, 0) + filled(720, 1)),
    ]
    var state = CharacterState(player: player)
    state.storages[.cart] = PackedStruct(filled(101, 1))
    let record = HistoryFile.Record(CharacterVersion(.entry, at: 1, host: host, state: state), number: 1)
    return [Array(steps.joined()), state.encoded, HistoryFile.header(name: [65]) + record.encoded]
  }

  static func run(_ input: UnsafeRawBufferPointer) {
    keep(HistoryFile(input)?.records.compactMap(\.state).count ?? 0)
    var reader = Reader(input)
    keep((try? CharacterState(&reader))?.differences(to: CharacterState(player: player), .stock).count ?? 0)
    reader = Reader(input)
    if let held = try? HeldSave(&reader) { release(held, .stock) }

    var (firewall, effects, time) = (Firewall(), [FirewallEffect](), UInt64(0))
    (firewall.settings.hardResponse, firewall.settings.hardLimits) = (.quarantine, [.zeny: 1_000, .cash: 1_000])
    let origin = Origin(Reign(shard: ShardID(rawValue: 1), host: host, epoch: Epoch(1)), isTrusted: false)
    reader = Reader(input)
    while let flags = try? reader.u8(), let bytes = try? reader.take(Int(reader.u16())) {
      time += Nanoseconds.seconds(UInt64(flags >> 1) * 8)
      let now = Now(monotonic: time, wall: time)
      if flags & 1 == 1, let frame = try? Frame(bytes, table: .toMapServer) {
        try? firewall.handOut(frame, to: host, now: now, into: &effects)
      } else if let frame = try? Frame(bytes, table: .toCharServer),
        case .replace(let other) = try? firewall.inspect(frame, from: origin, now: now, into: &effects)
      {
        precondition(other.withUnsafeBytes { (try? Frame($0, table: .toCharServer))?.command } == frame.command)
      }
      firewall.tick(now: now, into: &effects)
    }
    for case .hold(let held, _, _) in effects { release(held, firewall.layout) }
  }

  private static func release(_ held: HeldSave, _ layout: SaveLayout) {
    keep(held.encoded.count + held.differences(layout).count)
    keep((try? held.releaseFrames(overwrites: false, wall: 0, layout))?.count ?? 0)
    keep((try? CharacterEdit(releasing: held, over: held.passed, wall: 0, layout))?.notes.count ?? 0)
  }
}
