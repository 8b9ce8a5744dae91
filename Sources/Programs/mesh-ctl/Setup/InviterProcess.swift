import Control
import EventLoop
import Glibc
import KeyStore
import SecureChannel
import SystemPackage

/// Runs an `Inviter` in a background process. The command sends the passphrase over a socket pair; the process prints
/// the token or its error, and answers with one byte, the exit code.
enum InviterProcess {
  static func start(_ command: InviteCommand, _ console: Console) throws(Fault) -> ExitCode {
    let keyring = try Keyring(console)
    try keyring.requireOperatorKey(command.operatorOptions, of: keyring.files.network())
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
      throw Fault(.invitationFailed, ["reason": "\(Errno.last)"])
    }
    try Passphrase.with(file: command.operatorOptions.passphraseFile, isNew: false, command: "invite", console) {
      _ = write(ends[0], $0.baseAddress, $0.count)
    }
    shutdown(ends[0], Int32(SHUT_WR))
    let words = [ProgramFolder.path + "/mesh-ctl"] + CommandLine.arguments.dropFirst() + ["--serve"]
    let process = try Subprocess(words, input: ends[1], output: .inherited, isDetached: true)
    close(ends[1])
    var answer: UInt8 = 0
    if read(ends[0], &answer, 1) == 1 { return ExitCode(rawValue: Int32(answer)) ?? .failed }
    _ = Polling.wait(upTo: .seconds(10)) { process.status != nil }
    guard let code = process.status.flatMap(ExitCode.init(rawValue:)), code != .ok else { throw process.failure() }
    return code
  }

  static func run(_ command: InviteCommand, _ console: Console) throws(Fault) {
    WaitClock.showOnlyNamedSteps()
    do throws(UVError) {
      // The node runs as the same user, and must not be able to read the key from this process.
      try Hardening.forbidCoreDumps()
    } catch {
      throw Fault(.invitationFailed, ["reason": "the process cannot protect its memory: \(error.message)"])
    }
    let path = console.nodeDirectory + "/invitations.log"
    let inviter = try makeInviter(command, console)
    try PrivateFile.makeFolder(console.nodeDirectory)
    let log: FileDescriptor
    do { log = try .creating(path, .writeOnly, [.append, .noFollow]) } catch { throw .unwritable(path, error) }
    var answer: UInt8 = 0
    do throws(Fault) {
      try inviter.invite(command)
    } catch {
      // The earlier invitations still need this process.
      console.report(error)
      answer = UInt8(error.exitCode.rawValue)
    }
    send(STDIN_FILENO, &answer, 1, Int32(MSG_NOSIGNAL))
    for descriptor in [STDOUT_FILENO, STDERR_FILENO] { dup2(log.rawValue, descriptor) }
    inviter.serve()
  }

  /// A function of its own, so that only the inviter refers to the key afterwards.
  private static func makeInviter(_ command: InviteCommand, _ console: Console) throws(Fault) -> Inviter {
    let keyring = try Keyring(console)
    let bytes = UnsafeMutableRawBufferPointer.allocate(byteCount: Passphrase.range.upperBound, alignment: 1)
    defer {
      Sodium.wipe(bytes)
      bytes.deallocate()
    }
    let count = max(0, recv(STDIN_FILENO, bytes.baseAddress, bytes.count, Int32(MSG_WAITALL)))
    let signer = try keyring.openOperatorKey(
      at: command.operatorOptions.operatorKey, passphrase: UnsafeRawBufferPointer(rebasing: bytes[..<count]))
    keyring.replaceExpiringCertificates(of: try keyring.files.network(), by: signer)
    return try Inviter(signer, keyring, console)
  }
}
