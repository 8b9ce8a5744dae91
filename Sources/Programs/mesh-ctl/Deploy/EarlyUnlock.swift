import Control
import Glibc
import SecureChannel

/// Opens the operator's key on another thread, while the deploy reads the tree. That takes about a second.
///
/// The thread has its own keyring, and nothing else touches `result` until the thread has ended.
final class EarlyUnlock {
  private let open: () throws(Fault) -> OperatorSigner
  private var thread: pthread_t?
  private var result: Result<OperatorSigner, Fault>?

  /// `nil` unless the passphrase is in a file and the deploy is confirmed already.
  init?(_ command: DeployCommand, of network: Network, _ console: Console) throws(Fault) {
    let options = command.operatorOptions
    guard command.order.yes, !command.order.dryRun, !command.discard, options.passphraseFile != nil else { return nil }
    let keyring = try Keyring(console)
    open = { () throws(Fault) in try keyring.withOperator(options, of: network, command: "deploy", console) { $0 } }
    // Signals must reach the main thread, which holds them back while it publishes.
    var (all, before, started) = (sigset_t(), sigset_t(), pthread_t())
    sigfillset(&all)
    pthread_sigmask(SIG_BLOCK, &all, &before)
    defer { pthread_sigmask(SIG_SETMASK, &before, nil) }
    let status = pthread_create(
      &started, nil,
      { argument in
        argument.map { Unmanaged<EarlyUnlock>.fromOpaque($0).takeRetainedValue() }?.run()
        return nil
      }, Unmanaged.passRetained(self).toOpaque())
    if status == 0 { thread = started }
  }

  private func run() { result = Result(catching: open) }

  func signer() throws(Fault) -> OperatorSigner {
    if let running = thread.take() { pthread_join(running, nil) }
    if let result { return try result.get() }
    return try open()
  }
}
