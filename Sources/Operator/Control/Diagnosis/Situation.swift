/// What a host knows besides its warnings, and needs in order to tell a cause from its consequences.
package struct Situation: Sendable {
  /// A host that is not alive.
  package struct Absence: Sendable {
    let host: HostName
    let state: MemberState
    let seconds: Double
    let roles: [String]

    package init(host: HostName, state: MemberState, seconds: Double, roles: [String]) {
      (self.host, self.state, self.seconds, self.roles) = (host, state, seconds, roles)
    }

    var canBeHome: Bool { roles.contains("bridge") && roles.contains("home") }
  }

  let own: HostName
  package var absences: [Absence] = []
  /// The owner of `@bridge`, even if it is absent. Nil unless this host takes part in the game's checks.
  package var bridge: HostName?
  /// The hosts that can be home. Empty without failover of home.
  package var homeHosts: [HostName] = []
  package var voters: [HostName] = []

  package init(own: HostName) { self.own = own }

  package var hasFailover: Bool { !homeHosts.isEmpty }
  var livingBridge: HostName? { bridge.flatMap { isAbsent($0) ? nil : $0 } }
  var lacksMajority: Bool { !voters.isEmpty && 2 * voters.count(where: isAbsent) >= voters.count }

  func isAbsent(_ host: HostName) -> Bool { absences.contains { $0.host.id == host.id } }

  /// Only the three home hosts can answer this command.
  var homeStatusCommand: String {
    let host = homeHosts.first { $0.id == own.id } ?? livingBridge ?? homeHosts.first { !isAbsent($0) }
    return command("mesh-ctl home status", on: host)
  }

  func command(_ words: String, on host: HostName?) -> String {
    guard let host else { return words + "  # at home" }
    return host.id == own.id ? words : "\(words)  # on \(host.inSentence)"
  }
}
