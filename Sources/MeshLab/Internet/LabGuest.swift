import Glibc

/// One player of a real rAthena, in a process and at a site of their own.
package final class LabGuest {
  private static let stepMilliseconds: Int = 400

  package let account: UInt32
  package private(set) var logins: Int = 0
  package private(set) var disconnects: Int = 0
  /// When a map-server last answered a step, as of the last `update`.
  package private(set) var servedAt: Double = 0

  private let process: LabProcess
  private let connect: LabConnect?
  private let log: Int32
  private var line: [UInt8] = []
  private var summary: String = ""

  /// The account of guest `number`, from 1: `mesh-standin` appends a 1 to the user name.
  package static func account(of number: Int) -> UInt32 { 2_000_000 + UInt32(number) * 10 + 1 }

  /// - Parameter servers: `HOST:PORT` of each.
  package init(_ number: Int, at site: LabSite, servers: (login: String, char: String), usesConnect: Bool, _ lab: Lab)
    throws(LabError)
  {
    account = LabGuest.account(of: number)
    let path = "\(lab.folder)/guest-\(number).log"
    unlink(path)
    connect =
      usesConnect
      ? try LabConnect("connect-\(number)", server: servers.login, port: 6_900, in: site.namespace, lab) : nil
    let target = connect.map { ["--login", $0.address] } ?? ["--login", servers.login, "--char", servers.char]
    let command =
      [
        lab.options.binaries + "/mesh-standin", "player", "--json",
        "--user", "player\(number)", "--password", LabRathena.password, "--interval", "\(LabGuest.stepMilliseconds)",
        // The login-server blocks an address that connects five times, each within 3 s of the last.
        "--pause", "3500",
      ] + target
    process = try LabProcess(
      name: "guest \(number)", executable: "/usr/bin/env",
      arguments: site.namespace.prefix + command + (lab.play?.packetOptions() ?? []), logPath: path)
    log = open(path, O_RDONLY | O_CLOEXEC)
  }

  deinit { close(log) }

  /// For how long the player has waited beyond the pause between two steps, in seconds.
  package var waited: Double { max(0, LabClock.now - servedAt - Double(LabGuest.stepMilliseconds) / 1_000) }

  /// Reads what has happened since the last call.
  package func update() {
    var chunk = [UInt8](repeating: 0, count: 4_096)
    while case let count = read(log, &chunk, chunk.count), count > 0 {
      for byte in chunk[..<count] {
        guard byte == UInt8(ascii: "\n") else {
          line.append(byte)
          continue
        }
        note(String(decoding: line, as: UTF8.self))
        line = []
      }
    }
  }

  private func note(_ line: String) {
    if line.contains(#""event":"position""#) { servedAt = LabClock.now }
    if line.contains(#""event":"entered""#) { logins += 1 }
    if line.contains(#""event":"disconnected""#) { disconnects += 1 }
    summary = line
  }

  /// Logs out, and returns the median time from a step to its answer, in milliseconds.
  @discardableResult package func leave() throws(LabError) -> Double {
    _ = process.terminate(within: 10)
    _ = connect?.process.terminate(within: 10)
    update()
    guard let median = LabPlay.number("answer_p50_us", in: summary[...]) else {
      throw LabError("\(process.name) has not reported: \(summary)")
    }
    return median / 1_000
  }
}
