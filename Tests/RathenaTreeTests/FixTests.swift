import Configuration
import Control
import Foundation
import RathenaTree
import Testing

@Suite("Findings that must not be ok, and fixes that must fix")
struct FixTests {
  private let tree: SampleTree

  init() throws { tree = try SampleTree() }

  private func status(_ name: TreeCheckName, _ settings: Settings = Settings()) -> Finding.Status? {
    TreeCheck(root: tree.root, machine: .home, bridge: nil, settings: settings).findings([name]).first?.status
  }

  @discardableResult
  private func write(removes: Bool = false) throws -> Bool {
    var wishes = ImportPlan.Wishes()
    (wishes.bridge, wishes.charAddress, wishes.removes) = ("127.0.0.1", "198.51.100.4", removes)
    let plan = try ImportPlan(wishes, root: tree.root)
    try plan.write()
    return !plan.files.isEmpty
  }

  @Test(arguments: ["localhost", "0.0.0.0", "224.0.0.1", "198.51.100.4:6121", "198.51.100.4 // public", "2001:db8::1"])
  func anUnusableAddressFails(address: String) throws {
    try tree.write("conf/import/char_conf.txt", "bind_ip: 127.0.0.1\nchar_ip: \(address)\n")
    #expect(status(.address) == .fail)
    #expect(ImportPlan.isCharAddress(address) == (address == "localhost"))
    try write()
    #expect(status(.address) == .ok)
  }

  @Test func anotherUserDoesNotExcuseTheDefaultPassword() throws {
    try tree.write("conf/import/char_conf.txt", "userid: mine\n")
    #expect(status(.password) == .warn)
  }

  @Test func theBridgeMustCallTheCharServerAndLeaveItsPortAlone() throws {
    try tree.write("secret", "p2\n")
    chmod(tree.root + "/secret", 0o600)
    chmod(tree.root, 0o700)
    try tree.write("conf/import/char_conf.txt", "passwd: p2\nbind_ip: 127.0.0.1\n")
    var settings = Settings()
    (settings.bridge.isEnabled, settings.bridge.passwordFile) = (true, tree.root + "/secret")
    for (door, expected) in [("0.0.0.0", Finding.Status.ok), ("127.0.0.1", .fail), ("127.0.0.2", .ok)] {
      settings.bridge.charDoor = HostAndPort(host: door, port: 6_121)
      #expect(status(.bridge, settings) == expected, "\(door)")
    }
    try tree.write("conf/import/char_conf.txt", "passwd: p2\nbind_ip: 127.0.0.3\n")
    #expect(status(.bridge, settings) == .fail)
  }

  @Test func settingsTakeEffectWithoutTheImportLine() throws {
    let main = "//import: conf/import/packet_conf.txt\n"
    try tree.write("conf/packet_athena.conf", main)
    try tree.write("conf/import/packet_conf.txt", "deny: all\n")
    try write()
    #expect(status(.sockets) == .ok, "the operator's disabled line stays disabled")
    #expect(try !write())
    try write(removes: true)
    #expect(try tree.text("conf/packet_athena.conf") == main && status(.sockets) == .fail)
  }

  @Test(arguments: ["conf/import/char_conf.txt", "conf/char_athena.conf"])
  func laterLinesAreOverridden(file: String) throws {
    try write()
    for _ in 0..<2 {
      try tree.write(file, tree.text(file) + "\nbind_ip: 0.0.0.0\n")
      #expect(status(.address) == .fail)
      #expect(try write() && status(.address) == .ok)
      #expect(try !write())
    }
    try write(removes: true)
    #expect(try CharServerSettings(of: tree.root).publicAddress == nil)
  }

  @Test func anUnreadableFileThatNeedsNoChangeIsNoObstacle() throws {
    try Data([0xff, 0xfe, 0x61, 0]).write(to: URL(filePath: tree.root + "/conf/import/map_conf.txt"))
    #expect(try write() && status(.syntax) == .warn)
  }
}
