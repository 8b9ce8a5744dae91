import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// Processes that crash, hang, load slowly and end slowly, under wishes that change at random.
@Suite("Map-servers of a host, at random")
struct MapServerKeeperRandomTests {
  private struct World {
    var rig: KeeperRig
    var chance: Chance
    var wishes: [MapServerWish] = []
    var edition: UInt32 = 0
    /// They say nothing any more.
    var hanging: Set<MapServer> = []
    var linked: Set<MapServer> = []

    init(seed: UInt64) {
      chance = Chance(seed: seed)
      rig = KeeperRig(ports: 17_002...17_008, loadingAtOnce: 1 + chance.below(4))
    }

    mutating func wish() {
      if chance.happens(0.2) { edition += 1 }
      wishes = (1...6 as ClosedRange<UInt64>).compactMap { shard in
        guard chance.happens(0.7) else { return nil }
        let maps = chance.happens(0.2) ? ["prontera", "geffen"] : ["prontera"]
        return KeeperRig.wish(
          shard, maps: maps, edition: edition, isOwner: chance.happens(0.6), isHeld: chance.happens(0.3))
      }
      rig.handle(.wishes(wishes))
    }

    mutating func beginNext(_ isRefused: Bool) {
      guard !rig.starting.isEmpty else { return }
      let process = rig.starting.remove(at: chance.below(rig.starting.count))
      if isRefused {
        rig.handle(.notStarted(process.server, chance.happens(0.5) ? .portTaken : .refused))
      } else {
        rig.running.append(process)
        rig.handle(.started(process.server))
      }
    }

    /// All that is not frozen and does not hang speaks; owners' that are linked are let in.
    mutating func speak() {
      for process in rig.running where !process.isFrozen && !hanging.contains(process.server) {
        if linked.insert(process.server).inserted { rig.say(.linked, of: process.server) }
        rig.say(.heard, of: process.server)
        if wishes.contains(where: { $0.shard == process.server.shard && $0.isOwner }) {
          rig.say(.serving, of: process.server)
        }
      }
    }

    mutating func endOneThatWasAsked() {
      if let process = rig.running.first(where: { $0.isAsked && !$0.isFrozen }) { rig.end(process.server, .code(0)) }
    }

    mutating func step() {
      switch chance.below(10) {
      case 0: wish()
      case 1: if let process = rig.running.randomElement(using: &chance) { rig.end(process.server) }
      case 2: if let process = rig.running.randomElement(using: &chance) { hanging.insert(process.server) }
      case 3, 4: beginNext(chance.happens(0.3))
      case 5: endOneThatWasAsked()
      case 6, 7: speak()
      default: rig.pass(Nanoseconds.milliseconds(chance.below(UInt64(40_000))))
      }
    }

    /// No more faults: time passes, and everything goes its way.
    mutating func settle() {
      rig.endsWhenAsked = true
      for _ in 0..<400 {
        while !rig.starting.isEmpty { beginNext(false) }
        endOneThatWasAsked()
        speak()
        rig.pass(Nanoseconds.seconds(1))
      }
    }
  }

  @Test("whatever happened, at rest exactly what is wished runs, and exactly what is held is frozen")
  func random() {
    for seed in 1...60 as ClosedRange<UInt64> {
      var world = World(seed: seed)
      world.rig.startsAtOnce = false
      world.rig.endsWhenAsked = false
      for _ in 0..<300 { world.step() }
      world.settle()
      let running = world.rig.running.sorted { $0.server.shard < $1.server.shard }
      #expect(running.map(\.server.shard) == world.wishes.map(\.shard), "seed \(seed)")
      #expect(running.map(\.wish.maps) == world.wishes.map(\.maps), "seed \(seed)")
      #expect(running.map(\.wish.edition) == world.wishes.map(\.edition), "seed \(seed)")
      #expect(running.map(\.isFrozen) == world.wishes.map { $0.isOwner && $0.isHeld }, "seed \(seed)")
      world.rig.handle(.stopAll)
      #expect(world.rig.running.isEmpty && world.rig.events.last == .allStopped, "seed \(seed)")
    }
  }
}
