import Control
import EventLoop
import GameFiles
import Glibc
import Hashing
import MeshLab
import MeshNode
import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import RathenaTree
import Testing
import Wire
import WorldData

extension ShellTests {
  @Suite("Map-servers of this host")
  struct SupervisorTests {
    private typealias Bench = SupervisorBench

    /// A bench in a tree of its own, closed afterwards.
    private static func withBench(
      _ body: @escaping @Sendable (SupervisorBench) throws -> Void
    ) async throws {
      try await onOwnThread {
        let folder = ScratchFolder()
        try Bench.makeTree(in: folder)
        let bench = try Bench(folder)
        try body(bench)
        try bench.close()
      }
    }

    @Test("started, crashed, started anew, frozen, continued, stopped")
    func life() async throws {
      try await Self.withBench { bench in
        bench.folder.write("ra/crash", "")
        bench.supervisor.wish([Bench.wish()], of: nil)
        bench.run { bench.exited.count == 1 && bench.started.count == 2 }
        #expect(bench.exited[0].restarts && bench.exited[0].server == bench.started[0])
        let last = try #require(bench.supervisor.reports.first?.lastEnd)
        #expect(last.contains("exit code 3") && last.contains("[Error]: out of wits"), "\(last)")

        let server = bench.started[1]
        #expect(server.process > bench.started[0].process)
        bench.supervisor.note(.linked, of: server)
        #expect(bench.supervisor.processorTimes.isEmpty, "what it takes to load is no load")
        bench.supervisor.note(.serving, of: server)
        #expect(bench.supervisor.processorTimes.count == 1)
        bench.run { bench.text("map-servers/shard-1/output").contains("ready") }
        bench.supervisor.wish([Bench.wish(isHeld: true)], of: nil)
        bench.run { bench.processState() == "T" }
        #expect(bench.supervisor.reports.map(\.state) == [.frozen])
        bench.supervisor.wish([Bench.wish()], of: nil)
        bench.run { bench.processState().map { $0 != "T" } ?? false }
        bench.supervisor.wish([Bench.wish(isHeld: true)], of: nil)
        bench.supervisor.wish([], of: nil)
        bench.run { bench.exited.count == 2 }
        #expect(!bench.exited[1].restarts && bench.processState() == nil)
        guard case .exited(_, server, .code(0), stop: .notWished, restart: nil, let lines)? = bench.events.last else {
          Issue.record("\(bench.events.map(\.sentence))")
          return
        }
        #expect(lines.last == "saved")
        bench.run { bench.text("map-servers/shard-1/output").contains("saved") }
      }
    }

    @Test("it is told its maps, its port and where the node listens; the rest is the operator's")
    func configuration() async throws {
      try await Self.withBench { bench in
        bench.supervisor.wish([Bench.wish(maps: ["geffen", "prontera"])], of: nil)
        bench.run { !bench.text("ra/arguments").isEmpty }
        let folder = try #require(bench.text("ra/arguments").split(separator: " ").dropFirst().first?.dropLast(9))
        #expect(folder.hasSuffix("/map-servers/shard-1"))
        #expect(
          bench.text("ra/arguments") == "--map-config \(folder)/map.conf --inter-config \(folder)/inter.conf\n")
        let lines = bench.text("map-servers/shard-1/map.conf").split(separator: "\n").map(String.init)
        let port = try #require(bench.started.first?.port)
        #expect(lines[1...4] == ["import: conf/map_athena.conf", "delmap: all", "map: geffen", "map: prontera"])
        for line in [
          "map_port: \(port)", "bind_ip: 127.0.0.1", "char_port: 6121", "autosave_time: 5", "minsave_time: 25",
          "npc: \(folder)/start.txt", "console_silent: 0", "save_settings: 65535",
        ] { #expect(lines.contains(line)) }
        let inter = bench.text("map-servers/shard-1/inter.conf")
        #expect(inter.contains("import: conf/inter_athena.conf\nvending_db: vendings_0000000000000001\n"))
        #expect(
          bench.text("map-servers/shard-1/start.txt").contains(
            "\"/*mesh-local*/CREATE TABLE IF NOT EXISTS `buying_items_0000000000000001` LIKE `buyingstore_items`\";"))
        #expect(bench.text("map-servers/shard-1/start.txt").contains("OnAgitInit2:\n\tif (!.war2) end;\n"))
        // A map-server reads 31 bytes of a table's name.
        for line in inter.split(separator: "\n").dropFirst(2) {
          #expect(try #require(line.split(separator: " ").last).utf8.count <= 31)
        }
      }
    }

