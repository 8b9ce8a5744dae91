import Control
import NodeCore
import NodeRuntime

/// Drives the checks behind `GameHealth`, and passes on warnings that belong in every host's verdict.
final class HealthService: Service {
  unowned let shell: Shell
  private let sources: [any Service]

  /// - Parameter sources: services whose warnings concern players.
  init(_ shell: Shell, sources: [any Service]) {
    self.shell = shell
    self.sources = sources
  }

  func tick(_ count: UInt64) {
    guard shell.rathena != nil, shell.ending.phase != .closing else { return }
    let worst = sources.flatMap(\.warnings).filter { $0.health > .ok }.max { $0.health < $1.health }
    gather(.rathena(.checkHealth(warning: worst.flatMap { UInt16($0.code.dropFirst()) } ?? 0)))
  }
}
