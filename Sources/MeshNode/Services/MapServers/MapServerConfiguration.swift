import GameFiles
import GameSQL
import RathenaMapHost
import RathenaProtocol
import RathenaTree
import Wire

/// What a stock map-server is told: files that import the operator's own and change what the mesh needs.
///
/// ```
/// data/map-servers/                0700
///   process-number                 of the youngest process
///   prontera/
///     map.conf                     for --map-config: maps, addresses, saves
///     inter.conf                   for --inter-config: tables of shops, the SQL proxy
///     start.txt                    a script that makes these tables, and sets castles right
///     tree/                        the working folder: links to the rAthena tree (`TreeView`)
///     output  output.1             what the process has printed
///     process                      its id, if it is forked
///   .spool/                        log files on their way to the bridge (`LogSpool`)
///   .template/                     the same for the template, and its socket (`TemplatePlace`)
/// ```
struct MapServerConfiguration {
  /// Every player is saved this often (seconds), so that a crash loses no more; stock: 300.
  static let autosaveSeconds = 5
  /// The pause between two saves (milliseconds) that lets 200 players be saved in that time; stock: 100.
  static let savePauseMilliseconds = 25

  let server: MapServer
  let maps: ShardMaps
  let charLinkPort: UInt16
  let login: MapServerLogin
  /// The shard's own folder.
  let folder: String
  /// For `--inter-config`, as the operator has it.
  let interConfiguration: String

  var mapFile: String { folder + "/map.conf" }
  var interFile: String { folder + "/inter.conf" }
  var startFile: String { MapServerConfiguration.startFile(in: folder) }

  static func startFile(in folder: String) -> String { folder + "/start.txt" }

  /// Of the process, whose working folder is rAthena's root.
  var arguments: [String] { ["--map-config", mapFile, "--inter-config", interFile] }

  private static let head = "// Written by mesh-node at each start of this map-server: what is changed here is lost.\n"

  /// Later lines win. The node learns of errors and of a start's progress from the console, so nothing is silenced. The
  /// firewall and paid requests rely on the saves after trades and mails, and rAthena caps `save_settings` to all of them.
  var mapText: String {
    MapServerConfiguration.head
      + """
      import: conf/map_athena.conf

      """
      + maps.settings
        + """
        bind_ip: 127.0.0.1
        map_ip: 127.0.0.1
        map_port: \(server.port)
        char_ip: 127.0.0.1
        char_port: \(charLinkPort)
        userid: \(login.user)
        passwd: \(login.password)
        autosave_time: \(MapServerConfiguration.autosaveSeconds)
        minsave_time: \(MapServerConfiguration.savePauseMilliseconds)
        save_settings: 65535
        use_grf: no
        console: off
        console_silent: 0
        stdout_with_ansisequence: no
        npc: \(startFile)

        """
  }

  /// A stock map-server reads the shops of all others at its start and then empties the tables, so each shard has its own.
  /// It reads two of the names under other keys (`vending_db`, `buyingstore_db`) than the stock file writes them with.
  var interText: String {
    let tables = ShopTables(shard: server.shard.description)
    return MapServerConfiguration.head
      + """
      import: \(interConfiguration)
      vending_db: \(tables.vendings)
      vending_table: \(tables.vendings)
      vending_items_table: \(tables.vendingItems)
      buyingstore_db: \(tables.buyingStores)
      buyingstore_table: \(tables.buyingStores)
      buyingstore_items_table: \(tables.buyingStoreItems)

      """
  }

  /// Runs when everything is loaded, before the shops are read, and when it has heard who owns castles.
  func startText(like stock: ShopTables) -> String {
    let pairs = zip(ShopTables(shard: server.shard.description).all, stock.all)
    return MapServerConfiguration.head + "-\tscript\tMeshShops\t-1,{\nOnInit:\n"
      + pairs.map { "\tquery_sql \"\(StatementOutline.localMark)CREATE TABLE IF NOT EXISTS `\($0)` LIKE `\($1)`\";\n" }
      .joined() + "\tend;\n}\n"
      + MapServerConfiguration.castles + EntryScript.npc
  }

  /// A map-server that stands by knows no owners. If it lived through a war of guilds, there is an Emperium in every castle
  /// that nobody defends, and who breaks it days later has the castle. The end of a war that has not been would cost guilds
  /// what they have won in the last one.
  private static let castles =
    "-\tscript\tMeshCastles\t-1,{\n"
    + ["", "2", "3"].map {
      """
      OnAgitStart\($0):
      \t.war\($0) = 1;
      \tend;
      OnAgitInit\($0):
      \tif (!.war\($0)) end;
      \tsleep 1000;
      \t.war\($0) = 0;
      \tdonpcevent "::OnAgitEnd\($0)";
      \tif (agitcheck\($0)()) donpcevent "::OnAgitStart\($0)";
      \tend;

      """
    }.joined() + "}\n"
}

/// With what a map-server logs in at this node. Other programs of the machine can reach the port too, and whoever speaks as a
/// map-server has power over its players: so each process has a password of its own.
struct MapServerLogin: Hashable, Sendable {
  /// 23 bytes are read of each.
  static let fieldSize = 24

  let user = "mesh"
  let password: String

  init(_ entropy: any Entropy) { password = LinkPassword.made { entropy.u64() } }

  /// Whether a field of 24 bytes holds this text, as rAthena compares them.
  static func holds(_ field: UnsafeRawBufferPointer, _ text: String) -> Bool {
    field.prefix(fieldSize - 1).prefix { $0 != 0 }.elementsEqual(text.utf8)
  }
}
