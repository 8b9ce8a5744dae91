import MeshLab

/// The rows of `CustomScriptScene` without the WoE controller, whose rewards keep every shard on class 0.
final class CustomEventScene: ShardScene {
  static let name: String = CustomScriptScene.name
  static let content: SceneContent = SceneContent(
    maps: CustomScriptScene.content.maps,
    files: [
      "conf/import/map_conf.txt": "\nnpc: npc/custom/warper.txt\nnpc: npc/custom/events/mushroom_event.txt\n"
    ])

  var rows: [ShardRow] { CustomScriptScene().rows.filter { !$0.name.hasPrefix("woe-") } }
}

/// rAthena's optional warper, WoE controller and mushroom event, unchanged.
final class CustomScriptScene: ShardScene {
  private typealias Place = Stage.Place

  private static let emperium: Int = 1_288
  private static let mushroom: Int = 1_084
  private static let apple: Int = 512
  private static let siegeReward: Int = 14_001

  static let name: String = "custom"
  static let content: SceneContent = SceneContent(
    maps: ["prtg_cas01", "payg_cas01", "prt_gld", "pay_gld", "morocc"],
    stockScripts: ["guild/agit_main", "guild/prtg_cas01", "guild/payg_cas01"],
    verbs: [
      // The controller's menu cannot end a session later than 23:00.
      "allday": "$WOE_CONTROL[0] = gettime(DT_DAYOFWEEK); $WOE_CONTROL[2] = 24;",
      "siege": """
      .@map$ = strcharinfo(3);
      return "war " + agitcheck() + ", gvg " + getmapflag(.@map$, MF_GVG) + ", " +
        mobcount(.@map$, "Agit#" + .@map$ + "::OnAgitBreak") + " Emperium";
      """,
    ],
    // The controller's header asks operators to disable the stock controllers.
    files: [
      "conf/import/map_conf.txt":
        ["warper", "woe_controller", "events/mushroom_event"].map { "\nnpc: npc/custom/\($0).txt" }.joined()
        + ["guild/agit_controller", "guild2/agit_start_se", "re/guild3/agit_start_te"].map { "\ndelnpc: npc/\($0).txt" }
        .joined() + "\n"
    ])

  /// The GM beside the controller's NPC, once the war has started.
  private var warden: GameClient?
  /// The master of the guild that has taken Kriemhild.
  private var conqueror: GameClient?

  var rows: [ShardRow] {
    [
      ShardRow("warper", "the warper, from Prontera to Payon and on to Geffen", play: CustomScriptScene.travel),
      ShardRow("mushrooms", "the mushroom event in another town than its NPC", play: CustomScriptScene.hunt),
      ShardRow("woe-start", "the WoE controller starts a war for one castle") { [self] cast in
        try startWar(cast)
        return try ["prtg_cas01", "payg_cas01"].map { castle in
          let visitor = try cast.player(String(castle.prefix(4)), at: .payon)
          try cast.stage.warp(visitor, to: Place(castle, 0, 0))
          return "\(castle): \(try cast.ask(visitor, "siege"))"
        }.joined(separator: "; ")
      },
      ShardRow("woe-kick", "it turns visitors out of an inactive castle") { [self] cast in
        try startWar(cast)
        let ann = try cast.player("Ann", at: .payon)
        try cast.stage.warp(ann, to: Place("payg_cas01", 0, 0))
        let warning = try cast.hearing("is currently inactive", by: ann)
        return try warning + ", then " + cast.arrival(of: ann, on: "prontera") {}
      },
      ShardRow("woe-warp", "its menu warps to the active castle") { [self] cast in
        try startWar(cast)
        let ann = try cast.player("Ann", at: Place("prontera", 151, 190))
        return try cast.arrival(of: ann, on: "prt_gld") {
          try CustomScriptScene.talk(ann, to: "WOE Information", ["Warp to castles", "Prontera", "Kriemhild"])
        }
      },
      ShardRow("woe-owner", "it lists the guild that has broken the Emperium") { [self] cast in
        let name = try conquer(cast).name
        let lines = try CustomScriptScene.talk(try startWar(cast), to: "WOE Information", ["View castle owners"])
        return "\(name): " + lines.filter { $0.contains("Kriemhild") }.joined()
      },
      ShardRow("woe-end", "it ends the war and rewards the owner") { [self] cast in
        let (owner, listener) = (try conquer(cast), try cast.player("Bob", at: .payon))
        let reward = try cast.change(of: "count \(CustomScriptScene.siegeReward)", askedBy: owner) {
          try CustomScriptScene.talk(
            try startWar(cast), to: "WOE Information", ["Manage sessions", "End WOE session", "End session..."])
        }
        return try [
          cast.hearing("The War Of Emperium is over", by: listener),
          cast.hearing("has been conquered by", by: listener),
          "reward \(reward)", cast.ask(owner, "siege"),
        ].joined(separator: "; ")
      },
    ]
  }

