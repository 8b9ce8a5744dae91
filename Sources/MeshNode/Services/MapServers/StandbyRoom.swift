/// How many map-servers may stand by: as many as the configuration says, while those that play, and whatever else runs on
/// the machine, keep a quarter of its memory free.
package enum StandbyRoom {
  package enum TemplateState {
    case ready, impossible
    /// The next map-server waits for one.
    case missing
  }

  /// Of one with everything loaded, in bytes; those with hundreds of maps take twice as much.
  static let each: UInt64 = 160 << 20
  /// What a fork does not share with its template.
  package static let eachForked: UInt64 = 80 << 20
  /// Of renewal's whole world, while it loads. It keeps half of that.
  package static let template: UInt64 = 256 << 20
  /// What `mesh-ctl deploy` and its trial need.
  package static let homeReserve: UInt64 = 400 << 20

  /// Whether a new template fits. The forks of an earlier one keep that one's memory.
  package static func allowsTemplate(loading: Int, memoryRatio ratio: Double?, limit: UInt64?) -> Bool {
    fits(StandbyRoom.template + UInt64(loading) * StandbyRoom.each, memoryRatio: ratio, limit: limit)
  }

  /// Whether a map-server's successor fits beside it. Unlike a standby, it needs the memory only for seconds.
  package static func allowsSuccessor(
    loading: Int, memoryRatio ratio: Double?, limit: UInt64?, template: TemplateState
  ) -> Bool {
    let servers: UInt64 = UInt64(loading + 1) * (template == .impossible ? StandbyRoom.each : StandbyRoom.eachForked)
    return fits(servers + (template == .missing ? StandbyRoom.template : 0), memoryRatio: ratio, limit: limit)
  }

  private static func fits(_ needed: UInt64, memoryRatio ratio: Double?, limit: UInt64?) -> Bool {
    guard let ratio, let limit else { return false }
    return Double(limit) * (1 - ratio) - Double(needed) >= Double(limit) / 8
  }

  /// - Parameters:
  ///   - standing: standbys that there are.
  ///   - loading: map-servers that have not taken all their memory yet.
  ///   - template: the state of this host's.
  ///   - isHome: keeps `homeReserve` free, if that is more than the quarter.
  ///   - ratio: 0…1 of `limit` that is in use; `nil`: unknown, and none is started.
  package static func allowed(
    wanted: Int, standing: Int, loading: Int, memoryRatio ratio: Double?, limit: UInt64?, template: TemplateState = .impossible, isHome: Bool = false
  ) -> Int {
    guard let ratio, let limit else { return 0 }
    let each: UInt64 = template == .impossible ? StandbyRoom.each : StandbyRoom.eachForked
    let free = Double(limit) * max(0, 1 - ratio) - Double(loading) * Double(each)
    let reserve: UInt64 = max(limit / 4, isHome ? homeReserve : 0) + (template == .missing ? StandbyRoom.template : 0)
    let spare = free - Double(reserve)
    if spare >= Double(each) { return min(wanted, standing + Int(spare / Double(each))) }
    // One after the other: its memory is free a moment later.
    return min(wanted, free < Double(limit) / 8 ? max(0, standing - 1) : standing)
  }
}
