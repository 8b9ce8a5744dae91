import Glibc
import MeshLab

/// Interrupts `home enable` or `home undo` at each of its steps. The game must return without a further command.
struct InterruptedChanges {
  enum Interruption: String, CaseIterable {
    /// Stands for Ctrl-C and a lost terminal too: the commands handle no signal.
    case kill
    case power
  }

  enum Change: CaseIterable {
    case enable, undo
  }

  let game: Game
  let homes: ThreeHomes

  private var first: Host { game.mesh.hosts[0] }
  private var hasFailover: Bool { homes.isEnabled(at: first) }

  /// Ends when each command has got through all its steps. The other command runs undisturbed.
  ///
  /// - Parameter check: throws unless the game is playable, with all confirmed writes.
  func play(_ interruption: Interruption, of change: Change, check: () throws -> Void) throws {
    game.mesh.hasFailover = true
    let enabling = InterruptedCommand(host: first, words: homes.enabling, loop: game.loop)
    let undoing = InterruptedCommand(host: first, words: homes.undoing, loop: game.loop)
    let (disturbed, other) = change == .enable ? (enabling, undoing) : (undoing, enabling)
    // For example, `--only home-changes/kill.closing`.
    disturbed.wants = { game.wants("\(interruption).\($0.replacing(" ", with: "-"))") }
    other.wants = { _ in false }
    var (completed, count): (Set<Change>, Int) = ([], 0)
    while completed.count < Change.allCases.count {
      let next: Change = hasFailover ? .undo : .enable
      let step = try (next == change ? disturbed : other).runToNextStep { try interrupt($0, by: interruption) }
      Report.note("\(next): \(step.map { "\(interruption) at `\($0)`" } ?? "completed")")
      if step == nil { completed.insert(next) } else { count += 1 }
      try homes.awaitRecovery(at: first, from: step ?? "")
      if hasFailover { try homes.adopt() } else { homes.forget() }
      if game.mesh.home !== first { try homes.move(to: first) }
      try check()
    }
    Report.write("figure: \(count) interruptions of `home \(change)` by \(interruption)")
  }

  private func interrupt(_ group: pid_t, by interruption: Interruption) throws {
    guard interruption == .power else { return _ = kill(-group, SIGKILL) }
    try first.machine.powerOff()
    try first.machine.reconnect()
    try game.mesh.rathena.startDatabase()
    try first.startNode()
    // The operator's boot script.
    try first.control(["rathena", "start"])
  }
}
