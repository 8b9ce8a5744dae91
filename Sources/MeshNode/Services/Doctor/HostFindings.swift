import Configuration
import Control
import EventLoop
import Glibc
import KeyStore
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
      case .config: configFinding()
      case .clock: clockFinding(run)
      case .hardware: hardwareFinding()
      case .disk: run.diskFinding ?? Finding(.disk, .fail, "the disk has not answered in time")
      case .keys: keysFinding()
      case .sandbox: mapServers.sandboxFinding
      case .udpOut, .udpIn, .tcpIn, .mtu, .nat: nil
      }
    }
  }

  private func configFinding() -> Finding {
    let warnings = shell.options.loaded?.messages.warnings.map(\.text) ?? []
    let count = warnings.count
    return count == 0
      ? Finding(.config, .ok, "the node runs with \(shell.options.configurationOrigin)")
      : Finding(
        .config, .warn, "the node runs with \(shell.options.configurationOrigin); \(Plural.of(count, "warning"))",
        evidence: Array(warnings.prefix(5)), fix: "mesh-ctl config check")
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

  private func keysFinding() -> Finding {
    let now = SystemClock.now.wallSeconds
    let certificate = identity.certificate
    let evidence = identity.arena.isLocked ? [] : ["keys may be written to swap: the memory lock was refused"]
    guard certificate.notAfter > now else {
      return Finding(
        .keys, .fail, "the certificate expired at \(Timestamp(seconds: certificate.notAfter))", evidence: evidence,
        fix: "mesh-ctl renew \(identity.name)      (at the operator's)")
    }
    let days = (certificate.notAfter - now) / 86_400
    let term: String = certificate.isEndless ? "until it is revoked" : "for " + Plural.of(Int(clamping: days), "day")
    let sentence = "certificate good " + term
    if certificate.isExpiring(at: now) {
      return Finding(
        .keys, .warn, sentence, evidence: evidence, fix: "mesh-ctl renew \(identity.name)      (at the operator's)")
    }
    return Finding(.keys, identity.arena.isLocked ? .ok : .warn, sentence, evidence: evidence)
  }

  /// Writes, makes durable and removes a small file, on the pool.
  func probeDisk(_ run: DoctorRun, then done: @escaping () -> Void) {
    let folder = settings.node.dataDirectory
    let hasBegun = loop.lane(waiting: 0).run({ DiskProbe(folder) }) { probe in
      run.diskFinding = probe?.finding
      done()
    }
    if !hasBegun { run.diskFinding = Finding(.disk, .skip, "the node is ending") }
  }
}

/// How long a durable write takes, and how much room is left.
private struct DiskProbe: Sendable {
  /// A write slower than this delays every change that must not be lost.
  static let slow = 0.1
  static let leastFree: UInt64 = 64 << 20

  var folder: String
  var fault: Fault?
  var seconds = 0.0
  var free: UInt64 = 0

  init(_ folder: String) {
    self.folder = folder
    let path = folder + "/probe"
    let begin = SystemClock.monotonic
    let content = [UInt8](repeating: 0x5a, count: 4_096)
    content.withUnsafeBytes { bytes in
      do throws(Fault) {
        try PrivateFile.write(path, bytes, replacing: .always)
      } catch {
        fault = error
      }
    }
    seconds = Double(SystemClock.monotonic &- begin) / 1e9
    unlink(path)
    if let space = try? DiskSpace(of: folder) { free = space.free }
  }

  var finding: Finding {
    if let fault { return Finding(.disk, .fail, fault.sentence, fix: "df -h \(folder)") }
    let words = "a durable write takes \(Figures.short(seconds)), \(Figures.bytes(free)) free"
    if free < DiskProbe.leastFree { return Finding(.disk, .fail, words, fix: "df -h \(folder)") }
    return Finding(.disk, seconds > DiskProbe.slow ? .warn : .ok, words)
  }
}

extension Certificate {
  /// Warnings begin a third of the lifetime before the end (DESIGN 4.2).
  func isExpiring(at now: UInt64) -> Bool {
    notAfter > now && (notAfter - now) &* 3 < notAfter - notBefore
  }
}
