import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// With failover of home, the bridge repeats what the next primary may lack, and nothing that it has.
@Suite struct ReplicatedDatabaseTests {
  private let player: Person = .visitor

  private func stage(isReplicated: Bool = true) -> Rig {
    var rig = Rig.trustStage(class: 0) { $0.isDatabaseReplicated = isReplicated }
    rig.login(player)
    rig.down(player.guild())
    rig.forget()
    return rig
  }

  private func takeOver(_ rig: inout Rig, storedMail: [MailStamp] = []) {
    rig.handle(.upstreamClosed)
    rig.forget()
    rig.handle(.storedMail(storedMail))
    rig.connect()
  }

  @Test(arguments: [true, false])
  func anUnansweredMailIsRepeatedUnlessTheDatabaseHasIt(isStored: Bool) {
    var rig = stage()
    let mail = Made.frame(
      Command.sendMail, size: 1_032, [4: player.account, 12: player.character, 8 + 624: 77], text: [16: player.name])
    rig.send(mail)
    takeOver(&rig, storedMail: [MailStamp(sender: player.character, receiver: 5, time: isStored ? 77 : 76)])
    #expect(rig.upstream.count { $0.command == Command.sendMail } == (isStored ? 0 : 1))
  }

  @Test(arguments: [true, false])
  func onlyAReplicatedDatabaseGetsTheMarksOfAttachments(isReplicated: Bool) {
    var rig = stage(isReplicated: isReplicated)
    rig.send(player.variable("mesh_mail"))
    #expect(rig.upstream.contains(player.variable("mesh_mail")) == isReplicated)
  }

  @Test func experienceIsWrittenAlsoIfTheLinkHasNotSeenItsGuild() {
    var rig = stage()
    takeOver(&rig)
    rig.forget()
    let experience = Made.frame(
      0x303a, size: 26, [4: player.things, 8: player.account, 12: player.character], u16: [16: 1])
    for _ in 0..<2 { rig.send(experience) }
    #expect(rig.upstream.count { $0.command == Command.askGuild } == 1)
    rig.down(player.guild())
    #expect(rig.upstream.count { $0.command == 0x303e } == 1)
    rig.send(experience)
    #expect(rig.upstream.count { $0.command == 0x303e } == 2)
  }

  @Test func aGuildsChangeIsFollowedByItsNoticeWhoseEchoNobodyGets() throws {
    var rig = stage()
    rig.send(Made.frame(0x303c, [2: player.things, 6: 10_000, 10: player.account]))
    let notice = try #require(rig.upstream.last { $0.command == 0x303e })
    #expect(notice.firstRange(of: "Secret plan".utf8) != nil)
    rig.forget()
    rig.down([0x3e, 0x38] + notice.dropFirst(2))
    #expect(!rig.downstream.values.joined().contains { $0.command == 0x383e })
  }
}
