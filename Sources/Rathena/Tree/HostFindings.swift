import Configuration
import Control
import KeyStore
import RathenaProtocol

/// What every machine with servers of rAthena has to be told.
extension TreeCheck {
  /// A standby gives a sign of life after this time; later ones would be taken for dead.
  static let longestStall = 60

  func sockets() throws(Fault) -> Finding {
    let rules = try AccessRules(of: root)
    switch rules.verdict(for: IPv4Range(address: door.address, mask: .max)) {
    case .denied(let line):
      return Finding(
        .sockets, .fail, "a deny line blocks the door's address (\(door.text)), so no player can connect",
        evidence: ["\(line.place)  deny: \(line.value)", "Remove or narrow that line."], check: self)
    case .unlisted:
      return Finding(
        .sockets, .fail, "no allow line for \(door.text): a burst of logins makes rAthena block all players",
        evidence: ["conf/packet_athena.conf and its imports"], fix: write(), check: self)
    case .allowed: break
    }
    if let stall = rules.configuration["stall_time"], stall.integer > TreeCheck.longestStall {
      return Finding(
        .sockets, .warn, "a standby map-server stays silent for \(stall.integer) s, so the node would restart it",
        evidence: ["\(stall.place)  stall_time: \(stall.value), the mesh expects at most \(TreeCheck.longestStall)"],
        check: self)
    }
    if machine == .home, !rules.forDoors.isWithinLimit {
      return Finding(
        .sockets, .warn,
        "doors do not apply these IP rules: they take \(AddressRules.limit) allow or deny lines at most",
        evidence: ["Join addresses into networks, or move the list into the hosts' system firewalls."], check: self)
    }
    let shared = "all players share the address \(door.text) in scripts and logs"
    switch rules.verdict(for: playerSources.range) {
    case .denied(let line):
      return Finding(
        .sockets, .warn, "a deny line blocks part of \(playerSources.text): \(shared)",
        evidence: ["\(line.place)  deny: \(line.value)", "Remove or narrow that line."], check: self)
    case .unlisted:
      return Finding(
        .sockets, .warn, "no allow line for \(playerSources.text): \(shared)",
        evidence: ["conf/packet_athena.conf and its imports"], fix: write(), check: self)
    case .allowed:
      return Finding(.sockets, .ok, "the IP rules do not limit connections from \(playerSources.text)", check: self)
    }
  }
}
