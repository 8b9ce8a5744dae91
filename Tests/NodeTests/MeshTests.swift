import Control
import Glibc
import KeyStore
import MeshLab
import SecureChannel
import SeededDraws
import Testing
import WorldData

extension NodeTests {
  @Suite("A mesh of processes", .serialized)
  struct MeshTests {
    @Test("an owner's crash becomes known and loses nothing, the host comes back, all stop cleanly")
    func crashAndReturn() async throws {
      try await onOwnThread {
        var reply = LabReply(nodes: 5)
        try LabRun(nodes: 5, options: Lab.Options.seeded(binaries: binaries()), say: { _ in }).once(&reply)
        #expect(reply.ok && reply.maps == 48, "\(reply)")
        #expect(reply.owners ?? 0 > 1 && reply.acknowledged ?? 0 > 100, "\(reply)")
      }
    }

    @Test("two labs with one range get different ports before any node runs")
    func twoLabs() async throws {
      try await onOwnThread {
        var options = Lab.Options.seeded(binaries: try binaries())
        options.ports = 7_000...7_999
        let labs: [Lab] = [try Lab(options), try Lab(options)]
        defer { for lab in labs { lab.stop() } }
        let ports: [UInt16] = labs.map { $0.members[0].port }
        #expect(ports[0] != ports[1])
      }
    }

    @Test("a seed fixes the host ids, the ring seeds and the world's salt")
    func seededDraws() async throws {
      try await onOwnThread {
        func draws(_ seed: String) throws -> [[UInt8]] {
          let lab = try Lab(Lab.Options.seeded(binaries: binaries(), seed: seed))
          defer { lab.stop() }
          try lab.admit()
          try lab.start(lab.members[0])
          try #require(lab.agree(on: 1, among: [lab.members[0]], within: 20).agreed)
          try lab.publish(.small)
          let arena: SecretArena = try #require(SecretArena())
          let certificates: [Certificate] = try lab.members.map {
            try KeyFiles(NodeFolder($0.folder), arena: arena).certificate()
          }
          return certificates.flatMap { [$0.key.signing, $0.ringSeed] } + [try lab.publishedWorld().salt]
        }
        let first: [[UInt8]] = try draws("one")
        #expect(try draws("one") == first)
        #expect(try Set(draws("two") + first).count == 2 * first.count)
      }
    }

    @Test("a second process with the same data ends with 5 and does not disturb the first")
    func secondProcess() async throws {
      try await onOwnThread {
        let lab = try Lab(Lab.Options.seeded(binaries: binaries()))
        defer { lab.stop() }
        let first = lab.members[0]
        try lab.start(first)
        let alone = lab.agree(on: 1, among: [first], within: 20)
        #expect(alone.agreed, explain(alone, lab))
        let running = try #require(first.process)
        try lab.start(first)
        let second = try #require(first.process)
        #expect(second.waitForEnding(within: 20) == .exited(5), "\(second.logTail())")
        #expect(running.isRunning)
        #expect(running.terminate(within: 15) == .exited(0))
      }
    }

    @Test(
      "24 processes: one frozen for 20 s, one that loses 80 % of what it sends, one that moves: nobody else is evicted")
    func twentyFour() async throws {
      try await onOwnThread {
        let relay = try LabRelay()
        var options = Lab.Options.seeded(binaries: try binaries())
        options.relay = relay.port
        options.profile = "lan"
        let lab = try Lab(options)
        defer { lab.stop() }
        try lab.admit(count: 23)
        for member in lab.members { try lab.start(member) }
        let joined = lab.agree(on: 24, among: lab.members, within: 60)
        #expect(joined.agreed, explain(joined, lab))

        let frozen = lab.members[5]
        let lossy = lab.members[11]
        let moving = lab.members[17]
        let healthy = Set(lab.members.map(\.name)).subtracting([frozen.name, lossy.name, moving.name])
        relay.lose(80, of: lossy)
        frozen.process?.freeze()
        moving.process?.kill()
        try lab.move(moving, to: "127.0.0.2")
        try lab.start(moving)
        // The experiment is 20 s of real time: that is what the process stays frozen.
        LabClock.pause(20)
        frozen.process?.thaw()
        relay.lose(0, of: lossy)
        #expect(relay.lost > 50, "\(relay.lost) datagrams in 20 s")

        let agreed = lab.agree(on: 24, among: lab.members, within: 90)
        #expect(agreed.agreed, explain(agreed, lab))
        #expect(evictions(of: healthy, in: lab) == [])
        let row = lab.members(seenBy: lab.members[0])?.members.first { $0.name == moving.name }
        #expect(row?.address?.hasPrefix("127.0.0.2:") == true, "\(row?.address ?? "no address")")
        #expect(lab.stopAll(), "not all ended by themselves with code 0")
      }
    }

