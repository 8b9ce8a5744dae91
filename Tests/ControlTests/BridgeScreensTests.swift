import Control
import Testing

struct BridgeScreensTests {
  @Test func statusScreen() {
    for (name, terminal) in Golden.terminals {
      let screen = BridgeScreen(for: terminal)
      Golden.expect(screen.text(BridgeSamples.healthy), is: "bridge-ok-\(name)")
      Golden.expect(screen.text(BridgeSamples.away), is: "bridge-away-\(name)")
      Golden.expect(screen.text(BridgeSamples.other), is: "bridge-elsewhere-\(name)")
    }
    Golden.expect(BridgeScreen.plain(BridgeSamples.away), is: "bridge-away-plain")
  }

  @Test func framesAndQueueScreens() {
    for (name, terminal) in Golden.terminals {
      let screen = BridgeScreen(for: terminal)
      Golden.expect(screen.text(BridgeSamples.frames), is: "bridge-frames-\(name)")
      Golden.expect(screen.text(BridgeSamples.framesElsewhere), is: "bridge-frames-elsewhere-\(name)")
      Golden.expect(screen.text(BridgeSamples.queue), is: "bridge-queue-\(name)")
    }
    Golden.expect(BridgeScreen.plain(BridgeSamples.frames), is: "bridge-frames-plain")
    Golden.expect(BridgeScreen.plain(BridgeSamples.queue), is: "bridge-queue-plain")
  }

  @Test func playersScreens() {
    for (name, terminal) in Golden.terminals {
      let screen = PlayersScreen(for: terminal)
      Golden.expect(screen.text(BridgeSamples.players), is: "players-\(name)")
      Golden.expect(screen.text(BridgeSamples.who), is: "who-\(name)")
      Golden.expect(screen.text(BridgeSamples.player), is: "player-\(name)")
      Golden.expect(screen.text(BridgeSamples.gone), is: "player-away-\(name)")
    }
    let terminal = Terminal(isTerminal: true)
    Golden.expect(PlayersScreen(for: terminal).text(BridgeSamples.guests), is: "players-elsewhere-80x24")
    Golden.expect(PlayersScreen.plain(BridgeSamples.players, header: true), is: "players-plain-wide")
    Golden.expect(PlayersScreen.plain(BridgeSamples.player), is: "player-plain")
  }

  @Test func drillScreens() {
    for (name, terminal) in Golden.terminals {
      let screen = DrillScreen(for: terminal)
      Golden.expect(screen.text(BridgeSamples.drill), is: "drill-\(name)")
      Golden.expect(screen.text(BridgeSamples.drills), is: "drills-\(name)")
    }
    Golden.expect(DrillScreen.plain(BridgeSamples.drills, header: true), is: "drills-plain-wide")
    #expect(DrillScreen.minute("04:30") == 270 && DrillScreen.minute("4:05") == 245 && DrillScreen.time(245) == "04:05")
    for text in ["", "24:00", "4:5", "04:60", "-1:00", "0430", "04:30:00", "4:+5"] {
      #expect(DrillScreen.minute(text) == nil, "\(text)")
    }
  }

  @Test func aDrillReportsTheTimeWithoutAnAnswer() {
    var drill = BridgeSamples.drill
    #expect(drill.sentence == "all 12 players played on after 1.2 s at most" && drill.health == .ok)
    drill.silence?.unanswered = 2
    #expect(drill.sentence == "10 of 12 players played on after 1.2 s at most; 2 still had no answer after a minute")
    #expect(drill.health == .degraded)
    drill.silence = nil
    #expect(drill.sentence == "all 12 players played on after 63 ms at most" && drill.health == .ok)
  }

