/// Shard files that put the scenes' towns into different shards. The first map gives each shard its name.
enum ShardLayout {
  static let townNames: [String] = ["prontera", "geffen", "payon"]

  /// The remaining maps form a fourth shard.
  static let towns: String = """
    shard prontera: prontera prt_fild08 guild_vs1
    shard geffen: geffen gef_fild07 prtg_cas01
    shard payon: payon guild_vs5 sec_pri
    auto 1

    """

  /// The warper, the mushroom event and the WoE controller have to cross shards.
  static let twelve: String =
    ["prtg_cas01", "payg_cas01", "payon", "geffen", "izlude", "morocc"].map { "shard \($0): \($0)\n" }.joined()
    + "auto 6\n"

  static let single: String = "auto 1\n"
}

extension Stage.Place {
  static let prontera: Self = Self("prontera", 156, 180)
  static let geffen: Self = Self("geffen", 119, 59)
  static let payon: Self = Self("payon", 179, 100)

  /// As the arguments of a command.
  var words: String { "\(map) \(x) \(y)" }
}
