/// How the mesh divides the maps for a group of scenes.
enum ShardLayout: String, CaseIterable {
  /// Prontera is served by the operator's host. Geffen and Payon are on one class 1 host each.
  case towns = "3 shards"
  /// The analysis of `world build` chooses six shards, and the mesh places all twelve.
  case twelve = "12 shards"
  /// The shards of `towns`, all on the operator's host. Every host is a door.
  case doors = "3 doors"

  /// The shards that are set by hand. The first map gives each its name.
  var fixedShards: [[String]] {
    switch self {
    case .towns, .doors:
      [
        ["prontera", "prt_fild08", "guild_vs1"], ["geffen", "gef_fild07", "prtg_cas01"],
        ["payon", "guild_vs5", "sec_pri"],
      ]
    // These lines make sure that the warper, the mushroom event and the WoE controller have to cross shards.
    case .twelve: ["prtg_cas01", "payg_cas01", "payon", "geffen", "izlude", "morocc"].map { [$0] }
    }
  }

  /// Shards with the index of the host that serves each.
  var pins: [(shard: String, host: Int)] {
    self == .twelve ? [] : fixedShards.enumerated().map { ($1[0], self == .doors ? 0 : $0) }
  }

  /// The text of a shard file. In a whole world, the remaining maps of `towns` form a fourth shard.
  func rules(isLight: Bool) -> String {
    let lines = fixedShards.map { "shard \($0[0]): \($0.joined(separator: " "))\n" }.joined()
    return lines + (self == .twelve ? "auto 6\n" : isLight ? "" : "auto 1\n")
  }
}

extension ParityStage.Place {
  static let prontera: Self = Self("prontera", 156, 180)
  static let geffen: Self = Self("geffen", 119, 59)
  static let payon: Self = Self("payon", 179, 100)

  /// As the arguments of a command.
  var words: String { "\(map) \(x) \(y)" }
}
