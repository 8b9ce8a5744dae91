import Control
import WorldData

/// Tests that belong together, and the game that they need.
///
/// A suite plays in namespaces of its own, on a mesh that is made as in the quickstart and on an undisturbed single
/// map-server. Most tests are *rows*: one observation that must be alike on both. To add one, add a `ParityRow` to a
/// scene in `MapState/Scenes`, or a `ShardRow` to one in `Shards/Scenes`. Other tests call `Game.test`.
///
/// A test also fails if only the mesh prints an error or loses a link. `Expectations` has the exceptions. A power loss
/// in these games keeps the kernel's cache. `home-large` needs 30 GB in `TMPDIR`, and `overload` needs `strace`.
/// The suites about earlier releases need a tree on which their extension compiles.
struct Suite {
  enum Tier {
    case quick
    /// Only with `--full`.
    case full
    /// A further part of a quick suite, which does not exist without `--full`.
    case extra
    /// Only if named, because it needs an idle machine.
    case benchmark
  }

  /// A share of a long suite's tests, which plays in a game of its own.
  struct Part {
    let name: String
    /// The starts of its tests' names. They only decide whether `--only SUITE/TEST` selects the part.
    let tests: [String]
  }

  /// The start of its tests' names. The parts of a suite share it.
  let name: String
  let tier: Tier
  let part: Part?
  let plan: (RunOptions) -> GamePlan
  let play: (Game) throws -> Void

  init(
    _ name: String, _ tier: Tier, part: Part? = nil, plan: @escaping (RunOptions) -> GamePlan,
    play: @escaping (Game) throws -> Void
  ) {
    (self.name, self.tier, self.part, self.plan, self.play) = (name, tier, part, plan, play)
  }

  /// Names its log and its line in the table of results, such as `shards:scripts`.
  var id: String { part.map { "\(name):\($0.name)" } ?? name }

  /// The most seconds that it should take. Split a suite that takes longer into parts.
  func timeLimit(isFull: Bool) -> Int { tier == .quick && !isFull ? 600 : 1_800 }

  func isSelected(by options: RunOptions) -> Bool {
    guard options.isFull || tier != .extra else { return false }
    guard name != "openkore" || options.openkore != nil || !options.only.isEmpty else { return false }
    guard options.only.isEmpty else { return options.only.contains(where: isNamed) }
    return tier == .quick || options.isFull && tier != .benchmark
  }

  /// - Parameter word: a value of `--only`.
  func isNamed(by word: String) -> Bool {
    guard word.hasPrefix(name + "/") else { return word == name || word == id }
    return part?.tests.map { "\(name)/\($0)" }.contains { $0.hasPrefix(word) || word.hasPrefix($0) } ?? true
  }

  /// Whether no option or variable leaves some of its tests out.
  func playsWhole(with options: RunOptions) -> Bool {
    let isShortened =
      name == "crawl" && CrawlRun.chosenTexts != nil || name == "random-play" && RandomPlayRun.chosenLength != nil
    return !isShortened && (options.only.isEmpty || options.only.contains { $0 == name || $0 == id })
  }

  /// Prints its time, and the line that `.ci/results.py` records.
  func reportEnd(hasFailed: Bool, seconds: Int, options: RunOptions) {
    Report.write("time: \(id) \(seconds) s")
    guard tier != .benchmark, playsWhole(with: options) else { return }
    let limit = timeLimit(isFull: options.isFull)
    Report.write("result: \(id) \(hasFailed ? "failed" : "passed") in \(seconds) s of \(limit) s")
  }

  private static let volunteers: [Int] = [1, 1]

  /// `Runner` starts them in this order, so those that take longest come first.
  static var all: [Suite] {
    home + crawl + quickstart + shards + customScripts + quick + homeFaults + homeChanges + long + releasedStates
      + benchmarks
  }

