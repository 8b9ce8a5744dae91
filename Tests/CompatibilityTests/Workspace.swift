import Foundation
import MeshLab
import Summary
import Testing

/// A temporary folder in which the programs of one release run. Their wall clock starts at a fixed date, so that recorded
/// certificates, worlds and snapshots never expire.
final class Workspace {
  /// 2026-01-15T12:00:00Z
  private static let recordingTime = 1_768_478_400
  /// libfaketime does not work here: Swift programs that preload it see no command-line arguments.
  /// MariaDB keeps the real time, or each of its timed waits would end at once.
  private static let clockSource = """
    #define _GNU_SOURCE
    #include <errno.h>
    #include <string.h>
    #include <sys/syscall.h>
    #include <time.h>
    #include <unistd.h>
    int clock_gettime(clockid_t clock, struct timespec *time) {
      int status = syscall(SYS_clock_gettime, clock, time);
      if (strncmp(program_invocation_short_name, "maria", 5) == 0) return status;
      if (status == 0 && clock == CLOCK_REALTIME) time->tv_sec += OFFSET;
      return status;
    }
    """

  let folder: String
  private var environment: [String]
  private var started = 0

  init(programs: String, minutesAfterRecording minutes: Int = 0) throws {
    folder = try Lab.scratchFolder()
    let offset = Self.recordingTime + minutes * 60 - Int(Date().timeIntervalSince1970)
    environment = ["PATH=\(programs):/usr/bin:/bin"]
    try write(Self.clockSource, to: "clock.c")
    try run("gcc -shared -fPIC -DOFFSET=\(offset) -o clock.so clock.c")
    environment.append("LD_PRELOAD=\(folder)/clock.so")
    try #require(try run("date -u +%F") == "2026-01-15\n")
  }

  deinit { Lab.removeScratch(folder) }

  /// Starts `command`, split at spaces, followed by `arguments` unsplit.
  func start(_ command: String, _ arguments: [String] = []) throws -> LabProcess {
    started += 1
    let words = ["-i", "-C", folder] + environment + command.components(separatedBy: " ")
    return try LabProcess(
      name: command, executable: "/usr/bin/env", arguments: words + arguments, logPath: "\(folder)/\(started)",
      errorPath: "\(folder)/\(started).errors")
  }

  func errors(of process: LabProcess) throws -> String {
    try String(contentsOfFile: process.logPath + ".errors", encoding: .utf8)
  }

  /// Returns the standard output; throws unless the command succeeds.
  @discardableResult
  func run(_ command: String, _ arguments: [String] = [], within seconds: Double = 60) throws -> String {
    let process = try start(command, arguments)
    defer { process.kill() }
    guard process.waitForEnding(within: seconds) == .exited(0) else {
      throw LabError("\(command) failed: \(process.logTail()) \(try errors(of: process))")
    }
    return try String(contentsOfFile: process.logPath, encoding: .utf8)
  }

  /// Repeats a command of mesh-ctl until it succeeds with this text.
  func waitFor(_ command: String, printing text: String = "\n", at node: LabProcess) throws {
    let ended = LabClock.wait(upTo: 90, every: 0.3) {
      !node.isRunning || (try? run("mesh-ctl " + command))?.contains(text) == true
    }
    guard ended, node.isRunning else { throw LabError("\(command) never succeeded: \(try errors(of: node))") }
  }

  func json(_ command: String) throws -> [String: Any] {
    try #require(try JSONSerialization.jsonObject(with: Data(run(command).utf8)) as? [String: Any])
  }

  func write(_ text: String, to name: String) throws {
    try Data(text.utf8).write(to: URL(filePath: "\(folder)/\(name)"))
  }

  /// Makes mesh-summary create or migrate a database and add one host.
  func writeSummary(to database: String) throws {
    let host = #"{"id":"00000000000000aa","name":"added","account":0,"status":"alive","at":"2026-01-15T12:00:00Z"}"#
    try run("sh -c", [#"echo "$0" | mesh-summary --database "sqlite:$1""#, "{\"host\":\(host)}", database])
  }

  func rows(_ query: String, in database: String) throws -> [String] {
    let connection = try SQLiteConnection(path: "\(folder)/\(database)")
    defer { connection.close() }
    return try connection.rows(query).map { $0.map { $0 ?? "NULL" }.joined(separator: " ") }
  }
}
