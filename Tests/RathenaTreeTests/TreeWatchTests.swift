import Configuration
import Control
import Foundation
import RathenaProtocol
import RathenaTree
import Testing

@Suite struct TreeWatchTests {
  private func prepare(_ tree: SampleTree, charServer: String) throws -> Settings {
    var (wishes, settings) = (ImportPlan.Wishes(), Settings())
    settings.bridge.passwordFile = tree.root + "/password"
    try tree.write("password", "secret\n")
    chmod(settings.bridge.passwordFile, 0o600)
    (wishes.bridge, wishes.charServerAddress, wishes.charAddress) = ("127.0.0.1", charServer, "198.51.100.4")
    wishes.password = ("secret", settings.bridge.passwordFile)
    try tree.write("conf/login_athena.conf", "login_server_ip: 127.0.0.1\nlogin_server_port: 1\n")
    try ImportPlan(wishes, root: tree.root).write()
    try SubnetEdit(of: tree.root, charServer: charServer).write()
    (settings.bridge.isEnabled, settings.bridge.charDoor) = (true, .everywhere(port: 6_121))
    settings.bridge.charServer.host = charServer
    return settings
  }

  @Test(arguments: [("127.0.0.1", ["subnet"]), ("127.0.0.2", [])] as [(String, [String])])
  func theStockSubnetLineFailsOnlyIfItLeadsToTheCharServer(charServer: String, failures: [String]) throws {
    let tree = try SampleTree()
    let stock = try tree.text("conf/subnet_athena.conf")
    let watch = TreeWatch(of: tree.root, try prepare(tree, charServer: charServer)).refreshed()
    #expect(watch.failures.isEmpty && watch.subnets.map(\.mapAddress) == (failures.isEmpty ? [0x7f00_0001] : []))
    try change("conf/subnet_athena.conf", to: stock, in: tree)
    #expect(watch.refreshed().failures.map(\.name) == failures)
  }

  @Test func lostImportsAreNoticed() throws {
    let tree = try SampleTree()
    let watch = TreeWatch(of: tree.root, try prepare(tree, charServer: "127.0.0.2")).refreshed()
    try tree.remove("conf/import/char_conf.txt")
    #expect(Set(watch.refreshed().failures.map(\.name)) == ["address", "bridge", "password", "subnet"])
  }

  @Test(arguments: [
    ("subnet: 255.255.0.0:10.8.0.1:10.8.0.2", 1), ("Subnet:255.255.0.0:10.8.0.1:10.8.0.2 // VPN\r", 1),
    ("subnet: 255.255.0.0:10.8.0.1:10.9.0.2", 0), ("//subnet: 255.255.0.0:10.8.0.1:10.8.0.2", 0),
  ])
  func subnetLinesAreReadAsRathenaReadsThem(line: String, count: Int) throws {
    let tree = try SampleTree()
    try tree.write("conf/subnet_athena.conf", line + "\n")
    let subnets = TreeWatch(of: tree.root, Settings()).refreshed().subnets
    #expect(subnets.map(\.mapAddress) == Array(repeating: 0x0a08_0002, count: count))
  }

  /// The file system's clock may not have ticked since the last write.
  private func change(_ file: String, to text: String, in tree: SampleTree) throws {
    try tree.write(file, text)
    try FileManager.default.setAttributes([.modificationDate: Date() + 5], ofItemAtPath: "\(tree.root)/\(file)")
  }
}
