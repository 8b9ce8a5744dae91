import Control
import RathenaProtocol

/// The `allow`, `deny` and `order` settings of `conf/packet_athena.conf`, applied to a range of source addresses.
struct AccessRules {
  enum Verdict: Equatable {
    /// Every address is accepted and exempt from the flood guard.
    case allowed
    /// No `allow` line covers the range.
    case unlisted
    case denied(by: ServerConfiguration.Line)
  }

  static let file: String = "conf/packet_athena.conf"

  let configuration: ServerConfiguration

  init(of root: String) throws(Fault) {
    configuration = try ServerConfiguration(AccessRules.file, of: root, dialect: .plain)
  }

  var isEnabled: Bool { configuration.isOn("enable_ip_rules", byDefault: true) }

  /// rAthena ignores an order that it does not know.
  private var order: AddressRules.Order {
    let orders: [String: AddressRules.Order] = [
      "deny,allow": .denyAllow, "allow,deny": .allowDeny, "mutual-failure": .mutualFailure,
    ]
    return configuration.all("order").compactMap { orders[$0.value.lowercased()] }.last ?? .denyAllow
  }

  /// Without the lines that the mesh has written for its own connections.
  var forDoors: AddressRules {
    func ranges(_ key: String) -> [AddressRules.Range] {
      configuration.all(key).filter { !$0.isManaged }.compactMap { IPv4Range(rule: $0.value) }
        .map { AddressRules.Range(address: $0.address, mask: $0.mask) }
    }
    var rules = AddressRules()
    rules.order = isEnabled ? order : .disabled
    (rules.allowed, rules.denied) = (ranges("allow"), ranges("deny"))
    if configuration.isOn("make_hm_silent", byDefault: true) { rules.monitors = ranges("health") }
    return rules
  }

  func verdict(for sources: IPv4Range) -> Verdict {
    guard isEnabled else { return .allowed }
    let isAllowed = configuration.all("allow").contains { IPv4Range(rule: $0.value)?.covers(sources) ?? false }
    if isAllowed, order == .allowDeny { return .allowed }
    if let line = configuration.all("deny").first(where: { IPv4Range(rule: $0.value)?.overlaps(sources) ?? false }) {
      return .denied(by: line)
    }
    return isAllowed ? .allowed : .unlisted
  }
}
