import RathenaProtocol

/// How far the bridge trusts a host.
package struct HostTrust: Hashable, Sendable {
  /// From the host's certificate: 0 for the operator's machines, 1 for vetted volunteers, 2 for anybody else.
  package var trustClass: UInt8
  /// The host's map door reports `ClientIntent`s. Doors of the first release do not.
  package var reportsIntents: Bool

  package init(trustClass: UInt8, reportsIntents: Bool = true) {
    self.trustClass = trustClass
    self.reportsIntents = reportsIntents
  }
}
