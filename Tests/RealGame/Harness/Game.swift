import MeshLab
import RathenaProtocol
import RathenaTree
import SeededDraws
import WorldData

/// What every test gets: a mesh, a single map-server of the same tree, and players on both.
final class Game {
  let options: RunOptions
  /// Serves the clients of the main thread.
  let loop: GameLoop = GameLoop(notesWaits: true)
  let network: GameNetwork
  let mesh: Mesh
  /// Players on the mesh.
  let meshed: Stage
  let coverage: CoverageRecorder
  let verdicts: VerdictWatch
  /// Of the suite that is playing.
  var report: Report
  /// The environment in which `mesh-ctl` draws the same keys and salts in each run with this seed.
  let draws: [String]
  private let plan: GamePlan
  private let complaints: Complaints
  /// `nil` if the plan has no single map-server.
  private let reference: Stage?

  /// Installs the servers, but starts none.
  init(_ plan: GamePlan, options: RunOptions, report: Report, folder: String) throws {
    (self.plan, self.options, self.report) = (plan, options, report)
    let seeded: [String] = try SeededDraws.environment(seed: "\(options.seed)", in: folder)
    draws = seeded + (plan.blindsAnalysis ? ["MESH_BLIND_ANALYSIS=1"] : [])
    let profile = try options.measureTree()
    network = try GameNetwork(plan.network, folder: folder)
    func install(on machine: Machine, sources: GameTree.Sources, loop: GameLoop) throws -> Rathena {
      let tree = try GameTree(copying: options.tree, sources: sources, to: machine.folder + "/rathena")
      try plan.apply(to: tree, isRenewal: profile.isRenewal)
      return try Rathena(tree, on: machine, user: plan.databaseUser, loop: loop)
    }
    let ports = [Rathena.loginPort, Rathena.charPort, Rathena.mapPort].map { $0...$0 } + [7_000...7_002]
    func cache() throws -> BuildCache {
      if let mod = plan.mod { return try BuildCache.with(mod, options) }
      return try plan.startsReleased ? BuildCache.ofPreviousRelease(options) : BuildCache(options)
    }
    let sources: GameTree.Sources = plan.buildsExtension ? .copied : .built(try cache())
    let home = try install(on: network.addMachine("home", forwarding: ports), sources: sources, loop: loop)
    let plain = plan.hasSingle ? try install(on: network.addMachine("single"), sources: .none, loop: loop) : nil
    let release: String = try plan.startsReleased ? options.previousRelease() : options.release
    mesh = try Mesh(home, plan: plan, release: release, draws: draws, loop: loop)
    verdicts = VerdictWatch(mesh)
    complaints = Complaints(of: mesh, beside: plain, absent: KnownLine.absent(from: options.tree))
    meshed = Stage(home, mesh: mesh, packets: profile.toClient, loop: loop)
    reference = plain.map { [loop] in Stage($0, mesh: nil, packets: profile.toClient, loop: loop) }
    coverage = try CoverageRecorder(
      mesh, sentPackets: meshed.sentPackets, clientDate: profile.clientDate, folder: folder)
  }

  var hasSingle: Bool { reference != nil }

  /// Players on the single map-server, which is never disturbed.
  var single: Stage {
    guard let reference else { preconditionFailure("this suite's plan has no single map-server") }
    return reference
  }

  /// The single map-server's side comes first.
  var stages: [Stage] { [single, meshed] }

  func start() throws {
    if !hasSingle {
      try learnOrdinaryErrors()
    } else if plan.startsSingle {
      try single.rathena.start()
    }
    guard plan.hasMesh else { return }
    if plan.startsPlain { try mesh.rathena.start() } else { try startMesh() }
  }

  /// A small world has errors of its own. Home's tree runs once without the extension, to show which these are.
  private func learnOrdinaryErrors() throws {
    let (rathena, folder) = (mesh.rathena, mesh.home.machine.folder)
    let (program, kept) = (rathena.tree.root + "/map-server", folder + "/map-server")
    try Command.demand(["mv", program, kept], folder: folder)
    try Command.demand(["cp", options.tree + "/map-server", program], folder: folder)
    try rathena.start()
    try meshed.newPlayer(.poor(at: .prontera)).ask("zeny")
    complaints.learn(from: rathena)
    meshed.dismissAll()
    // A stock map-server can hang if the signal interrupts a save.
    try loop.wait(for: "the logout") { try rathena.query("SELECT 1 FROM `char` WHERE online").isEmpty }
    for server in Rathena.Server.allCases.reversed() { try rathena.stop(server) }
    // The links that these stops have closed must not excuse one that the mesh loses.
    complaints.skipOutput(of: rathena)
    try Command.demand(["mv", kept, program], folder: folder)
  }

