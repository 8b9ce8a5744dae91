import ArgumentParser
import Backups
import Control
import Glibc
import KeyStore
import SecureChannel
import SystemPackage

struct WithdrawKeyCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "withdraw-key", abstract: "Move the operator key off all hosts and their backups, into a file.",
    discussion: """
        mesh-ctl backup withdraw-key /media/usb/operator-key

      First reads the file back, and unlocks it with the passphrase. Exits with 3 if a host or a backup may still have \
      the key, and names each. The command can be repeated with the same file. Commands that sign then need \
      --operator-key FILE, and so does `restore`. To bring the key back, install the file as keys/operator on one class \
      0 host.
      """)

  /// For the hosts that are up. One that takes longer is named, and `backup status` shows when it has finished.
  private static let patience: Duration = .seconds(60)
  private static let limits: String = """
    Backups that you have copied elsewhere still have the key. An open invitation keeps it in memory, until it is used \
    or you run `mesh-ctl invite --cancel`.

    """

  @OptionGroup var global: GlobalOptions

  @Argument(help: ArgumentHelp("A new file, or your copy of the key. It may become the only one.", valueName: "file"))
  var file: String

  @Option(name: .long, help: OperatorOptions.passphraseHelp)
  var passphraseFile: String?

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      // Without a node, nobody is asked for a passphrase.
      let _: BackupStatusReply = try console.connect().ask(BackupStatusRequest())
      try secureCopy(Keyring(console), console)
      var reply: BackupStatusReply = try console.connect().ask(WithdrawKeyRequest())
      console.say("removing the key from the backups ...")
      _ = Polling.wait(upTo: WithdrawKeyCommand.patience, every: .milliseconds(500)) {
        reply = (try? console.connect().ask(BackupStatusRequest())) ?? reply
        return reply.isWithdrawing != true
      }
      let isComplete: Bool = reply.keyCopies == []
      let verdict: String =
        "the operator key is in \(file.printable()), "
        + (isComplete ? "and has left all hosts and their backups\n" : "but some copies of it were not reached\n")
      console.show(reply, text: verdict + reply.text + WithdrawKeyCommand.limits, plain: reply.text, verdict: verdict)
      return isComplete ? .ok : .degraded
    }
  }

  /// Afterwards the file is known to give this network's key.
  private func secureCopy(_ keyring: Keyring, _ console: Console) throws(Fault) {
    let network: Network = try keyring.files.network()
    let isNew: Bool = try Account.root.run { () throws(Fault) in
      try requireSafePlace(keyring.files.folder)
      return !PrivateFile.exists(file)
    }
    if isNew {
      let sealed: [UInt8] = try keyring.files.withOperatorFile { [UInt8]($0) }
      try Account.root.run { () throws(Fault) in
        try PrivateFile.replace(file, with: sealed)
        // The reading must come from the disk.
        _ = try? FileDescriptor.reading(file) { posix_fadvise($0.rawValue, 0, 0, POSIX_FADV_DONTNEED) }
      }
    }
    do throws(Fault) {
      try keyring.requireOperatorKey(at: file, of: network)
      try Passphrase.with(file: passphraseFile, isNew: false, command: "backup withdraw-key", console) {
        passphrase throws(Fault) in _ = try keyring.openOperatorKey(at: file, passphrase: passphrase)
      }
    } catch {
      if isNew { _ = try Account.root.run { () throws(Fault) in unlink(file) } }
      var fault: Fault = error
      fault.notes.append("The key has not been withdrawn.")
      throw fault
    }
  }

  /// The mesh itself deletes keys in these places.
  private func requireSafePlace(_ node: NodeFolder) throws(Fault) {
    let folder: String = try PrivateFile.whole(PrivateFile.folder(of: file))
    let isNodes: Bool = try [node.keys, node.data].map(PrivateFile.whole).contains {
      (folder + "/").hasPrefix($0 + "/")
    }
    guard isNodes || (try? Backup(at: folder)) != nil else { return }
    let reason: String = "the only copy of the key must not be in " + (isNodes ? "the node's own folders" : "a backup")
    throw Fault(.cannotWrite, ["file": file, "reason": reason])
  }
}