  @discardableResult
  private static func talk(_ player: GameClient, to npc: String, _ choices: [String]) throws -> [String] {
    let unit = try player.see(npc) { $0.units.values.first { $0.name.hasPrefix(npc) } }
    return try player.converse(with: unit.id, choosing: choices)
  }

  private static func travel(_ cast: ShardCast) throws -> String {
    let ann = try cast.player("Ann", at: Place("prontera", 157, 190))
    return try [("payon", ["Towns", "Payon"]), ("geffen", ["Towns", "Geffen"]), ("geffen", ["Last Warp"])].map {
      map, choices in
      try cast.arrival(of: ann, on: map) { try talk(ann, to: "Warper", choices) }
    }.joined(separator: ", ")
  }

  /// The event picks one of four towns at random, so it is repeated until it has been in two outside Prontera.
  private static func hunt(_ cast: ShardCast) throws -> String {
    let gm = try cast.player("Master", at: Place("prontera", 144, 226), group: ShardCast.administrator)
    let listener = try cast.player("Bob", at: .payon)
    var outcomes: [String: String] = [:]
    for round in 1...30 {
      listener.discardInbox()
      // The clock may have started the event already; then this dialogue has no menu.
      try talk(gm, to: "Find the Mushroom", ["Yes"])
      let words = try talk(gm, to: "Find the Mushroom", []).joined(separator: " ").split(separator: " ")
      guard let index = words.firstIndex(of: "left"), index >= 2, index + 2 < words.count,
        let count = Int(words[index - 2])
      else { throw LabError("the NPC says: \(words.joined(separator: " "))") }
      let town = String(words[index + 2].dropLast())
      let hunter = try cast.player("Hunter\(round)x", at: Place(town, 0, 0))
      for _ in 0..<count {
        try cast.stage.kill(try cast.stage.monster(mushroom, on: town, askedBy: hunter), by: hunter)
      }
      let end = try cast.hearing("The Find the Mushroom Event has ended", by: listener)
      let apples = try cast.stage.number(hunter, "count \(apple)")
      if town != "prontera" { outcomes[town] = "\(Double(apples) / Double(count)) apples for each mushroom; \(end)" }
      if outcomes.count == 2 { return outcomes.values.sorted().joined(separator: "; ") }
    }
    throw LabError("the event did not visit two other towns")
  }

  /// Schedules a war for Kriemhild through the controller's menu, once.
  @discardableResult
  private func startWar(_ cast: ShardCast) throws -> GameClient {
    if let warden { return warden }
    let gm = cast.keep(try cast.player("Warden", at: Place("prontera", 151, 191), group: ShardCast.administrator))
    warden = gm
    try CustomScriptScene.talk(
      gm, to: "WOE Information",
      ["Manage sessions", "Add a session", "Sunday", "00.00", "23.00", "Kriemhild", "Finished", "Add session"])
    try cast.ask(gm, "allday")
    try CustomScriptScene.talk(gm, to: "WOE Information", ["Manage sessions", "Reload settings", "Reload settings"])
    // The controller sleeps for a second before it starts the war.
    try cast.pause(3)
    guard try cast.ask(gm, "siege").hasPrefix("war 1") else { throw LabError("the controller has started no war") }
    return gm
  }

  private func conquer(_ cast: ShardCast) throws -> GameClient {
    if let conqueror { return conqueror }
    try startWar(cast)
    // Skill 10000 is Official Guild Approval.
    let master = cast.keep(try cast.guildMaster("Lord", at: .payon, guildSkills: [10_000]))
    try cast.stage.warp(master, to: Place("prtg_cas01", 197, 196))
    try cast.stage.kill(try master.see("the Emperium") { $0.unit(kind: CustomScriptScene.emperium) }.id, by: master)
    try master.hear("The emperium has been destroyed")
    // The castle announces this 7 s later, in the same words as the controller at the end of the war.
    try master.hear("has been conquered by")
    try cast.pause(1)
    conqueror = master
    return master
  }
}
