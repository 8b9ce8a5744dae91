import MeshLab

/// Dialogues, shops and a trade that are open during the disturbance. Each player waits at another kind of question.
final class DialogueScene: ParityScene {
  private static let place: Stage.Place = Stage.Place("prontera", 156, 44)
  private static let (ore, reward, scroll): (Int, Int, Int) = (39_870, 39_871, 39_872)
  /// The questions of `Smith`, in their order.
  private static let questions: [String] = ["next", "select", "menu", "prompt", "number", "text", "close2"]
  /// For the other rows.
  private static let npcs: [String: String] = [
    "close": "Greeter", "end": "Signboard", "layout": "Poet", "bar": "Miner", "npc-bar": "Baker", "sleep": "Sleeper",
    "shop-choice": "Grocer", "shop": "Grocer", "callshop": "Broker", "market": "Stall",
  ]
  /// A drain lets a dialogue go on for 30 s, and then changes the player's door as a stop does.
  private static let interrupting: Set<Disturbance> = Disturbance.keepingSessions.subtracting([.drainDoor])

  static let name: String = "dialogue"
  static let disturbances: Set<Disturbance> = Disturbance.keepingSessions
  static let content: SceneContent = SceneContent(
    script: """
      function\tscript\tF_SmithChoice\t{
        .@local = 40;
        mes "Which one?";
        set getarg(0), getarg(0) + select("Sword:Axe", "" + getarg(1));
        setarray getarg(2), 5, 6;
        return .@local;
      }
      prontera,153,46,4\tscript\tSmith\t100,{
        delitem \(ore), 2;
        setpcblock PCBLOCK_MOVE, 1;
        addtimer 1, "SmithBell::OnRing";
        setarray .@name$[1], "it's", "kept";
        cutin "kafra_01", 2;
        mes "[Smith]";
        mes "I have your ore.", "Wait a moment.";
        next;
        .@sum = 100;
        .@sum += callfunc("F_SmithChoice", smith_choices, .@name$[2], .@list[0]);
        callsub L_Menu, @smith_menus;
        clear;
        mes "Sure?";
        .@sum += prompt("No:Yes") * 1000;
        input .@list[2], 0, 50;
        input @smith_name$;
        mes "Nearly done.";
        close2;
        getitem \(reward), 1;
        dispbottom "told: " + .@sum + " " + .@list[0] + .@list[1] + .@list[2] + " " + .@name$[1] + " " + @smith_name$
          + " " + getpcblock();
        setpcblock PCBLOCK_MOVE, 0;
        cutin "", 255;
        end;
      L_Menu:
        menu "First", L_First, "Second", L_Second;
      L_First:
        return;
      L_Second:
        set getarg(0), getarg(0) + 1;
        return;
      }
      -\tscript\tSmithBell\t-1,{
      OnRing:
        dispbottom "told: the bell has waited";
        end;
      }
      prontera,154,46,4\tscript\tGreeter\t100,{
        getitem \(reward), 1;
        cutin "kafra_02", 2;
        mes "Take this.";
        close3;
      }
      prontera,155,46,4\tscript\tSignboard\t100,{
        mes "Welcome.";
        end;
      }
      prontera,152,46,4\tscript\tPoet\t100,{
        setdialogalign DIALOG_ALIGN_CENTER;
        mes "In the middle.";
        mes "You chose " + select("This:That");
        close;
      }
      prontera,156,46,4\tscript\tMiner\t100,{
        delitem \(ore), 1;
        progressbar "0xffff00", 5;
        getitem \(reward), 1;
        end;
      }
      prontera,157,46,4\tscript\tBaker\t100,{
        mes "It is in the oven.";
        progressbar_npc "0x00ff00", 600;
        mes "Blocked: " + getpcblock();
        close;
      }
      prontera,158,46,4\tscript\tSleeper\t100,{
        mes "Let me think.";
        sleep2 600000;
        next;
        smith_choices++;
        mes "Now I know.";
        close;
      }
      prontera,156,54,4\tscript\tGate\t100,1,1,{
        end;
      OnTouch:
        delitem \(ore), 1;
        mes "The toll is paid.";
        next;
        getitem \(reward), 1;
        mes "Pass.";
        close;
      }
      prontera,159,46,4\tshop\tGrocer\t100,\(reward):10
      prontera,160,46,4\tmarketshop\tStall\t100,\(reward):20:1000
      -\tshop\tBrokerShop\t-1,\(reward):30
      prontera,161,46,4\tscript\tBroker\t100,{
        callshop "BrokerShop", 1;
        npcshopattach "BrokerShop";
        end;
      OnBuyItem:
        delitem \(ore), @bought_quantity[0];
        getitem @bought_nameid[0], @bought_quantity[0];
        end;
      }
      function\tscript\tF_Scroll\t{
        // Newer versions of rAthena end an item's script that waits for the player in its first run.
        sleep2 1;
        mes "Choose your gift.";
        getitem \(reward), select("One:Two");
        close;
      }
      """,
    verbs: [
      "talkstate": """
      return countitem(\(ore)) + " ore, " + countitem(\(reward)) + " rewards, " + countitem(\(scroll)) + " scrolls, "
        + Zeny + " z, " + smith_choices + " " + @smith_menus;
      """,
      "talkslowly": "ignoretimeout atoi(getarg(0));",
      "talkwake": "awake getarg(0);",
    ],
    items: [
      SceneContent.item(ore), SceneContent.item(reward),
      #"{Id: \#(scroll), AegisName: Parity_Scroll, Name: Parity Scroll, Type: Usable, Script: 'callfunc "F_Scroll";'}"#,
    ])

  private let stage: Stage
  private var talkers: [String: Talker] = [:]
  private var traders: [GameClient] = []

