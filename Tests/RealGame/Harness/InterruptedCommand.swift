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
    let log = host.machine.folder + "/commands.log"
    try Files.append("$ mesh-ctl \(words.joined(separator: " "))\n", to: log)
    let start = Int(Files.status(log)?.st_size ?? 0)
    func output() -> String { String(decoding: Files.bytes(log, from: start), as: UTF8.self) }
    let process = try LabProcess(
      name: "mesh-ctl", executable: "/usr/bin/env",
      arguments: host.machine.command(host.meshControl + words, in: host.directory), logPath: log,
      hasOwnSession: true)
    var step: Substring?
    try loop.wait(for: "the next step after \(output().suffix(300))", upTo: Mesh.loadingLimit, every: 0.1) {
      // An indented line is a state within a step.
      step = output().split(separator: "\n").first {
        $0.hasSuffix(" ...") && $0.first != " " && !interrupted.contains($0) && wants($0)
      }
      return step != nil || !process.isRunning
    }
    guard process.isRunning, let step else {
      guard process.ending == .exited(0) else { throw LabError("the command has failed: \(output().suffix(1_500))") }
      return nil
    }
    interrupted.insert(step)
    try interrupt(process.identifier)
    return String(step)
  }
}
