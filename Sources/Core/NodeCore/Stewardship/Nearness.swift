import MapShard
import RathenaProtocol
import Wire

/// A node's part in moving shards towards their players: as a site, as the serving bridge and as a voter.
struct Nearness {
  /// This host has class 0, and is far from another that has. Nothing is measured or sent otherwise.
  var isFarSite: Bool = false
  var measured: [AddressAlias: UInt16] = [:]
  var reportedAt: UInt64 = 0
  var locator: PlayerLocator = PlayerLocator()
  var audiences: Audiences = Audiences()

  mutating func note(roundTrip: UInt64, of alias: AddressAlias) {
    guard measured.count < SiteReport.playerLimit else { return }
    let time: UInt16 = UInt16(clamping: roundTrip / Nanoseconds.milliseconds(1))
    measured[alias] = min(time, measured[alias] ?? time)
  }
}
