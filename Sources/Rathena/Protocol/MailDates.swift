import Wire

/// Gives each mail of one map-server its own `MailStamp`. After a failure at home, a stored mail would otherwise be taken
/// for a second one with the same sender, receiver and second.
package struct MailDates {
  /// By the stamp without its time.
  private var latest: NewestEntries<MailStamp, UInt32> = NewestEntries(atLeast: 65_536)

  package init() {}

  /// The mail with the next free second as its date. Nil if it needs no change.
  package mutating func postdated(_ mail: Frame, layout: MailLayout) -> [UInt8]? {
    guard var stamp = MailStamp(mail, layout: layout), stamp.time != 0 else { return nil }
    let stated = exchange(&stamp.time, with: 0)
    let time = max(stated, (latest[stamp] ?? 0) &+ 1)
    latest.set(time, for: stamp)
    guard time != stated else { return nil }
    var bytes = [UInt8](mail.bytes)
    bytes.overwrite(at: MailStamp.header + layout.timestamp) { $0.u32(time) }
    return bytes
  }
}
