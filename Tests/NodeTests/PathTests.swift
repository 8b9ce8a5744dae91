import Control
import MeshLab
import Testing

extension NodeTests {
  @Suite("Real addresses and paths", .serialized)
  struct PathTests {
    /// The resolver reads this as 127.0.1.1, as it does a machine's own name in `/etc/hosts`.
    private static let ownName: String = "0x7f000101"

    @Test("hosts with their own names or a second address join over paths of 1,280 bytes, and doctor finds a cut")
    func awkwardNetwork() async throws {
      try await onOwnThread {
        guard let scene = try SetupScene(name: "path") else { return }
        func run(on host: Int, _ line: String) throws {
          let outcome = try scene.run(scene.on(host, ["sh", "-ec", line]))
          try #require(outcome.code == 0, outcome.comment)
        }
        func drop(on host: Int, _ match: String) throws {
          try run(on: host, "nft 'add rule ip path in iifname cable \(match) drop'")
        }
        for host in 0..<3 {
          try run(on: host, "ip link set cable gso_max_segs 1")
          try run(on: host, "nft 'add table ip path; add chain ip path in { type filter hook input priority 0; }'")
          try drop(on: host, "meta length > 1280")
          // Only the second address of host 1 is let through.
          try drop(on: host, "ip saddr 10.77.0.2 ip protocol udp")
        }
        try run(on: 1, "ip address add 10.77.0.42/24 dev cable")

        try scene.expect(.setupBlocked, 0, "setup", scene.tree(0), "--yes", "--address", "localhost")
        let written = try scene.run(scene.command(0, ["rathena", "write", scene.tree(0), "--char-ip", Self.ownName]))
        #expect(written.code != 0 && written.errors.contains("means 127.0.1.1"), written.comment)
        let setup = try scene.succeed(0, "setup", scene.tree(0), "--yes", "--address", Self.ownName)
        #expect(setup.output.contains("can log in at 10.77.0.1"), setup.comment)
        let token = try scene.succeed(0, "invite", "--class", "0", "--hosts", "2").token
        try scene.succeed(1, "join", token, "--yes", "--no-maps", "--name", "second", "--address", "10.77.0.42")
        try scene.succeed(2, "join", token, "--yes", "--name", "named", "--address", Self.ownName)
        let members = (scene.ask(0, MembersRequest()) as MembersReply?)?.members.compactMap(\.address)
        #expect(members?.sorted() == ["10.77.0.1:7000", "10.77.0.3:7000", "10.77.0.42:7000"])
        try scene.expectPlayersGetIn(from: 1)

        func doctor(on host: Int, _ check: String, says words: String) {
          var last: SetupScene.Outcome?
          let isSaid = LabClock.wait(upTo: 60) {
            last = try? scene.run(scene.command(host, ["doctor", check]))
            return last?.output.contains(words) == true
          }
          #expect(isSaid, last?.comment)
        }
        doctor(on: 2, "mtu", says: "pass both ways with 2 of 2 hosts")
        doctor(on: 1, "tcp-in", says: "2 hosts connected")
        try drop(on: 2, "ip saddr 10.77.0.42")
        doctor(on: 1, "udp-out", says: "path between this host and named is broken")
        doctor(on: 2, "udp-out", says: "path between this host and second is broken")
      }
    }
  }
}
