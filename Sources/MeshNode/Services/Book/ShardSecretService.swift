import EventLoop
import Gossip
import MapShard
import NodeCore
import NodeRuntime
import SecureChannel
import SharedBook
import Wire

/// On a class 0 host: brings the shards' secret into use, and gives it to the node.
final class ShardSecretService: Service {
  unowned let shell: Shell
  private let shared: BookService
  private let entropy: any Entropy
  private var told: ShardSecrets = ShardSecrets()

  init(_ shell: Shell, shared: BookService, entropy: any Entropy) {
    self.shell = shell
    self.shared = shared
    self.entropy = entropy
  }

  func start() { tellNode() }

  func tick(_ count: UInt64) {
    guard isOperators, !told.isInUse, let filed = shared.filedBook, let survey else { return }
    shared.change { book in
      ShardSecretBook.advance(&book, filed: filed, on: identity.host, survey, at: milliseconds) {
        var secret: [UInt8] = Array(repeating: 0, count: ShardSecrets.size)
        secret.withUnsafeMutableBytes { entropy.fill($0) }
        return secret
      }
    }
  }

  func follow(_ event: NodeEvent) {
    guard case .shardSealed(let shard) = event else { return }
    shared.change { ShardSecretBook.noteSealed(shard, in: &$0, at: milliseconds) }
  }

  /// After each change of the book.
  func tellNode() {
    guard isOperators else { return }
    let secrets: ShardSecrets = ShardSecretBook.secrets(in: shared.book)
    guard secrets != told else { return }
    told = secrets
    gather(.command(.shardSecrets(secrets)))
  }

  private var milliseconds: UInt64 { loop.now.wall / 1_000_000 }

  /// Nil before the first world, and while a class 0 host cannot keep a secret.
  private var survey: ShardSecretBook.Survey? {
    guard let world = shell.stewardship.world else { return nil }
    let own: HostID = identity.host
    var survey: ShardSecretBook.Survey = ShardSecretBook.Survey()
    survey.isSteward = shell.stewardship.stewardHost(seenBy: own) == own
    for host in shell.signer.admitted where host != own && !shell.refusedHosts.contains(host) {
      let status: Status? = shell.membership.status(of: host)
      guard let certificate = shell.signer.certified(host), status != .revoked else { continue }
      let isOld: Bool = shell.signer.release(of: host)?.level ?? .oldest < .sealedShards
      if certificate.trustClass > 0 {
        if isOld, certificate.mayOwnMaps(under: world.rules) { survey.hasOldOwners = true }
      } else if isOld {
        return nil
      } else if status != .dead, status != .left {
        survey.keepers.append(host)
      }
    }
    let voters: [HostID] = shell.stewardship.voters
    survey.hasMostVoters = 2 * voters.count { $0 == own || shell.membership.status(of: $0) == .alive } > voters.count
    return survey
  }
}
