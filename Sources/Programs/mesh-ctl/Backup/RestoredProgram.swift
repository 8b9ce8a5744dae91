import ArgumentParser
import Control
import HostSetup
import KeyStore
import RathenaTree
import SecureChannel

/// The map-server of a restored game, which serves players as the backup has it until a new one is built.
struct RestoredProgram {
  private static let note: String =
    "The game runs with the backup's map-server. Once this machine can build rAthena, `mesh-ctl deploy` renews it."

  let root: String
  let console: Console

  /// Builds and deploys the map-server if this release would build it differently. The game runs either way, so a failure
  /// is only a note for the operator.
  ///
  /// - Parameter notes: those of the restore. They are shown first, because the build may be interrupted.
  /// - Returns: those that still hold, and its own.
  func renew(with signer: OperatorSigner, _ options: OperatorOptions, after notes: [String]) -> [String] {
    do throws(Fault) {
      let fields = try ForkFields(root: root)
      let isOutdated: Bool = try ExtensionCheck.awaitsUpgrade(in: root, extensionFolder: ExtensionSources.shippedFolder)
      guard isOutdated || !fields.isBuilt(in: root), try !isCurrent() else { return notes }
      notes.forEach(console.say)
      console.say("the game runs, and players can log in; now rebuilding its map-server for this release")
      Interruption.report("the game is restored, and `mesh-ctl deploy` finishes its new map-server", console)
      guard var command = try? DeployCommand.parse(["--yes"]) else { preconditionFailure("the option exists") }
      command.operatorOptions = options
      if isOutdated {
        try console.upgradeExtension(in: root, command.order)
      } else {
        _ = try console.rebuild(for: fields, in: root, command.order)
      }
      guard try isCurrent() else { return notes + [RestoredProgram.note] }
      let settled: [String] = [ErrorCode.checkTreeExtension, .checkTreeVersion].map { "warning \($0.rawValue):" }
      let deploy: Deploy? = try DeploySession(command, signer: signer, console).map(Deploy.init(session:))
      return try notes.filter { !settled.contains(where: $0.hasPrefix) }
        + (deploy?.run().notes ?? [RestoredProgram.note])
    } catch {
      return [
        "warning: " + ([error.sentence] + error.evidence.suffix(1)).joined(separator: ": "), RestoredProgram.note,
      ]
    }
  }

  private func isCurrent() throws(Fault) -> Bool {
    try ExtensionCheck.isCurrent(in: root, extensionFolder: ExtensionSources.shippedFolder)
  }
}
