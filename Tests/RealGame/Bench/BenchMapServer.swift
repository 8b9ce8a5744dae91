import Glibc
import MeshLab
import RathenaMapHost
import RathenaProtocol

/// One map-server process of the bench, with the extension.
final class BenchMapServer {
  let link: MapServerLink
  /// Each process has an address of its own, because the char-server can be told a new address but no new port.
  let address: LinkAddress
  let process: LabProcess

  /// - Parameters:
  ///   - program: a file in the tree.
  ///   - number: counts the processes from 1.
  ///   - environment: `NAME=value`.
  init(_ program: String, number: Int, of mesh: Mesh, link: MapServerLink, environment: [String]) throws {
    let (machine, name) = (mesh.rathena.machine, "bench-\(number)")
    // The machines have the low addresses of the subnet.
    let ip = (machine.address.split(separator: ".").dropLast() + ["\(100 + number)"]).joined(separator: ".")
    try Command.demand(
      machine.command(["ip", "address", "add", ip + "/32", "dev", "lo"], in: machine.folder), folder: machine.folder)
    // Where a node keeps it, so that `Game` finds its errors.
    let console = mesh.home.console(of: name)
    let folder = String(console.dropLast("/output".count))
    try Files.makeFolder(folder)
    try Files.replace(folder + "/start.txt", with: EntryScript.npc)
    try Files.replace(
      folder + "/map.conf",
      with: """
        import: conf/map_athena.conf
        bind_ip: \(ip)
        map_ip: \(ip)
        char_port: \(link.port)
        npc: \(folder)/start.txt

        """)
    let words =
      environment + [
        "\(ExtensionState.variable)=\(ExtensionState.version)", "./" + program, "--map-config", folder + "/map.conf",
      ]
    self.link = link
    address = LinkAddress(ipv4: UInt32(bigEndian: inet_addr(ip)), port: Rathena.mapPort)
    process = try LabProcess(
      name: name, executable: "/usr/bin/env", arguments: machine.command(words, in: mesh.rathena.tree.root),
      logPath: console)
  }

  func requireRunning() throws {
    guard process.isRunning else { throw LabError("\(process.name) has ended: \(process.logTail(lines: 8))") }
  }
}
