import Backups
import Configuration
import Control
import Database
import HostSetup
import KeyStore
import RathenaTree

/// What the first `setup` does in the operator's database server before it switches the game.
struct DatabaseChores {
  private let tree: HomeTree
  private let settings: Settings
  private let grants: [(lack: DatabaseRights.Lack, administrator: DatabaseAdministrator)]
  /// Nil if no dump is needed.
  private let dumpFolder: String?

  /// Refuses if rights are missing that this process cannot grant, or if the game has another obstacle.
  init(_ tree: HomeTree, _ node: LocalNode, dumps: Bool, _ console: Console) throws(Fault) {
    (self.tree, settings) = (tree, node.settings)
    let lacks: [DatabaseRights.Lack] = try tree.missingRights(settings)
    grants = try lacks.map { lack throws(Fault) in
      (lack, try DatabaseAdministrator(of: lack.login, clientOptions: nil))
    }
    guard grants.allSatisfy({ $0.administrator.source != .game }) else {
      throw DatabaseRights.refusal(lacks, command: "setup")
    }
    try tree.checkGame(settings, hasRights: lacks.isEmpty)
    dumpFolder = dumps ? "\(node.directory)/before-setup-\(console.now.seconds)" : nil
  }

  var steps: [String] {
    grants.map { "Grant the missing rights: \($0.lack.sentence)" }
      + (dumpFolder.map { ["Dump the databases, without the rows of their logs, to \($0)"] } ?? [])
  }

  func grant() throws(Fault) {
    for (lack, administrator) in grants {
      do throws(DatabaseFailure) {
        let connection: MariaDBConnection = try administrator.connect(answerSeconds: 60)
        defer { connection.close() }
        try connection.execute(lack.grant)
      } catch {
        var fault: Fault = DatabaseRights.refusal([lack], command: "setup")
        fault.evidence.append(error.description.printable(limit: 300))
        throw fault
      }
    }
    if !grants.isEmpty { try tree.checkGame(settings, hasRights: true) }
  }

  /// Returns a warning if it fails. `setup --undo` needs no dump, so that is no reason to stop.
  func dump(_ console: Console) -> String? {
    guard let dumpFolder else { return nil }
    console.say("dumping the databases ...")
    do throws(Fault) {
      let draft = try BackupDraft(
        BackupManifest(network: "before-setup", host: "", at: console.now, settings: [:]),
        on: BackupShelf(PrivateFile.folder(of: dumpFolder), network: "before-setup", networkID: nil))
      let databases: [GameDatabase] = try GameDatabase.all(of: tree.root).filter {
        !tree.servers.sharesLogin || !$0.servesOnlyLogins
      }
      for dump in try DatabaseSurvey(databases, clientOptions: nil, replica: nil, into: draft).dumps {
        try dump.start()
        try dump.awaitGameTables()
        try dump.finish(withLogRows: false)
      }
      try draft.keep(as: dumpFolder)
      return nil
    } catch {
      return "warning: no dump was made before the switch: " + error.sentence
    }
  }
}
