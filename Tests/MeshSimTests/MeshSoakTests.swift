import MeshSim
import TestTier
import Testing

/// Random worlds of whole nodes. `mesh-sim soak --help` describes them; `mesh-sim soak` runs as many as one likes.
@Suite(.soak) struct MeshSoakTests {
  @Test func theSameSeedTwiceIsTheSameRun() {
    for seed in [3, 4] as [UInt64] {
      let first = MeshSoak.run(seed: seed)
      let second = MeshSoak.run(seed: seed)
      #expect(first.hash == second.hash, "seed \(seed)")
      #expect(first.events == second.events, "seed \(seed)")
      #expect(first.acknowledged == second.acknowledged, "seed \(seed)")
    }
  }

  @Test func differentSeedsAreDifferentRuns() {
    #expect(MeshSoak.run(seed: 1).hash != MeshSoak.run(seed: 2).hash)
  }

  /// A world in which nobody does anything would pass every check.
  @Test func clientsAreServed() {
    let results = (1...5).map { MeshSoak.run(seed: $0) }
    #expect(results.allSatisfy { $0.acknowledged > 20 && $0.reads > 5 && $0.reigns >= 2 })
  }

  @Test(arguments: tier(quick: [1...10], full: [1...25, 26...50, 51...75, 76...100]) as [ClosedRange<UInt64>])
  func randomWorldsHoldTogether(seeds: ClosedRange<UInt64>) {
    for seed in seeds {
      let result = MeshSoak.run(seed: seed)
      #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
    }
  }

  /// Hosts that come back with empty disks, while another in-sync copy has its own.
  @Test(arguments: tier(quick: [1...15], full: [1...15, 16...30]) as [ClosedRange<UInt64>])
  func nothingIsLostWithADisk(seeds: ClosedRange<UInt64>) {
    var lost = 0
    for seed in seeds {
      let result = MeshSoak.run(seed: seed, extra: .lostDisks)
      lost += result.disksLost
      #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
    }
    #expect(lost > 3)
  }

  /// Bits flip on disks at rest, and hosts lie about their capacity: what is damaged is found, and healed from a peer.
  @Test func damageIsFoundAndHealed() {
    var flipped = 0
    var found = 0
    for seed in 1...15 as ClosedRange<UInt64> {
      let result = MeshSoak.run(seed: seed, extra: .lies)
      flipped += result.bitsFlipped
      found += result.damagesFound
      #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
    }
    #expect(flipped > 10)
    // What a snapshot covers is left to the scrub.
    #expect(found > flipped / 2)
  }

  /// The damage had taken away that a log was cut, and the copy seemed to differ from its owner's for ever.
  @Test func aCutThatWasDamagedIsMadeAgain() {
    let result = MeshSoak.run(seed: 3_302, extra: .lies)
    #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
  }

  /// Two processes with the disk of the only voter keep two registers until one gives way (`docs/design/mesh.md`).
  @Test func aCopiedVoterIsASecondRegister() {
    withKnownIssue("only the check at a real start keeps a copied voter from voting") {
      let result = MeshSoak.run(seed: 11, extra: .copiedVoter)
      #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "")")
    }
  }

  /// The same of those in which disks are lost.
  @Test(
    arguments: [
      // A crash had left half a head of a new segment, and that was called damage.
      271,
      // The only member had not written the record down, was not wanted any more, and never asked for it.
      292,
      // A host that had lost its disk also had a clock that went back (the simulation's fault).
      110, 291,
    ] as [UInt64])
  func lostDisksThatHaveFailed(seed: UInt64) {
    let result = MeshSoak.run(seed: seed, extra: .lostDisks)
    #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
  }

  /// Seeds whose worlds have failed once, each with what was wrong then.
  @Test(
    arguments: [
      // All members had restarted, and the one with the longest log, a member since the last change, did not know that.
      118,
      // The only host that was left had few copies for a minute, though the others had come back.
      401,
      // Hosts in hold-down were counted on for copies and given none.
      1_190,
      // A host that was doubted before it knew its endpoint sent a record without a signature, and was banned.
      284,
      // An owner asked those who doubted him as fast as they answered, for as long as no voter did.
      5_462,
      // The same with one that waited for a snapshot.
      3_662,
      // A host that expected another steward than everybody else, after hold-downs of its own, was told nothing.
      600, 931, 2_540,
      // The check wanted copies on hosts that two others had marked as reached one way only.
      2_019, 2_390, 3_417,
      // Who had been dropped since it said what it holds was waited for when all members had restarted.
      2_623, 3_727,
      // Hosts that had moved to other addresses were not told so, and two that both had never found each other again.
      2_549, 3_867, 4_457,
      // Who was told to leave while it stood still was never started again (the simulation's fault).
      4_419,
      // A host that had restarted took the owner's answer to its former life for that to another client's write.
      757,
      // A voter that lost its power used a ballot again, and two records were accepted under it.
      4_547,
      // A steward whose voter was not in the round that chose a new owner named the former one.
      3_577,
      // A voter that followed another did not listen to it while somebody still followed it, and began to decide again.
      121,
    ] as [UInt64])
  func worldsThatHaveFailed(seed: UInt64) {
    let result = MeshSoak.run(seed: seed)
    #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
  }
}
