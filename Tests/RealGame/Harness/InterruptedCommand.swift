import Glibc
import MeshLab

/// Runs a `mesh-ctl` command again and again, and interrupts it one step later each time.
final class InterruptedCommand {
  /// Whether to interrupt at this progress line.
  var wants: (Substring) -> Bool = { _ in true }
  private let host: Host
  private let words: [String]
  private let loop: GameLoop
  private var interrupted: Set<Substring> = []

  init(host: Host, words: [String], loop: GameLoop) { (self.host, self.words, self.loop) = (host, words, loop) }

  /// Returns the progress line at which the command was interrupted, or nil if it has succeeded.
  ///
  /// - Parameter interrupt: gets the command's process group.
  func runToNextStep(interrupt: (pid_t) throws -> Void = { kill(-$0, SIGKILL) }) throws -> String? {
    var step: Substring?
    let process: LabProcess? = try run { output in
      // An indented line is a state within a step.
      step = output.split(separator: "\n").first {
        $0.hasSuffix(" ...") && $0.first != " " && !interrupted.contains($0) && wants($0)
      }
      return step != nil
    }
    guard let process, let step else { return nil }
    interrupted.insert(step)
    try interrupt(process.identifier)
    return String(step)
  }

  /// Kills the command after this time, at whatever step. Returns false if it has succeeded before.
  func run(for seconds: Double) throws -> Bool {
    let end: Double = LabClock.now + seconds
    guard let process = try run(until: { _ in LabClock.now >= end }) else { return false }
    kill(-process.identifier, SIGKILL)
    return true
  }

  /// Returns the running command, or nil if it has succeeded. `isDue` gets the output so far.
  private func run(until isDue: (String) -> Bool) throws -> LabProcess? {
    let log = host.machine.folder + "/commands.log"
    try Files.append("$ mesh-ctl \(words.joined(separator: " "))\n", to: log)
    let start = Int(Files.status(log)?.st_size ?? 0)
    func output() -> String { String(decoding: Files.bytes(log, from: start), as: UTF8.self) }
    let process = try LabProcess(
      name: "mesh-ctl", executable: "/usr/bin/env",
      arguments: host.machine.command(host.meshControl + words, in: host.directory), logPath: log,
      hasOwnSession: true)
    try loop.wait(for: "the next step after \(output().suffix(300))", upTo: Mesh.loadingLimit, every: 0.1) {
      isDue(output()) || !process.isRunning
    }
    guard !process.isRunning else { return process }
    guard process.ending == .exited(0) else { throw LabError("the command has failed: \(output().suffix(1_500))") }
    return nil
  }
}
