import Control
import Gossip
import HomeHost
import KeyStore
import MapShard
import NodeCore
import NodeRuntime
import SecureChannel
import Wire

extension Situation {
  /// - Parameter home: nil unless this host is one of the three that can be home.
  init(_ shell: Shell, views: [MemberView], home: HomeStatus?, health: GameHealth?, warnings: [Warning]) {
    let (roster, own) = (shell.identity.roster, shell.identity.host)
    self.init(own: shell.hostName(own))
    let certified = roster.hosts.filter {
      !roster.isRevoked($0) && roster.certificate(of: $0)?.roles.contains(HomeCharter.roles) == true
    }
    // Between a revocation and the replacement, only two hosts have the roles. They warn of that.
    let signs = [ErrorCode.noHome, .homeWithoutReplica, .homeHostUnfit].map(\.rawValue)
    let hasFailover =
      certified.count >= 3 || certified.count == 2 && warnings.contains { signs.contains($0.reportedCode ?? "") }
    homeHosts = home?.hosts.map(\.host) ?? (hasFailover ? certified.map(shell.hostName) : [])
    voters = (shell.shards.voterSet?.voters ?? []).map { shell.hostName($0.host) }
    bridge = health == nil ? nil : shell.roles.bridge.map(shell.hostName)
    let homeIDs = homeHosts.map(\.id)
    absences = views.filter { $0.status != .alive && $0.host != own }.map { view in
      let roles =
        roster.certificate(of: view.host)?.roles ?? (homeIDs.contains("\(view.host)") ? HomeCharter.roles : [])
      return Absence(
        host: shell.hostName(view.host), state: shell.memberState(of: view.host), seconds: Double(view.age) / 1e9,
        roles: roles.words)
    }
  }
}
