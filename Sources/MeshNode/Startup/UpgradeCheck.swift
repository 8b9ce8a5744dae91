import Configuration
package import Control
import KeyStore
package import NodeRuntime
import SecureChannel

/// Whether this release can run with a host's settings and keys. The installers ask while the earlier release's node
/// still runs, so the check changes nothing.
package enum UpgradeCheck {
  /// Says why not, and returns what the process exits with.
  package static func report(_ options: RunOptions) -> ExitCode {
    do throws(Fault) {
      try run(options)
      return .ok
    } catch {
      Startup.say(FaultScreen.text(GameFolder(options.nodeDirectory).addressing(error), for: .standardError))
      return .configuration
    }
  }

  package static func run(_ options: RunOptions) throws(Fault) {
    let loaded: LoadedSettings = Configured(options).loaded
    guard let settings = loaded.settings else { throw refusal(loaded.messages.errors) }
    guard settings.isEnabled else { return }
    // A node starts without shared settings that it refuses, and would then differ from the other hosts.
    if settings.waiting.contains(where: { $0.cause != .option }) {
      throw refusal(loaded.messages.warnings.filter { $0.code == .sharedSetting })
    }
    guard let arena = SecretArena() else { throw Fault(.memoryNotLocked, ["reason": "no memory for keys is left"]) }
    let keys: KeyFiles = KeyFiles(settings.nodeFolder, arena: arena)
    _ = try BootstrapFiles.peers(settings, keys)
    guard keys.hasNetwork else { return }
    _ = try keys.identity()
    _ = try keys.network()
    _ = try keys.certificate()
  }

  private static func refusal(_ messages: [Message]) -> Fault {
    Fault(
      .configurationBroken, ["errors": Plural.of(messages.count, "error")],
      evidence: messages.flatMap { $0.description.split(separator: "\n") }.map(String.init))
  }
}
