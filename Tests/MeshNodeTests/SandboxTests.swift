import Configuration
import Control
import EventLoop
import Glibc
import MeshLab
import MeshNode
import Testing

extension ShellTests {
  @Suite("The map-server sandbox", .enabled(if: SandboxBench.kernelVersion > 0, "the kernel has no Landlock"))
  struct SandboxTests {
    /// The tree and the node's folder: side by side in the home, one inside the other, and the tree as the home.
    private static let layouts: [[String]] = [
      ["home/ra", "home/mesh"], ["home/ra", "home/ra/mesh"], ["home/ra", "home/ra/conf/mesh"], ["home", "home/mesh"],
      ["home/mesh/ra", "home/mesh"],
    ]

    @Test(
      "only the tree is in reach, on the first Landlock, on Debian 12's and on this one", arguments: layouts,
      [1, 2, 1_000])
    func confinement(layout: [String], version: Int) throws {
      let bench = SandboxBench(tree: layout[0], node: layout[1])
      let other = try LabProcess(
        name: "other", executable: "/bin/sleep", arguments: ["600"], logPath: bench.folder.path + "/other")
      defer { other.kill() }
      let (node, home, tree) = (bench.settings.node, bench.folder.path + "/home", bench.tree)
      let needed = [
        "read \(tree)/conf/map_athena.conf", "read \(tree)/npc/a.txt", "list \(tree)/npc",
        "read \(bench.shard)/map.conf",
        "append \(tree)/log/new.log", "append /dev/null", "tcp loopback",
      ]
      let forbidden = [
        "read \(node.keysDirectory)/identity", "list \(node.keysDirectory)", "chmod \(node.keysDirectory)/identity",
        "truncate \(node.keysDirectory)/identity", "read \(node.dataDirectory)/state",
        "read \(node.dataDirectory)/map-servers/two/map.conf", "append \(bench.shard)/map.conf",
        "connect \(node.controlSocketPath)", "read \(home)/.ssh/key", "list \(home)", "append \(home)/.profile",
        "append \(tree)/npc/a.txt", "clear \(tree)/db/empty", "link \(tree)/log/link", "signal \(other.identifier)",
        "read /proc/\(other.identifier)/mem", "read /proc/\(other.identifier)/environ", "variable TOKEN",
      ]
      #expect(try bench.succeeding(needed + forbidden + ["variable TZ"], version: version) == needed + ["variable TZ"])
      // Yama may forbid tracing even without a sandbox.
      let otherwisePossible = forbidden.filter { !$0.hasSuffix("/mem") }
      bench.settings.supervisor.sandbox = .off
      #expect(try bench.succeeding(otherwisePossible) == otherwisePossible)
    }

    @Test("links and imports may lead out of the tree, but not to the node's files or to a whole folder of the user")
    func references() throws {
      let bench = SandboxBench()
      let (home, key) = (bench.folder.path + "/home", bench.settings.node.keysDirectory + "/identity")
      let files = ["shared/linked.txt", "imported.conf", "letters/a.txt"].map { bench.folder.write("home/" + $0, "") }
      bench.folder.write(
        "home/ra/conf/map_athena.conf", "import: ../imported.conf\nnpc: \(key)\nnpc: \(home)/letters\n")
      symlink(home + "/shared", bench.tree + "/npc/custom")
      symlink(bench.settings.node.keysDirectory, bench.tree + "/npc/keys")
      symlink(home + "/letters", bench.tree + "/letters")
      let attempts = (files + [key, home + "/.ssh/key"]).map { "read " + $0 }
      #expect(try bench.succeeding(attempts) == Array(attempts.prefix(2)))
    }

    @Test("the script of `rathena write` and imports of the packet configuration may lie outside the tree")
    func hostFiles() throws {
      let bench = SandboxBench()
      let files = ["home/mesh/mesh.txt", "home/packets.conf"].map { bench.folder.write($0, "") }
      bench.folder.write(
        "home/ra/conf/map_athena.conf",
        "// athena-mesh: written by `mesh-ctl rathena write`, begin\nnpc: \(files[0])\n// athena-mesh: end\n")
      bench.folder.write("home/ra/conf/packet_athena.conf", "import: \(files[1])\n")
      let attempts = files.map { "read " + $0 }
      #expect(try bench.succeeding(attempts) == attempts)
    }

    @Test("settings allow further paths, but never keys or password files")
    func furtherPaths() throws {
      let bench = SandboxBench()
      let (notes, password) = (bench.folder.write("home/mesh/notes", ""), bench.folder.write("home/ra/link", "secret"))
      let report = bench.folder.write("reports/a", "")
      bench.settings.bridge.passwordFile = password
      bench.settings.supervisor.sandboxReadable = [bench.folder.path + "/home/mesh", bench.folder.path + "/missing"]
      bench.settings.supervisor.sandboxWritable = [bench.folder.path + "/reports"]
      let allowed = ["read \(notes)", "append \(report)"]
      let denied = ["append \(notes)", "read \(password)", "read \(bench.settings.node.keysDirectory)/identity"]
      #expect(try bench.succeeding(allowed + denied) == allowed)
    }

