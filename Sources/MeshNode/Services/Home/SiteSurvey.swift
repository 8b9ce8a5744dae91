import Configuration
import HostSetup
import NodeCore
import NodeRuntime
import RathenaProtocol
import Wire

/// Measures this host's `DoorSite`, and again from time to time because DHCP may change it.
struct SiteSurvey {
  private static let period: UInt64 = Nanoseconds.seconds(10)

  private var latest: (site: DoorSite, at: UInt64)?

  mutating func site(_ network: Settings.Network, at monotonic: UInt64) -> DoorSite {
    if let latest, monotonic &- latest.at < SiteSurvey.period { return latest.site }
    let listening = Endpoint(address: network.listenAddress, port: 0).flatMap { $0.reach == .unusable ? nil : [$0] }
    let site = DoorSite(
      publicPort: network.doorPort == 0 ? nil : UInt16(network.doorPort),
      local: (listening ?? HostAddresses.all()).filter { $0.reach != .loopback }
        .compactMap { LinkAddress($0.withPort(network.ports.first &+ 1)) },
      gateways: RouteTable.gateways(in: ProcFile.text("/proc/net/route") ?? ""))
    latest = (site, monotonic)
    return site
  }
}
