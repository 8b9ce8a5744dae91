import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct GuildMembershipTests {
  private let visitor: Person = .visitor
  private let master: Person = .other

  private var join: [UInt8] {
    Made.frame(
      0x3032, size: 88, [4: master.things, 8: visitor.account, 12: visitor.character], u16: [42: 19],
      text: [44: visitor.name])
  }

  private var create: [UInt8] {
    Made.frame(
      0x3030, size: 112, [4: visitor.account, 32: visitor.account, 36: visitor.character], text: [68: visitor.name])
  }

  private func stage() -> Rig {
    var rig = Rig.trustStage()
    rig.login(visitor)
    rig.login(master)
    rig.down(master.guild())
    return rig
  }

  /// The guild that reaches the char-server when the host saves the visitor without one.
  private func savedGuild(_ rig: inout Rig) throws -> UInt8 {
    rig.forget()
    #expect(rig.send(visitor.save()) == .passed)
    return try #require(rig.upstream.last { $0.command == 0x2b01 })[13 + 104]
  }

  @Test func aMemberIsSavedWithTheGuildUntilTheRosterDropsIt() throws {
    var rig = stage()
    rig.down(master.guild(with: [visitor]))
    #expect(try savedGuild(&rig) == master.things)
    rig.down(Made.frame(Command.guildLeft, [2: master.things, 6: visitor.account, 10: visitor.character]))
    #expect(try savedGuild(&rig) == 0)
  }

  @Test func aSaveBehindAJoinHasTheGuild() throws {
    var rig = stage()
    #expect(rig.send(join) == .passed)
    #expect(try savedGuild(&rig) == master.things)
    rig.down(Made.frame(0x3832, [2: master.things, 6: visitor.account, 10: visitor.character], u8: [14: 1]))
    #expect(try savedGuild(&rig) == 0)
  }

  @Test(arguments: [0, 44] as [UInt8], [false, true])
  func aFoundersSaveWaitsForTheGuildsID(guild: UInt8, isFinal: Bool) {
    var rig = stage()
    #expect(rig.send(create) == .passed)
    #expect(rig.send(master.save()) == .passed)
    rig.forget()
    #expect(rig.send(visitor.save(final: isFinal)) == .withheld)
    rig.down(Made.frame(0x3830, [2: visitor.account, 6: UInt32(guild)]))
    #expect(rig.upstream.filter { $0.command == 0x2b01 }.map { $0[13 + 104] } == [guild])
  }

  @Test func aSaveBetweenTheNewGuildsIDAndItsRosterHasTheGuild() throws {
    var rig = stage()
    #expect(rig.send(create) == .passed)
    rig.down(Made.frame(0x3830, [2: visitor.account, 6: 44]))
    #expect(try savedGuild(&rig) == 44)
  }

  @Test func aFoundersSaveGoesOnIfTheCreationGetsNoAnswer() {
    var rig = stage()
    #expect(rig.send(create) == .passed)
    rig.forget()
    #expect(rig.send(visitor.save()) == .withheld)
    #expect(rig.upstream.map(\.command) == [Command.keepalive])
    rig.down([0x24, 0x2b])
    #expect(rig.upstream.map(\.command) == [Command.keepalive, Command.saveCharacter])
  }

  @Test func aGuildFoundedAtLogoutReplacesAnEarlierUnsavedOne() throws {
    var rig = stage()
    #expect(rig.send(create) == .passed)
    rig.down(Made.frame(0x3830, [2: visitor.account, 6: visitor.things]))
    rig.down(visitor.guild())
    rig.down(Made.frame(Command.guildDisbanded, [2: visitor.things]))
    #expect(rig.send(create) == .passed)
    rig.send(Made.frame(Command.characterOffline, [2: visitor.character, 6: visitor.account]))
    rig.handle(.door(visitor.door, .closed))
    // The late logout gets no answer either.
    rig.pass(Nanoseconds.seconds(11))
    #expect(rig.multiplexer.presence.row(account: visitor.account) == nil)
    rig.down(Made.frame(0x3830, [2: visitor.account, 6: 44]))
    rig.forget()
    rig.login(visitor)
    let entry = try #require(rig.downstream[StreamID(2)]?.last { $0.command == Command.authAccepted })
    #expect(entry[25 + 104] == 44)
  }

  private func leave(_ person: Person, from guild: UInt32) -> [UInt8] {
    Made.frame(0x3034, [2: guild, 6: person.account, 10: person.character])
  }

  @Test func aVisitorLeavesOnlyItsOwnGuild() {
    var rig = stage()
    #expect(rig.send(create) == .passed)
    #expect(rig.send(leave(visitor, from: 99)) == .withheld)
    rig.down(visitor.guild())
    #expect(rig.send(leave(visitor, from: 99)) == .withheld)
    #expect(rig.send(leave(visitor, from: master.things)) == .withheld)
    #expect(rig.send(leave(visitor, from: visitor.things)) == .passed)
  }

  @Test func aMasterExpelsOnlyMembers() {
    var rig = stage()
    #expect(rig.send(leave(.victim, from: master.things)) == .withheld)
    rig.down(master.guild(with: [.victim]))
    #expect(rig.send(leave(.victim, from: master.things)) == .passed)
  }

  @Test func nobodyGetsASecondGuild() {
    var rig = stage()
    #expect(rig.send(create) == .passed)
    #expect(rig.send(create) == .withheld)
    #expect(rig.send(join) == .withheld)
    // The name was taken.
    rig.down(Made.frame(0x3830, [2: visitor.account]))
    #expect(rig.send(create) == .passed)
    rig.down(visitor.guild())
    #expect(rig.send(create) == .withheld)
    #expect(rig.send(join) == .withheld)
    rig.down(Made.frame(Command.guildDisbanded, [2: visitor.things]))
    #expect(rig.send(join) == .passed)
  }

  @Test func aPlayerWhoHasLeftJoinsNoGuild() {
    var rig = stage()
    rig.logout(visitor)
    #expect(rig.send(join) == .withheld)
    #expect(rig.send(create) == .withheld)
  }
}
