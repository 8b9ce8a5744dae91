import MapShard
import Testing
import Wire

/// What the steward does about what is not as it should be: pins, caps, and moves that nobody waits for.
@Suite struct StewardTests {
  /// A mesh that its steward has looked at for a while.
  private struct Mesh {
    var view: PlacementView
    var steward = Steward(firstPlan: 1)
    var now = Now(monotonic: Nanoseconds.seconds(10_000), wall: Nanoseconds.seconds(1_800_000_000))

    init(_ view: PlacementView) {
      self.view = view.fulfilled(view.placed())
      _ = decide()
      pass(seconds: 60)
    }

    mutating func pass(seconds: UInt64) {
      now.monotonic += Nanoseconds.seconds(seconds)
      now.wall += Nanoseconds.seconds(seconds)
    }

    /// The moves that the steward wants now.
    mutating func decide() -> [(shard: ShardID, to: HostID, reason: OwnerReason)] {
      let decision = steward.decide(StewardView(placement: view, admittedHolders: view.hosts.count), now: now)
      return decision.actions.compactMap { action in
        guard case .move(let host) = action.step else { return nil }
        return (action.shard, host, action.reason)
      }
    }

    mutating func fulfil(_ moves: [(shard: ShardID, to: HostID, reason: OwnerReason)]) {
      for move in moves {
        view[shard: move.shard].standing?.owner = move.to
        view[shard: move.shard].standing?.since = now.monotonic
      }
    }

    /// Gives a host every shard that it has a copy of.
    mutating func overload(_ host: HostID) {
      for index in view.shards.indices where view.shards[index].standing?.members.contains(host) == true {
        view.shards[index].standing?.owner = host
      }
    }

    func owned(by host: HostID) -> Int { view.shards.count { $0.standing?.owner == host } }
  }

  /// Five equal hosts; every tenth shard is heavy, so that one move is worth it.
  private func view(shards: Int = 200) -> PlacementView {
    var sample = PlacementSample(seed: 21)
    var view = sample.view(hosts: 0, shards: shards)
    view.hosts = (0..<5).map { _ in sample.host(weight: 4) }
    for index in view.shards.indices {
      view.shards[index].maps = 1
      view.shards[index].load = index % 10 == 0 ? 500 : 20
    }
    return view
  }

  /// Each change of a successor would load another standby.
  @Test func successorsStayWhileAMoveIsPutOff() throws {
    var mesh = Mesh(view(shards: 4))
    let stranger = try #require(mesh.view.hosts.first { mesh.view.shards[0].standing?.members.contains($0.id) == false })
    mesh.view.shards[0].standing?.members.append(stranger.id)
    mesh.view.shards[0].standing?.owner = stranger.id
    mesh.view.shards[0].standing?.since = mesh.now.monotonic
    _ = mesh.decide()
    for _ in 0..<25 {
      mesh.pass(seconds: 1)
      let decision = mesh.steward.decide(StewardView(placement: mesh.view, admittedHolders: 5), now: mesh.now)
      #expect(decision.lists.isEmpty)
    }
  }

  @Test func aPinIsFollowedOnceItsHostHasACopy() throws {
    var mesh = Mesh(view())
    let shard = mesh.view.shards[3]
    let standing = try #require(shard.standing)
    let stranger = try #require(mesh.view.hosts.first { !standing.members.contains($0.id) }).id
    mesh.view[shard: shard.id].pin = stranger
    #expect(mesh.decide().isEmpty)
    #expect(mesh.view.placed().shard(shard.id)?.replicas.contains(stranger) == true)
    #expect(mesh.view.placed().shard(shard.id)?.reason == .waitsForCopy)
    mesh.view[shard: shard.id].standing?.members.append(stranger)
    let moves = mesh.decide()
    #expect(moves.map(\.shard) == [shard.id] && moves.map(\.to) == [stranger] && moves.map(\.reason) == [.pin])
    mesh.fulfil(moves)
    // It stays there, however full the host is.
    mesh.overload(stranger)
    let before = mesh.owned(by: stranger)
    for _ in 0..<50 {
      mesh.pass(seconds: 10)
      let moves = mesh.decide()
      #expect(!moves.contains { $0.shard == shard.id })
      mesh.fulfil(moves)
    }
    #expect(mesh.owned(by: stranger) < before)
  }

