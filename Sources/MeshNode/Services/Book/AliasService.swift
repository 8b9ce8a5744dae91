import NodeCore
import NodeRuntime
import SecureChannel
import SharedBook
import Wire

/// Gives this host's door the secret in its book.
final class AliasService: Service {
  private static let secretSize: Int = 32

  unowned let shell: any ServiceShell
  private let shared: BookService
  private let entropy: any Entropy
  private var told: [UInt8]?

  init(_ shell: any ServiceShell, shared: BookService, entropy: any Entropy) {
    (self.shell, self.shared, self.entropy) = (shell, shared, entropy)
  }

  func start() {
    guard shell.hasGame else { return }
    var secret: [UInt8] = Array(repeating: 0, count: AliasService.secretSize)
    secret.withUnsafeMutableBytes { entropy.fill($0) }
    // A clock that is behind at the first start must not make this secret look old.
    let seconds: UInt64 = max(loop.now.wallSeconds, identity.certificate.notBefore)
    shared.change { $0.offer(aliasSecret: secret, drawnAt: max(seconds * 1_000, loop.now.wall / 1_000_000)) }
    tellDoor()
  }

  /// After each change of the book.
  func tellDoor() {
    guard shell.hasGame, let secret = shared.book.aliasSecret, secret != told else { return }
    told = secret
    gather(.rathena(.aliasSecret(secret)))
  }
}
