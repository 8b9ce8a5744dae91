import Database
import GameLogs
import RathenaTree
import Testing
import Wire

extension ForwardingTests {
  /// They include cp949's extension, a backslash as half of a character, and codes that Unicode lacks or has twice.
  static let samples: [(CodePage, [UInt8])] = [
    (.latin1, [0xb0, 0xa1, 0x81, 0x8d, 0x27, 0xff]), (.euckr, [0xb0, 0xa1, 0x8c, 0x63, 0xc9, 0xa1]),
    (.gbk, [0xbf, 0x5c, 0x27, 0xaa, 0xa1]), (.tis620, [0xa1, 0xe8, 0xa0, 0xfc]), (.cp932, [0x95, 0x5c, 0x87, 0x90]),
    (.utf8mb4, Array("ée\u{301}勇😀".utf8)),
  ]

  @Test("logs, shops and variables get the bytes that a map-server would store", arguments: samples, [true, false])
  func codePages(sample: (CodePage, [UInt8]), isHomeUnicode: Bool) throws {
    let (codePage, bytes) = sample
    let (home, literal) = (
      isHomeUnicode ? "utf8mb4" : codePage.rawValue, "_\(codePage.rawValue) \(Quoting.sqlBytes(bytes))"
    )
    let shops = try ShopBench(codePage: codePage, home: home)
    let bench = shops.sql
    try bench.create(.chatlog, in: "home", characters: home)
    try bench.create(.chatlog, in: "volunteer", characters: codePage.rawValue)
    try bench.run(
      "INSERT IGNORE INTO home.chatlog SET message = \(literal)",
      "INSERT INTO volunteer.chatlog SET message = \(literal)",
      "CREATE TABLE home.mapreg (varname VARCHAR(32) BINARY, `index` INT, value VARCHAR(255),"
        + " PRIMARY KEY (varname, `index`)) ENGINE=MyISAM CHARACTER SET \(home)")
    let expected = try bench.text("SELECT HEX(message) FROM home.chatlog")

    bench.source = bench.makeSource(codePage: codePage)
    try bench.forward()
    #expect(try bench.text("SELECT HEX(message) FROM home.chatlog") == expected + expected)

    try shops.open(1, of: 5, on: ShopBench.north, title: literal)
    #expect(try shops.shown().count == 1 && bench.text("SELECT HEX(title) FROM home.stalls") == expected)

    let writer = MapregWriter { () throws(DatabaseFailure) in (try LogBench.connect("home"), "mapreg", codePage) }
    func store(_ value: [UInt8]) throws -> [String] {
      let names: [[UInt8]] = [Array("$a'$".utf8), [0x24] + bytes.prefix(2) + [0x24]]
      let rows = names.compactMap { MapregChanges.Row(name: $0, index: 3, value: value) }
      #expect(
        writer.store(try MapregChanges(MapregChanges(rows).bytes)) == VariableAnswer(.current)
      )
      return try bench.text("SELECT HEX(value) FROM home.mapreg")
    }
    #expect(try store(bytes) == expected + expected)
    #expect(try store([0x31]) == ["31", "31"])
    #expect(try store(bytes) == expected + expected)
    #expect(try store([]) == [])
  }

  @Test("without a valid default_codepage, the server or else the client library decides")
  func defaultCodePage() throws {
    #expect(["cp949", "UTF8", "'gbk' COLLATE gbk_bin"].map(CodePage.init(setting:)) == [nil, .utf8mb4, .gbk])
    let bench = try LogBench()
    #expect([.latin1, .utf8mb4].contains(try CodePage(defaultOf: bench.admin)))
    try bench.run("SET NAMES tis620")
    #expect(try CodePage(defaultOf: bench.admin) == .tis620)
  }
}
