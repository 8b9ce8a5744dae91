import MapShard
import Wire

/// The players of an international server, minute by minute. The seed draws the regions' sizes, from equal to 4 : 1,
/// and whether the Americans are in the north or the south.
struct RegionalPlayers {
  struct Player {
    let region: Int
    /// To a host in each region, in milliseconds.
    let roundTrips: [Int]
    /// Nil while offline.
    var shard: Int?
  }

  static let shards: Int = 12
  /// Online on average. Each region has eight times as many accounts as its part of them.
  private static let online: Double = 300
  /// Means, in minutes.
  private static let (session, stay): (Int, Int) = (120, 20)
  /// Players at 08:00 local time, as a part of those at 20:00.
  private static let trough: Double = 0.25

  /// Between Frankfurt, Virginia or São Paulo, and Singapore, in milliseconds.
  let distances: [[Int]]
  private(set) var all: [Player] = []
  private let hoursAhead: [Double]
  private let accounts: [Range<Int>]
  private let preference: Double
  private let hasRhythm: Bool
  private let firstFavourite: Int
  private var chance: Chance

  /// - Parameter preference: the part of all visits that go to the four shards which the player's region favours. The
  ///   others go to any shard. In both cases, the k-th shard is visited 1/k as often as the first.
  init(preference: Double, hasRhythm: Bool, seed: UInt64) {
    var chance = Chance(seed: mix64(seed ^ 0x7265_6769))
    let isSouth = seed % 2 == 0
    let (atlantic, pacific) = isSouth ? (200, 330) : (90, 220)
    distances = [[0, atlantic, 160], [atlantic, 0, pacific], [160, pacific, 0]]
    hoursAhead = [1, isSouth ? -3 : -5, 8]
    let sizes = (0..<3).map { _ in 1 + 3 * chance.unit() }
    var accounts: [Range<Int>] = []
    for (region, size) in sizes.enumerated() {
      let first = all.count
      for _ in 0..<Int(8 * RegionalPlayers.online * size / sizes.reduce(0, +)) {
        // A player's provider has better or worse routes than the hosts.
        let line = 10 + chance.below(41)
        all.append(
          Player(region: region, roundTrips: distances[region].map { line + $0 * (90 + chance.below(31)) / 100 }))
      }
      accounts.append(first..<all.count)
    }
    firstFavourite = chance.below(3)
    (self.accounts, self.preference, self.hasRhythm, self.chance) = (accounts, preference, hasRhythm, chance)
  }

  /// Returns the players who are online afterwards.
  mutating func pass(minute: Int) -> [Int] {
    var online: [Int] = []
    for (region, accounts) in accounts.enumerated() {
      let first = online.count
      for index in accounts where all[index].shard != nil {
        if chance.below(RegionalPlayers.session) == 0 {
          all[index].shard = nil
          continue
        }
        if chance.below(RegionalPlayers.stay) == 0 { all[index].shard = nextShard(region) }
        online.append(index)
      }
      let wanted = Int(Double(accounts.count) / 8 * level(hour: Double(minute) / 60 + hoursAhead[region]))
      while online.count - first < wanted {
        let index = accounts.lowerBound + chance.below(accounts.count)
        guard all[index].shard == nil else { continue }
        all[index].shard = nextShard(region)
        online.append(index)
      }
    }
    return online
  }

  /// A smooth wave with the mean 1.
  private func level(hour: Double) -> Double {
    guard hasRhythm else { return 1 }
    let evening = abs((hour + 28).truncatingRemainder(dividingBy: 24) - 12) / 12
    let trough = RegionalPlayers.trough
    return (trough + (1 - trough) * evening * evening * (3 - 2 * evening)) / ((1 + trough) / 2)
  }

  private mutating func nextShard(_ region: Int) -> Int {
    let isRegional = chance.unit() < preference
    while true {
      let shard = chance.below(RegionalPlayers.shards)
      if chance.below(shard + 1) == 0, !isRegional || (shard + firstFavourite) % 3 == region { return shard }
    }
  }
}
