import Wire

/// What a door or map host tells the serving bridge every second.
///
/// Layout: {kind 170, overdue 2, cut off 2, unused 2, `PlayReport` with its kind}.
package struct HostPulse: Hashable, Sendable {
  /// Without the players who are cut off. A map-server that does not answer counts as frozen.
  package var play: PlayReport
  /// Waiting players who have waited longer than a change of shard takes.
  package var overdue: UInt16 = 0
  /// Players whose map-server's host does not answer this door.
  package var cutOff: UInt16 = 0

  package init(play: PlayReport) { self.play = play }

  var size: Int { 7 + play.size }

  func write(into writer: inout Writer) {
    writer.u8(StewardMessage.Kind.pulse.rawValue)
    for number in [overdue, cutOff, 0] { writer.u16(number) }
    play.write(into: &writer)
  }

  /// After the kind.
  init(_ reader: inout Reader) throws(WireError) {
    (overdue, cutOff, _) = try (reader.u16(), reader.u16(), reader.u16())
    guard try reader.u8() == StewardMessage.Kind.play.rawValue else { throw .invalid }
    play = try PlayReport(&reader)
  }
}
