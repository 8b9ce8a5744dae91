/// One edition of the stock War of Emperium, as it is played in one castle.
struct WarEdition {
  static let emperium: Int = 1_288

  let name: String
  /// Of `agitstart`, `agitend` and `agitcheck`.
  let suffix: String
  let castle: (id: Int, map: String)
  let guilds: (defending: GuildRows, attacking: GuildRows)
  let outskirts: String
  let stockScripts: [String]
  /// The NPC that brings the treasure at midnight.
  let treasurer: String
  /// Script expressions for the facts that only this edition has.
  let ownFacts: [Siege.Fact: String]

  var facts: [Siege.Fact: String] {
    func data(_ name: String) -> String { "getcastledata(.@map$, CD_\(name))" }
    let common: [Siege.Fact: String] = [
      .war: #"agitcheck\#(suffix)() + " " + getmapflag(.@map$, MF_GVG)"#, .owner: data("GUILD_ID"),
      .economy: data("CURRENT_ECONOMY"), .defence: data("CURRENT_DEFENSE"), .investments: data("INVESTED_ECONOMY"),
      .emperiums: WarEdition.count([WarEdition.emperium]), .zeny: "Zeny", .treasure: "countitem(\(Siege.treasure))",
    ]
    return common.merging(ownFacts) { $1 }
  }

  /// The verbs begin with the edition's name.
  var content: SceneContent {
    let verbs =
      facts.map { ("\($0)", "return \($1);") } + [
        ("start", "agitstart\(suffix);"), ("end", "agitend\(suffix);"),
        ("midnight", #"donpcevent "\#(treasurer)::OnClock0001";"#),
        (
          "strength",
          """
          for (.@i = getmapunits(BL_MOB, .@map$, .@id) - 1; .@i >= 0; .@i--) {
            getunitdata .@id[.@i], .@unit;
            if (.@unit[UMOB_HP] <= 0) continue;
            .@hp += .@unit[UMOB_HP];
            .@most += .@unit[UMOB_MAXHP];
            .@immune += .@unit[UMOB_DMGIMMUNE];
          }
          return .@hp + " of " + .@most + " HP, " + .@immune + " immune";
          """
        ),
      ]
    return SceneContent(
      maps: [castle.map, outskirts], stockScripts: stockScripts,
      moreVerbs: verbs.sorted(by: <).map { ("\(name)_\($0)", ".@map$ = \"\(castle.map)\";\n\($1)") })
  }

  /// A script expression: how many monsters of these kinds live in the castle.
  static func count(_ kinds: [Int]) -> String {
    kinds.map { #"atoi(callfunc("Parity_census", .@map$, "\#($0)"))"# }.joined(separator: " + ")
  }
}
