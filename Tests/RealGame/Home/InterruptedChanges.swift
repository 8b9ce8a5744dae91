import Glibc
import MeshLab

/// Interrupts `home enable` and `home undo` at each of their steps. The game must return without a further command.
struct InterruptedChanges {
  enum Interruption: String, CaseIterable {
    /// Stands for Ctrl-C and a lost terminal too: the commands handle no signal.
    case kill
    case power
  }

  let game: Game
  let homes: ThreeHomes

  private var first: Host { game.mesh.hosts[0] }
  private var hasFailover: Bool { Files.text(first.nodeFolder + "/setup.conf").contains("home.rathena_dir") }

  /// Ends when each command has got through all its steps.
  ///
  /// - Parameter check: throws unless the game is playable, with all confirmed writes.
  func play(_ interruption: Interruption, check: () throws -> Void) throws {
    game.mesh.hasFailover = true
    let commands = [homes.enabling, homes.undoing].map { InterruptedCommand(host: first, words: $0, loop: game.loop) }
    // For example, `--only home-changes/kill.closing`.
    for command in commands { command.wants = { game.wants("\(interruption).\($0.replacing(" ", with: "-"))") } }
    var (completed, count): (Set<Int>, Int) = ([], 0)
    while completed.count < commands.count {
      let index = hasFailover ? 1 : 0
      let step = try commands[index].runToNextStep { try interrupt($0, by: interruption) }
      Report.note("\(["enable", "undo"][index]): \(step.map { "\(interruption) at `\($0)`" } ?? "completed")")
      if step == nil { completed.insert(index) } else { count += 1 }
      try homes.awaitRecovery(at: first, from: step ?? "")
      if hasFailover { try homes.adopt() } else { homes.forget() }
      if game.mesh.home !== first { try homes.move(to: first) }
      try check()
    }
    Report.write("figure: \(count) interruptions by \(interruption)")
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
