import Configuration
import Control
import GameFiles
import Glibc
import Hashing
import HostSetup
import KeyStore
import MeshLab
import MeshNode
import RathenaMapHost
import RathenaProtocol
import RathenaTree
import Testing
import WorldData

/// The supervisor, `mesh-sandbox` and the extension's `ForkServer`, around a program that loads no game.
@Suite struct TemplateTests {
  private static let source = """
    #include "mesh/pure/process/fork_server.hpp"
    #include "mesh/version.hpp"
    int main(int, char** words) {
      setvbuf(stdout, nullptr, _IOLBF, 0);
      const char* volatile marker = mesh::version_marker;
      puts(marker);
      const char* kind = "alone";
      std::string settings = words[2];
      if (getenv("ATHENA_MESH_TEMPLATE") != nullptr) {
        int ends[2];
        if (access("conf/template-waits", F_OK) == 0) printf("loading %d\\n", getpid()), pause();
        if (access("conf/keeps-pipe", F_OK) == 0 && pipe(ends) != 0) return 1;
        if (const char* obstacle = mesh::ForkServer::obstacle()) mesh::ForkServer::refuse(obstacle);
        mesh::ForkedProcess process = mesh::ForkServer::serve([] {});
        process.restrict_calls();
        settings = process.request().value_of("--map-config");
        kind = "forked";
        if (access("conf/fork-aborts", F_OK) == 0) abort();
      }
      const bool reads = std::ifstream(settings + ".probe").good();
      printf("%s %d reads=%d socket=%d signals=%d\\n", kind, getpid(), reads, socket(AF_INET, SOCK_STREAM, 0) >= 0,
             kill(getppid(), 0) == 0);
      for (;;) pause();
    }
    """