    @Test("a host whose UDP is blocked names port and direction, and joins within 10 s once it is open")
    func blockedUDP() async throws {
      try await onOwnThread {
        try withTwoNetworks { lab, home, away, right in
          let directions = [
            ("in", "udp dport \(away.port) drop", ""), ("out", "", "udp dport \(home.port) drop"),
          ]
          for (direction, incoming, outgoing) in directions {
            try right.filter(incoming, outgoing: outgoing)
            try lab.start(away)
            #expect(
              LabClock.wait(upTo: 20) { lab.status(of: away, within: 2) != nil }, "\(away.process?.logTail() ?? "")")
            let doctor: DoctorReply? = lab.ask(away, DoctorRequest(checks: ["udp-in", "udp-out"]), within: 30)
            let answer = doctor.map { "\($0.checks)" } ?? "no answer"
            let failed = try #require(doctor?.checks.first { $0.status == .fail }, "\(direction): \(answer)")
            let port = direction == "in" ? away.port : home.port
            #expect(failed.name == "udp-\(direction)", "\(failed)")
            #expect((failed.evidence + [failed.sentence]).joined(separator: " ").contains("\(port)"), "\(failed)")
            try right.filter("")
            let joined = lab.agree(on: 2, among: [home, away], within: 10)
            #expect(joined.agreed, explain(joined, lab))
            #expect(away.process?.terminate(within: 15) == .exited(0))
            let gone = lab.agree(on: 1, among: [home], within: 20)
            #expect(gone.agreed, explain(gone, lab))
          }
        }
      }
    }

    @Test("a host that sends 5 Mbit/s finds it out, and owns nothing where 10 are wanted")
    func slowUplink() async throws {
      try await onOwnThread {
        try withTwoNetworks { lab, home, away, right in
          try right.slowDown(toMegabits: 5)
          away.settings = ["host_requirements.min_bandwidth_mbps=10"]
          try lab.start(away)
          let joined = lab.agree(on: 2, among: [home, away], within: 20)
          #expect(joined.agreed, explain(joined, lab))
          func hardware(of member: Lab.Member) -> Finding? {
            let doctor: DoctorReply? = lab.ask(member, DoctorRequest(checks: ["hardware"]), within: 30)
            return doctor?.checks.first
          }
          let isWarned = LabClock.wait(upTo: 60) { hardware(of: away)?.status == .warn }
          #expect(isWarned, "\(away.process?.logTail() ?? "")")
          let sentence = hardware(of: away)?.sentence ?? "no answer"
          #expect(sentence.contains("Mbit/s sent < 10") && sentence.contains("owns nothing"), "\(sentence)")
          #expect(hardware(of: home)?.status == .ok)
        }
      }
    }
  }
}

/// A lab whose first host runs, and a second one that does not yet, in networks of their own that a cable joins.
private func withTwoNetworks(_ body: (Lab, Lab.Member, Lab.Member, LabNamespace) throws -> Void) throws {
  let scratch = try Lab.scratchFolder()
  defer { Lab.removeScratch(scratch) }
  guard LabNamespace.isPossible(folder: scratch) else {
    print("skipped: no network namespaces here")
    return
  }
  let left = try LabNamespace("mesh-left-\(getpid())", folder: scratch)
  let right = try LabNamespace("mesh-right-\(getpid())", folder: scratch)
  try LabNamespace.connect(left, "10.77.0.1", right, "10.77.0.2")
  var options = Lab.Options.seeded(binaries: try binaries())
  options.namespace = left
  options.address = "10.77.0.1"
  let lab = try Lab(options)
  defer { lab.stop() }
  let home = lab.members[0]
  let away = try lab.admit()
  away.namespace = right
  away.address = "10.77.0.2"
  try lab.start(home)
  let alone = lab.agree(on: 1, among: [home], within: 20)
  #expect(alone.agreed, explain(alone, lab))
  try body(lab, home, away, right)
}
