import Gossip
import RathenaBridge
import RathenaProtocol
import SecureChannel
import Wire

/// Logins of players, for whoever is bridge after this one: without them it could bring nobody onto another map-server.
///
/// Who knows a login's ids is the player, and copies of the bridge's state lie at any host. So each bridge has its own copy,
/// sealed with its key.
extension Node {
  /// Of the hosts that the operator lets be bridges, those that are not this one.
  var otherBridges: [HostID] {
    guard let hosts else { return [] }
    return hosts.admitted.filter {
      $0 != membership.host && hosts.certified($0)?.roles.contains(.bridge) ?? false
    }
  }

  mutating func keep(_ changes: [MultiplexerEffects.LoginChange], into effects: inout RathenaEffects) {
    let bridges = [membership.host] + otherBridges.sorted()
    for change in changes {
      switch change {
      case .set(let login):
        let bytes = written(KnownLogin.sizeLimit) { login.write(into: &$0) }
        for bridge in bridges {
          guard let sealed = channel.key(of: bridge)?.seal(bytes) else {
            rathena.countNotKept(into: &effects)
            continue
          }
          let key = BridgeState.login(of: login.player.key.account, for: bridge)
          effects.writes.append((BridgeState.shard, key, sealed))
        }
      case .removed(let account):
        // A host may have been a bridge when the player came, and be none now.
        for entry in content(of: BridgeState.shard, BridgeState.logins(of: account)) {
          effects.writes.append((BridgeState.shard, entry.key, nil))
        }
      }
    }
  }

  /// `nil` for what no bridge has sealed for this one.
  func login(sealed: [UInt8]) -> KnownLogin? {
    channel.opened(sealed)?.withUnsafeBytes {
      var reader = Reader($0)
      return try? KnownLogin(from: &reader)
    }
  }
}
