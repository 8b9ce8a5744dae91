import Control
package import Glibc
import ProcessLaunch
import Synchronization
import SystemPackage

/// A child process of the lab: its output goes to a file, and it dies with its owner's `stop`, never later.
package final class LabProcess {
  package let name: String
  package let identifier: pid_t
  package let logPath: String
  /// How it ended, once that was collected.
  package private(set) var ending: Ending?
  /// It was stopped by `freeze`.
  package private(set) var isFrozen = false

  package enum Ending: Equatable, Sendable {
    case exited(Int32)
    case signalled(Int32)
  }

  /// Starts `executable` with `arguments`; standard output and error are appended to `logPath`, or errors to a file of
  /// their own.
  package init(
    name: String, executable: String, arguments: [String], logPath: String, errorPath: String? = nil,
    hasOwnSession: Bool = false
  ) throws(LabError) {
    self.name = name
    self.logPath = logPath
    let log = try LabFiles.openLog(logPath)
    defer { close(log) }
    let errors = try errorPath.map { path throws(LabError) in try LabFiles.openLog(path) } ?? log
    defer { if errors != log { close(errors) } }
    var launch = Launch([executable] + arguments)
    (launch.output, launch.errors) = (.descriptor(log), .descriptor(errors))
    if hasOwnSession { launch.group = .session }
    identifier = try LabTraces.all.withLock { found throws(LabError) in
      do throws(Launch.Failure) {
        let child = try launch.start()
        found.processes.insert(child)
        return child
      } catch {
        throw LabError("cannot start \(executable): \(error.reason)")
      }
    }
  }

  /// For a process that another one has made a child of this one.
  package init(name: String, adopting identifier: pid_t, logPath: String) {
    (self.name, self.identifier, self.logPath) = (name, identifier, logPath)
    _ = LabTraces.all.withLock { $0.processes.insert(identifier) }
  }

  deinit { kill() }

  package var isRunning: Bool {
    collect()
    return ending == nil
  }

  /// SIGKILL, and waits until it is gone.
  package func kill() {
    guard isRunning else { return }
    Glibc.kill(identifier, SIGKILL)
    var information = siginfo_t()
    while waitid(P_PID, id_t(identifier), &information, WEXITED | WNOWAIT) < 0, errno == EINTR {}
    collect()
  }

  package func freeze() {
    guard isRunning else { return }
    Glibc.kill(identifier, SIGSTOP)
    isFrozen = true
  }

  package func thaw() {
    guard isRunning else { return }
    Glibc.kill(identifier, SIGCONT)
    isFrozen = false
  }

  /// SIGTERM, then its ending; `nil` when it did not end in time (it still runs then).
  package func terminate(within seconds: Double) -> Ending? {
    guard isRunning else { return ending }
    Glibc.kill(identifier, SIGTERM)
    return waitForEnding(within: seconds)
  }

  package func waitForEnding(within seconds: Double) -> Ending? {
    let limit = LabClock.now + seconds
    while isRunning {
      if LabClock.now >= limit { return nil }
      LabClock.pause(0.02)
    }
    return ending
  }

  private func collect() {
    guard ending == nil else { return }
    LabTraces.all.withLock { found in
      var status: Int32 = 0
      var result: pid_t
      repeat { result = waitpid(identifier, &status, WNOHANG) } while result < 0 && errno == EINTR
      guard result == identifier else { return }
      found.processes.remove(identifier)
      let signal = status & 0x7f
      ending = signal == 0 ? .exited((status >> 8) & 0xff) : .signalled(signal)
    }
  }

  /// All processes of this machine in whose command line these words are.
  package static func running(with words: String) -> [pid_t] {
    LabFiles.names(in: "/proc").compactMap(pid_t.init).filter { identifier in
      guard let line = LabFiles.read("/proc/\(identifier)/cmdline") else { return false }
      return line.firstRange(of: words.utf8) != nil
    }
  }

  /// The last lines of its log, for people and failing tests.
  package func logTail(lines count: Int = 30) -> String {
    LabFiles.text(logPath).split(separator: "\n").suffix(count).joined(separator: "\n")
  }
}

/// Something in the lab did not come about.
package struct LabError: Error, CustomStringConvertible {
  package let description: String
  package init(_ description: String) { self.description = description }
}

package enum LabClock {
  /// Seconds of CLOCK_MONOTONIC.
  package static var now: Double {
    var time = timespec()
    clock_gettime(CLOCK_MONOTONIC, &time)
    return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
  }

  package static func pause(_ seconds: Double) { usleep(UInt32(seconds * 1e6)) }

  /// Asks `condition` until it holds; false when it did not in time.
  package static func wait(upTo seconds: Double, every interval: Double = 0.05, for condition: () -> Bool) -> Bool {
    let limit = now + seconds
    while true {
      if condition() { return true }
      if now >= limit { return false }
      pause(interval)
    }
  }
}

package enum LabFiles {
  static func openLog(_ path: String) throws(LabError) -> Int32 {
    do { return try FileDescriptor.creating(path, .writeOnly, .append).rawValue } catch {
      throw LabError("cannot write \(path): \(error)")
    }
  }

  package static func write(_ text: String, to path: String) throws(LabError) { try write(Array(text.utf8), to: path) }

  static func write(_ bytes: [UInt8], to path: String) throws(LabError) {
    let file = FileDescriptor(rawValue: try openLog(path))
    do { _ = try file.closeAfter { try file.writeAll(bytes) } } catch {
      throw LabError("cannot write \(path): \(error)")
    }
  }

  package static func text(_ path: String) -> String { read(path).map { String(decoding: $0, as: UTF8.self) } ?? "" }

  static func read(_ path: String) -> [UInt8]? { try? FileDescriptor.reading(path) { try $0.content() } }

  /// A new folder below the system's temporary folder, only for us, until `removeTemporary`.
  package static func temporaryFolder() throws(LabError) -> String {
    let base = Environment.temporaryFolder
    return try LabTraces.all.withLock { found throws(LabError) in
      do { return found.folders.insert(try Paths.makeUniqueFolder(base + "/mesh-lab-")).memberAfterInsert } catch {
        throw LabError("cannot make a folder below \(base): \(error)")
      }
    }
  }

  package static func removeTemporary(_ path: String) {
    remove(path)
    _ = LabTraces.all.withLock { $0.folders.remove(path) }
  }

  /// With all that is in it. Children of processes that were killed die with them, but may write for another moment.
  static func remove(_ path: String) { _ = LabClock.wait(upTo: 2, every: 0.01) { isRemoved(path) } }

  private static func isRemoved(_ path: String) -> Bool {
    var status = stat()
    guard lstat(path, &status) == 0 else { return errno == ENOENT }
    guard status.st_mode & S_IFMT == S_IFDIR else { return unlink(path) == 0 }
    for name in names(in: path) { _ = isRemoved(path + "/" + name) }
    return rmdir(path) == 0
  }

  /// Of what is in a folder; none when it cannot be read.
  static func names(in path: String) -> [String] { (try? Paths.names(in: path)) ?? [] }
}