    @Test("a char-link is known by port and password; a stranger, and an earlier process, are not")
    func identification() async throws {
      try await Self.withBench { bench in
        bench.supervisor.wish([Bench.wish()], of: nil)
        bench.run { bench.started.count == 1 }
        let first = bench.login()
        #expect(bench.identify(first) == bench.started[0])
        #expect(bench.identify(bench.login(password: "p1")) == nil)
        #expect(bench.identify(bench.login(password: "")) == nil)
        #expect(bench.identify(Array(first.dropLast())) == nil)
        var elsewhere = first
        elsewhere[59] ^= 1
        #expect(bench.identify(elsewhere) == nil)
        bench.supervisor.note(.outdated, of: bench.started[0])
        bench.run { bench.started.count == 2 }
        #expect(bench.identify(first) == nil)
        #expect(bench.identify(bench.login()) == bench.started[1])
      }
    }

    @Test("what hinders a start is told once, with its remedy, and nothing runs until it is mended")
    func refusals() async throws {
      try await onOwnThread {
        /// What is told when a tree has been changed before the first start.
        func refusal(
          of maps: [String] = ["prontera"], world: WorldTree? = nil, _ change: (ScratchFolder) -> Void
        ) throws -> Fault {
          let folder = ScratchFolder()
          try Bench.makeTree(in: folder)
          change(folder)
          let bench = try Bench(folder)
          bench.supervisor.wish([Bench.wish(1, maps: maps), Bench.wish(2, maps: maps)], of: world)
          bench.run { bench.supervisor.reports.count { $0.refusal != nil } == 2 }
          #expect(bench.started.isEmpty)
          let told = bench.events.compactMap { if case .refused(_, let fault) = $0 { fault } else { nil } }
          try bench.close()
          // Missing maps are named with their shard.
          #expect(told.count == (maps == ["prontera"] ? 1 : 2))
          return try #require(told.first)
        }

        let missing = try refusal { unlink($0.path + "/ra/map-server") }
        #expect(missing.code == "M130" && missing.sentence.contains("there is no program"))
        #expect(missing.notes == ["Build it there: ./configure && make server"])
        // Root, too, may run only what anybody may.
        let plain = try refusal { $0.write("ra/map-server", "\u{7f}ELF", mode: 0o755) }
        #expect(plain.sentence.contains("built without the extension"))
        #expect(try refusal { chmod($0.path + "/ra/map-server", 0o600) }.sentence.contains("may not be run"))
        let maps = try refusal(of: ["prontera", "payon"]) { _ in }
        #expect(maps.sentence.contains("1 map of shard-1 in no map cache: payon"))

        let other = ScratchFolder()
        try Bench.makeTree(in: other)
        let world = WorldTree(listing: try TreeFiles.listing(of: other.path + "/ra"), charStatusSize: 0)
        let tree = try refusal(world: world) { $0.write("ra/npc/a.txt", "b\n") }
        #expect(tree.code == "M076" && tree.sentence.contains("npc/a.txt has another content"))
      }
    }

    @Test("a map-server that cannot open one of the game's scripts is ended, and the script is named")
    func unloadedScript() async throws {
      try await onOwnThread {
        let folder = ScratchFolder()
        try Bench.makeTree(in: folder)
        let errors = ["npc/absent.txt", "npc/a.txt"].map { "echo \"npc_parsesrcfile: File not found '\($0)'.\"\n" }
        folder.write("ra/map-server", "#!/bin/sh\n" + errors.joined() + "exec sleep 600\n")
        chmod(folder.path + "/ra/map-server", 0o755)
        let bench = try Bench(folder)
        bench.supervisor.wish([Bench.wish()], of: nil)
        bench.run { !bench.exited.isEmpty }
        let told = bench.events.compactMap { if case .refused(_, let fault) = $0 { fault } else { nil } }
        #expect(told.first?.sentence.contains("cannot open npc/a.txt") == true)
        try bench.close()
      }
    }

    @Test("a host whose tree is missing begins its life, and starts map-servers when somebody has brought one")
    func missingTree() async throws {
      try await onOwnThread {
        let folder = ScratchFolder()
        let bench = try Bench(folder)
        bench.supervisor.wish([Bench.wish(1), Bench.wish(2)], of: nil)
        bench.run { bench.supervisor.reports.count { $0.refusal != nil } == 2 }
        #expect(bench.events.count == 1, "\(bench.events.map(\.sentence))")
        let told = try #require(bench.events.first?.sentence)
        #expect(told.contains("there is no folder \(folder.path)/ra") && told.contains("./configure && make server"))
        try Bench.makeTree(in: folder)
        // Wishes that are new are not kept waiting by a refusal before.
        bench.supervisor.wish([], of: nil)
        bench.supervisor.wish([Bench.wish(1)], of: nil)
        bench.run { bench.started.count == 1 }
        try bench.close()
      }
    }