  /// Players were sent away half a minute after `mesh-ctl undrain`.
  @Test func whoIsNoLongerDrainedKeepsWhatHeWasToGiveAway() throws {
    var mesh = Mesh(view())
    mesh.view.hosts[0].isDraining = true
    let moves = mesh.decide()
    #expect(!moves.isEmpty && moves.allSatisfy { $0.reason == .drain })
    mesh.fulfil(Array(moves.prefix(1)))
    mesh.pass(seconds: 15)
    mesh.view.hosts[0].isDraining = false
    let view = StewardView(placement: mesh.view, admittedHolders: mesh.view.hosts.count)
    let kept = mesh.steward.decide(view, now: mesh.now).actions.filter { $0.step == .keep }
    #expect(kept.map(\.shard) == moves.dropFirst().map(\.shard).sorted())
    #expect(!mesh.steward.decide(view, now: mesh.now).actions.contains { $0.step == .keep })
  }

  @Test func noHostIsGivenMoreMapsThanTheCap() {
    var capped = view()
    capped.rules.maximumMapsPerHost = 42
    let placement = capped.placed()
    #expect(placement.loads.allSatisfy { $0.maps <= 42 })
    #expect(PlacementCheck.violations(of: placement, on: capped) == [])
    // Without the cap some host has more of these maps.
    capped.rules.maximumMapsPerHost = 0
    #expect(capped.placed().loads.contains { $0.maps > 42 })
    // Who has more than the cap gives, within the budget.
    var mesh = Mesh(capped)
    let full = mesh.view.hosts[0].id
    mesh.overload(full)
    mesh.view.rules.maximumMapsPerHost = 50
    #expect(mesh.owned(by: full) > 80)
    var reasons: Set<OwnerReason> = []
    for _ in 0..<60 {
      let moves = mesh.decide()
      reasons.formUnion(moves.map(\.reason))
      mesh.fulfil(moves)
      mesh.pass(seconds: 10)
    }
    #expect(reasons.contains(.cap))
    #expect(mesh.owned(by: full) <= 50)
  }

  @Test func reliefKeepsToItsBudget() {
    var mesh = Mesh(view())
    let full = mesh.view.hosts[0].id
    mesh.overload(full)
    let before = mesh.owned(by: full)
    var moves = mesh.decide()
    // One in a hundred shards per round, and a round every ten seconds.
    #expect(ReliefRules.budget(shards: mesh.view.shards.count) == 2)
    #expect((1...2).contains(moves.count) && moves.allSatisfy { $0.reason == .relief && $0.to != full })
    mesh.fulfil(moves)
    mesh.pass(seconds: 9)
    #expect(mesh.decide().isEmpty)
    mesh.pass(seconds: 1)
    moves = mesh.decide()
    #expect((1...2).contains(moves.count))
    #expect(mesh.owned(by: full) < before)
  }

  /// With every wave of players the state of a heavy shard was copied to another host, and back.
  @Test func loadsChangeAListAtMostOnceAMinute() {
    var sample = PlacementSample(seed: 22)
    var view = sample.view(hosts: 0, shards: 40)
    view.hosts = [8, 8, 8, 1, 1].map { sample.host(weight: $0) }
    for index in view.shards.indices {
      view.shards[index].load = 100
      // A core, which the weak hosts have only where there is much load to share.
      view.shards[index].classExponent = 10
    }
    var mesh = Mesh(view)
    func lists(load: UInt64) -> [Set<HostID>] {
      for index in mesh.view.shards.indices { mesh.view.shards[index].load = load }
      let view = StewardView(placement: mesh.view, admittedHolders: mesh.view.hosts.count)
      return mesh.steward.decide(view, now: mesh.now).placement.shards.map { Set($0.replicas) }
    }
    let quiet = lists(load: 100)
    let busy = lists(load: 1_000)
    #expect(busy != quiet)
    mesh.pass(seconds: 59)
    #expect(lists(load: 100) == busy)
    mesh.pass(seconds: 1)
    #expect(lists(load: 100) == quiet)
    mesh.pass(seconds: 1)
    #expect(lists(load: 1_000) == quiet)
    // Hosts that change count at once.
    mesh.view.hosts[4].weight = 2
    let changed = lists(load: 1_000)
    #expect(changed == mesh.view.placed().shards.map { Set($0.replicas) })
  }

