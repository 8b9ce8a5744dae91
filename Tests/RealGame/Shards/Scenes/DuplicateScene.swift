/// Duplicates and spawn lines in Geffen and Payon whose NPCs stand in Prontera.
final class DuplicateScene: ShardScene {
  private static let (dummy, quarry): (Int, Int) = (31_940, 31_941)

  static let name: String = "split-duplicates"
  static let content: SceneContent = SceneContent(
    script: """
      function\tscript\tSplitPrice\t{
        return 7;
      }
      prontera,160,183,4\tscript\tSplitTeller\t4_F_KAFRA1,{
        mes strnpcinfo(3) + " in " + strnpcinfo(4) + " asks " + .price;
        mes "visit " + (++.visits);
        close;
      OnInit:
        .price = SplitPrice();
        if (strnpcinfo(4) == "payon") end;
        monster "gef_fild07", 0, 0, "Dummy", \(dummy), 1, strnpcinfo(3) + "::OnCounted";
      OnCounted:
        end;
      }
      geffen,123,57,4\tduplicate(SplitTeller)\tSplitSecond\t4_F_KAFRA1
      payon,182,102,4\tduplicate(SplitSecond)\tSplitThird\t4_F_KAFRA1
      prontera,162,183,4\tshop\tSplitShop\t4_F_KAFRA1,909:77
      geffen,115,57,4\tduplicate(SplitShop)\tSplitStall\t4_F_KAFRA1
      prontera,164,183,4\tscript(DISABLED)\tSplitSleeper\t4_F_KAFRA1,{
        end;
      }
      geffen,117,55,4\tduplicate(SplitSleeper)\tSplitDreamer\t4_F_KAFRA1
      prontera,166,183,4\tscript\tSplitDoomed\t4_F_KAFRA1,{
        end;
      }
      geffen,121,55,4\tduplicate(SplitDoomed)\tSplitFated\t4_F_KAFRA1
      prontera,1,1,0\twarp\tSplitGate\t0,0,payon,179,100
      geffen,110,46,0\tduplicate(SplitGate)\tSplitDoor\t1,1
      prontera,168,183,4\tscript\tSplitJudge\t4_F_KAFRA1,{
        end;
      OnSlain:
        dispbottom "the judge counts " + (++.slain);
        end;
      }
      gef_fild07,0,0\tmonster\tQuarry\t\(quarry),1,3600000,0,"SplitJudge::OnSlain"
      """,
    verbs: [
      "split_starts": """
      return mobcount("gef_fild07", "SplitTeller::OnCounted") + " and " + mobcount("gef_fild07", "SplitSecond::OnCounted");
      """,
      "split_wake": #"enablenpc "SplitDreamer";"#,
      "split_unload": #"unloadnpc "SplitDoomed";"#,
      "split_copy": #"duplicate "SplitJudge", "payon", 176, 98, "SplitClerk";"#,
    ], monsters: [SceneContent.monster(dummy), SceneContent.monster(quarry)])

  var rows: [ShardRow] {
    [
      ShardRow("script", "an NPC, its duplicate and a duplicate of that share variables", play: DuplicateScene.visit),
      ShardRow("start-up", "OnInit runs once for the original and once for the duplicate") { cast in
        try cast.ask(try cast.player("Bob", at: .geffen), "split_starts")
      },
      ShardRow("shop", "the duplicate of a shop") { cast in
        let bob = try cast.player("Bob", at: .geffen)
        let stall = try bob.see("the shop") { $0.unit(named: "SplitStall") }
        bob.click(stall.id)
        _ = try bob.receive(0x00c4)
        bob.send(GamePacket(0x00c5, .u32(stall.id), .u8(0)))
        let list = try bob.receive(anyOf: [0x00c6, 0x0b77])
        return "price \(list.u32(at: list.id == 0x00c6 ? 4 : 8))"
      },
      ShardRow("portal", "the duplicate of a portal") { cast in
        let bob = try cast.player("Bob", at: .init("geffen", 113, 46))
        return try cast.arrival(of: bob, on: "payon") { bob.walk(x: 111, y: 46) }
      },
      ShardRow("disabled", "a duplicate begins disabled like its original") { cast in
        try DuplicateScene.change(of: "SplitDreamer", in: .geffen, by: "split_wake", cast)
      },
      ShardRow("unload", "`unloadnpc` also removes the duplicates") { cast in
        try DuplicateScene.change(of: "SplitFated", in: .geffen, by: "split_unload", cast)
      },
      ShardRow("command", "`duplicate` copies an NPC of another shard") { cast in
        let bob = try cast.player("Bob", at: .payon)
        try cast.ask(bob, "split_copy")
        return "sprite \(try bob.see("the copy") { $0.unit(named: "SplitClerk") }.kind)"
      },
      ShardRow("spawn-line", "the event of a spawn line") { cast in
        let bob = try cast.player("Bob", at: .init("gef_fild07", 0, 0))
        try cast.stage.kill(try cast.stage.monster(DuplicateScene.quarry, on: "gef_fild07", askedBy: bob), by: bob)
        return try cast.hearing("the judge counts", by: bob)
      },
    ]
  }

  /// Talks to the original and to both duplicates.
  static func visit(_ cast: ShardCast) throws -> String {
    let stops: [(String, Stage.Place)] = [("SplitTeller", .prontera), ("SplitSecond", .geffen), ("SplitThird", .payon)]
    return try stops.flatMap { name, place in
      let visitor = try cast.player(name, at: place)
      let lines = try visitor.converse(with: try visitor.see(name) { $0.unit(named: name) }.id)
      try cast.pause()
      return lines
    }.joined(separator: "; ")
  }

  private static func change(of npc: String, in town: Stage.Place, by verb: String, _ cast: ShardCast) throws -> String
  {
    let (ann, bob) = (try cast.player("Ann", at: .prontera), try cast.player("Bob", at: town))
    try cast.pause()
    let wasVisible = bob.view.unit(named: npc) != nil
    try cast.ask(ann, verb)
    try bob.wait(for: "a change of \(npc)") { (bob.view.unit(named: npc) != nil) != wasVisible }
    return wasVisible ? "disappears" : "appears"
  }
}