  private static var home: [Suite] {
    let servers: [String] = [
      "upgrade", "restart", "obstacles", "enable", "gate", "stalled-door", "rejected", "refunded-mail", "web-restart",
      "hung-server", "busy-web",
    ]
    let moves: [String] = ["move", "deploy", "backup-elsewhere", "crashed-login", "faults", "undo", "restore"]
    return [
      Suite(
        "home", .quick, part: Part(name: "moves", tests: moves), plan: { _ in HomeFaultRun.plan },
        play: HomeFaultRun.playMoves),
      Suite(
        "home", .quick, part: Part(name: "servers", tests: servers), plan: { _ in HomeFaultRun.plan },
        play: HomeFaultRun.playServers),
    ]
  }

  private static var crawl: [Suite] {
    let scenes: [any ShardScene.Type] = [OptionalScriptScene.self, HuntingScene.self]
    return (0..<CrawlRun.sliceCount).map { slice in
      let part = Part(name: "npcs-\(slice + 1)", tests: ["npcs", "dialogues"])
      return Suite("crawl", slice == 0 ? .quick : .extra, part: part) { _ in
        CrawlRun.plan
      } play: { game in
        try CrawlRun(game, slice: slice).play()
      }
    } + [
      Suite("crawl", .quick, part: Part(name: "scenes", tests: scenes.map { $0.name + "." })) { _ in
        CrawlRun.plan
      } play: { game in
        try ShardRun(game).play(scenes)
      }
    ]
  }

  private static var quickstart: [Suite] {
    let commands: [String] = ["voters", "status", "drill", "deploy.", "manual"]
    return [
      Suite("quickstart", .quick, part: Part(name: "commands", tests: commands)) { _ in
        GamePlan(
          contents: [DeployTests.content], hasWholeWorld: true, buildsExtension: true, rehearses: true,
          hasOneToken: true)
      } play: { game in
        try OperatorTests(game: game).playQuickstart()
        try DeployTests(game)?.playExamples()
        ManualExamples(game: game).check()
      },
      Suite("quickstart", .quick, part: Part(name: "books", tests: ["books."])) { _ in
        QuickstartBooks.plan
      } play: { game in
        try QuickstartBooks(game).play()
      },
      Suite("quickstart", .quick, part: Part(name: "tour", tests: ["tour."])) { _ in
        GamePlan(contents: [Tour.content], hasWholeWorld: true, rehearses: true)
      } play: { game in
        try Tour(game)?.play()
      },
    ]
  }

  private static var shards: [Suite] {
    ShardRun.Subject.allCases.map { subject in
      let scenes: [any ShardScene.Type] = ShardRun.townScenes.filter { $0.subject == subject }.map { $0.scene }
      let hasChecks: Bool = subject == .players
      let checks: [String] = hasChecks ? ["at-commands", "handlers", "stray-member", "permits."] : []
      let part = Part(name: subject.rawValue, tests: scenes.map { $0.name + "." } + checks)
      return Suite("shards", .quick, part: part) { _ in
        // The analysis would keep most of these scenes from volunteers, and so from the bridge's checks.
        GamePlan(
          hosts: volunteers, shards: ShardLayout.towns, contents: ShardRun.townScenes.map { $0.scene.content },
          blindsAnalysis: true)
      } play: { game in
        if hasChecks {
          AtCommandTests(game: game).check()
          HandlerTests(game: game).check()
        }
        try game.mesh.pinTowns()
        try ShardRun(game).play(scenes)
        if hasChecks { GuildStorageScene.playStrayMember(in: game) }
        PermitScene.expectNoRefusal(in: game)
      }
    }
  }