  @Test func aHostThatIsNotHomeNamesHome() {
    let (home, own) = (HostName(id: "1", name: "host3"), HostName(id: "2", name: "host1"))
    let hosts: [HomeStatus.Host] = [
      .init(host: home, role: .primary, canServe: true), .init(host: own, role: .replica, canServe: true),
    ]
    let view = BridgeView(host: own, role: .standby, bridge: home)
    #expect(view.homeAdvice(nil) == ["Home is host3. Run the command there."])
    #expect(
      view.homeAdvice(HomeStatus(hosts: hosts, term: 1, sqlPort: 3_306, problems: [])) == [
        "Home is host3. Run the command there.", "To make this host home, run `mesh-ctl home move host1`.",
      ])
    let withoutHome = BridgeView(host: own, role: .standby, bridge: nil).homeAdvice(nil)
    #expect(withoutHome == ["No other host is home now. `mesh-ctl status` shows what is missing."])
  }

  /// The verdict follows from the char-server, then from the map-servers.
  @Test func verdicts() {
    func verdict(_ reply: BridgeReply) -> String { "\(reply.verdict.health): \(reply.verdict.sentence)" }
    #expect(
      verdict(BridgeSamples.healthy)
        == "ok: linked to the char-server for 6 d 01:51; 2 map-servers, 1201 players")
    #expect(
      verdict(BridgeSamples.away)
        == "degraded: the char-server is away for 00:00:41; play goes on, 214 frames kept for it; "
        + "2 of 4 shards have no map-server in the game; 12 maps too many for its list, players cannot go there")
    #expect(verdict(BridgeSamples.refused).hasPrefix("unhealthy: the char-server refuses the link (3): wrong"))
    #expect(
      verdict(BridgeSamples.standby) == "ok: stands by for home; linked to the char-server for 02:00:00")
    #expect(verdict(BridgeSamples.other) == "ok: home is the bridge; here: 1 map-server, 81 players")
    func elsewhere(
      _ bridge: HostName?, _ servers: [BridgeReply.MapServer], outOfReach: Bool = false
    ) -> String {
      verdict(
        BridgeReply(
          at: Samples.now, view: BridgeView(host: BridgeSamples.pay1, role: .none, bridge: bridge), servers: servers,
          outbox: .init(saves: 0, bytes: 0, full: 0), outOfReach: outOfReach))
    }
    let servers = BridgeSamples.other.servers
    #expect(elsewhere(nil, []) == "ok: no host is the bridge to a char-server")
    #expect(elsewhere(nil, servers) == "degraded: no host is the bridge; 2 map-servers wait here")
    #expect(elsewhere(BridgeSamples.home, [servers[1]]) == "ok: home is the bridge; here: 1 map-server stands by")
    #expect(
      elsewhere(BridgeSamples.home, servers, outOfReach: true)
        == "degraded: home is the bridge and out of reach; play goes on, saves are kept here")
    #expect(elsewhere(BridgeSamples.home, []) == "ok: home is the bridge")
  }

  @Test func linesFitTheTerminal() {
    for width in [80, 100, 120] {
      let terminal = Terminal(width: width, isTerminal: true)
      let bridge = BridgeScreen(for: terminal)
      let players = PlayersScreen(for: terminal)
      let texts = [
        bridge.text(BridgeSamples.away), bridge.text(BridgeSamples.frames), bridge.text(BridgeSamples.queue),
        bridge.text(BridgeSamples.framesElsewhere), players.text(BridgeSamples.players),
        players.text(BridgeSamples.player), players.text(BridgeSamples.guests),
      ]
      for line in texts.flatMap({ $0.split(separator: "\n") }) { #expect(line.count <= width, "\(line)") }
    }
  }
}

/// The programs, against a socket that answers as a node would.
@Suite(.serialized)
struct BridgeCommandsTests {
  private let node: FakeNode

  init() throws { node = try FakeNode.sample() }

  private func run(_ arguments: String...) async throws -> Program.Outcome {
    try await Program.run(["--socket", node.path, "--utc"] + arguments)
  }

  @Test func screensAndExitCodes() async throws {
    for (command, golden, code) in [
      (["bridge"], "bridge-away", 3), (["bridge", "status"], "bridge-away", 3),
      (["bridge", "frames"], "bridge-frames", 0), (["bridge", "queue"], "bridge-queue", 0),
      (["players"], "players", 0), (["who", "-m", "prontera"], "who", 0), (["player", "Ayla"], "player", 0),
    ] as [([String], String, Int32)] {
      let outcome = try await Program.run(["--socket", node.path, "--utc"] + command)
      Golden.expect(outcome.output, is: golden + "-piped")
      #expect(outcome.code == code && outcome.errors.isEmpty, "\(command)")
    }
  }

  @Test func playersComeInSlicesAndAreOneReply() async throws {
    let outcome = try await run("players", "--json")
    #expect(JSONLine.decode(PlayersReply.self, from: Array(outcome.output.utf8)) == BridgeSamples.players)
    #expect(outcome.output.count { $0 == "\n" } == 1)
  }

  @Test func whoIsNotThereIsNamed() async throws {
    let unknown = try await run("player", "Nobody")
    #expect(unknown.code == 65 && unknown.errors.contains("error[M150]: no player is called `Nobody`"))
    let map = try await run("who", "-m", "pronterra")
    #expect(map.code == 65 && map.errors.contains("M100"))
    let bare = try await run("who")
    #expect(bare.code == 64 && bare.errors.contains("--map"))
    #expect(try await run("bridge", "frmes").errors.contains("did you mean `mesh-ctl bridge frames`?"))
  }

  @Test func quietIsTheVerdict() async throws {
    #expect(
      try await run("bridge", "frames", "-q").output
        == "bridge on home: OK  112 frames/s up, 3.2 down; 5 refused since the node began\n")
    #expect(
      try await run("players", "-q").output
        == "bridge on home: DEGRADED  4 players in the game; 1 without a map-server\n")
  }
}
