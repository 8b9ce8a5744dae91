/// How many map-servers may stand by: as many as the configuration says, while those that play, and whatever else runs on
/// the machine, keep a quarter of its memory free.
package enum StandbyRoom {
  /// Of one with everything loaded, in bytes; those with hundreds of maps take twice as much.
  static let each: UInt64 = 160 << 20
  /// What a fork does not share with its template.
  package static let eachForked: UInt64 = 80 << 20
  /// What `mesh-ctl deploy` and its trial need.
  package static let homeReserve: UInt64 = 400 << 20

  /// - Parameters:
  ///   - standing: standbys that there are.
  ///   - loading: map-servers that have not taken all their memory yet.
  ///   - reserve: is kept free, if it is more than the quarter.
  ///   - ratio: 0…1 of `limit` that is in use; `nil`: unknown, and none is started.
  package static func allowed(
    wanted: Int, standing: Int, loading: Int, memoryRatio ratio: Double?, limit: UInt64?, each: UInt64 = each, reserve: UInt64 = 0
  ) -> Int {
    guard let ratio, let limit else { return 0 }
    let free = Double(limit) * max(0, 1 - ratio) - Double(loading) * Double(each)
    let spare = free - max(Double(limit) / 4, Double(reserve))
    if spare >= Double(each) { return min(wanted, standing + Int(spare / Double(each))) }
    // One after the other: its memory is free a moment later.
    return min(wanted, free < Double(limit) / 8 ? max(0, standing - 1) : standing)
  }
}