    @Test("only the operator's own machines may write into a database elsewhere")
    func databaseElsewhere() async throws {
      try await onOwnThread {
        for isOperators in [false, true] {
          let folder = ScratchFolder()
          try Bench.makeTree(in: folder)
          // An address for documentation: no machine has it.
          folder.write("ra/conf/inter_athena.conf", "map_server_ip: 127.0.0.1\nlog_db_ip: 192.0.2.1\n")
          let bench = try Bench(folder, isOperators: isOperators)
          bench.supervisor.wish([Bench.wish()], of: nil)
          if isOperators {
            bench.run { bench.started.count == 1 }
          } else {
            bench.run { bench.supervisor.reports.contains { $0.refusal != nil } }
            let refusal = try #require(bench.supervisor.reports.first?.refusal)
            #expect(refusal.sentence.contains("log_db_ip: 192.0.2.1") && refusal.place == "conf/inter_athena.conf:2")
            #expect(bench.started.isEmpty)
          }
          try bench.close()
        }
      }
    }

    @Test("the tree is told to the node; the world's own one is served, and another one by a new process")
    func tree() async throws {
      try await Self.withBench { bench in
        bench.run { bench.trees.count == 1 }
        bench.supervisor.wish([Bench.wish()], of: bench.trees[0])
        bench.run { bench.started.count == 1 }
        #expect(bench.trees[0].listing.files.map(\.path).contains("conf/map_athena.conf"))
        bench.supervisor.wish([Bench.wish()], of: WorldTree(listing: bench.trees[0].listing, charStatusSize: 1))
        bench.run { bench.started.count == 2 && bench.exited.count == 1 }
        let old = WorldTree(listing: try #require(TreeListing([])), charStatusSize: 0)
        bench.supervisor.wish([Bench.wish()], of: old, next: bench.trees[0])
        bench.run { bench.started.count == 3 }
      }
    }

    @Test("a rebuilt program is measured, and its map-servers end if the build is not the world's")
    func otherBuild() async throws {
      try await Self.withBench { bench in
        bench.run { bench.trees.count == 1 && bench.builds.count == 1 }
        var wanted = bench.trees[0]
        wanted.profile = BuildProfile(clientDate: 2022_04_06, isRenewal: true)
        bench.folder.write("ra/src/config/packets.hpp", "#define PACKETVER 20211103\n")
        bench.folder.write("ra/map-server", Bench.program + "\n", mode: 0o755)
        bench.supervisor.wish([Bench.wish()], of: wanted)
        bench.run { bench.trees.last?.profile != nil }
        #expect(bench.started.count == 1, "a start does not wait for the measurement")
        bench.supervisor.wish([Bench.wish()], of: wanted)
        bench.run { bench.supervisor.reports.first?.refusal != nil }
        #expect(bench.supervisor.reports.first?.refusal?.sentence.contains("PACKETVER is 20211103") == true)
      }
    }

    @Test("a map-server whose tree was edited while it loaded is ended, and none is started from that tree")
    func editWhileLoading() async throws {
      try await Self.withBench { bench in
        bench.run { bench.trees.count == 1 }
        bench.supervisor.wish([Bench.wish()], of: bench.trees[0])
        bench.run { bench.started.count == 1 }
        bench.folder.write("ra/npc/a.txt", "edited\n")
        bench.supervisor.note(.linked, of: bench.started[0])
        bench.run { bench.exited.count == 1 }
        #expect(bench.supervisor.reports.first?.refusal?.sentence.contains("npc/a.txt") == true)
        bench.run { bench.trees.count == 2 }
        #expect(bench.started.count == 1)
      }
    }

    @Test("new files end the map-servers that load, spare those that have loaded, and precede every start")
    func filesChangeWhileLoading() async throws {
      try await Self.withBench { bench in
        bench.supervisor.wish([Bench.wish(1), Bench.wish(2)], of: nil)
        bench.run { bench.started.count == 2 }
        let (loaded, loading) = (bench.started[0], bench.started[1])
        bench.supervisor.note(.linked, of: loaded)
        // The third start is being prepared when the change is asked for.
        bench.supervisor.wish([Bench.wish(1), Bench.wish(2), Bench.wish(3)], of: nil)
        var startsBeforeChange: Int?
        let hasBegun = bench.supervisor.files.replaceFiles(with: Digest(ofFile: [1])) {
          true
        } then: { _ in
          startsBeforeChange = bench.started.count
        }
        #expect(hasBegun)
        #expect(bench.supervisor.reports.first { $0.server == loading }?.state == .ending)
        bench.run { bench.started.count == 4 }
        #expect(startsBeforeChange == 2)
        #expect(bench.exited.map(\.server) == [loading])
        #expect(bench.supervisor.reports.allSatisfy { $0.failures == 0 && $0.refusal == nil })
      }
    }

    @Test("a change that leaves the rules as they are interrupts no start")
    func sameFilesWhileLoading() async throws {
      try await Self.withBench { bench in
        bench.supervisor.wish([Bench.wish()], of: nil)
        bench.run { bench.started.count == 1 && !bench.trees.isEmpty }
        let rules = try #require(bench.trees[0].rules)
        var isDone = false
        let hasBegun = bench.supervisor.files.replaceFiles(with: rules.digest) {
          true
        } then: { _ in
          isDone = true
        }
        bench.run { isDone }
        #expect(hasBegun && bench.exited.isEmpty)
        #expect(bench.supervisor.reports.map(\.state) == [.loading])
      }
    }

    @Test("a reload with rules that are not the world's keeps the map-servers running")
    func reloadWithOtherRules() async throws {
      try await Self.withBench { bench in
        bench.run { bench.trees.count == 1 }
        bench.supervisor.wish([Bench.wish()], of: bench.trees[0])
        bench.run { bench.started.count == 1 }
        bench.folder.write("ra/conf/battle_athena.conf", "import: conf/import/battle_conf.txt\n")
        bench.folder.write("ra/conf/import/battle_conf.txt", "base_exp_rate: 200\n")
        bench.supervisor.files.lookAtOwnFiles()
        bench.run { bench.events.contains { $0.sentence.contains("not reloaded: conf/battle_athena.conf") } }
        #expect(!bench.events.contains { if case .otherFiles = $0 { true } else { false } })
      }
    }

    @Test("when it is asked to look, other files of this host's own begin map-servers anew, and the same ones do not")
    func ownFiles() async throws {
      try await Self.withBench { bench in
        func changes() -> Int { bench.events.count { if case .otherFiles = $0 { true } else { false } } }
        bench.supervisor.wish([Bench.wish()], of: nil)
        bench.run { bench.started.count == 1 }
        bench.folder.write("ra/conf/import/battle_conf.txt", "base_exp_rate: 200\n")
        bench.supervisor.files.lookAtOwnFiles()
        bench.run { changes() == 1 }
        bench.supervisor.files.lookAtOwnFiles()
        bench.supervisor.wish([Bench.wish()], of: nil)
        bench.run { bench.started.count == 2 && bench.exited.count == 1 }
        #expect(changes() == 1)
      }
    }

    @Test("a deploy that changes both the world and this host's own files starts a map-server once")
    func deployWithOwnFiles() async throws {
      try await Self.withBench { bench in
        bench.run { bench.trees.count == 1 }
        var world = bench.trees[0]
        bench.supervisor.wish([Bench.wish()], of: world)
        bench.run { bench.started.count == 1 }
        bench.folder.write("ra/conf/import/battle_conf.txt", "base_exp_rate: 200\n")
        world.charStatusSize += 1
        bench.supervisor.files.lookAtOwnFiles()
        bench.supervisor.wish([Bench.wish()], of: world)
        bench.run { bench.started.count == 2 }
        bench.supervisor.wish([Bench.wish()], of: world)
        #expect(bench.supervisor.reports.first?.state == .loading)
        #expect(!bench.events.contains { if case .otherFiles = $0 { true } else { false } })
      }
    }

    @Test("numbers of processes rise over lives of the node, and over a clock that was set back")
    func processNumbers() async throws {
      try await onOwnThread {
        let folder = ScratchFolder()
        try Bench.makeTree(in: folder)
        var last = ProcessNumber(SystemClock.wall / 1_000_000 + 86_400_000)
        folder.write("map-servers/process-number", "\(last.rawValue)")
        chmod(folder.path + "/map-servers", 0o700)
        for _ in 1...2 {
          let bench = try Bench(folder)
          bench.supervisor.wish([Bench.wish()], of: nil)
          bench.run { bench.started.count == 1 }
          #expect(bench.started[0].process > last)
          last = bench.started[0].process
          try bench.close()
        }
      }
    }

    @Test("a port on which somebody else listens is passed over")
    func takenPort() async throws {
      try await Self.withBench { bench in
        bench.supervisor.wish([Bench.wish()], of: nil)
        bench.run { bench.started.count == 1 }
        let port = bench.started[0].port
        bench.supervisor.wish([], of: nil)
        bench.run { bench.exited.count == 1 }
        final class Nobody: ListenerClient {
          func accepted(_ stream: EventLoop.Stream, by listener: Listener) -> (any StreamClient)? { nil }
          func acceptFailed(_ error: UVError, by listener: Listener) {}
        }
        let listener = try bench.loop.listen(on: .loopback(port: port), limit: 1, client: Nobody())
        bench.supervisor.wish([Bench.wish()], of: nil)
        bench.run { bench.started.count == 2 }
        #expect(bench.started[1].port > port)
        listener.close()
      }
    }
  }
}
