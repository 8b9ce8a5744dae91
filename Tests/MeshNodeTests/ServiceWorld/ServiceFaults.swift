import Wire

/// Cuts, crashes and changes of home. Most come close to a command, and many hit the bridge.
struct ServiceFaults {
  private unowned let world: ServiceWorld
  private var time: Timeline { world.time }

  init(_ world: ServiceWorld) { self.world = world }

  /// Just before the next command, or while it runs.
  func strikeAroundCommand() {
    guard time.chance.happens(0.6) else { return }
    if time.chance.happens(0.5) { return strike() }
    time.after(0...800) { strike() }
  }

  /// In the moment when the operator reads the result.
  func strikeAfterCommand() { if time.chance.happens(0.3) { strike() } }

  func end() {
    // A fault may still be pending.
    time.run(forSeconds: 1)
    world.links.heal()
    world.game.rejectsUntil = 0
    for machine in world.machines { machine.diskDelay = SimulatedMachine.fastDisk }
  }

  private func strike() {
    let bridge = world.home.bridge?.machine
    let victim = (time.chance.happens(0.5) ? bridge : nil) ?? time.pick(world.machines)
    let all = Set(world.machines.indices)
    switch time.chance.below(12) as Int {
    case 0...3: cut([victim.index], from: all)
    case 4: cut([victim.index], from: [time.pick(world.machines).index])
    case 5:
      let side = Set(world.machines.indices.filter { _ in time.chance.happens(0.5) })
      cut(side, from: all.subtracting(side))
    case 6, 7: world.crash(victim)
    case 8: for machine in world.machines { world.crash(machine) }
    case 9: world.home.move()
    case 10:
      time.note("the disk of \(victim.name) is slow")
      victim.diskDelay = 200...1_200
    default:
      time.note("the database rejects writes")
      world.game.rejectsUntil = time.now + time.span(2_000...20_000)
    }
  }

  func cut(_ side: Set<Int>, from other: Set<Int>) {
    let span = time.chance.happens(0.3) ? time.span(300...5_000) : time.span(5_000...60_000)
    time.note("\(side.sorted()) is cut from \(other.subtracting(side).sorted()) for \(span / 1_000_000) ms")
    world.links.cut(side, from: other.subtracting(side), for: span)
    world.counts["cut", default: 0] += 1
  }
}
