import Configuration
import Control
import Glibc
import KeyStore
import SystemPackage

/// A process that is not necessarily a child of this one, as /proc shows it.
struct RunningProcess: Hashable {
  let identifier: Int32

  static func all() -> [RunningProcess] {
    ((try? FolderWalk.names(in: "/proc")) ?? []).compactMap { Int32($0) }.map { RunningProcess(identifier: $0) }
  }

  private func file(_ name: String) -> String {
    guard case .found(_, let bytes) = SystemFiles().read("/proc/\(identifier)/\(name)", limit: 64 << 10) else {
      return ""
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// The fields of `stat` from the third, the state.
  private var statistics: [Substring] { file("stat").split(separator: ")").last?.split(separator: " ") ?? [] }

  var name: String { String(file("comm").dropLast()) }
  var arguments: [String] { file("cmdline").split(separator: "\0").dropFirst().map(String.init) }
  var environment: [String: String] {
    file("environ").split(separator: "\0").reduce(into: [:]) { variables, entry in
      let name = entry.prefix { $0 != "=" }
      variables[String(name)] = String(entry.dropFirst(name.count + 1))
    }
  }
  /// The real user, which a process cannot disguise.
  var user: UInt32? {
    let line = file("status").split(separator: "\n").first { $0.hasPrefix("Uid:") }
    return line?.split(separator: "\t").dropFirst().first.flatMap { UInt32($0) }
  }
  var directory: String? { try? PrivateFile.whole("/proc/\(identifier)/cwd") }
  var isRunning: Bool { statistics.first.map { $0 != "Z" } ?? false }

  /// False in another network namespace, where its ports and 127.0.0.1 are others.
  var isOnThisNetwork: Bool {
    var (own, other) = (stat(), stat())
    return stat("/proc/thread-self/ns/net", &own) == 0 && stat("/proc/\(identifier)/ns/net", &other) == 0
      && own.st_ino == other.st_ino
  }

  /// The system service whose main process this is.
  var service: String? {
    guard let unit = file("cgroup").split(separator: "\n").last?.split(separator: "/").last, unit.hasSuffix(".service"),
      NodeService.hasSystemd
    else { return nil }
    let members = SystemFiles().read("/sys/fs/cgroup/system.slice/\(unit)/cgroup.procs", limit: 4_096)
    guard case .found(_, let bytes) = members, bytes.starts(with: "\(identifier)\n".utf8) else { return nil }
    return String(unit)
  }

  /// Whether the process has been running since before the last change to one of these files.
  func isOlder(thanAnyOf paths: [String]) -> Bool {
    func seconds(_ time: timespec) -> Double { Double(time.tv_sec) + Double(time.tv_nsec) / 1e9 }
    guard let ticks = statistics.dropFirst(19).first.flatMap({ Double($0) }) else { return true }
    var (wall, sinceBoot) = (timespec(), timespec())
    clock_gettime(CLOCK_REALTIME, &wall)
    clock_gettime(CLOCK_BOOTTIME, &sinceBoot)
    // The kernel rounds the start down to a tick.
    let start = seconds(wall) - seconds(sinceBoot) + (ticks + 1) / Double(sysconf(Int32(_SC_CLK_TCK)))
    return paths.contains { path in
      var status = stat()
      return stat(path, &status) == 0 && seconds(status.st_mtim) > start
    }
  }

  /// Asks the process to end. It is never killed, because it may be saving players.
  func stop(within limit: Duration) throws(Fault) {
    try terminate()
    try awaitEnd(within: limit)
  }

  func terminate() throws(Fault) {
    let code = try Account.root.run { kill(identifier, SIGTERM) == 0 || errno == ESRCH ? 0 : errno }
    guard code == 0 else { throw stopFailure("\(Errno(rawValue: code))") }
  }

  func awaitEnd(within limit: Duration) throws(Fault) {
    guard !Polling.wait(upTo: limit, until: { !isRunning }) else { return }
    throw stopFailure("it has not ended within \(limit.shown)")
  }

  func stopFailure(_ reason: String, notes: [String] = []) -> Fault {
    Fault(.setupFailed, ["reason": "cannot stop \(name) (process \(identifier)): \(reason)"], notes: notes)
  }
}
