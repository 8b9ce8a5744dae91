import Control
import RathenaBridge
import SharedBook
import Wire

/// `mesh-ctl stop` and `start`, with less patience than the real commands.
final class StopCommands: Activity {
  /// What the last command that has succeeded promises, unless an opposite one was given since.
  private enum Promise {
    case stopped(activity: Int)
    case running
  }

  private unowned let world: ServiceWorld
  private var promise: Promise? = .running

  init(_ world: ServiceWorld) { self.world = world }

  func command() throws {
    let machine = world.time.pick(world.operators)
    switch world.time.chance.below(5) as Int {
    case 0, 1: _ = try stop(at: machine, warning: world.time.pick([0, 3]), patience: 12)
    case 2:
      // The operator changes plans during the warning.
      _ = try stop(at: machine, warning: 20, patience: 1)
    default: _ = try start(at: machine, patience: 10)
    }
  }

  /// In a mesh without faults, both must succeed.
  func stopAndStart() throws {
    let machine = world.time.pick(world.operators)
    guard try start(at: machine, patience: 30), try stop(at: machine, warning: 3, patience: 60),
      try start(at: machine, patience: 30)
    else { throw Violation(.stuck, "stop or start fails without a fault") }
  }

  /// The operator may be editing the database.
  func checkRest() throws {
    guard case .stopped(let activity) = promise, activity != world.game.activity || !world.game.isAtRest else { return }
    throw Violation(.falseStop, "the game is not at rest after `stop` has succeeded")
  }

  func checkSettled() throws {
    try checkRest()
    let phases = world.nodes.map(\.phase)
    guard Set(phases).count == 1 else { throw Violation(.differentPhases, "\(phases)") }
    switch promise {
    case .stopped where phases[0] != .endingServers: throw Violation(.falseStop, "the hosts run map-servers")
    case .running:
      let isOpen = world.nodes.allSatisfy { Maintenance($0.book).closingTime == nil }
      guard isOpen, world.game.isServed, world.home.bridge?.hasFinishedVariables == false else {
        throw Violation(.falseStart, "the game does not run after `start` has succeeded")
      }
    default: break
    }
  }

  private func stop(at machine: SimulatedMachine, warning: UInt64, patience: UInt64) throws -> Bool {
    world.time.note("stop --in \(warning)s at \(machine.name)")
    if case .running = promise { promise = nil }
    guard var reply = order(StopGameRequest(seconds: warning, message: ""), at: machine) else { return false }
    _ = world.time.poll(forSeconds: patience) {
      reply = (try? SimulatedClient.ask(MaintenanceRequest(), at: machine, in: world).get()) ?? reply
      return reply.state == .stopped || reply.state == .running
    }
    world.time.note("the game is \(reply.state)")
    guard reply.state == .stopped else { return false }
    try checkRest()
    promise = .stopped(activity: world.game.activity)
    world.counts["stop", default: 0] += 1
    try checkRest()
    return true
  }

  private func start(at machine: SimulatedMachine, patience: UInt64) throws -> Bool {
    world.time.note("start at \(machine.name)")
    try checkRest()
    if case .stopped = promise { promise = nil }
    guard order(StartGameRequest(), at: machine) != nil else { return false }
    // The command ends when `status` has no warning about the bridge, the shards or the stop.
    let isOpen = world.time.poll(forSeconds: patience) {
      guard let bridge = world.home.bridge, world.links.connects(machine, bridge.machine) else { return false }
      return world.game.isServed && machine.node?.warnings.contains { $0.isOne(of: [.gameStopped]) } == false
    }
    guard isOpen else { return false }
    world.time.note("the game has started")
    promise = .running
    world.counts["start", default: 0] += 1
    return true
  }

  /// Waits for a bridge that takes over.
  private func order(_ request: some ServiceRequest, at machine: SimulatedMachine) -> MaintenanceReply? {
    var result: Result<MaintenanceReply, Fault>?
    _ = world.time.poll(forSeconds: 4) {
      result = SimulatedClient.ask(request, at: machine, in: world)
      guard case .failure(let fault) = result else { return true }
      return fault.code != ErrorCode.bridgeSilent.rawValue
    }
    if case .failure(let fault) = result { world.time.note(fault.sentence) }
    return try? result?.get()
  }
}
