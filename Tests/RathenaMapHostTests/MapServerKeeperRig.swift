import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// A keeper with a model of the processes that it starts, and rules that hold after every step.
struct KeeperRig {
  struct Process: Equatable {
    var server: MapServer
    var wish: MapServerWish
    var isFrozen = false
    /// Has got SIGTERM.
    var isAsked = false
  }

  var keeper: MapServerKeeper
  var now = Now(monotonic: Nanoseconds.seconds(1_000), wall: 0)
  /// Asked for, and not begun.
  var starting: [Process] = []
  var running: [Process] = []
  var events: [MapServerKeeperEvent] = []
  var deadlines = DeadlineQueue<Timer>()
  /// Begins what is asked for at once.
  var startsAtOnce = true
  /// Ends at once what gets SIGTERM and can hear it.
  var endsWhenAsked = true
  /// Whose players were asked to leave; they do so at once.
  var emptied: [MapServer] = []
  /// Of killed processes and of those that have ended when asked; told after the step.
  private var ended: [(MapServer, MapServerExit)] = []
  private var lastProcess: ProcessNumber
  private var effects = MapServerKeeperEffects()

  init(ports: ClosedRange<UInt16> = 17_002...17_999, loadingAtOnce: Int = 8, after last: UInt64 = 0) {
    lastProcess = ProcessNumber(last)
    keeper = MapServerKeeper(
      MapServerKeeperSettings(ports: ports, loadingAtOnce: loadingAtOnce), lastProcess: lastProcess)
  }

  mutating func handle(_ input: MapServerKeeperInput) {
    keeper.handle(input, now: now, into: &effects)
    let step = effects
    effects.removeAll()
    events += step.events
    for deadline in step.deadlines { deadlines.insert(deadline.timer, at: deadline.at) }
    for action in step.actions { perform(action) }
    while !ended.isEmpty {
      let (server, exit) = ended.removeFirst()
      isGone(server, exit)
    }
  }

  private mutating func isGone(_ server: MapServer, _ exit: MapServerExit) {
    handle(.exited(server, exit))
    handle(.news(.unlinked, of: server))
  }

  private mutating func perform(_ action: MapServerKeeperEffects.Action) {
    switch action {
    case .start(let server, let wish):
      let all = starting + running
      let earlier: [Process] = all.filter { $0.server.shard == server.shard }
      #expect(earlier.isEmpty || earlier.count == 1 && !wish.isOwner, "one process for a shard, and its successor")
      #expect(!all.contains { $0.server.port == server.port }, "one process for a port")
      #expect(server.process > lastProcess, "numbers rise")
      #expect(wish.shard == server.shard)
      lastProcess = server.process
      let process = Process(server: server, wish: wish)
      if startsAtOnce {
        running.append(process)
        handle(.started(server))
      } else {
        starting.append(process)
      }
    case .signal(let server, let signal):
      guard let index = running.firstIndex(where: { $0.server == server }) else {
        Issue.record("\(signal) for a process that is not there")
        return
      }
      take(signal, at: index)
    case .empty(let server):
      #expect(running.contains { $0.server == server && !$0.isAsked && !$0.isFrozen })
      emptied.append(server)
      handle(.news(.moving, of: server))
    }
  }

  private mutating func take(_ signal: MapServerSignal, at index: Int) {
    switch signal {
    case .freeze: running[index].isFrozen = true
    case .thaw: running[index].isFrozen = false
    case .terminate: running[index].isAsked = true
    case .kill:
      ended.append((running.remove(at: index).server, .signal(9)))
      return
    }
    let process = running[index]
    if endsWhenAsked, process.isAsked, !process.isFrozen {
      ended.append((running.remove(at: index).server, .code(0)))
    }
  }

  /// A process ends by itself.
  mutating func end(_ server: MapServer, _ exit: MapServerExit = .signal(11)) {
    running.removeAll { $0.server == server }
    isGone(server, exit)
  }

  mutating func say(_ news: MapServerNews..., of server: MapServer) {
    for one in news { handle(.news(one, of: server)) }
  }

  /// Goes on in time; deadlines come when they are due.
  mutating func pass(_ time: UInt64) {
    let end = now.monotonic + time
    while let (at, timer) = deadlines.popFirst(dueBy: end) {
      now.monotonic = max(now.monotonic, at)
      handle(.deadline(timer))
    }
    now.monotonic = end
  }

  func server(_ shard: UInt64) -> MapServer? { running.first { $0.server.shard == ShardID(rawValue: shard) }?.server }

  static func wish(
    _ shard: UInt64, maps: [String] = ["prontera"], edition: UInt32 = 0, isOwner: Bool = true, isHeld: Bool = false
  ) -> MapServerWish {
    MapServerWish(
      shard: ShardID(rawValue: shard), name: "s\(shard)", maps: maps, edition: edition, isOwner: isOwner, isHeld: isHeld
    )
  }
}
