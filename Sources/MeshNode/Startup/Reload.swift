import Configuration
package import Control
import EventLoop
import Gossip
import KeyStore
import Logging
import NodeCore
import NodeRuntime
import SecureChannel

/// Reads the configuration again. All of it is checked before any of it counts; what needs a restart is named.
extension Shell {
  func reloadBySignal() {
    guard !ending.hasBegun else { return }
    do throws(Fault) {
      _ = try reload()
    } catch {
      // It has been told.
    }
  }

  func reload() throws(Fault) -> ReloadReply {
    try refuseWhileEnding()
    output.notice.reloading(at: SystemClock.monotonic)
    defer { output.notice.ready(services?.verdict.sentence ?? "") }
    let configured = Configured(options)
    guard let fresh = configured.settings?.sharing(settings.sharedValues) else {
      let errors = configured.loaded.messages.errors.map(\.description)
      tell(
        Announcement(
          name: .nodeReloaded, level: .error, health: .degraded, subject: identity.host,
          text: "the configuration has errors, so nothing was changed: " + (errors.first ?? "")))
      throw Fault(
        .configurationBroken, ["errors": Plural.of(errors.count, "error")], at: configured.origin,
        evidence: Array(errors.prefix(10)), notes: ["nothing was changed"])
    }
    let listed: [ListedPeer]
    do throws(Fault) {
      listed = try BootstrapFiles.peers(fresh, KeyFiles(fresh.nodeFolder, arena: identity.arena))
    } catch {
      tell(
        Announcement(
          name: .nodeReloaded, level: .error, health: .degraded, subject: identity.host,
          text: "nothing was changed: \(error.sentence)"))
      throw error
    }
    addresses.lookup.adopt(listed)
    if joining.state.seeksPeers(alive: membership.liveCount), !addresses.lookup.isEmpty {
      joining.peersFound()
      command(.introduce(addresses.lookup.known))
    }
    defer { services?.reloaded() }
    return adopt(fresh, from: configured.origin, warnings: configured.loaded.messages.warnings.map(\.text))
  }

  /// Replaces the shared values. The host's own files are not read, because someone may be editing them.
  package func share(_ values: [String: String]) throws(Fault) -> ReloadReply {
    try refuseWhileEnding()
    return adopt(settings.sharing(values), from: options.configurationOrigin, warnings: [])
  }

  private func refuseWhileEnding() throws(Fault) {
    guard !ending.hasBegun else { throw Fault(.actionGoesOn, ["action": "leaving", "time": "a moment"]) }
  }

  private func adopt(_ fresh: Settings, from origin: String, warnings: [String]) -> ReloadReply {
    let differences = settings.differences(to: fresh)
    settings.adopt(fresh)
    let stated: [UInt8] = NodeFactory.facts(settings, program: nil).configuration
    if life.liveAt != nil, let version = signer.restate(configuration: stated) {
      command(.metadataChanged(version: version))
    }
    Telemetry.set(level: settings.node.logLevel)
    services?.settingsChanged()
    command(.steward(.residence(settings.maps.checkInterval.nanoseconds)))
    func paths(_ change: Setting.Change) -> [String] { differences.filter { $0.change == change }.map(\.path) }
    let reply = ReloadReply(
      at: Timestamp(nanoseconds: SystemClock.wall), origin: origin,
      changed: paths(.live), afterRestart: paths(.restart), withNextWorld: paths(.world),
      warnings: warnings)
    tell(
      Announcement(
        name: .nodeReloaded, level: .notice, subject: identity.host, text: "reloaded; \(reply.summary)"))
    return reply
  }
}