  private static var customScripts: [Suite] {
    let parts: [(String, [Int], any ShardScene.Type)] = [
      ("own-hosts", [0, 0], CustomScriptScene.self), ("volunteers", volunteers, CustomScriptScene.self),
      ("on-volunteers", volunteers, CustomEventScene.self),
    ]
    return parts.map { name, hosts, scene in
      Suite("custom-scripts", .quick, part: Part(name: name, tests: [""])) { options in
        GamePlan(
          hosts: hosts, shards: options.isFull ? ShardLayout.twelve : ShardLayout.towns,
          contents: [scene.content], hasWholeWorld: options.isFull,
          settings: options.isFull ? [GamePlan.withoutStandbys] : [])
      } play: { game in
        // Whatever a volunteer may run, it runs.
        let world: World = try game.mesh.world()
        for (index, shard) in world.shards.filter({ !world.isRestricted($0) }).enumerated() where hosts == volunteers {
          try game.mesh.pin(shard.name.text, to: game.mesh.hosts[1 + index % 2])
        }
        try ShardRun(game).play([scene])
        PermitScene.expectNoRefusal(in: game)
      }
    }
  }

  /// Each fault ten times.
  private static var homeFaults: [Suite] {
    stride(from: 0, to: 10, by: 2).map { first in
      let rounds: Range<Int> = first..<first + 2
      let tests: [String] = rounds.map { "round-\($0)" } + (first == 0 ? ["enable"] : [])
      return Suite("home-faults", .full, part: Part(name: "rounds-\(first)-\(first + 1)", tests: tests)) { _ in
        HomeFaultRun.plan
      } play: { game in
        try HomeFaultRun.play(rounds: rounds, in: game)
      }
    }
  }

  private static var homeChanges: [Suite] {
    InterruptedChanges.Interruption.allCases.flatMap { interruption in
      InterruptedChanges.Change.allCases.map { change in
        let part = Part(name: "\(interruption)-\(change)", tests: [interruption.rawValue])
        return Suite("home-changes", .full, part: part) { _ in
          HomeFaultRun.plan
        } play: { game in
          try HomeFaultRun.interrupt(change, by: interruption, in: game)
        }
      }
    }
  }

