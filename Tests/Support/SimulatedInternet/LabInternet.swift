import Glibc
package import MeshLab

/// Sites with public addresses, each in network namespaces of its own, with equal delay and loss between any two.
/// Nothing leaves this machine.
package final class LabInternet {
  private let backbone: LabBackbone
  private let folder: String
  private var sites: [LabSite] = []

  package static func isPossible(folder: String) -> Bool {
    access("/dev/net/tun", R_OK | W_OK) == 0 && LabNamespace.isPossible(folder: folder)
  }

  /// - Parameter roundTrip: in seconds.
  package init(roundTrip: Double, loss: Double, folder: String) throws(LabError) {
    backbone = try LabBackbone(delay: roundTrip / 2, loss: loss)
    self.folder = folder
  }

  /// - Parameter share: of the packets, 0 to 1.
  package func setLoss(_ share: Double) { backbone.setLoss(share) }

  /// A machine or a router. Addresses come from the range for benchmarks (RFC 2544), one /24 for each site.
  package func addSite() throws(LabError) -> LabSite {
    let site = try LabSite("mesh-site\(sites.count)-\(getpid())", "198.18.\(sites.count).1", backbone, folder: folder)
    sites.append(site)
    return site
  }
}

/// One line to a `LabInternet`.
package final class LabSite {
  package let namespace: LabNamespace
  package private(set) var address: String
  private let backbone: LabBackbone
  private let line: Int
  private let folder: String
  private var machines: [LabNamespace] = []

  fileprivate init(_ name: String, _ address: String, _ backbone: LabBackbone, folder: String) throws(LabError) {
    namespace = try LabNamespace(name, folder: folder)
    (self.address, self.backbone, self.folder) = (address, backbone, folder)
    let visit = try LabVisit(namespace)
    defer { visit.end() }
    line = try backbone.addLine(device: "wan")
    try run("ip address add \(address)/32 dev wan", "ip link set wan up", "ip route add default dev wan", in: namespace)
    reconnect()
  }

  /// Packets vanish without an answer, as when a cable is pulled or the power fails.
  package func cut() { backbone.route(nil, to: line) }
  package func reconnect() { backbone.route(address, to: line) }

  /// As a provider does to a home connection.
  package func changeAddress() throws(LabError) {
    address += "1"
    try run("ip address flush dev wan", "ip address add \(address)/32 dev wan", in: namespace)
    try run("ip route replace default dev wan", in: namespace)
    reconnect()
  }

  /// Adds a machine behind this site's NAT. The first gets 192.168.1.2, the next 192.168.1.3.
  /// - Parameter isSymmetric: the NAT shows each peer another port, as carriers' do.
  package func addMachine(isSymmetric: Bool = false) throws(LabError) -> (namespace: LabNamespace, address: String) {
    if machines.isEmpty { try becomeRouter(isSymmetric: isSymmetric) }
    let (port, local) = ("port\(machines.count)", "192.168.1.\(machines.count + 2)")
    let machine = try LabNamespace("\(namespace.name)-\(machines.count)", folder: folder)
    machines.append(machine)
    try run(
      "ip link add \(port) type veth peer name cable netns \(machine.name)", "ip link set \(port) master lan up",
      in: namespace)
    try run(
      "ip address add \(local)/24 dev cable", "ip link set cable up", "ip route add default via 192.168.1.1",
      in: machine)
    return (machine, local)
  }

  /// For UDP and TCP, and also from the LAN.
  package func forward(_ ports: ClosedRange<UInt16>, to local: String) throws(LabError) {
    try run(
      "nft add rule ip nat in ip daddr 198.18.0.0/15 fib daddr type local meta l4proto {tcp,udp} "
        + "th dport \(ports.lowerBound)-\(ports.upperBound) dnat to \(local)", in: namespace)
  }

  private func becomeRouter(isSymmetric: Bool) throws(LabError) {
    try namespace.set("ipv4/ip_forward")
    try run(
      "ip link add lan type bridge", "ip address add 192.168.1.1/24 dev lan", "ip link set lan up",
      "nft add table ip nat", LabSite.chain("in", "prerouting"), LabSite.chain("out", "postrouting"),
      "nft add rule ip nat out oifname wan masquerade" + (isSymmetric ? " fully-random" : ""),
      "nft add rule ip nat out ip saddr 192.168.1.0/24 ct status dnat masquerade", in: namespace)
    try namespace.filter("iifname wan drop", keepingRules: true)
  }

  private static func chain(_ name: String, _ hook: String) -> String {
    "nft add chain ip nat \(name) { type nat hook \(hook) priority 0 ; }"
  }

  private func run(_ commands: String..., in machine: LabNamespace) throws(LabError) {
    for command in commands {
      try LabCommand.demand(machine.prefix + command.split(separator: " ").map(String.init), folder: folder)
    }
  }
}

extension LabNamespace {
  /// Turns on a switch below `/proc/sys/net`.
  fileprivate func set(_ name: String) throws(LabError) {
    let visit = try LabVisit(self)
    defer { visit.end() }
    try LabFiles.write("1\n", to: "/proc/sys/net/" + name)
  }
}
