import GameFiles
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
  ///   - template: `nil` for an ordinary start.
  init(
    _ program: String, number: Int, of mesh: Mesh, link: MapServerLink, environment: [String], template: BenchTemplate?
  ) throws {
    let (machine, name) = (mesh.rathena.machine, "bench-\(number)")
    // The machines have the low addresses of the subnet.
    let ip = (machine.address.split(separator: ".").dropLast() + ["\(100 + number)"]).joined(separator: ".")
    try Command.demand(
      machine.command(["ip", "address", "add", ip + "/32", "dev", "lo"], in: machine.folder), folder: machine.folder)
    self.link = link
    address = LinkAddress(ipv4: UInt32(bigEndian: inet_addr(ip)), port: Rathena.mapPort)
    let start = BenchStart(name, of: mesh)
    let report: String = start.folder + "/process"
    let launcher: LabProcess = try start.run(
      program, settings: "bind_ip: \(ip)\nmap_ip: \(ip)\nchar_port: \(link.port)", environment: environment,
      options: template.map { ["--from", $0.socket, "--report", report] } ?? [])
    guard template != nil else {
      process = launcher
      return
    }
    // The template has loaded, so the launcher ends at once.
    guard launcher.waitForEnding(within: GameLoop.patience) == .exited(0), let fork = pid_t(Files.text(report)) else {
      throw LabError("\(name) was not forked: \(launcher.logTail(lines: 8))")
    }
    process = LabProcess(name: name, adopting: fork, logPath: launcher.logPath)
  }

  func requireRunning() throws {
    guard process.isRunning else { throw LabError("\(process.name) has ended: \(process.logTail(lines: 8))") }
  }
}

/// The process from which the bench forks its map-servers.
struct BenchTemplate {
  let socket: String
  private let process: LabProcess

  /// Returns when it has loaded.
  init(_ program: String, in game: Game, environment: [String]) throws {
    let start = BenchStart(".template", of: game.mesh)
    socket = start.folder + "/socket"
    let process: LabProcess = try start.run(
      program, settings: "map_port: 0", environment: environment + ["\(TemplatePlace.variable)=/dev/null"],
      options: ["--listen", socket])
    self.process = process
    try game.loop.wait(for: "the template to load", upTo: Mesh.loadingLimit) {
      guard process.isRunning else { throw LabError("the template has ended: \(process.logTail(lines: 8))") }
      return process.logTail(lines: 2).contains(TemplatePlace.readyLine)
    }
  }
}

private struct BenchStart {
  /// Where a node keeps it, so that `Game` finds its errors.
  let folder: String
  private let name: String
  private let mesh: Mesh

  init(_ name: String, of mesh: Mesh) {
    (self.name, self.mesh, folder) = (name, mesh, String(mesh.home.console(of: name).dropLast("/output".count)))
  }

  /// - Parameter options: of `mesh-sandbox`.
  func run(_ program: String, settings: String, environment: [String], options: [String]) throws -> LabProcess {
    try Files.makeFolder(folder)
    try Files.replace(folder + "/start.txt", with: EntryScript.npc)
    try Files.replace(
      folder + "/map.conf", with: "import: conf/map_athena.conf\n\(settings)\nnpc: \(folder)/start.txt\n")
    let launcher: [String] = [mesh.home.directory + "/bin/mesh-sandbox", "--unconfined"] + options + ["--"]
    let words: [String] =
      environment + ["\(ExtensionState.variable)=\(ExtensionState.version)"] + launcher
      + ["./" + program, "--map-config", folder + "/map.conf", "--inter-config", "conf/inter_athena.conf"]
    return try LabProcess(
      name: name, executable: "/usr/bin/env",
      arguments: mesh.rathena.machine.command(words, in: mesh.rathena.tree.root),
      logPath: folder + "/output")
  }
}