  private static let program: [UInt8] = {
    let folder = ScratchFolder()
    let headers = PrivateFile.folder(of: #filePath) + "/../../extension"
    let words = [
      "/usr/bin/env", "g++", "-std=c++17", "-I", headers, folder.write("a.cpp", source), "-o", folder.path + "/a",
    ]
    #expect(SandboxBench.output(of: words, in: folder) == "")
    return folder.read("a") ?? []
  }()

  private let folder = ScratchFolder()

  private func bench(with file: String? = nil, landlock: Int = 1_000) throws -> SupervisorBench {
    try SupervisorBench.makeTree(in: folder)
    try PrivateFile.replace(folder.path + "/ra/map-server", with: TemplateTests.program)
    chmod(folder.path + "/ra/map-server", 0o755)
    if let file { folder.write("ra/conf/" + file, "") }
    let launcher = "#!/bin/sh\ncase $1 in --unconfined) ;; *) set -- --max-abi \(landlock) \"$@\";; esac\n"
    return try SupervisorBench(
      folder, launcher: folder.write("launcher", launcher + "exec '\(SandboxBench.launcher)' \"$@\"\n", mode: 0o755))
  }

  private func wish(_ shards: [UInt64], on bench: SupervisorBench) throws {
    let size = try #require(MapSize(width: 10, height: 10))
    let maps = ["geffen", "prontera"].compactMap { MapName($0) }.map {
      WorldMap(name: $0, size: size, address: Digest(ofFile: []))
    }
    bench.supervisor.wish(shards.map { SupervisorBench.wish($0) }, of: nil, maps: maps)
  }

  /// The words of the line that a shard's map-server prints when it runs.
  private func line(_ number: Int = 1, of shard: Int, on bench: SupervisorBench) -> [String] {
    func lines() -> [Substring] {
      bench.text("map-servers/shard-\(shard)/output").split(separator: "\n").filter { $0.contains("signals=") }
    }
    bench.run { lines().count >= number }
    return lines().dropFirst(number - 1).first?.split(separator: " ").map(String.init) ?? ["none", "0"]
  }

  private var templates: [pid_t] { LabProcess.running(with: folder.path + "/map-servers/.template/map.conf") }

  @Test func forksOutliveTheirTemplateAndEndLikeOtherMapServers() throws {
    let bench = try bench()
    try wish([1, 2], on: bench)
    let lines = [line(of: 1, on: bench), line(of: 2, on: bench)]
    #expect(lines.map { $0[0] } == ["forked", "forked"])
    let forks = lines.compactMap { pid_t($0[1]) }
    #expect(LabProcess.running(with: folder.path + "/map-servers/shard-2/map.conf").contains(forks[1]))
    try #require(templates.count == 1)
    kill(templates[0], SIGKILL)
    bench.run { bench.events.contains { if case .templateEnded = $0 { true } else { false } } }
    #expect(bench.exited.isEmpty && forks.allSatisfy { kill($0, 0) == 0 })

    kill(forks[0], SIGUSR1)
    #expect(line(2, of: 1, on: bench)[0] == "forked")
    #expect(bench.events.contains { $0.sentence.contains("shard-1 has ended by itself (signal \(SIGUSR1))") })
    try bench.close()
    #expect(templates.isEmpty && kill(forks[1], 0) != 0)
  }

  @Test(.enabled(if: SandboxBench.kernelVersion > 0, "the kernel has no Landlock"), arguments: [2, 1_000])
  func aForkReachesNeitherOtherFoldersNorTheNode(landlock: Int) throws {
    let bench = try bench(landlock: landlock)
    folder.write("map-servers/other", "")
    // Only the link in the folder of shard 2 leads to what that shard may read.
    for (shard, target) in [(1, "../other"), (2, "map.conf")] {
      try PrivateFile.makeFolder("\(folder.path)/map-servers/shard-\(shard)")
      #expect(symlink(target, "\(folder.path)/map-servers/shard-\(shard)/map.conf.probe") == 0)
    }
    try wish([1, 2], on: bench)
    #expect(line(of: 1, on: bench).dropFirst(2) == ["reads=0", "socket=1", "signals=0"])
    #expect(line(of: 2, on: bench).dropFirst(2) == ["reads=1", "socket=1", "signals=0"])
    try bench.close()
  }

  /// Before Landlock 6, `abort` needs the fork's help to send its signal.
  @Test(arguments: [2, 1_000]) func aShardWhoseForkCrashesAtOnceStartsAlone(landlock: Int) throws {
    let bench = try bench(with: "fork-aborts", landlock: landlock)
    try wish([1], on: bench)
    #expect(line(of: 1, on: bench)[0] == "alone")
    #expect(bench.events.contains { $0.sentence.contains("has ended by itself (signal \(SIGABRT))") })
    try bench.close()
  }

  @Test func aProgramThatCannotBeATemplateStartsAloneAndTheNodeSaysSoOnce() throws {
    let bench = try bench(with: "keeps-pipe")
    try wish([1], on: bench)
    #expect(line(of: 1, on: bench)[0] == "alone")
    bench.run { bench.events.contains { if case .noTemplate = $0 { true } else { false } } }
    try wish([1, 2], on: bench)
    #expect(line(of: 2, on: bench)[0] == "alone")
    #expect(bench.events.count { $0.sentence.contains("loads the whole game by itself") } == 1)
    try bench.close()
  }

  @Test func newFilesEndALoadingTemplateAndItsShardIsForkedFromTheNext() throws {
    let bench = try bench(with: "template-waits")
    try wish([1], on: bench)
    func loading() -> pid_t? {
      bench.text("map-servers/.template/output").firstMatch(of: #/loading (\d+)\n/#).flatMap { pid_t($0.1) }
    }
    bench.run { loading() != nil }
    let first = try #require(loading())
    let obstacle = folder.path + "/ra/conf/template-waits"
    let hasBegun = bench.supervisor.files.replaceFiles(with: Digest(ofFile: [1])) {
      unlink(obstacle)
    } then: { _ in
    }
    #expect(hasBegun)
    #expect(line(of: 1, on: bench)[0] == "forked")
    bench.run { kill(first, 0) != 0 }
    #expect(bench.started.count == 2)
    #expect(!bench.events.contains { $0.sentence.contains("by itself") })
    try bench.close()
  }

  /// As the kernel does when memory runs out.
  @Test(arguments: [(1, "forked"), (3, "alone")])
  func aShardWaitsForTheNextTemplateUnlessThreeAreKilledWhileLoading(kills: Int, start: String) throws {
    let bench = try bench(with: "template-waits")
    try wish([1], on: bench)
    func loading() -> [pid_t] {
      bench.text("map-servers/.template/output").matches(of: #/loading (\d+)\n/#).compactMap { pid_t($0.1) }
    }
    for count in 1...kills {
      bench.run { loading().count == count }
      if count == kills { unlink(folder.path + "/ra/conf/template-waits") }
      kill(try #require(loading().last), SIGKILL)
    }
    bench.run { bench.events.count { $0.sentence.contains("the template has ended") } == kills }
    // A map-server that has lost its template may print before the node ends it.
    bench.run { ("\n" + bench.text("map-servers/shard-1/output")).contains("\n\(start) ") }
    #expect(bench.events.contains { $0.sentence.contains("by itself, because") } == (start == "alone"))
    try bench.close()
  }

  @Test(.enabled(if: SandboxBench.kernelVersion > 0, "the kernel has no Landlock"))
  func aForkOnTrialOpensNoSocketAndEndsWithItsLauncher() throws {
    let bench = try bench()
    try wish([1], on: bench)
    _ = line(of: 1, on: bench)
    var ends: [Int32] = [0, 0]
    try #require(socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0)
    let socket = TemplatePlace(in: folder.path + "/map-servers").socket
    let launcher = try Subprocess(
      [SandboxBench.launcher, "--from", socket, "--", "none", "--map-config", folder.path + "/on-trial"],
      input: ends[1],
      output: .log(folder.path + "/trial"))
    #expect(LabClock.wait(upTo: 30) { bench.text("trial").contains("socket=0") })
    #expect(LabProcess.running(with: folder.path + "/on-trial").count == 2)
    for end in ends { close(end) }
    #expect(LabClock.wait(upTo: 30) { launcher.status == 0 })
    #expect(LabProcess.running(with: folder.path + "/on-trial").isEmpty)
    try bench.close()
  }

  @Test func theProgramShowsWhetherItCanBeATemplate() throws {
    let marker = "athena-mesh-extension/1\0"
    for (content, obstacle) in [
      (marker + "template\0", nil), (marker + "template\0pthread_create\0", nil), (marker, "before 0.4.0"),
      ("pthread_create\0" + marker + "template\0", "threads"), ("\u{7f}ELF", "without"), ("#!/bin/sh", "wrapper"),
    ] as [(String, String?)] {
      let found = try BuiltProgram(folder.write("program", content)).templateObstacle
      #expect(obstacle.map { found?.contains($0) == true } ?? (found == nil), "\(content)")
    }
  }

  @Test func aProgramThatHasNotArrivedDoesNotLackTheExtension() throws {
    let built = BuiltExtension()
    #expect(try built.read(in: folder.path) == nil)
    folder.write("map-server", "\u{7f}ELF")
    #expect(try built.read(in: folder.path) == .absent)
  }

  @Test func aTemplateFollowsScriptsAndPlannedReloadsOnly() throws {
    func rules(script: UInt64 = 0, drops: UInt64 = 0) throws -> TreeListing {
      try #require(TreeListing([.init(path: "npc/a.txt", check: script), .init(path: "db/mob_db.yml", check: drops)]))
    }
    func content(_ rules: TreeListing, program: Int = 1, ownFiles: UInt64 = 0) -> TemplateContent {
      let frame = TemplateContent.Frame(root: "/", program: [program], maps: [], hasShards: true, timeZone: nil)
      return TemplateContent(frame, rules: rules, ownFiles: ownFiles)
    }
    let (old, new) = (try rules(), try rules(drops: 1))
    let plan = ReloadPlan(from: old.digest, to: new.digest, scripts: [], databases: ["monsters"])
    #expect(content(old).reloads(for: content(try rules(script: 1)), by: nil) == [])
    #expect(content(old).reloads(for: content(new, ownFiles: 1), by: plan) == ["monsters"])
    #expect(content(new).reloads(for: content(new), by: plan) == [])
    #expect(content(old).reloads(for: content(new), by: nil) == nil)
    #expect(content(try rules(drops: 2)).reloads(for: content(new), by: plan) == nil)
    #expect(content(old).reloads(for: content(new, program: 2), by: plan) == nil)
    #expect(content(old).reloads(for: content(old, ownFiles: 1), by: nil) == nil)
  }
}

@Suite struct MachineFitTests {
  @Test func threeSmallHostsGetAShardEachWithoutAnOption() {
    let home = ThisMachine(cores: 1, memoryBytes: 2_060_000_000)
    #expect(home.shardCount(forks: true) == 3 && home.shardCount(forks: false) == 1)
    #expect(home.lowered(Settings().hostRequirements).map(\.value) == ["1", "1.5"])
    #expect(ThisMachine(cores: 1, memoryBytes: 400_000_000).shardCount(forks: true) == 1)
    let large = ThisMachine(cores: 16, memoryBytes: 64_000_000_000)
    #expect(large.shardCount(forks: true) == 12 && large.lowered(Settings().hostRequirements).isEmpty)
  }
}