  private static var quick: [Suite] {
    [
      Suite("smoke", .quick, plan: { _ in SmokeGame.plan }, play: SmokeGame.play),
      Suite("doors", .quick) { _ in
        GamePlan(shards: ShardLayout.single, contents: ParityRun.scenes(for: Disturbance.ofDoors).map { $0.content })
      } play: { game in
        try ParityRun.play(ParityRun.scenes(for: Disturbance.ofDoors), through: Disturbance.ofDoors, in: game)
      },
      Suite("races", .quick) { _ in
        GamePlan(
          shards: ShardLayout.single, contents: [RaceTests.content, LateLoadTest.content, PaidRequestRaces.content])
      } play: { game in
        RaceTests(game: game).play()
        LateAnswerTests(game: game).play()
        game.test("late.premium-storage", LateLoadTest(game: game).play)
        EditRaces(game: game).play()
        PaidRequestRaces(game: game).play()
      },
      Suite("bad-days", .quick) { _ in
        GamePlan(
          shards: ShardLayout.single,
          contents: [OperatorTests.content, DatabaseOutageTests.content, CrashTests.content])
      } play: { game in
        try VerdictTests(game: game).play()
        RejectedSaveTests(game: game).play()
        try OperatorTests(game: game).playBadDays()
        DatabaseOutageTests(game: game).play()
        CrashTests(game: game).play()
      },
      Suite("database", .quick, plan: { _ in DatabaseSuite.plan }, play: DatabaseSuite.play),
      Suite("purchases", .quick, plan: { _ in PurchaseSuite.plan }, play: { PurchaseSuite(game: $0).play() }),
      Suite("waits", .quick, plan: { _ in WaitSuite.plan }, play: WaitSuite.play),
      Suite("volunteers", .quick) { _ in
        // It tests the bridge's checks of what the analysis would keep from volunteers.
        GamePlan(
          hosts: volunteers, shards: ShardLayout.towns,
          contents: [PlayScript.content, ActionScript.content, NameScene.content, PermitScene.content],
          blindsAnalysis: true)
      } play: { game in
        try PlayRun(game: game).play()
        PermitScene.expectNoRefusal(in: game)
        PermitScene(game: game).play()
        // Last, because it leaves a host in quarantine.
        game.test("mint") {
          try PlayRun(game: game).placeTowns()
          try MintScene(stage: PlayChecks(game.meshed), mesh: game.mesh).play()
        }
      },
      Suite("own-hosts", .quick) { _ in
        GamePlan(
          shards: ShardLayout.towns,
          contents: [
            PlayScript.content, ActionScript.content, NameScene.content, DoorScene.content, DepartureScene.content,
          ])
      } play: { game in
        LostShardTests(game: game).play()
        try PlayRun(game: game).play()
        guard game.wants(DoorScene.name) else { return }
        for shard in try game.mesh.shards() { try game.mesh.pin(shard.name, to: game.mesh.home) }
        try ShardRun(game).play([DoorScene.self])
      },
      Suite("random-play", .quick) { _ in
        RandomPlayRun.plan
      } play: { game in
        try RandomPlayRun(game).play()
      },
      Suite("map-state", .quick) { _ in
        // By default, hosts of class 1 see only aliases of players' addresses. The analysis would keep the one
        // shard from them.
        GamePlan(
          hosts: volunteers, shards: ShardLayout.single,
          contents: ParityRun.allScenes.map { $0.content } + [
            DialogueDeployTests.content, VolunteerDialogueTests.content,
          ],
          settings: ["map_settings.address_trust_class=1"], blindsAnalysis: true)
      } play: { game in
        let isFull = game.options.isFull
        try ParityRun.play(
          ParityRun.scenes(for: Disturbance.ofShards), through: Disturbance.ofShards.subtracting(isFull ? [] : [.kill]),
          in: game, where: { isFull || !BenchSuite.steps($0, after: $1) })
        VolunteerDialogueTests(game: game).play()
        DialogueDeployTests(game: game).play()
      },
      Suite("volunteer-scripts", .quick) { _ in
        VolunteerScriptTests.plan
      } play: { game in
        try VolunteerScriptTests(game: game).play()
      },
      Suite("network", .quick) { _ in
        NetworkScenes.plan
      } play: { game in
        try NetworkScenes(game, usesConnect: false).play(
          game.options.isFull ? NetworkScene.allCases.filter { $0 != .killOwner } : NetworkScene.quick)
      },
      Suite("extreme-values", .quick, plan: { _ in ExtremeValueRun.plan }) { try ExtremeValueRun(game: $0).play() },
      Suite("two-games", .quick, plan: { _ in TwoGames.plan }, play: { try TwoGames($0).play() }),
      Suite("rollback", .quick, plan: { _ in RollbackTests.plan }, play: { try RollbackTests(game: $0).play() }),
      Suite("sessions", .quick, plan: { _ in SessionTests.plan }, play: { try SessionTests(game: $0).play() }),
      Suite("openkore", .quick, plan: { _ in RealClientTests.plan }, play: { try RealClientTests($0).play() }),
      Suite("starts", .quick, plan: { _ in StartTests.plan }, play: { try StartTests(game: $0).play() }),
      Suite("shops", .quick) { _ in
        // This suite covers the map-servers that load the game by themselves.
        var plan: GamePlan = ShopSurvival.plan(hosts: [0, 1], shards: true)
        plan.settings.append("supervisor.template=false")
        return plan
      } play: { game in
        try ShopSurvival(game).play()
      },
      Suite("trust", .quick, plan: { _ in TrustTests.plan }, play: { try TrustTests(game: $0).play() }),
      Suite("deploys", .quick) { options in
        WorkspaceTests.plan(hasWholeWorld: options.isFull)
      } play: { game in
        try DeployTests(game)?.playOptions()
        try WorkspaceTests(game)?.playQuick()
        try DeployTests(game)?.playDatabases()
        if game.options.isFull { try WorkspaceTests(game)?.playLong() }
      },
      Suite("lone-deploys", .quick) { _ in
        GamePlan(hosts: [], shards: ShardLayout.towns, contents: [DeployTests.content], hasSingle: false)
      } play: { game in
        try DeployTests(game)?.playDatabases()
      },
      Suite("overload", .quick) { _ in
        OverloadTests.plan
      } play: { game in
        try OverloadTests(game).play()
      },
      Suite("rehearsal", .quick, plan: { _ in RehearsalTests.plan }, play: { try RehearsalTests(game: $0).play() }),
      Suite("joins", .quick, plan: { _ in JoinTests.plan }, play: { try JoinTests($0).play() }),
      Suite("crowd", .quick, plan: { _ in Street.plan }, play: CrowdSuite.play),
      Suite("wars", .quick, plan: { _ in WarSuite.plan }, play: WarSuite.play),
      Suite("battlegrounds", .quick, plan: { _ in BattlegroundSuite.plan }, play: BattlegroundSuite.play),
      Suite("pointers", .quick, plan: { _ in PointerSuite.plan }, play: { try PointerSuite($0).play() }),
      Suite("bench", .quick, plan: { _ in BenchSuite.plan }, play: BenchSuite.play),
    ]
  }

