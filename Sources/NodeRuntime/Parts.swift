package import Configuration
package import KeyStore
package import SecureChannel
package import Wire

/// Who this host is.
package struct NodeIdentity {
  package let roster: Roster
  package let arena: SecretArena
  package let renewals: PreparedRenewals

  package var host: HostID { roster.identity.hostID }
  package var network: Network { roster.network }
  /// The one in use: a renewed one takes the place of the first.
  package var certificate: Certificate { roster.certificate(of: host) ?? first }
  package let first: Certificate
  package var name: String { certificate.name }

  package init(roster: Roster, arena: SecretArena, renewals: PreparedRenewals, first: Certificate) {
    (self.roster, self.arena, self.renewals, self.first) = (roster, arena, renewals, first)
  }
}

/// How a node is to run.
package struct RunOptions {
  /// `--config`; `nil`: where `NodeSetup` looks for one.
  package var configuration: String?
  /// `--dir`.
  package var folder: String?
  /// `--set key=value`, in order.
  package var assignments: [String] = []
  /// In nanoseconds: give up when no peer has answered by then.
  package var joinTimeout: UInt64?
  /// Come up, then leave again.
  package var runsOnce: Bool = false

  // What start-up finds out, for people who ask.
  package var configurationOrigin: String = ""
  package var loaded: LoadedSettings?

  package init() {}
}
