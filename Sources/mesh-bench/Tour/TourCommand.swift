import ArgumentParser
import MeshLab
import WorldData

struct TourCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "tour",
    abstract: "Take a client to every map of a real rAthena, on a mesh and on a single map-server, and compare.",
    discussion: """
      Needs a tree in which `make server` has run (clients of 20211103 or later), MariaDB and about 6 GB of memory. \
      The servers run in copies of the tree. Exits with 1 after a disconnect or any difference.
      """)

  @Option(help: "The folder with mesh-node and mesh-ctl.") var binaries: String
  @Option(help: "rAthena's root.") var tree: String
  @Option(help: "How maps are grouped, as for `mesh-ctl world build`.") var shards: String = "auto 12"
  @Flag(help: "Keep the folders with logs and data.") var keep: Bool = false

  func run() throws {
    var options = Lab.Options(binaries: binaries)
    options.plays = true
    options.rathena = tree
    options.rathenaShards = shards
    options.keepsStandbys = false
    options.keepsFolder = keep
    BenchInterrupt.watch()
    let lab = try LabRun(nodes: 3, options: options, say: BenchNote.say).start().lab
    defer { lab.stop() }
    let route = try TourRoute(world: lab.publishedWorld(), tree: tree)
    BenchNote.say("visiting \(route.stops.count) maps on a single map-server ...")
    let reference = try TourReference(route, options: options)
    let rows = try MeshTour(lab, route, reference).run()
    print("| check | cases | different from a single map-server |\n|---|---|---|")
    for row in rows { print("| \(row.title) | \(row.cases) | \(row.differences) |") }
    if rows.contains(where: { $0.differences > 0 }) { throw ExitCode.failure }
  }
}
