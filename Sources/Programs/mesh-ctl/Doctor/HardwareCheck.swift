import Configuration
import Control
import HostSetup
import MapShard
import SecureChannel

/// `doctor hardware` without a node: this machine against `host_requirements`.
struct HardwareCheck {
  let setup: Setup
  /// Nil before the host has joined.
  let certificate: Certificate?

  func finding() -> Finding {
    let machine: ThisMachine = .measured
    let (cores, memory) = (machine.cores, machine.memoryBytes)
    let stated = setup.settings.hostRequirements
    let wanted = PlacementRules.Requirements(cores: stated.cpuCores, memoryBytes: stated.memoryBytes)
      .applied(toClass: certificate?.trustClass ?? Certificate.trustClassLimit)
    var missing: [String] = []
    if cores < wanted.cores {
      missing.append("\(Plural.of(cores, "core")), wants \(wanted.cores) (\(origin("min_cpu_cores")))")
    }
    if memory < wanted.memoryBytes {
      missing.append(
        "\(Figures.bytes(memory)) memory, wants \(Figures.bytes(wanted.memoryBytes)) (\(origin("min_memory_gb")))")
    }
    guard !missing.isEmpty else {
      return Finding(.hardware, .ok, "\(Plural.of(cores, "core")), \(Figures.bytes(memory)) memory")
    }
    return Finding(
      .hardware, .warn, "\(missing.joined(separator: "; ")): holds replicas, but owns no maps",
      fix: "mesh-ctl explain host_requirements.min_cpu_cores")
  }

  private func origin(_ name: String) -> String {
    setup.loaded.origin(of: "host_requirements.\(name)")?.description ?? "default"
  }
}