  private static var long: [Suite] {
    [
      Suite("crowd-links", .full, plan: { _ in Street.plan }, play: { try NarrowLinkTests($0).play() }),
      Suite("crowd-thousand", .full, plan: { _ in Street.plan }, play: CrowdSuite.playThousand),
      Suite("crowd-mixed", .full, plan: { _ in CrowdSuite.mixedPlan }, play: CrowdSuite.playMixed),
      Suite("commands", .full, plan: { _ in RandomCommands.plan }, play: { try RandomCommands($0).play() }),
      Suite("home-lost", .full, plan: { _ in HomeFaultRun.plan }, play: HomeFaultRun.playLoss),
      Suite("home-large", .full) { _ in
        var plan = HomeFaultRun.plan
        // The simulated internet would carry each packet of the clones through the test's process.
        plan.network = .local
        return plan
      } play: { game in
        try HomeFaultRun.playLarge(game)
      },
      Suite("small-hosts", .full, plan: { _ in SmallHosts.plan }) { try SmallHosts($0).play() },
      Suite("old-database", .full, plan: { _ in OldDatabase.plan }) { try OldDatabase($0, variables: 300_000).play() },
      Suite("own-fields", .full, plan: { _ in OwnFieldTests.plan }, play: { try OwnFieldTests(game: $0).play() }),
      Suite("demo", .full, plan: { _ in DemoTests.plan }, play: { DemoTests(game: $0).play() }),
      Suite("generated-frames", .full) { _ in
        GeneratedFrameRun.plan
      } play: { game in
        try GeneratedFrameRun(game).play()
      },
      Suite("duplication", .full) { _ in
        GamePlan(hosts: volunteers, shards: ShardLayout.single, contents: [DuplicationRun.content])
      } play: { game in
        try DuplicationRun.play(in: game)
      },
      Suite("database-spread", .full) { _ in
        GamePlan(
          contents: [QueryTests.content], hasWholeWorld: true, network: .internet(roundTrip: DatabaseSuite.roundTrip))
      } play: { game in
        QueryTests(game: game).checkSpread()
      },
      Suite("database-outages", .full) { _ in
        DatabaseSuite.plan(with: [DatabaseOutageTests.content])
      } play: { game in
        try DatabaseSuite.playOutages(game)
      },
      Suite("joint-mixed", .full, part: Part(name: "single", tests: ["single"])) { _ in
        JointUpgrade.plan
      } play: { game in
        try JointUpgrade.play(game, withFailover: false)
      },
      Suite("joint-mixed", .full, part: Part(name: "failover", tests: ["failover"])) { _ in
        JointUpgrade.plan
      } play: { game in
        try JointUpgrade.play(game, withFailover: true)
      },
      Suite("replica-mixed", .full, plan: { _ in StrangersReplica.plan }, play: { try StrangersReplica($0).play() }),
      Suite("released-restore", .full, plan: { _ in ReleasedRestore.plan }, play: { try ReleasedRestore($0).play() }),
      Suite("smoke-mixed", .full, plan: { _ in MixedSmokeGame.plan }, play: { try MixedSmokeGame($0).play() }),
      Suite("shops-alone", .full) { _ in
        ShopSurvival.plan(hosts: [], shards: false)
      } play: { game in
        try ShopSurvival(game).play()
      },
      Suite("static-monsters", .full) { _ in
        let setting = SceneContent(files: ["conf/import/battle_conf.txt": "\ndynamic_mobs: no\n"])
        return GamePlan(hosts: volunteers, shards: ShardLayout.single, contents: [MonsterScene.content, setting])
      } play: { game in
        // The death of an ordinary monster is recorded within about 3 s.
        try ParityRun.play([MonsterScene.self], through: Disturbance.ofShards, in: game, quietTime: 4)
      },
      Suite("cut-off-holder", .full) { _ in
        CutOffHolderScene.plan
      } play: { game in
        try ShardRun(game).play([CutOffHolderScene.self])
      },
      Suite("fixed-doors", .full) { _ in
        var plan = NetworkScenes.plan
        plan.settings = ["bridge.door_choice=fixed"]
        return plan
      } play: { game in
        try NetworkScenes(game, usesConnect: false).play([.killOwner])
      },
      Suite("mesh-connect", .full) { _ in
        var plan = NetworkScenes.plan
        // Doors and owners are then different hosts.
        plan.settings = ["bridge.door_choice=fixed"]
        return plan
      } play: { game in
        try NetworkScenes(game, usesConnect: true).play([.drain, .killHosts, .killHome])
      },
    ]
  }