  @Test func aHostThatHasJustReturnedGetsNoShardWithPlayers() {
    var mesh = Mesh(view())
    for index in mesh.view.shards.indices { mesh.view.shards[index].players = 3 }
    mesh.overload(mesh.view.hosts[0].id)
    for index in mesh.view.shards.indices where mesh.view.shards[index].standing?.owner == mesh.view.hosts[1].id {
      mesh.view.shards[index].load = 1
    }
    for presence in [PlacementHost.Presence.returning, .alive] {
      mesh.view.hosts[1].presence = presence
      _ = mesh.decide()
    }
    func takers(rounds: Int) -> Set<HostID> {
      var takers: Set<HostID> = []
      for _ in 0..<rounds {
        mesh.pass(seconds: 10)
        takers.formUnion(mesh.decide().map(\.to))
      }
      return takers
    }
    let (early, late) = (takers(rounds: 29), takers(rounds: 2))
    #expect(!early.isEmpty && !early.contains(mesh.view.hosts[1].id) && late.contains(mesh.view.hosts[1].id))
  }

  @Test func reliefPassesOverGamesInProgress() {
    var mesh = Mesh(view())
    let host = mesh.view.hosts[0].id
    mesh.overload(host)
    for index in mesh.view.shards.indices { mesh.view.shards[index].staysForGame = index % 20 == 0 }
    let held = Set(mesh.view.shards.filter { $0.staysForGame && $0.standing?.owner == host }.map(\.id))
    let before = mesh.owned(by: host)
    for _ in 0..<50 {
      mesh.pass(seconds: 10)
      let moves = mesh.decide()
      #expect(held.isDisjoint(with: moves.map(\.shard)))
      mesh.fulfil(moves)
    }
    #expect(!held.isEmpty && mesh.owned(by: host) < before && mesh.steward.counters.movesExpired == 0)
  }

  @Test func aGameOutweighsListsAndCapsButNotOrdersOrDeaths() throws {
    var mesh = Mesh(view())
    for index in mesh.view.shards.indices { mesh.view.shards[index].staysForGame = true }
    mesh.view.hosts[0].weight = 1
    mesh.view.rules.maximumMapsPerHost = 41
    for _ in 0..<10 {
      mesh.pass(seconds: 10)
      #expect(mesh.decide().isEmpty)
    }
    let placement = mesh.view.placed()
    #expect(placement.shards.allSatisfy { $0.reason == .gameInProgress })
    #expect(placement.shards.contains { shard in !shard.replicas.contains { $0 == shard.owner } })

    var ended = mesh
    for index in ended.view.shards.indices { ended.view.shards[index].staysForGame = false }
    ended.pass(seconds: 10)
    #expect(!ended.decide().isEmpty)
    var drained = mesh
    drained.view.hosts[1].isDraining = true
    #expect(Set(drained.decide().map(\.reason)) == [.drain])
    let shard = mesh.view.shards[0]
    mesh.view[shard: shard.id].pin = try #require(shard.standing?.members.first { $0 != shard.standing?.owner })
    #expect(mesh.decide().map(\.reason) == [.pin])
    mesh.view.shards[1].standing?.owner = nil
    #expect(mesh.view.placed().shard(mesh.view.shards[1].id)?.reason == .death)
  }

  @Test func aShardThatHasMovedStays() {
    var mesh = Mesh(view())
    mesh.overload(mesh.view.hosts[0].id)
    for index in mesh.view.shards.indices { mesh.view.shards[index].standing?.since = mesh.now.monotonic }
    mesh.pass(seconds: 299)
    #expect(mesh.decide().isEmpty)
    mesh.pass(seconds: 10)
    #expect(!mesh.decide().isEmpty)
  }

  @Test func nothingMovesByItselfWhileTheMeshChanges() {
    var mesh = Mesh(view())
    mesh.overload(mesh.view.hosts[0].id)
    mesh.view.hosts[4].presence = .suspect
    #expect(mesh.decide().isEmpty)
    mesh.view.hosts[4].weight = 3
    mesh.view.hosts[4].presence = .alive
    #expect(mesh.decide().isEmpty)
    mesh.pass(seconds: 29)
    #expect(mesh.decide().isEmpty)
    mesh.pass(seconds: 1)
    #expect(!mesh.decide().isEmpty)
  }

  /// What nobody carries out is not waited for for ever.
  @Test func movesEndAtTheirDeadline() throws {
    var mesh = Mesh(view())
    let shard = mesh.view.shards[5]
    let standing = try #require(shard.standing)
    mesh.view[shard: shard.id].pin = standing.members.first { $0 != standing.owner }
    #expect(mesh.decide().map(\.shard) == [shard.id])
    // While it is under way it is not asked for again; when its time is over it is.
    mesh.pass(seconds: 9)
    #expect(mesh.decide().isEmpty)
    mesh.pass(seconds: 1)
    #expect(mesh.decide().map(\.shard) == [shard.id])
    #expect(mesh.steward.counters.movesExpired == 1)
  }
}
