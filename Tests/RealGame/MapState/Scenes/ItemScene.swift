import MeshLab

/// Items on the ground: dropped by a player, and by an MVP, whose loot rights last long enough to span a failover.
final class ItemScene: ParityScene {
  private static let (dagger, stack, taken, loot, contested): (Int, Int, Int, Int, Int) = (
    39_901, 39_902, 39_903, 39_904, 39_905
  )
  private static let boss: Int = 31_001
  private static let place: Stage.Place = Stage.Place("geffen", 119, 40)

  static let name: String = "items"
  static let content: SceneContent = SceneContent(
    verbs: [
      "forge": """
      setarray .@option[0], 1, 3;
      setarray .@value[0], 120, atoi(getarg(0));
      getitem4 \(dagger), 1, 1, 7, 1, 4001, 4002, 0, 4004, checkre(0) * 2, .@option, .@value, .@parameter;
      """,
      "describe": """
      getinventorylist;
      .@i = inarray(@inventorylist_id, \(dagger));
      if (.@i < 0 || .@i >= @inventorylist_count) return "none";
      return "+" + @inventorylist_refine[.@i] + ", broken " + @inventorylist_attribute[.@i] + ", grade "
        + @inventorylist_enchantgrade[.@i] + ", cards " + @inventorylist_card1[.@i] + " " + @inventorylist_card2[.@i]
        + " " + @inventorylist_card4[.@i] + ", options " + @inventorylist_option_id1[.@i] + ":"
        + @inventorylist_option_value1[.@i] + " " + @inventorylist_option_id2[.@i] + ":"
        + @inventorylist_option_value2[.@i] + ", id " + @inventorylist_uniqueid$[.@i];
      """,
      // A round that one server has skipped must not change the next round's counts.
      "tidy": #"cleanmap "geffen"; "#
        + [dagger, loot].map { "if (countitem(\($0))) delitem \($0), countitem(\($0));" }.joined(),
      "summon": #"monster "geffen", \#(place.x), \#(place.y), "Looted", \#(boss), 1; return $@mobid[0];"#,
    ],
    items: [
      """
      {Id: \(dagger), AegisName: Parity_Dagger, Name: Parity Dagger, Type: Weapon, SubType: Dagger, Slots: 4, \
      WeaponLevel: 1, Refineable: true, Locations: {Right_Hand: true}}
      """
    ] + [stack, taken, loot, contested].map(SceneContent.item),
    monsters: [SceneContent.boss(boss, drops: [loot, contested])],
    // Older versions give an MVP's ordinary drops these times.
    files: ["conf/import/battle_conf.txt": "\nitem_first_get_time: 10000\nitem_second_get_time: 10000\n"])

  private let stage: Stage
  private var owner: GameClient!
  private var stranger: GameClient!
  private var forged: String = ""

  init(_ stage: Stage) { self.stage = stage }

  var rows: [ParityRow] {
    [
      ParityRow("place", "ground items and their places", after: Disturbance.brief, .kept(ground)),
      ParityRow(
        "owner", "the killer takes the loot", after: Disturbance.brief,
        .text { [self] in
          try owner.pickUp(ItemScene.loot)
          return "has \(try stage.ask(owner, "count \(ItemScene.loot)"))"
        }),
      ParityRow(
        "properties", "a dropped weapon, picked up again", after: Disturbance.brief.union([.restart]),
        .text(recoverDagger)),
      ParityRow(
        "recent", "the items that were dropped last", after: [.newWorld],
        .text { [self] in "\(try owner.see("the items") { $0.groundItem(ItemScene.stack) }.amount) in one stack" }),
      ParityRow(
        "taken", "an item that was picked up is not on the ground",
        .text { [self] in
          let held = try stage.ask(stranger, "count \(ItemScene.taken)")
          return "\(held) held, \(owner.view.groundItem(ItemScene.taken) == nil ? "none" : "one") on the ground"
        }),
      ParityRow(
        "rights", "a stranger gets the loot after", after: Disturbance.brief, waits: true,
        .number(tolerance: 1.5, unit: "s") { [self] in try lifetime(of: ItemScene.contested, upTo: 30) }),
      ParityRow(
        "lifetime", "a dropped item disappears after", after: Disturbance.brief, waits: true,
        .number(tolerance: 1.5, unit: "s") { [self] in try lifetime(of: ItemScene.stack, upTo: 70) }),
    ]
  }

  func setUp() throws {
    owner = try stage.newPlayer(.init(place: ItemScene.place, items: [ItemScene.stack: 500, ItemScene.taken: 50]))
    stranger = try stage.newPlayer(.init(place: ItemScene.place))
    stage.loop.repeating(every: 0.2) { [weak stranger] in
      if let stranger, stranger.isOnMapServer, let item = stranger.view.groundItem(ItemScene.contested) {
        stranger.reach(for: item)
      }
      return stranger != nil
    }
  }

  func prepare() throws {
    try stage.ask(owner, "tidy")
    try stage.ask(owner, "forge \(stage.round)")
    forged = try stage.ask(owner, "describe")
  }

  /// Loot rights last 22 s.
  func startShortTimers() throws {
    for client in [owner, stranger] { client?.discardInbox() }
    try owner.drop(1, of: ItemScene.dagger)
    try owner.drop(17, of: ItemScene.stack)
    try owner.drop(1, of: ItemScene.taken)
    try stranger.pickUp(ItemScene.taken)
    try stage.kill(try stage.number(owner, "summon"), by: owner)
    try owner.see("the loot") { $0.groundItem(ItemScene.contested) }
    if stage.disturbance == .newWorld { try keepDropping() }
  }

  /// A new world takes longer to arrive than an item lasts. Stops with the map change, so that only restored items count.
  private func keepDropping() throws {
    let (slot, loads, start) = (try owner.slot(of: ItemScene.stack), owner.loads, stage.loop.gameTime)
    stage.loop.repeating(every: 25) { [self] in
      guard owner.loads == loads, stage.resumedAt < start else { return false }
      owner.send(GamePacket(0x0363, .u16(slot), .u16(17)))
      return true
    }
  }

  private func ground() throws -> String {
    // The stranger may take the contested item at any time.
    let items = owner.view.groundItems.values.filter { $0.item != ItemScene.contested }.map {
      "\($0.amount) of \($0.item) at \($0.x),\($0.y)"
    }
    guard !items.isEmpty else { throw LabError("nothing is on the ground") }
    return items.sorted().joined(separator: "; ")
  }

  private func recoverDagger() throws -> String {
    // Under load, a restart can take longer than the item lasts on any server.
    let age = stage.loop.gameTime - (owner.view.drops[ItemScene.dagger] ?? 0)
    guard age < 58 else { throw LabError("the disturbance outlasted the item (\(age.shown) s)") }
    owner.discardInbox()
    try owner.pickUp(ItemScene.dagger)
    let found = try stage.ask(owner, "describe")
    guard found == forged else { return "was \(forged), is \(found)" }
    return found.split(separator: ", id ")[0] + ", same unique id"
  }

  private func lifetime(of item: Int, upTo limit: Double) throws -> Double {
    try stage.seconds(from: owner.view.drops[item] ?? 0, upTo: limit, to: "the removal of item \(item)") {
      owner.view.removals[item]
    }
  }
}
