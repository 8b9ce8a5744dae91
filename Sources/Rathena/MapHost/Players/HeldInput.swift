import RathenaProtocol
import Wire

/// Players' packets that wait while a link is full.
///
/// No output may be dropped, so only fewer actions can relieve the link. Of the walks and skills that a player asks for in
/// one moment, rAthena shows the crowd one or two.
struct HeldInput {
  /// A stream, as far as the choice of whom to hold needs it.
  struct Sender {
    let door: HostID
    /// See `InputMeters`.
    let recentBytes: Int
  }

  /// A client that hears nothing for half a minute gives up.
  private static let longest: UInt64 = Nanoseconds.seconds(10)
  /// rAthena reads 2 KiB at once, and disconnects a client if that ends inside a packet.
  private static let sizeLimit: Int = 1 << 10
  /// While the link stays full, senders of half the size are added after each such time.
  private static let step: UInt64 = Nanoseconds.milliseconds(500)
  /// To the area, one player, the party, the guild, the battleground and the clan. rAthena sends every line on.
  private static let chat: [UInt16] = [0x00f3, 0x0096, 0x0108, 0x017e, 0x02db, 0x098d]

  /// The lengths of the clients' packets, if they are known.
  var table: FrameTable?
  private var entries: [PlainConnectionID: (sender: Sender, since: UInt64, bytes: [UInt8])] = [:]

  var isEmpty: Bool { entries.isEmpty }

  /// - Parameters:
  ///   - peak: the recent bytes of the heaviest sender.
  ///   - fullFor: how long the link has been too full for the sender's door; nil if it is not.
  static func holds(_ sender: Sender, peak: Int, fullFor: UInt64?) -> Bool {
    fullFor.map { sender.recentBytes >= peak >> min(1 + $0 / HeldInput.step, 63) } ?? false
  }

  /// False when there is no room. The caller then delivers what waits, and these bytes.
  mutating func hold(
    _ bytes: UnsafeRawBufferPointer, for connection: PlainConnectionID, from sender: Sender, at now: UInt64
  ) -> Bool {
    let kept: [UInt8] = sender.recentBytes > HeldInput.sizeLimit ? withoutChat(bytes) : [UInt8](bytes)
    guard (entries[connection]?.bytes.count ?? 0) + kept.count <= HeldInput.sizeLimit else { return false }
    if !kept.isEmpty { entries[connection, default: (sender, now, [])].bytes += kept }
    return true
  }

  /// Bytes that are not whole packets stay as they are.
  private func withoutChat(_ bytes: UnsafeRawBufferPointer) -> [UInt8] {
    guard let table else { return [UInt8](bytes) }
    var (cutter, rest): (FrameCutter, [UInt8]) = (FrameCutter(table: table), [])
    let cut: Void? = try? cutter.cut(bytes) { if !HeldInput.chat.contains(Command.of($0)) { rest += $0 } }
    return cut != nil && cutter.remainder.isEmpty ? rest : [UInt8](bytes)
  }

  mutating func take(_ connection: PlainConnectionID) -> [UInt8]? {
    isEmpty ? nil : entries.removeValue(forKey: connection)?.bytes
  }

  func due(at now: UInt64, isSlowed: (HostID) -> Bool) -> [PlainConnectionID] {
    let slowed = Set(entries.values.map(\.sender.door)).filter(isSlowed)
    return entries.filter { !slowed.contains($1.sender.door) || now &- $1.since >= HeldInput.longest }.keys.sorted()
  }
}
