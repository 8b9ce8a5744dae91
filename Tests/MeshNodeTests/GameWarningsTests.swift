import Control
import MeshNode
import NodeCore
import RathenaBridge
import Testing
import Wire

@Suite struct GameWarningsTests {
  private static let host: HostID = HostID(rawValue: 2)
  private let name: HostName = HostName(id: GameWarningsTests.host.description, name: "gef-2")

  private func warnings(_ trouble: GameHealth.Trouble, besides known: [Warning] = []) -> [Warning] {
    GameHealth(troubles: [trouble]).warnings(besides: known, hosts: { _ in name }, shards: { _ in "town" })
  }

  @Test func everyTroubleSpoilsTheVerdictAndNamesACommand() {
    let ofAll: [GameHealth.Trouble] = [.noBridge, .noShard] + HomeServerOutage.allCases.map { .home($0) }
    let ofSome: [GameHealth.Trouble] = [
      .noDoor, .mapsLeftOut(1), .stalled(players: 1), .shard(ShardID(rawValue: 1)), .silentDoor(Self.host),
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
  }

  @Test func anotherHostsTroubleIsNamedUnlessItIsKnown() {
    func warning(_ code: UInt16, besides known: [Warning] = []) -> Warning? {
      HostTrouble(code, at: Self.host).warning(besides: known) { _ in name }
    }
    let found = warning(158, besides: [Warning(.sqlFailed, subject: HostName(id: "1", name: "home"))])
    #expect(found?.sentence == "gef-2 reports M158, SQL without an answer")
    #expect(found?.reportedCode == "M158" && found?.health == .degraded)
    #expect(found?.command == "mesh-ctl status  # on gef-2")
    #expect(warning(158, besides: [Warning(.sqlFailed, subject: name)]) == nil)
    #expect(warning(.max)?.sentence == "gef-2 reports M65535")
  }
}
