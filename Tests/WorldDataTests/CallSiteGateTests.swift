import Testing
import Wire
import WorldData

@Suite struct CallSiteGateTests {
  private static let template: SQLTemplate = SQLTemplate(
    [
      .sql(Array("DO ".utf8)), .number(.characterID), .sql([0x2c]), .number(.integer), .sql([0x2c]),
      .literal(prefix: [0x25], .text, suffix: [0x25]),
    ],
    isLog: false)
  private static let place: MapList.Place = MapList.Place(file: "a.txt", line: 3)
  private let shard: ShardID = ShardID(rawValue: 1)
  private let site: CallSite = CallSite(at: place, .template(template), isApproved: true)

  private func refusal(_ text: String, _ site: CallSite, isOwner: Bool = true, isLog: Bool = false) -> String {
    let result = CallSiteGate([site], shard: shard, isOwner: isOwner).match(Array(text.utf8), isLog: isLog) {
      $0 == .character(7)
    }
    return if case .failure(let refusal) = result { refusal.reason } else { "" }
  }

  @Test func valuesAreUnescapedBytes() throws {
    let text = Array(#"DO 7,-5,'%\' OR ''\\\n\0\_"#.utf8) + [0xe9, 0x25, 0x27]
    let match = try #require(SQLMatch(text, to: Self.template))
    #expect(match.pieces[3] == .sql(Array("-5".utf8)) && match.players == [.character(7)])
    #expect(match.pieces[5] == .text(Array("%' OR '\\\n\0\\_".utf8) + [0xe9, 0x25]))
  }

  @Test(arguments: [
    "", "DO 7,1,'%' OR '%'", "DO 7,1,'%%'; DO 1", "DO 7 OR 1,1,'%%'", "DO 7,--1,'%%'", "DO 7,1e3,'%%'", "DO 7,,'%%'",
    "DO 07,1,'%%'", "DO 4294967303,1,'%%'", "DO 7,9223372036854775808,'%%'", "DO 7,1,'%'", "DO 7,1,'a%'",
    #"DO 7,1,'%%\'"#, "DO 7,1,`%%`",
  ]) func otherStatementsMatchNothing(text: String) {
    #expect(refusal(text, site).contains("matches no call site"))
  }

  @Test func aMatchIsNotEnough() {
    let text = "DO 7,1,'%%'"
    #expect(refusal(text, site) == "")
    #expect(refusal(text, CallSite(at: Self.place, site.form)).hasSuffix("(a.txt:3) is not approved"))
    #expect(refusal("DO 8,1,'%%'", site).contains("not on this shard"))
    #expect(refusal(text, site, isLog: true).contains("matches no"))
    #expect(refusal("DO 7,1,'\(String(repeating: "%", count: 70_000))'", site).contains("longer"))
    var other = site
    other.runsOnStandby = true
    #expect(refusal(text, other, isOwner: false).contains("standby"))
    other.shards = [ShardID(rawValue: 2)]
    #expect(refusal(text, other).contains("matches no"))
  }

  @Test func aStandbyRunsOnlyWhatItsStartNeeds() {
    var site = CallSite(at: Self.place, .template(SQLTemplate([.sql([0x61])], isLog: false)), isApproved: true)
    #expect(refusal("a", site, isOwner: false).contains("standby"))
    site.runsOnStandby = true
    #expect(refusal("a", site, isOwner: false) == "")
  }
}