  /// The quickstart's commands.
  func startMesh() throws {
    Report.note("`setup` begins")
    try mesh.rathena.machine.limitMemory(to: plan.memoryLimit)
    try mesh.setUp()
    Report.note("home runs on the mesh")
    for trustClass in plan.hosts {
      let machine: Machine = try network.addMachine("host\(mesh.hosts.count + 1)")
      try machine.limitMemory(to: plan.memoryLimit)
      try mesh.join(machine, trustClass: trustClass)
    }
    Report.note("\(plan.hosts.count) hosts have joined")
    try mesh.settle()
    loop.repeating(every: 0.5) { [verdicts] in
      verdicts.look()
      return true
    }
  }

  /// Installs another tree at home, which uses the first one's login-server. The caller sets its mesh up.
  func installSecondGame(named name: String) throws -> (Mesh, Stage) {
    let (profile, root) = (try options.measureTree(), "\(mesh.rathena.tree.root)-\(name)")
    let tree = try GameTree(copying: options.tree, sources: .built(BuildCache(options)), to: root)
    try plan.apply(to: tree, isRenewal: profile.isRenewal)
    let rathena = try Rathena(tree, database: name, beside: mesh.rathena)
    let second = try Mesh(rathena, plan: plan, release: options.release, draws: draws, game: name, loop: loop)
    complaints.watch(second)
    return (second, Stage(rathena, mesh: second, packets: profile.toClient, loop: loop))
  }

  /// Runs `body` with the players on a machine of their own, as far away as the hosts are from each other.
  func playFromAfar(_ body: () throws -> Void) throws {
    for stage in stages { stage.sourceAddress = 0 }
    try network.addMachine("players").visit(body)
  }

  /// After the suite's last test.
  func finish() { record("end", problems: []) }

  // MARK: Tests

  /// Whether the command line selects this test, or one whose name starts like this.
  func wants(_ name: String) -> Bool { options.wants("\(report.suite)/\(name)") }

  /// Runs `body` if the test is wanted. An error fails the test, and later tests still run.
  func test(
    _ name: String, expecting expected: [KnownLine] = [], tolerating tolerated: [KnownLine] = [],
    _ body: () throws -> Void
  ) {
    guard wants(name) else { return }
    do {
      try body()
      record(name, problems: [], expecting: expected, tolerating: tolerated)
    } catch let error as Inapplicable {
      skip(name, because: error.reason)
    } catch {
      record(name, problems: ["\(error)"], tolerating: expected + tolerated)
    }
  }

  /// The test also fails for each other error that the mesh's servers have printed since the last test, and the single
  /// server never.
  func record(
    _ name: String, problems: [String], expecting expected: [KnownLine] = [], tolerating tolerated: [KnownLine] = []
  ) {
    report.record(name, problems: problems + sideEffects(expecting: expected, tolerating: tolerated))
  }

  /// For a test that this tree cannot play on a single map-server either. The mesh must have done no harm meanwhile.
  func skip(_ name: String, because cause: String) {
    let problems = sideEffects(expecting: [], tolerating: [])
    guard problems.isEmpty else { return report.record(name, problems: [cause] + problems) }
    report.skip(name, because: cause, rejectedScripts: (reference ?? meshed).rathena.rejectedScripts())
  }

  func awaitLine(_ line: KnownLine) throws { try awaitLines([line]) }

  private func awaitLines(_ lines: [KnownLine], upTo seconds: Double? = nil) throws {
    try loop.wait(for: "the lines \(lines.map(\.pattern))", upTo: seconds, every: 0.2) { complaints.contain(lines) }
  }

  /// The errors that the mesh has printed since the last test, and the single map-server has not printed so far.
  var meshErrors: [String] { complaints.unknownErrors }

  private func sideEffects(expecting expected: [KnownLine], tolerating tolerated: [KnownLine]) -> [String] {
    // A server may notice a disturbance after the players have recovered from it. `take` reports what is still missing.
    try? awaitLines(expected, upTo: 20)
    let found = complaints.take(expecting: expected, tolerating: tolerated)
    do {
      try coverage.note(allowed: found.allowed, printed: found.printed)
      try coverage.harvest()
    } catch {
      return ["coverage was not recorded: \(error)"]
    }
    return verdicts.takeProblems() + found.problems
  }
}

/// A test throws this if the given tree lacks what the test needs.
struct Inapplicable: Error {
  let reason: String
}
