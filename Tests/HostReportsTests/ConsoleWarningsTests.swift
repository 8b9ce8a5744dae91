import Control
import HostReports
import Testing

struct ConsoleWarningsTests {
  private var alarms: ConsoleWarnings = ConsoleWarnings()

  private mutating func hear(_ line: String, times: Int = 1, at second: UInt64, of server: String? = nil) -> [String] {
    let now = Timestamp(nanoseconds: second * 1_000_000_000)
    var tap = ConsoleTap(shard: "town", mark: "")
    tap.read(Array(String(repeating: line + "\n", count: times).utf8), stream: 0, at: now)
    alarms.add(tap.takeLines(at: now), of: HostName(id: "1", name: "h2"), server: server.map { ($0, "grep") }, at: now)
    return alarms.warnings.map(\.sentence)
  }

  @Test(arguments: [nil, "web-server"]) mutating func theThirdErrorWarnsUntilFiveQuietMinutes(server: String?) {
    let line = "[SQL]: DB error - Unknown column 'a'"
    let warning = ["statements of a \(server ?? "map-server") on h2 keep failing: Unknown column 'a'"]
    #expect(hear(line, times: 2, at: 1, of: server) == [])
    #expect(hear(line, at: 200, of: server) == warning)
    #expect(hear("", at: 499) == warning)
    #expect(hear("", at: 500) == [])
    #expect(hear(line, at: 501, of: server) == [])
  }

  @Test mutating func anOutageLeavesNoWarning() {
    for error in ["Server has gone away", "Can't connect to server on '127.0.0.1' (115)", "athena-mesh: no home"] {
      #expect(hear("[SQL]: DB error - " + error, times: 9, at: 1) == [])
    }
  }

  @Test mutating func oneClosedShopWarns() {
    let said = hear("[Warning]: athena-mesh: Closed a shop that has lost the value of its column a", at: 1)
    #expect(said == ["a map-server on h2 has closed a shop that has lost the value of its column a"])
  }
}