  private static var releasedStates: [Suite] {
    let writers: KeyValuePairs<String, ReleasedStateSuite> = ["released": .previous, "old-records": .version020]
    return writers.flatMap { name, suite in
      [Disturbance.kill, .move].map { disturbance in
        Suite("\(name)-\(disturbance.rawValue)", .full) { _ in
          suite.plan
        } play: { game in
          try suite.play(disturbance, in: game)
        }
      }
    }
  }

  private static var benchmarks: [Suite] {
    [60_000, 1_005_000].map { count in
      Suite("old-database-figures", .benchmark, part: Part(name: "\(count)", tests: [""])) { _ in
        OldDatabase.plan
      } play: { game in
        try OldDatabase(game, variables: count).play()
      }
    } + FeatureFigures.suites + [
      Suite("hunt-figures", .benchmark) { _ in
        Hunters.plan
      } play: { game in
        try HuntFigures(game).measure()
      },
      Suite("stalls", .benchmark, plan: { _ in StallRun.plan }, play: { try StallRun($0).play() }),
      Suite("turn-figures", .benchmark, plan: { _ in TurnFigures.plan }, play: { try TurnFigures(game: $0).measure() }),
      Suite(
        "crowd-figures", .benchmark, plan: { _ in Street.plan(settings: []) }, play: { try CrowdFigures($0).measure() }),
      Suite("home-figures", .benchmark, plan: { _ in Hunters.plan }, play: HomeFigures.measure),
      Suite("memory-figures", .benchmark, plan: { _ in MemoryFigures.plan }, play: MemoryFigures.measure),
      Suite("restore-figures", .benchmark, plan: { _ in RestoreFigures.plan }, play: RestoreFigures.measure),
      Suite("stop-figures", .benchmark, plan: { _ in StopFigures.plan }, play: StopFigures.measure),
      Suite("war-figures", .benchmark, plan: { _ in WarFigures.plan }, play: WarFigures.measure),
    ]
  }
}
