import Control
import NodeCore
import NodeRuntime

/// Drives the checks behind `GameHealth`, and passes on this host's warnings for every other host's verdict.
final class HealthService: Service {
  unowned let shell: Shell
  /// Those that other hosts cannot work out themselves.
  var ownWarnings: () -> [Warning] = { [] }

  init(_ shell: Shell) { self.shell = shell }

  func tick(_ count: UInt64) {
    guard shell.ending.phase != .closing else { return }
    var codes: [UInt16] = []
    // `explain` on any host needs this notice.
    let told: [Warning] = ownWarnings().filter { $0.health > .ok || $0.isOne(of: [.noSandbox]) }
    for warning in told.sorted(by: { $0.health > $1.health }) {
      if let code = UInt16(warning.code.dropFirst()), !codes.contains(code) { codes.append(code) }
    }
    gather(.command(.steward(.troubles(codes))))
    if shell.rathena != nil { gather(.rathena(.checkHealth)) }
  }
}