  init(_ stage: Stage) { self.stage = stage }

  var rows: [ParityRow] {
    let questions = DialogueScene.questions
    return questions.enumerated().map { index, name in
      row(name, "an NPC has taken items and waits at `\(name)`") {
        try $0.finish(answers: questions.count - index, messages: 2)
      }
    } + [
      row("close", "the last page, after the reward") { try $0.finish(answers: 1) },
      row("end", "a page whose script has ended") { try $0.finish(answers: 1) },
      row("layout", "`setdialogalign`") { try $0.finish(answers: 2) },
      row("npc-bar", "`progressbar_npc`") { [self] in try wake("Baker", for: $0, answers: 1) },
      row("sleep", "`sleep2` with an open page") { [self] in try wake("Sleeper", for: $0, answers: 2) },
      row("touch", "a dialogue from `OnTouch` does not start again") { try $0.finish(answers: 2) },
      row("item", "the dialogue of a used item") { try $0.finish(answers: 2) },
      row("bar", "`progressbar`") { try $0.finish(answers: 1) },
      row("shop-choice", "a shop asks whether to buy or sell", isShop: true) { try $0.finish(answers: 2) },
      row("shop", "a shop's list", isShop: true) { try $0.finish(answers: 1) },
      row("callshop", "`callshop` with an attached script", isShop: true) { try $0.finish(answers: 1) },
      row("market", "a market's list") { try $0.finish(answers: 1) },
      ParityRow("trade", "a trade is kept or cancelled whole", after: DialogueScene.interrupting, .text(endTrade)),
    ]
  }

  func setUp() throws {
    let character = Stage.Character(
      place: DialogueScene.place, items: [DialogueScene.ore: 100, DialogueScene.scroll: 20])
    for name in DialogueScene.questions + DialogueScene.npcs.keys.sorted() + ["touch", "item"] {
      talkers[name] = Talker(try stage.newPlayer(character), loop: stage.loop)
    }
    traders = try stage.newPlayers([character, character])
  }

  /// rAthena ends a dialogue after a minute without an answer.
  func prepare() throws {
    let isSlow = !Disturbance.brief.contains(stage.disturbance)
    for talker in talkers.values { talker.client.say("@parity none talkslowly \(isSlow ? 1 : 0)") }
    for talker in talkers.values { try talker.client.hear("none=") }
  }

  /// Only a row ends its dialogue, so no other is begun.
  func startTimers() throws {
    for row in rows where row.disturbances.contains(stage.disturbance) && stage.wantsRow("dialogue.\(row.name)") {
      try row.name == "trade" ? offerTrade() : begin(row.name, for: try talker(row.name))
    }
  }

  private func begin(_ name: String, for talker: Talker) throws {
    let npc = DialogueScene.npcs[name] ?? "Smith"
    switch name {
    case "item": try talker.begin { try $0.use(item: DialogueScene.scroll) }
    case "touch":
      try stage.warp(talker.client, to: DialogueScene.place)
      try talker.begin { $0.say("@parity warp warp prontera 156 54") }
    case "npc-bar", "sleep": talker.client.click(try talker.client.see(npc) { $0.unit(named: npc) }.id)
    // Older trees lack its command.
    case "layout" where talker.client.view.unit(named: npc) == nil: break
    case "shop": try talker.begin(at: npc, answering: 1)
    default: try talker.begin(at: npc, answering: DialogueScene.questions.firstIndex(of: name) ?? 0)
    }
  }

  private func talker(_ name: String) throws -> Talker {
    guard let talker = talkers[name] else { throw LabError("nobody plays \(name)") }
    return talker
  }

  private func row(_ name: String, _ title: String, isShop: Bool = false, _ play: @escaping (Talker) throws -> String)
    -> ParityRow
  {
    ParityRow(
      name, title, after: isShop ? DialogueScene.disturbances : DialogueScene.interrupting,
      .text { [self] in
        let talker = try talker(name)
        do {
          return try play(talker) + "; " + stage.ask(talker.client, "talkstate")
        } catch {
          // The next round begins with a new login.
          talker.client.disconnect()
          throw error
        }
      })
  }

  private func wake(_ npc: String, for talker: Talker, answers: Int) throws -> String {
    let page = try talker.glance()
    try stage.ask(try self.talker("close").client, "talkwake \(npc)")
    return page + "; " + (try talker.finish(answers: answers))
  }

  /// One side has confirmed, so the other's click would complete it.
  private func offerTrade() throws {
    let (seller, buyer) = (traders[0], traders[1])
    for trader in traders { trader.discardInbox() }
    seller.send(GamePacket(0x00e4, .u32(buyer.account)))
    try buyer.receive(0x01f4)
    buyer.send(GamePacket(0x00e6, .u8(3)))
    try seller.receive(0x01f5)
    seller.send(GamePacket(0x00e8, .u16(try seller.slot(of: DialogueScene.ore)), .u32(5)))
    buyer.send(GamePacket(0x00e8, .u16(0), .u32(900)))
    for trader in traders { trader.send(GamePacket(0x00eb)) }
    for trader in traders + traders { try trader.receive(0x00ec) }
    seller.send(GamePacket(0x00ef))
  }

  /// The mesh has cancelled it and told both. Afterwards they can trade again.
  private func endTrade() throws -> String {
    if stage.mesh == nil { traders[1].send(GamePacket(0x00ed)) }
    for trader in traders { try trader.receive(0x00ee) }
    let before = try traders.map { try stage.ask($0, "talkstate") }
    try traders[0].trade(1, of: DialogueScene.ore, to: traders[1], for: 10)
    return (before + (try traders.map { try stage.ask($0, "talkstate") })).joined(separator: "; ")
  }
}
