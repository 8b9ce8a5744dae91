import Control
import Testing

/// As h3 sees it. The first three hosts are the voters.
struct DiagnosisTests {
  private let first: HostName = HostName(id: "1", name: "home")
  private let h2: HostName = HostName(id: "2", name: "h2")
  private let h3: HostName = HostName(id: "3", name: "h3")
  private let h4: HostName = HostName(id: "4", name: "h4")

  private func status(
    lost: [HostName] = [], as state: MemberState = .dead, for seconds: Double = 10, bridge: HostName? = nil,
    failover: Bool = true, _ codes: [ErrorCode], _ others: [Warning] = []
  ) -> StatusReply {
    var situation = Situation(own: h3)
    (situation.bridge, situation.voters) = (bridge ?? h3, [first, h2, h3])
    situation.homeHosts = failover ? situation.voters : []
    situation.absences = lost.map {
      .init(host: $0, state: state, seconds: seconds, roles: $0 == h4 ? ["host"] : ["host", "bridge", "home", "door"])
    }
    let dead = lost.map { Warning(.hostDead, ["host": $0.inSentence, "address": "ADDRESS"], subject: $0) }
    let found: [Warning] = codes.map { Warning($0) } + others + (state == .dead ? dead : [])
    let reply = StatusReply(
      at: Samples.now, network: Samples.network, hosts: HostCounts(alive: 4 - lost.count, dead: lost.count),
      view: Samples.healthy.view, own: Samples.own, warnings: Diagnosis(found, in: situation).warnings)
    #expect(reply.warnings.map(\.code).sorted() == found.map(\.code).sorted())
    #expect(reply.verdict.health == found.map(\.health).max())
    #expect(reply.warnings.first?.cause == nil)
    return reply
  }

  private func messages(_ reply: StatusReply) -> [String] {
    reply.warnings.filter { $0.cause == nil }.map { "\($0.code) \($0.effect ?? "-")" }
  }

  private func report(of code: ErrorCode, by host: HostName) -> Warning {
    var warning = Warning(.hostWarns, subject: host)
    warning.reportedCode = code.rawValue
    return warning
  }

  private var afterTakeover: StatusReply {
    status(
      lost: [first], [.copiesShort, .votersIncomplete, .standbyMissing, .sqlFailed],
      [Warning(.homeHostUnfit, subject: first), report(of: .homeHostUnfit, by: h2)])
  }

  @Test func aCutPathExplainsTheSilenceOfARunningHost() {
    let others = [Warning(.pathCut, subject: first), Warning(.doorSilent, subject: first)]
    #expect(messages(status(failover: false, [.bridgeSilent, .worldMissing], others)) == ["M546 -"])
  }

  @Test func aLostHomeIsOneMessage() {
    let screen = StatusScreen.text(afterTakeover, for: Terminal(width: 120, isTerminal: true))
    let expected = """


        ! M012  the host "home" does not answer on ADDRESS; h3 is home now, and the game goes on at the other doors
                mesh-ctl invite --class 0  # replace it unless it returns: docs/troubleshooting.md#home-is-lost
                6 consequences; see --wide

      """
    #expect(screen.hasSuffix(expected), "\(screen)")
    #expect(afterTakeover.verdict.sentence.hasSuffix("the game goes on at the other doors"))
  }

