import MeshLab

/// State that the whole game shares: global variables, clock events and the stock of a limited sale.
final class VariableScene: ShardScene {
  /// One for each row, because a sale cannot be repeated.
  private static let wares: [Int] = [39_950, 39_951]
  private static let saleTab: Int = 8

  static let name: String = "shared"
  static let content: SceneContent = SceneContent(
    script: """
      -\tscript\tParityClock\t-1,{
      \((0..<60).map { "OnMinute\($0 < 10 ? "0" : "")\($0):" }.joined(separator: "\n"))
        announce "the clock strikes " + gettime(DT_MINUTE), bc_all;
        mapannounce "geffen", "the bell rings " + gettime(DT_MINUTE), bc_map;
        $@parity_strikes[gettime(DT_MINUTE)]++;
        end;
      }
      """,
    verbs: [
      "setd": "setd getarg(0), atoi(getarg(1));",
      "settext": #"setd getarg(0), "it's " + getarg(1);"#,
      "getd": #"return "(" + getd(getarg(0)) + ")";"#,
      "fill": "setarray $parity_list[0], 1, 2, 3, 4, 5; deletearray $parity_list[1], 2;",
      "list": #"return getarraysize($parity_list) + ": " + $parity_list[0] + $parity_list[1] + $parity_list[2];"#,
      "raise": "$parity_turns++; return $parity_turns + 0;",
      "cash": "#CASHPOINTS = 100;",
      "now": "return gettimetick(2);",
    ], items: wares.map(SceneContent.item),
    entries: [
      "db/import/item_cash.yml": [
        "{Tab: Sale, Items: [\(wares.map { "{Item: Parity_\($0), Price: 1}" }.joined(separator: ", "))]}"
      ]
    ])

  var rows: [ShardRow] {
    [
      write("permanent", "a `$` variable", "setd $parity_number 7", seenIn: "getd $parity_number"),
      write("temporary", "a `$@` variable", "setd $@parity_number 8", seenIn: "getd $@parity_number"),
      write("text", "a `$` string", "settext $parity_text$ shared", seenIn: "getd $parity_text$"),
      write("array", "`setarray` and `deletearray`", "fill", seenIn: "list"),
      ShardRow("counter", "three shards raise a `$` counter in turn") { cast in
        let players = try [("Ann", .prontera), ("Bob", .geffen), ("Cat", Stage.Place.payon)].map {
          try cast.player($0, at: $1)
        }
        return try (players + players).map { player in
          try cast.pause()
          return try cast.ask(player, "raise")
        }.joined(separator: " ")
      },
      ShardRow("mapreg", "a class 1 host's `$` variable reaches the operator's `mapreg` table") { cast in
        try cast.ask(try cast.player("Ann", at: .payon), "setd $parity_stored[3] 55")
        let query = "SELECT CONCAT(varname, '[', `index`, '] = ', value) FROM mapreg WHERE varname = '$parity_stored'"
        try cast.stage.loop.wait(for: "the row in mapreg", every: 0.3) { try !cast.stage.rathena.query(query).isEmpty }
        return try cast.stage.rathena.query(query).joined(separator: ", ")
      },
      ShardRow("sale", "two shards sell from a limited stock of 3") { cast in
        let (item, buyers) = (
          VariableScene.wares[0], try VariableScene.startSale(of: VariableScene.wares[0], stock: 3, cast)
        )
        return try [(0, 2), (1, 2), (1, 1), (0, 1)].map { buyer, amount in
          VariableScene.order(amount, of: item, by: buyers[buyer])
          let result = try buyers[buyer].receive(0x0849).u16(at: 6)
          try cast.pause()
          return "\(amount) \(result == 0 ? "sold" : "refused")"
        }.joined(separator: ", ")
      },
      ShardRow("sale-race", "two shards order the last item at the same moment") { cast in
        let (item, buyers) = (
          VariableScene.wares[1], try VariableScene.startSale(of: VariableScene.wares[1], stock: 1, cast)
        )
        for buyer in buyers { VariableScene.order(1, of: item, by: buyer) }
        for buyer in buyers { try buyer.receive(0x0849) }
        return "\(try buyers.reduce(0) { $0 + (try cast.stage.number($1, "count \(item)")) }) sold"
      },
      ShardRow(slow: "clock", "a clock event of an NPC without a map") { cast in
        let bob = try cast.player("Bob", at: .geffen)
        return {
          try cast.stage.loop.wait(for: "the next minute", upTo: 70) {
            bob.view.announcements.keys.contains { $0.hasPrefix("the clock strikes") }
          }
          let minute = try bob.hear("the clock strikes ")
          try cast.pause(2)
          let repeats = bob.takeAll { $0.text(after: "the clock strikes ") == minute ? minute : nil }.count
          let bells = bob.takeAll { $0.text(after: "the bell rings ") == minute ? minute : nil }.count
          let count = try cast.ask(bob, "getd $@parity_strikes[\(minute)]")
          return "announce \(1 + repeats) ×, mapannounce \(bells) ×, counter \(count)"
        }
      },
    ]
  }

  /// One class 1 host writes and the other reads.
  private func write(_ name: String, _ title: String, _ verb: String, seenIn reading: String) -> ShardRow {
    ShardRow(name, title) { cast in
      let (ann, bob) = (try cast.player("Ann", at: .payon), try cast.player("Bob", at: .geffen))
      return try cast.change(of: reading, askedBy: bob) { try cast.ask(ann, verb) }
    }
  }

  /// A GM in Prontera starts the sale. Returns two buyers on other shards.
  private static func startSale(of item: Int, stock: Int, _ cast: ShardCast) throws -> [GameClient] {
    let gm = try cast.player("Master", at: .prontera, group: ShardCast.administrator)
    let buyers = [try cast.player("Ann", at: .payon), try cast.player("Bob", at: .geffen)]
    for buyer in buyers { try cast.ask(buyer, "cash") }
    gm.say("@limitedsale")
    let start = try cast.stage.number(gm, "now") + 2
    gm.send(GamePacket(0x09ae, .u32(gm.account), .u32(item), .u32(stock), .u32(start), .u16(1)))
    for buyer in buyers { try buyer.receive(0x09b2) { $0.u32(at: 2) == item } }
    return buyers
  }

  private static func order(_ amount: Int, of item: Int, by buyer: GameClient) {
    buyer.send(GamePacket(variable: 0x0848, .u16(1), .u32(0), .u32(item), .u32(amount), .u16(saleTab)))
  }
}
