import MapShard
import NodeCore
import RathenaProtocol
import SecureChannel
import Testing
import Wire

@Suite struct GameReportTests {
  private let owner: HostID = HostID(rawValue: 5)

  @Test func aLinkedVoterGetsTheReport() throws {
    let stage = try Stage(TestNetwork(), number: 7_001)
    stage.start()
    let voters = VoterSetDescription(number: 1, voters: [VoterSeat(host: owner, store: 5)])
    stage.command(.shards(.adopt(voters)))
    stage.script.lives[owner] = Life(rawValue: 9)
    let report = GameReport(extensionState: .mismatch(version: 7))
    func sent() -> [GameReport] {
      stage.command(.steward(.games(report)))
      return stage.script.takeCommands().compactMap { command in
        guard case .linkFrame(.register, let body, _, _) = command,
          case .games(let report)? = body.withUnsafeBytes({ try? StewardMessage($0) })
        else { return nil }
        return report
      }
    }
    #expect(sent().isEmpty)
    stage.channelSays(.linkUp(owner))
    #expect(sent() == [report])
  }
}
