import Control
import MeshNode
import NodeCore
import RathenaBridge
import Testing
import Wire

@Suite struct GameWarningsTests {
  private static let own: HostID = HostID(rawValue: 1)
  private static let host: HostID = HostID(rawValue: 2)
  private let name: HostName = HostName(id: GameWarningsTests.host.description, name: "gef-2")

  private func warnings(_ trouble: GameHealth.Trouble, besides known: [Warning] = []) -> [Warning] {
    GameHealth(troubles: [trouble]).warnings(
      at: Self.own, besides: known, hosts: { _ in name }, shards: { _ in "town" })
  }

  @Test func everyTroubleSpoilsTheVerdictAndNamesACommand() {
    let ofAll: [GameHealth.Trouble] = [.noBridge, .noShard] + HomeServerOutage.allCases.map { .home($0) }
    let ofSome: [GameHealth.Trouble] = [
      .noDoor, .mapsLeftOut(1), .stalled(players: 1), .shard(ShardID(rawValue: 1)), .silentDoor(Self.host),
      .warning(153, at: Self.host), .warning(.max, at: Self.host),
    ]
    for trouble in ofAll + ofSome {
      let found = warnings(trouble)
      #expect(found.map(\.health) == [ofAll.contains(trouble) ? .unhealthy : .degraded], "\(trouble)")
      let text = found.map { $0.sentence + $0.command }.joined()
      for word in ["{", "--help", "explain"] { #expect(!text.contains(word), "\(text)") }
    }
  }

  @Test func aTroubleIsNotToldTwice() {
    #expect(warnings(.silentDoor(Self.host), besides: [Warning(.hostDead, subject: name)]) == [])
    #expect(warnings(.home(.database), besides: [Warning(.databaseUnwritable, subject: name)]) == [])
    let elsewhere = Warning(.sqlFailed, subject: HostName(id: "1", name: "home"))
    let found = warnings(.warning(158, at: Self.host), besides: [elsewhere])
    #expect(found.map(\.sentence) == ["gef-2 reports M158, SQL without an answer"])
    #expect(found.map(\.reportedCode) == ["M158"])
  }

  @Test func aHostDoesNotReferToItself() {
    #expect(warnings(.warning(453, at: Self.own), besides: [Warning(.homeHostUnfit, subject: name)]) == [])
  }
}
