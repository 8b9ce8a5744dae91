import Configuration
import Control
import RathenaProtocol
import RathenaTree
import Wire

/// Reads the `HomeSettings` of this machine. It blocks.
struct HomeReader: Sendable {
  private let own: HostID
  private let zoneName: String
  /// A takeover must not change the game's clock.
  private let keepsZone: Bool
  private let root: String
  private let proxy: HostAndPort?

  init(own: HostID, _ settings: Settings) {
    let configured = settings.bridge.timeZone
    zoneName = configured.isEmpty ? TimeZoneLookup.name(forVariable: Environment.variables["TZ"]) : configured
    (self.own, root, proxy) = (own, settings.servedTree, settings.bridge.proxy)
    keepsZone = settings.home.isEnabled && configured.isEmpty
  }

  /// A part that cannot be read keeps its earlier value, and adds a problem.
  ///
  /// - Parameter resolvesNames: false keeps a proxy's earlier address instead of waiting for DNS.
  func read(after earlier: HomeSettings?, resolvesNames: Bool) -> (settings: HomeSettings, problems: [String]) {
    var (settings, problems) = (earlier ?? HomeSettings(origin: own, timeZone: .utc), [String]())
    settings.origin = own
    if let zone = (keepsZone ? earlier?.timeZone : nil) ?? TimeZoneLookup.zone(named: zoneName) {
      settings.timeZone = zone
    } else {
      problems.append(
        "the time zone `\(zoneName.printable(limit: 80))` is unknown here, so map-servers keep "
          + "\(settings.timeZone.shown); install tzdata or set bridge.time_zone")
    }
    do throws(Fault) {
      let rules = root.isEmpty ? AddressRules() : try PlayerRoute.rules(of: root)
      if rules.isWithinLimit {
        settings.rules = rules
      } else {
        problems.append("rAthena has more than \(AddressRules.limit) allow or deny lines, so doors keep their IP rules")
      }
    } catch {
      problems.append("doors keep their IP rules: \(error.sentence)")
    }
    // Unreadable settings keep map-servers from starting, which has its own warning.
    if !root.isEmpty, let map = try? ServerConfiguration("conf/map_athena.conf", of: root) {
      settings.consoleLog = UInt8(truncatingIfNeeded: map["console_msg_log"]?.integer ?? 0)
    }
    guard let proxy else {
      settings.proxy = nil
      return (settings, problems)
    }
    if resolvesNames, Reachability.isLoopbackName(proxy.host) {
      problems.append("bridge.proxy: \(proxy.host) means loopback on this machine; give the proxy's IPv4 address")
    } else if let address = IPv4Range.number(proxy.host) ?? (resolvesNames ? Reachability.address(of: proxy.host) : nil)
    {
      settings.proxy = LinkAddress(ipv4: address, port: proxy.port)
    } else if resolvesNames {
      problems.append("bridge.proxy: \(proxy.host) has no IPv4 address")
    }
    return (settings, problems)
  }
}

extension GameTimeZone {
  var shown: String { rule.isEmpty ? "a zone without a rule" : rule }
}