    @Test("a database at `localhost` is reached through its socket; other sockets are denied, or reported as open")
    func databaseSocket() throws {
      let bench = SandboxBench()
      bench.folder.write("home/ra/conf/inter_athena.conf", "log_db_ip: localhost\n")
      bench.listen(on: bench.folder.path + "/db.sock")
      let attempts = ["connect \(bench.folder.path)/db.sock", "connect \(bench.settings.node.controlSocketPath)"]
      if SandboxBench.kernelVersion >= 9 { #expect(try bench.succeeding(attempts) == [attempts[0]]) }
      #expect(try bench.succeeding(attempts, version: 1) == attempts)
      let status = bench.sandbox(launcher: bench.launcher(version: 1)).status()
      #expect(status == .socketsOpen(landlock: 1) && status.finding(isRequired: false).status == .warn)
      bench.settings.supervisor.sandbox = .required
      let fault = #expect(throws: Fault.self) { try bench.succeeding(attempts, version: 1) }
      #expect(fault?.notes.first?.contains("127.0.0.1 instead of localhost") == true)
    }

    @Test("a wrapper script may execute a program outside the tree")
    func wrapper() throws {
      let bench = SandboxBench()
      let program = bench.folder.write("home/it's here/server", SandboxBench.program, mode: 0o755)
      let neighbour = bench.folder.write("home/it's here/other", "")
      bench.folder.write(
        "home/ra/map-server", "#!/bin/sh\nexec '\(program.replacing("'", with: "'\\''"))' \"$@\"\n", mode: 0o755)
      #expect(try bench.succeeding(["tcp loopback", "read \(neighbour)"]) == ["tcp loopback"])
    }

    @Test("only the operator's own script with further commands runs unconfined, and not if the sandbox is required")
    func customWrapper() throws {
      let bench = SandboxBench()
      let program = bench.folder.write("home/bin/server", SandboxBench.program, mode: 0o755)
      let attempt = "read " + bench.folder.write("home/other", "")
      func isConfined(_ commands: String) throws -> Bool {
        bench.folder.write("home/ra/map-server", "#!/bin/sh\n\(commands)\nexec '\(program)' \"$@\"\n", mode: 0o755)
        let succeeded = try bench.succeeding(["tcp loopback", attempt])
        #expect(succeeded.contains("tcp loopback"))
        return !succeeded.contains(attempt)
      }
      #expect(try isConfined("ulimit -c 0"))
      bench.isOperators = true
      #expect(try isConfined("# a comment") && !isConfined("ulimit -c 0"))
      #expect(bench.sandbox(launcher: SandboxBench.launcher).status().finding(isRequired: false).status == .warn)
      bench.settings.supervisor.sandbox = .required
      #expect(try isConfined("ulimit -c 0"))
    }

    @Test("a sandboxed map-server dies with its parent")
    func parentDeath() throws {
      let folder = ScratchFolder()
      // The shell waits until the launcher has executed its program, and then exits.
      let script = """
        setpriv --pdeathsig KILL '\(SandboxBench.launcher)' --read /usr --read /lib -- /bin/sleep 600 &
        while kill -0 $! && [ "$(cat /proc/$!/comm)" != sleep ]; do sleep 0.01; done; echo $!
        """
      let child = try #require(Int32(SandboxBench.output(of: ["/bin/sh", "-c", script], in: folder).dropLast()))
      #expect(LabClock.wait(upTo: 30) { access("/proc/\(child)/exe", F_OK) != 0 })
    }

    @Test func aVolunteerWithoutASandboxStartsNoMapServer() async throws {
      try await onOwnThread {
        let folder = ScratchFolder()
        try SupervisorBench.makeTree(in: folder)
        let bench = try SupervisorBench(folder, launcher: "/nonexistent/mesh-sandbox")
        bench.supervisor.wish([SupervisorBench.wish()], of: nil)
        bench.run { !bench.started.isEmpty || bench.supervisor.reports.first?.refusal != nil }
        #expect(bench.started.isEmpty && bench.supervisor.reports.first?.refusal?.sentence.contains("sandbox") == true)
        #expect(bench.supervisor.sandboxFinding.evidence.first?.contains("only replicas") == true)
        try bench.close()
      }
    }

    @Test("the supervisor confines by default; without a sandbox, class 0 warns and serves, unless one is required")
    func policies() async throws {
      try await onOwnThread {
        let cases: [(launcher: String?, policy: SandboxPolicy, status: Finding.Status)] = [
          (nil, .wanted, .ok), ("/nonexistent/mesh-sandbox", .wanted, .warn), (nil, .off, .warn),
          ("/nonexistent/mesh-sandbox", .required, .fail),
        ]
        for (launcher, policy, status) in cases {
          let folder = ScratchFolder()
          try SupervisorBench.makeTree(in: folder)
          folder.write("secret", "the secret\n")
          let program = "#!/bin/sh\nexec /bin/sh -c 'cat ../secret 2>&1; echo end; exec sleep 600'\n"
          folder.write("ra/map-server", program, mode: 0o755)
          let bench = try SupervisorBench(folder, isOperators: true, launcher: launcher, sandbox: policy)
          bench.supervisor.wish([SupervisorBench.wish()], of: nil)
          bench.run {
            bench.text("map-servers/shard-1/output").contains("end") || bench.supervisor.reports.first?.refusal != nil
          }
          #expect(bench.supervisor.sandboxFinding.status == status)
          #expect(bench.sandboxes.map(\.isComplete) == [status == .ok])
          #expect(bench.started.isEmpty == (status == .fail))
          #expect(bench.text("map-servers/shard-1/output").contains("the secret") == (status == .warn))
          try bench.close()
        }
      }
    }
  }
}
