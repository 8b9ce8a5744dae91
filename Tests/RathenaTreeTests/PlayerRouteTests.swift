import Configuration
import RathenaProtocol
import RathenaTree
import Testing
import Wire

@Suite("What the mesh takes over from home's rAthena")
struct PlayerRouteTests {
  private func tree(packet: String, map: String = "") throws -> SampleTree {
    let tree = try SampleTree()
    try tree.write("conf/import/packet_conf.txt", packet)
    try tree.write("conf/import/map_conf.txt", map)
    return tree
  }

  private func rules(_ lines: String) throws -> AddressRules {
    let tree = try tree(packet: lines)
    return try withExtendedLifetime(tree) { try PlayerRoute.rules(of: tree.root) }
  }

  @Test(
    arguments: [
      ("203.0.113.9", .max), ("203.0.113.9 // proxy", .max), ("203.0.113.9/", .max), ("203. 0.113.009", .max),
      ("203.0.113.9/24", 0xffff_ff00), ("203.0.113.9/24.1", 0xffff_ff00), ("203.0.113.9/255.0.255.0", 0xff00_ff00),
      ("203.0.113.9/0", 0), ("203.0.113.9/33", nil), ("203.0.113.9/255.255", nil), ("203.0.113", nil),
      ("203.0.113.256", nil), ("proxy.example.org", nil), ("ALL", nil), ("all ", nil),
    ] as [(String, UInt32?)])
  func readsEveryFormOfRathena(text: String, mask: UInt32?) throws {
    let expected = mask.map { [AddressRules.Range(address: 0xcb00_7109, mask: $0)] } ?? []
    let rules = try rules("allow: \(text)\r\nDeny: \(text)\n")
    #expect(rules.allowed == expected && rules.denied == expected)
  }

  @Test func readsOrderSwitchAndMonitors() throws {
    #expect(try rules("order: Mutual-Failure\norder: other\n").order == .mutualFailure)
    #expect(try rules("order: allow,deny\nenable_ip_rules: no\n").order == .disabled)
    #expect(try rules("deny: all\n").denied == [AddressRules.Range(address: 0, mask: 0)])
    #expect(try rules("health: 203.0.113.0/24\n").monitors.count == 1)
    #expect(try rules("health: 203.0.113.0/24\nmake_hm_silent: no\n").monitors == [])
  }

  @Test func theMeshsOwnLinesDoNotCount() throws {
    let tree = try tree(packet: "allow: 203.0.113.9\n")
    var wishes = ImportPlan.Wishes()
    wishes.bridge = "192.168.1.9"
    try ImportPlan(wishes, root: tree.root).write()
    #expect(try tree.text("conf/import/packet_conf.txt").contains("allow: 192.168.1.9"))
    #expect(try PlayerRoute.rules(of: tree.root).allowed == [AddressRules.Range(address: 0xcb00_7109, mask: .max)])
  }

  @Test(
    arguments: [
      ("allow: 203.0.113.0/24", "198.51.100.4", true), ("allow: all", "198.51.100.4", false),
      ("", "198.51.100.4", false), ("allow: 203.0.113.9", "203.0.113.9", false), ("allow: 203.0.113.9", nil, false),
      ("order: allow,deny\nallow: 10.0.0.1\ndeny: all", nil, true),
    ] as [(String, String?, Bool)])
  func tellsAProxyFromARouter(packet: String, home: String?, isProxy: Bool) throws {
    let tree = try tree(packet: packet, map: "map_ip: 203.0.113.9\nmap_port: 5200\n")
    let route = try withExtendedLifetime(tree) { try PlayerRoute(of: tree.root) }
    #expect(route.listener.text == "0.0.0.0:5200")
    #expect(route.proxy(home: home)?.text == (isProxy ? "203.0.113.9:5200" : nil))
  }

  @Test func findsTimeZonesAsTheCLibraryDoes() throws {
    let tree = try SampleTree()
    let block = "TZif2" + String(repeating: "\0", count: 34) + "\u{1}\0\0\0\u{4}\0\0\u{e}\u{10}\0\0CET\0"
    try tree.write("zones/Europe/Town", block + block + "\nCET-1\n")
    func rule(_ name: String) -> String? { TimeZoneLookup.zone(named: name, database: tree.root + "/zones")?.rule }
    #expect(["Europe/Town", ":Europe/Town", tree.root + "/zones/Europe/Town"].allSatisfy { rule($0) == "CET-1" })
    #expect(rule("PHT-8") == "PHT-8" && rule("Europe/Other") == nil && rule("Europe") == nil)
    #expect([nil, "", "PHT-8"].map(TimeZoneLookup.name) == ["/etc/localtime", "UTC0", "PHT-8"])
  }
}
