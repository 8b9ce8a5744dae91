import Configuration
import Control
import EventLoop
import NodeCore
import NodeRuntime
import SecureChannel
import Wire

/// The checks of this machine itself.
final class HostFindings: Service {
  unowned let shell: Shell
  private let machine: MachineService
  private let mapServers: MapServerService

  init(_ shell: Shell, machine: MachineService, mapServers: MapServerService) {
    self.shell = shell
    self.machine = machine
    self.mapServers = mapServers
  }

  func hostFindings(_ run: DoctorRun) -> [Finding] {
    run.wanted.compactMap { check in
      switch check {
      case .clock: clockFinding(run)
      case .hardware: hardwareFinding()
      case .sandbox: mapServers.sandboxFinding
      case .udpOut, .udpIn, .tcpIn, .mtu, .nat: nil
      // `mesh-ctl` makes these.
      case .config, .disk, .keys: nil
      }
    }
  }

  private func clockFinding(_ run: DoctorRun) -> Finding {
    var evidence = ClockEvidence(now: SystemClock.now.wallSeconds)
    evidence.newest = identity.roster.hosts.compactMap { identity.roster.certificate(of: $0) }
      .max { $0.notBefore < $1.notBefore }.map { ($0.name, $0.notBefore) }
    evidence.surveys = run.surveys.map(\.evidence)
    return evidence.finding
  }

  private func hardwareFinding() -> Finding {
    let host = shell.host
    let cores =
      host.processors.rounded() == host.processors
      ? Plural.of(Int(host.processors), "core") : "\(Figures.decimal(host.processors, 1)) cores"
    let words = [cores, host.memoryLimit.map { "\(Figures.bytes($0)) memory" }].compactMap { $0 }.joined(
      separator: ", ")
    let shortfalls = machine.shortfalls
    guard let first = shortfalls.first else {
      return Finding(.hardware, .ok, "\(words); the loop was late by at most \(host.loopLag / 1_000_000) ms in 5 s")
    }
    return Finding(
      .hardware, .warn, machine.sentence(of: shortfalls), evidence: [words],
      fix: "mesh-ctl explain p2p_settings.\(first.setting)")
  }
}

extension Certificate {
  /// Warnings begin a third of the lifetime before the end (DESIGN 4.2).
  func isExpiring(at now: UInt64) -> Bool {
    notAfter > now && (notAfter - now) &* 3 < notAfter - notBefore
  }
}
