import Backups
import Control
import KeyStore

/// The backups of a host that leaves the mesh. They have the game's passwords, but may also be all that is left of it.
enum LeftBackups {
  /// On that host. Only an answer at the terminal deletes them, never `--yes`.
  static func offerDeletion(_ order: OrderOptions, _ node: LocalNode, _ console: Console) throws(Fault) {
    let files: KeyFiles = node.keyring.files
    let folder: String = try LocalNode.absolute("\(files.folder.data)/\(NodeFolder.backups)")
    guard files.hasNetwork else { return }
    let shelf = BackupShelf(folder, of: try files.network())
    let backups: [Backup] = shelf.managed
    guard let newest = backups.first else { return }
    let facts: String =
      "\(folder.printable()) has \(Plural.of(backups.count, "backup")) with the game's passwords, up to "
      + "\(newest.manifest.at). Other hosts may have no copy."
    let question: String = "\(facts)\nDelete them? [y/N] "
    guard console.mayAsk, !order.yes, !order.dryRun,
      ["y", "yes"].contains(try console.ask(question, orGive: "-y", command: "setup"))
    else {
      return console.say("note: \(facts) To delete them, run `mesh-ctl setup --undo` at a terminal, without --yes.")
    }
    for backup in backups { try shelf.remove(backup) }
    try shelf.removeDrafts()
    console.say("deleted \(Plural.of(backups.count, "backup"))")
  }

  /// For a class 0 host that is revoked, and so takes no more orders.
  static func advice(for name: String) -> String {
    "\(name) may still have the operator key, and backups with the game's passwords. "
      + "If you can reach it, `mesh-ctl setup --undo` there offers to delete the backups."
  }
}
