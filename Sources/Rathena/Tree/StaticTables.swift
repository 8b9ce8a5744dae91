import Control
import Database
import KeyStore

/// The SQL tables from which a map-server loads game data. `sql-files/main.sql` leaves them empty or missing.
struct StaticTables {
  private struct Table {
    let name: String
    /// What players notice when the table is empty. `nil` for a table of additions, which may be empty.
    let symptom: String?
  }

  /// The setting, the pre-renewal default, and the symptom of each table that `use_sql_db` enables.
  private static let sqlDatabases: [(key: String, stock: String, symptom: String?)] = [
    ("item_table", "item_db", "there are no items"), ("item2_table", "item_db2", nil),
    ("mob_table", "mob_db", "there are no monsters"), ("mob2_table", "mob_db2", nil),
    ("mob_skill_table", "mob_skill_db", "monsters use no skills"), ("mob_skill2_table", "mob_skill_db2", nil),
  ]
  static let keys: Set<String> = Set(sqlDatabases.map(\.key) + ["roulette_table"])

  private let root: String
  private let gameData: [Table]
  private let roulette: Table?

  private var tables: [Table] { gameData + (roulette.map { [$0] } ?? []) }
  var names: [String] { tables.map(\.name) }
  private var rouletteFile: String { Quoting.shell(root + "/sql-files/roulette_default_data.sql") }
  var rouletteName: String? { roulette?.name }
  var hasGameData: Bool { !gameData.isEmpty }
  var dump: String {
    "mariadb-dump DATABASE \(tables.map { Quoting.shell($0.name) }.joined(separator: " ")) > static-tables.sql"
  }

  init(of root: String, inter: ServerConfiguration) throws(Fault) {
    self.root = root
    if inter.isOn("use_sql_db", byDefault: false) {
      let suffix = RenewalMode.isRenewal(root) ? "_re" : ""
      gameData = StaticTables.sqlDatabases.map {
        Table(name: inter[$0.key]?.value ?? $0.stock + suffix, symptom: $0.symptom)
      }
    } else {
      gameData = []
    }
    let file = "conf/battle_athena.conf"
    let battle = PrivateFile.exists("\(root)/\(file)") ? try ServerConfiguration(file, of: root, dialect: .battle) : nil
    roulette =
      battle?.isOn("feature.roulette", byDefault: true) ?? false
      ? Table(name: inter["roulette_table"]?.value ?? "db_roulette", symptom: "the roulette offers only apples") : nil
  }

  /// How to fill a new database.
  func steps(for server: MariaDBServer) -> [String] {
    guard !tables.isEmpty else { return [] }
    let copy = ["  at home:  \(dump)", "  here:     \(server.clientCommand) < static-tables.sql"]
    guard gameData.isEmpty else { return ["use_sql_db is on. Copy the item and monster tables from home:"] + copy }
    return [
      "Load the stock roulette prizes:", "  \(server.clientCommand) < \(rouletteFile)",
      "If home has other prizes, copy its table instead:",
    ] + copy
  }

  func finding(_ inter: ServerConfiguration, check: TreeCheck) -> Finding {
    guard !tables.isEmpty else { return Finding(.tables, .ok, "map-servers load no game data from SQL", check: check) }
    let server = MariaDBServer(inter)
    guard let database = try? MariaDBConnection(inter) else {
      return Finding(.tables, .skip, "cannot connect to the database; see the `shops` check", check: check)
    }
    defer { database.close() }
    var counts: [String] = []
    var problems: [(table: String, text: String)] = []
    for table in tables {
      do throws(DatabaseFailure) {
        let rows = try database.rows("SELECT COUNT(*) FROM \(Quoting.sqlName(table.name))")
        let count: String = (rows.first?.first ?? nil) ?? "0"
        counts.append("\(table.name) \(count)")
        if count == "0", let symptom = table.symptom {
          problems.append((table.name, "table `\(table.name)` is empty: \(symptom)"))
        }
      } catch {
        problems.append((table.name, "table `\(table.name)` cannot be read: \(error.description)"))
      }
    }
    guard let first = problems.first else {
      return Finding(.tables, .ok, "rows of game data: \(counts.joined(separator: ", "))", check: check)
    }
    let isRouletteOnly = first.table == roulette?.name
    return Finding(
      .tables, isRouletteOnly ? .warn : .fail, first.text,
      evidence: problems.dropFirst().map(\.text) + ["To export the tables from a database that has them:  \(dump)"],
      fix: "\(server.clientCommand) < \(isRouletteOnly ? rouletteFile : "static-tables.sql")", check: check)
  }
}
