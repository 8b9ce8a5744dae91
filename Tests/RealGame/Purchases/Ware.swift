/// What a merchant's script does between a payment and its reward. Each town has one merchant for each ware.
///
/// A merchant's far NPC is the ledger of the next town, so that every shard both asks and answers.
enum Ware: String, CaseIterable {
  /// Inserts a row.
  case row
  /// Appends to a `$` array, for which all towns compete.
  case list
  /// The same after `next`.
  case page
  /// Lets the ledger's event note the sale, and reads its receipt in the next line.
  case event
  /// Reads and writes the ledger's variables.
  case variable
  /// Counts the ledger's monsters, and then writes both a row and a `$` variable.
  case monsters

  static let towns: [Stage.Place] = [.prontera, .geffen, .payon]
  static let (coupon, reward): (Int, Int) = (39_860, 39_861)
  /// Of each buyer at the start.
  static let coupons: Int = 10_000

  static var content: SceneContent {
    let npcs: [String] = towns.indices.flatMap { town in [ledger(in: town)] + allCases.map { $0.merchant(in: town) } }
    let tallies: [(key: String, value: String)] = allCases.map { ("tally_\($0)", $0.tally) }
    let goal: String = towns.enumerated().map { town, place in
      #"if (getarg(1) == "\#(town)") { .@goal$ = "\#(place.map)"; .@x = \#(place.x); .@y = \#(place.y); }"#
    }.joined()
    return SceneContent(
      script: npcs.joined(separator: "\n"),
      verbs: [
        // CHARACTER TOWN
        "send_char": goal + "warpchar .@goal$, .@x, .@y, atoi(getarg(0));",
        // X TOWN: whoever stands at X in the caller's row.
        "send_cell": goal + """
          getmapxy .@map$, .@own, .@row;
          areawarp .@map$, atoi(getarg(0)), .@row, atoi(getarg(0)), .@row, .@goal$, .@x, .@y;
          """,
      ],
      moreVerbs: tallies, items: [coupon, reward].map(SceneContent.item), monsters: [SceneContent.monster(monster)],
      files: ["sql-files/real-game.sql": "CREATE TABLE purchases (buyer INT, KEY (buyer)) ENGINE=MyISAM;\n"])
  }

  private static let monster: Int = 31_860

  static func town(after town: Int) -> Int { (town + 1) % towns.count }

  func merchantName(in town: Int) -> String { "Sell_\(self)_\(town)" }

  private static func ledger(in town: Int) -> String {
    let place: Stage.Place = towns[town]
    return """
      \(place.map),0,0,0\tscript\tLedger\(town)\t-1,{
      OnInit:
        .price = 7;
        monster "\(place.map)", 0, 0, "Stock", \(monster), 5, "Ledger\(town)::OnDeath";
        end;
      OnSale:
        .sales[$@buyer] = .sales[$@buyer] + 1;
        $@receipt = $@buyer;
        end;
      OnDeath:
        end;
      }
      """
  }

  /// A failed query is counted, and a wrong answer is kept for the report. Neither gives a reward.
  private func merchant(in town: Int) -> String {
    let place: Stage.Place = Ware.towns[town]
    return """
      \(place.map),\(place.x),\(place.y + 2),4\tscript\t\(merchantName(in: town))\t4_F_KAFRA1,{
        \(self == .page ? #"mes "One coupon, please."; next;"# : "")
        .@id = getcharid(0) % 1000;
        delitem \(Ware.coupon), 1;
        Zeny -= 1;
        \(sale(with: Ware.town(after: town)))
        if (.@failed) failed_queries++;
        else if (.@wrong$ != "") wrong_answer$ = .@wrong$;
        else getitem \(Ware.reward), 1;
        dispbottom "bought=";
        end;
      }
      """
  }

  private func sale(with far: Int) -> String {
    let insert: String = #".@failed = query_sql("INSERT INTO purchases VALUES (" + .@id + ")") < 0;"#
    let append: String = ".@place = $sold; $sold = .@place + 1; $buyers[.@place] = .@id;"
    func expect(_ question: String, _ answer: String) -> String {
      #".@answer = \#(question); if (.@answer != \#(answer)) .@wrong$ = .@answer + " instead of " + \#(answer);"#
    }
    switch self {
    case .row: return insert
    case .list, .page: return append
    case .event: return #"$@buyer = .@id; donpcevent "Ledger\#(far)::OnSale"; "# + expect("$@receipt", ".@id")
    case .variable:
      let sales: String = Ware.sales(in: far)
      return expect(#"getvariableofnpc(.price, "Ledger\#(far)")"#, "7") + " set \(sales), \(sales) + 1;"
    case .monsters:
      let count: String = #"mobcount("\#(Ware.towns[far].map)", "Ledger\#(far)::OnDeath")"#
      return expect(count, "5") + " \(insert) if (!.@failed) { \(append) }"
    }
  }

  private static func sales(in town: Int) -> String { #"getvariableofnpc(.sales[.@id], "Ledger\#(town)")"# }

  /// The verb whose reply `Tally` reads.
  private var tally: String {
    let rows: String = #"query_sql "SELECT COUNT(*) FROM purchases WHERE buyer = " + .@id, .@rows;"#
    let entries: String = "for (.@i = 0; .@i < $sold; .@i++) if ($buyers[.@i] == .@id) .@entries++;"
    let (steps, records): (String, String) =
      switch self {
      case .row: (rows, ".@rows")
      case .list, .page: (entries, ".@entries")
      case .event, .variable: ("", "(" + Ware.towns.indices.map(Ware.sales).joined(separator: " + ") + ")")
      case .monsters: (rows + entries, #".@rows + " " + .@entries"#)
      }
    return """
      .@id = getcharid(0) % 1000;
      \(steps)
      return (\(Ware.coupons) - countitem(\(Ware.coupon))) + " " + (\(Stage.startingZeny) - Zeny) + " " + failed_queries
        + " " + countitem(\(Ware.reward)) + " " + \(records) + "/" + wrong_answer$;
      """
  }
}
