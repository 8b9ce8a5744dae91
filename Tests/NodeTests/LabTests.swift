import Control
import Foundation
import Glibc
import MeshLab
import SeededDraws
import Testing

extension NodeTests.MeshTests {
  /// `mesh-ctl lab run`, with what labs have in the temporary folder in a folder of the test.
  private final class Run {
    let scratch: String
    let log: String
    let process: LabProcess

    init(_ arguments: [String], seed: String = #function) throws {
      scratch = try Lab.scratchFolder()
      log = scratch + "/log"
      mkdir(scratch + "/temporary", 0o700)
      process = try LabProcess(
        name: "lab", executable: "/usr/bin/env",
        arguments: SeededDraws.environment(seed: seed, in: scratch) + ["TMPDIR=\(scratch)/temporary", binaries() + "/mesh-ctl", "lab", "run"] + arguments,
        logPath: log)
    }

    deinit {
      process.kill()
      Lab.removeScratch(scratch)
    }

    /// What its labs have in the temporary folder.
    var folders: [String] { (try? FileManager.default.contentsOfDirectory(atPath: scratch + "/temporary")) ?? ["?"] }

    func says(_ words: String) -> Bool { (try? String(contentsOfFile: log, encoding: .utf8))?.contains(words) == true }
  }

  @Test("scripts get the fields that they were promised, and no others, also of a run that failed")
  func fields() throws {
    func fields(_ reply: LabReply) throws -> Set<String> {
      Set(try #require(try JSONSerialization.jsonObject(with: Data(reply.line())) as? [String: Any]).keys)
    }
    var reply = LabReply(nodes: 5)
    #expect(try fields(reply) == ["ok", "nodes"])
    (reply.convergedS, reply.detectedS, reply.rejoinedS, reply.ownerGapS) = (1, 2, 3, 4)
    (reply.maps, reply.owners, reply.acknowledged, reply.missing, reply.duplicated) = (1, 2, 3, 4, 5)
    let promised: Set = [
      "ok", "nodes", "converged_s", "detected_s", "rejoined_s", "maps", "owners", "owner_gap_s", "acknowledged",
      "missing", "duplicated",
    ]
    #expect(try fields(reply) == promised)
  }

  @Test(
    "SIGTERM ends a lab at any moment and leaves no process and no folder",
    arguments: ["making a mesh", "n1/node.log"])
  func interrupted(at moment: String) async throws {
    try await onOwnThread {
      let run = try Run(["--nodes", "3", "--players", "0"])
      let hasCome = LabClock.wait(upTo: 60, every: 0.01) {
        run.says(moment) || run.folders.contains { access("\(run.scratch)/temporary/\($0)/\(moment)", F_OK) == 0 }
      }
      #expect(hasCome, "\(run.process.logTail())")
      kill(run.process.identifier, SIGTERM)
      #expect(run.process.waitForEnding(within: 5) == .exited(ExitCode.terminated.rawValue))
      #expect(run.folders == [])
      // Map-servers and such die a moment after their node.
      #expect(LabClock.wait(upTo: 2) { LabProcess.running(with: run.scratch) == [] })
    }
  }

  private static func expectNoWarnings(_ arguments: [String], nodes: Int) throws {
    let run = try Run(arguments)
    try #require(LabClock.wait(upTo: 120) { run.says("Ctrl-C stops") }, "\(run.process.logTail())")
    let folder = try #require(run.folders.first(where: { $0.hasPrefix("mesh-lab-") }))
    for node in 1...nodes {
      let socket = "\(run.scratch)/temporary/\(folder)/n\(node)/data/control.sock"
      var status: StatusReply?
      _ = LabClock.wait(upTo: 60, every: 0.5) {
        status = try? ControlClient(socket: socket, timeout: .seconds(5)).ask(StatusRequest())
        return status?.warnings.isEmpty == true
      }
      #expect(status?.warnings.map(\.sentence) == [], "n\(node)")
    }
    #expect(run.process.terminate(within: 10) != nil)
  }

  private static func makeTree(in scratch: String) throws -> String {
    let tree = scratch + "/rathena"
    let installation = try LabProcess(
      name: "install", executable: binaries() + "/mesh-standin",
      arguments: ["install", tree, "--map", "alpha", "--map", "beta"], logPath: scratch + "/log")
    try #require(installation.waitForEnding(within: 60) == .exited(0), "\(installation.logTail())")
    mkdir(tree + "/npc/re", 0o700)
    try LabFiles.write("npc: npc/visits.txt\n", to: tree + "/npc/re/scripts_main.conf")
    try LabFiles.write(
      "-\tscript\tVisits\t-1,{\nOnInit:\n\tquery_sql \"DELETE FROM visits\";\n\tend;\n}\n",
      to: tree + "/npc/visits.txt")
    return tree
  }

  @Test("the default demo warns of nothing")
  func noWarnings() async throws {
    try await onOwnThread { try Self.expectNoWarnings([], nodes: 5) }
  }

  @Test("the demo warns of nothing on a tree with other maps and with SQL")
  func noWarningsOnTree() async throws {
    try await onOwnThread {
      let scratch = try Lab.scratchFolder()
      defer { Lab.removeScratch(scratch) }
      try Self.expectNoWarnings(["--nodes", "3", "--rathena", Self.makeTree(in: scratch)], nodes: 3)
    }
  }

  @Test("the demo has a host to kill when the first host gets every shard", arguments: [true, false])
  func victim(plays: Bool) async throws {
    try await onOwnThread {
      let scratch = try Lab.scratchFolder()
      defer { Lab.removeScratch(scratch) }
      var options = Lab.Options.seeded(binaries: try binaries())
      options.plays = plays
      let world = plays ? .small : LabWorld(.rathena(try Self.makeTree(in: scratch)))
      let run = LabRun(nodes: 3, options: options, world: world, say: { _ in })
      let (lab, _, shards) = try run.start()
      defer { lab.stop() }
      func owners() -> Set<String?> { Set(lab.shards().map(\.owner?.name)) }
      for shard in shards { try lab.pin(shard.name, to: lab.members[0], within: 60) }
      try #require(LabClock.wait(upTo: 120, every: 0.2) { owners() == ["n1"] })
      #expect(try run.provideVictim(in: lab, lab.shards()))
      #expect(owners() == ["n1", "n2"])
      #expect(try !run.provideVictim(in: lab, lab.shards()))
    }
  }

  @Test("a kept network is started again as it was, and not twice at once")
  func kept() async throws {
    try await onOwnThread {
      let scratch = try Lab.scratchFolder()
      defer { Lab.removeScratch(scratch) }
      let options = ["--players", "0", "--keep", scratch + "/kept"]
      let first = try Run(["--nodes", "3"] + options)
      #expect(LabClock.wait(upTo: 180) { first.says("Ctrl-C stops") }, "\(first.process.logTail())")
      let second = try Run(["--keep", scratch + "/kept"])
      #expect(second.process.waitForEnding(within: 10) == .exited(0))
      #expect(second.says("runs already") && second.says("n3 "))
      let other = try Run(["--nodes", "4"] + options)
      #expect(other.process.waitForEnding(within: 10) == .exited(1))
      #expect(first.process.terminate(within: 20) == .exited(ExitCode.terminated.rawValue))

      let third = try Run(["--keep", scratch + "/kept", "--once"])
      #expect(LabClock.wait(upTo: 180) { third.says("writing to all shards") }, "\(third.process.logTail())")
      #expect(third.says("kept here") && third.says("n3 ") && !third.says("making a mesh"))
      #expect(third.process.terminate(within: 20) == .exited(ExitCode.terminated.rawValue))
    }
  }
}
