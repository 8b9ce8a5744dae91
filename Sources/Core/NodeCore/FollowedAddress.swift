package import Wire

/// Decides whether a configured public address has been replaced, as happens on home lines.
///
/// Peers that see another source address are not proof enough, because a host may send from one address and be reached at
/// another. The configured address must also fail a probe, and there must be a sign that the two belong to the same line.
package struct FollowedAddress {
  package let configured: Endpoint
  /// The address to advertise.
  package private(set) var current: Endpoint

  /// Where peers see this host instead, with the configured port.
  private var candidate: Endpoint?
  private var wasSeenAtConfigured: Bool = false
  /// Results since the candidate appeared.
  private var probes: [Endpoint: Bool] = [:]

  package init(configured: Endpoint) {
    self.configured = configured
    current = configured
  }

  /// This host's own mesh port at these addresses.
  package var addressesToProbe: [Endpoint] { candidate.map { [configured, $0] } ?? [] }

  package mutating func peersSee(_ address: Endpoint) {
    let seen = address.withPort(configured.port)
    if seen == configured { wasSeenAtConfigured = true }
    guard seen != candidate ?? configured else { return }
    (candidate, probes) = (seen == configured ? nil : seen, [:])
    if candidate == nil { current = configured }
  }

  package mutating func probed(_ address: Endpoint, isOpen: Bool) {
    guard let candidate, address == configured || address == candidate else { return }
    probes[address] = isOpen
    if probes[configured] == true {
      current = configured
    } else if probes[configured] == false, wasSeenAtConfigured || probes[candidate] == true {
      current = candidate
    }
  }
}
