import RathenaMapHost
import RathenaProtocol
import ScriptPermits
import Testing
import Wire

@Suite struct StateScreenTests {
  private let permits: [(Permit.Kind, String)] = [
    (.write, "$own"), (.write, ".nA\t.count"), (.event, "A::OnDead"), (.event, "dup_::OnDead"), (.resume, "A"),
    (.shop, "Stall"),
  ]

  private func screened(_ type: MapRecordType, _ name: String, _ value: RecordFields = RecordFields(), map: String = "")
    -> [[UInt8]?]
  {
    let table = PermitTable(Dictionary(uniqueKeysWithValues: permits.map { (Permit($0, TextPattern($1.utf8)), .all) }))
    let record = MapRecordChange(MapRecordKey(type, map: Array(map.utf8), name: Array(name.utf8)), value.encoded)
    return StateScreen(table, shard: ShardID(rawValue: 1)).corrections(of: [record]).map(\.value)
  }

  /// The text inside these fields, outermost first.
  private func nested(_ path: [UInt64], _ text: String) -> RecordFields {
    RecordFields(lists: [path[0]: [path.count == 1 ? Array(text.utf8) : nested(Array(path[1...]), text).encoded]])
  }

  @Test func variablesNeedAScriptThatWritesThem() {
    #expect(screened(.variable, "$own[3]") + screened(.npc, "var\tnA\t.count") + screened(.npc, "var\ti1\t'x") == [])
    #expect(screened(.variable, "$other") + screened(.npc, "var\tnA\t.prize") == [nil, nil])
  }

  @Test(arguments: ["unconfirmed\t$other", "start-up calls\tt0", "guest\tBank"])
  func nothingIsSentAgainInTheNameOfClassZero(name: String) { #expect(screened(.world, name) == [nil]) }

  @Test(arguments: [[12], [21], [35, 3]] as [[UInt64]]) func monstersHaveOnlyTheirScriptsEvents(path: [UInt64]) {
    let results = ["A::OnDead", "dup_1_22::OnDead", "A::OnReward"].map { screened(.monster, "1", nested(path, $0)) }
    #expect(results == [[], [], [StateScreen.refused]])
  }

  @Test(arguments: [2, 3, 4] as [UInt64]) func teamsHaveOnlyTheirScriptsEvents(field: UInt64) {
    let results = ["A::OnDead", "A::OnReward"].map { screened(.world, "1", nested([field], $0), map: "@team") }
    #expect(results == [[], [StateScreen.refused]])
  }

  @Test func shopsAndCommandsNeedAScriptThatChangesThem() {
    var change = nested([1, 1], "A::OnReward")
    change.numbers[2] = 1
    #expect(screened(.npc, "goods\tStall", change).isEmpty)
    #expect(screened(.npc, "goods\tDealer", change) == [StateScreen.refused])
    #expect(screened(.world, "command\tgift", change) == [StateScreen.refused])
  }

  @Test func aMarketGainsNoItems() {
    let market = RecordFields(lists: [1: [[8, 7, 24, 2, 32, 1]]])
    #expect(screened(.market, "Stall", market).isEmpty)
    #expect(screened(.market, "Dealer", market) == [[10, 4, 8, 7, 24, 2]])
  }

  @Test func onlyHarmlessScriptsResume() {
    #expect(screened(.waitingScript, "A\t0").isEmpty)
    #expect(screened(.waitingScript, "Bank\t0") == [StateScreen.refused])
    #expect(screened(.waitingScript, "A\t0", RecordFields(numbers: [5: 2_000_000])) == [StateScreen.refused])
    #expect(screened(.waitingScript, "A\t0", nested([1, 5, 2, 2], "Bank::OnReward")) == [StateScreen.refused])
  }

  @Test func aWaitingRunNamesOnlyItsScriptsEvents() {
    #expect(screened(.world, "sql run\t1", nested([7, 1, 5, 2, 2], "A::OnDead")).isEmpty)
    #expect(screened(.world, "sql run\t1", nested([7, 1, 5, 2, 2], "Bank::OnReward")) == [[]])
  }

  @Test func aDialogueNamesOnlyItsScriptsEvents() {
    let table = PermitTable([Permit(.timer, TextPattern("A::OnRing".utf8)): .all])
    let key = MapRecordKey(.waitingScript, map: Array("@dialogue".utf8), name: [1])
    func screened(_ value: RecordFields) -> [[UInt8]?] {
      StateScreen(table, shard: ShardID(rawValue: 1)).corrections(of: [MapRecordChange(key, value.encoded)])
        .map(\.value)
    }
    let (ring, reward) = (Array("A::OnRing".utf8), Array("Bank::OnReward".utf8))
    #expect(screened(nested([1, 5, 2, 2], "any text")).isEmpty)
    #expect(screened(nested([1, 5, 2, 2], "Bank::OnReward")) == [StateScreen.refused])
    #expect(screened(RecordFields(lists: [17: [reward, ring]])) == [RecordFields(lists: [17: [ring]]).encoded])
  }

  @Test func theManifestLosesItsChecksum() {
    #expect(screened(.world, "scripts", RecordFields(numbers: [1: 7])) == [[24, 1]])
  }
}