  @Test func everyConsequenceCanBeSeen() {
    for terminal in [Terminal(isTerminal: false), Terminal(isTerminal: true, wide: true)] {
      let screen = StatusScreen.text(afterTakeover, for: terminal)
      for warning in afterTakeover.warnings { #expect(screen.contains("! \(warning.code)")) }
    }
  }

  @Test func theGameIsSaidToGoOnOnlyIfItDoes() {
    #expect(messages(status(lost: [h4], [.copiesShort])) == ["M012 the game goes on"])
    #expect(messages(status(lost: [h4], [.shardDown, .playersStalled])) == ["M012 some players cannot play"])
    #expect(messages(status(lost: [first], bridge: first, [])) == ["M012 -"])
    #expect(messages(status(lost: [first], [], [report(of: .homeWithoutReplica, by: h2)])) == ["M012 -"])
    #expect(messages(status(lost: [first], [.noHome, .databaseUnwritable])) == ["M012 logins and saves wait"])
  }

  @Test func aHostThatNobodyCanStandInForMustReturn() {
    let single = status(lost: [first], for: 900, bridge: first, failover: false, [.bridgeSilent, .sqlFailed])
    let two = status(lost: [first, h2], [.noHome, .bridgeSilent, .votersIncomplete])
    #expect(messages(single) == ["M012 logins and saves wait"])
    #expect(messages(two) == ["M012 logins and saves wait", "M012 -"])
    for reply in [single, two] { #expect(reply.warnings[0].command.hasPrefix("systemctl restart mesh-node")) }
  }

  @Test func aRevokedReplicaIsToBeReplaced() {
    let reply = status(lost: [h2], as: .revoked, [.votersIncomplete], [Warning(.homeHostUnfit, subject: h2)])
    #expect(messages(reply) == ["M453 h3 is home now, and the game goes on"])
    #expect(reply.warnings[0].command.hasPrefix("mesh-ctl replace h2 "))
  }

  @Test func aSecondFaultKeepsItsMessage() {
    #expect(messages(status(lost: [h4], [.charServerDown])) == ["M401 players in the game play on", "M012 -"])
    #expect(messages(status(lost: [h4], for: 900, [.shardDown, .playersStalled])) == ["M012 -", "M404 -"])
    #expect(messages(status(lost: [first], [], [Warning(.homeHostUnfit, subject: h2)])).last == "M453 -")
    #expect(messages(status([.databaseUnwritable], [report(of: .noHome, by: h4)])).count == 2)
  }

  @Test func aLostServerIsOneMessage() {
    let database = status([.databaseUnwritable, .bridgeTroubled, .homeSQLFailed], [report(of: .sqlFailed, by: h2)])
    #expect(messages(database) == ["M153 players in the game play on"])
    #expect(messages(status([.charServerDown, .bridgeTroubled, .playersStalled])) == ["M401 -"])
    #expect(messages(status([.bridgeSilent, .sqlFailed])) == ["M400 -"])
    #expect(messages(status([.databaseUnwritable, .noHome])) == ["M451 players in the game play on"])
  }

  @Test func adviceFitsFailover() {
    #expect(status(failover: false, [.databaseUnwritable]).warnings[0].command.contains("restart mariadb"))
    #expect(status([.databaseUnwritable]).warnings[0].command == "mesh-ctl home status")
    #expect(status(bridge: h2, [.loginServerDown]).warnings[0].command == "mesh-ctl rathena start --restart  # on h2")
  }

  @Test func onlyHomesTreeIsDeployed() {
    let atHome = status(failover: false, [], [Warning(.treeDrifted, subject: h3)])
    let elsewhere = status(failover: false, [], [Warning(.treeDrifted, subject: h4)])
    #expect(atHome.warnings[0].command == "mesh-ctl deploy  # at home")
    #expect(elsewhere.warnings[0].command.hasSuffix("undo the change on h4"))
  }

  @Test func aFailedWebServerHasItsOwnWarning() {
    let home = HomeStatus(
      hosts: [.init(host: h3, role: .primary, canServe: true), .init(host: h2, role: .replica, canServe: true)],
      term: 1, sqlPort: 16991, problems: ["a copy has failed", "the web-server has ended"])
    #expect(home.warnings(own: h3).map(\.code) == ["M459", "M453"])
    #expect(home.warnings(own: h3).map(\.health) == [.degraded, .degraded])
  }

  @Test func aStandbyHomeIsWell() {
    let reply = BridgeReply(
      at: Samples.now, view: BridgeView(host: h2, role: .standby, bridge: h3), servers: [],
      outbox: BridgeReply.Outbox(saves: 0, bytes: 0, full: 0))
    #expect(reply.verdict == Verdict(health: .ok, sentence: "stands by for h3, which runs the char-server"))
  }
}
