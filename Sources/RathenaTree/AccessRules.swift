import Control

/// The `allow`, `deny` and `order` settings of `conf/packet_athena.conf`, applied to a range of source addresses.
struct AccessRules {
  enum Verdict: Equatable {
    /// Every address is accepted and exempt from the flood guard.
    case allowed
    /// No `allow` line covers the range.
    case unlisted
    case denied(by: ServerConfiguration.Line)
  }

  let configuration: ServerConfiguration

  init(of root: String) throws(Fault) {
    configuration = try ServerConfiguration("conf/packet_athena.conf", of: root, dialect: .plain)
  }

  var isEnabled: Bool { configuration.isOn("enable_ip_rules", byDefault: true) }

  func verdict(for sources: IPv4Range) -> Verdict {
    guard isEnabled else { return .allowed }
    let isAllowed = configuration.all("allow").contains { IPv4Range(rule: $0.value)?.covers(sources) ?? false }
    // rAthena ignores an order that it does not know.
    let order = configuration.all("order").map { $0.value.lowercased() }.last {
      ["deny,allow", "allow,deny", "mutual-failure"].contains($0)
    }
    if isAllowed, order == "allow,deny" { return .allowed }
    if let line = configuration.all("deny").first(where: { IPv4Range(rule: $0.value)?.overlaps(sources) ?? false }) {
      return .denied(by: line)
    }
    return isAllowed ? .allowed : .unlisted
  }
}
