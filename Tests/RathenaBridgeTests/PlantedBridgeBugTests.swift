#if MESH_PLANTED_BUGS
  import RathenaBridge
  import RathenaProtocol
  import Testing

  @testable import RathenaTestSupport

  /// Rules whose absence the game simulation cannot see, because an honest host stops a fenced map-server itself and
  /// delivers its saves promptly. Each check must hold without the planted bug and fail with it.
  @Suite struct PlantedBridgeBugTests {
    private let player: PlayerKey = Made.player(1)

    @Test(arguments: [[], DoorBugs.nobodyFenced, .staleFinalsUnanswered])
    func aFormerOwnerForgetsItsPlayerWithoutSaving(planted: DoorBugs) {
      var rig = Rig.stage(serving: 2) { $0.planted = planted }
      rig.enter(player, at: 1)
      let next = Made.reign(1, host: 9, epoch: 2)
      rig.handle(.owner(next.shard, next))
      rig.forget()
      rig.up(StreamID(1), Rig.reign(1), Made.save(player, final: true))
      rig.up(StreamID(1), Rig.reign(1), Made.authRequest(Made.player(2)))
      let isFenced =
        rig.upstream.isEmpty && rig.multiplexer.counters.staleReign == 2
        && rig.downstream[StreamID(1)]?.contains(Made.saveAnswer(player)) == true
      #expect(isFenced == planted.isEmpty)
    }

    @Test(arguments: [[], DoorBugs.finalSaveNotAwaited])
    func reEntryWaitsForTheFinalSave(planted: DoorBugs) {
      let tests = ReEntryTests()
      var rig = tests.stage { $0.planted = planted }
      rig.handle(.door(tests.door, ReEntryTests.reenter(.lost)))
      rig.up(StreamID(1), Rig.reign(1), Made.save(player, final: true))
      let order = rig.commandsUp.filter { $0 == Command.saveCharacter || $0 == Command.changeServer }
      #expect(
        order
          == (planted.isEmpty
            ? [Command.saveCharacter, Command.changeServer] : [Command.changeServer, Command.saveCharacter]))
    }
  }
#endif
