import Configuration
import Control
import HostSetup
import KeyStore
import SecureChannel

/// What a repeated `setup` or `join` would do to the package's units, on a host that a release up to 0.5.0 has run.
/// No server is stopped or restarted.
struct UpgradeSteps {
  private let node: LocalNode
  private let console: Console

  init(_ console: Console) throws(Fault) {
    (node, self.console) = (try LocalNode(command: "service", console), console)
  }

  func run() throws(Fault) {
    guard node.service.startsAtBoot, node.keyring.files.hasNetwork else { return }
    // After a set-up that knew these units, one that is off has been switched off.
    let isNew: Bool = try !node.service.hasCompanions()
    if let root = try singleHome() {
      let servers: GameServers = try GameServers(root: root)
      if isNew, node.service.isUntouched(.rathena) { try startAtBoot(servers, of: root) }
      // Only an active unit can be stopped. Its start would also start a server that the operator has stopped.
      if servers.installed.allSatisfy({ $0 == .map || servers.initiallyRunning.contains($0) }) {
        try node.service.activateServersUnit()
      }
    }
    if isNew, node.service.isUntouched(.dashboard), try node.keyring.files.certificate().trustClass == 0 {
      (try node.dashboardSteps + node.startDashboard()).forEach(console.say)
    }
  }

  /// The tree, if this host is a single home.
  private func singleHome() throws(Fault) -> String? {
    node.settings.bridge.isEnabled && !node.settings.home.isEnabled ? try node.tree(nil) : nil
  }

  private func startAtBoot(_ servers: GameServers, of root: String) throws(Fault) {
    // Another program has their ports if, for example, a container runs them.
    guard try servers.services().isEmpty, (try? servers.requireFreePorts(command: "setup")) != nil else {
      return console.say("Your own service runs rAthena's servers, so the mesh does not start them at boot.")
    }
    let entries: BootEntries = try BootEntries(of: root)
    let steps: [String] = try entries.steps(toBeOn: false) + ["Start \(servers.names) at boot"]
    try entries.set(on: false)
    try node.service.startServersAtBoot()
    steps.forEach(console.say)
  }
}
