import Control
import Foundation
import MeshLab
import SeededDraws
import Testing

extension NodeTests.PlacementTests {
  @Test("pins, drains, settings and the operator key work on every class 0 host, and outlive the first one")
  func sharedBook() async throws {
    try await onOwnThread {
      var options = Lab.Options.seeded(binaries: try binaries(), seed: "shared book")
      options.trustClass = 0
      var world = LabWorld.small
      world.voters = 3
      let (lab, _, shards) = try LabRun(nodes: 4, options: options, world: world, say: { _ in }).start()
      defer { lab.stop() }
      let (first, last) = (lab.members[0], lab.members[3])
      let volunteer = try lab.admit(count: 1, with: ["--class", "1"])[0]
      try lab.start(volunteer)
      @discardableResult
      func run(at member: Lab.Member, _ words: String...) throws -> Lab.Output {
        try lab.control(words + ["--no-input", "--dir", member.folder])
      }
      func has(_ file: String, at member: Lab.Member) -> Bool { access("\(member.folder)/keys/\(file)", F_OK) == 0 }
      func expectEverywhere(_ what: String, among members: some Collection<Lab.Member>, _ holds: (Lab.Member) -> Bool) {
        let isMet = LabClock.wait(upTo: 60, every: 0.2) { members.allSatisfy(holds) }
        #expect(isMet, "\(what)")
      }
      func rate(at member: Lab.Member) -> String {
        (try? run(at: member, "config", "show", "--changed").output.split(separator: "\n").first {
          $0.contains("packet_rate")
        })
        .map(String.init) ?? ""
      }
      let own = lab.members.prefix(4)
      let volunteerID = try #require(
        lab.agree(on: 5, among: lab.members, within: 60).agreed ? lab.status(of: volunteer)?.own.id : nil)
      expectEverywhere("the key and the renewals", among: own) {
        has("operator", at: $0) && has("renewals/\(volunteerID)", at: $0)
      }
      #expect(
        lab.status(of: last)?.own.certificateNotAfter == .never
          && lab.status(of: volunteer)?.own.certificateNotAfter != .never)

      let shard = try #require(shards.first).name
      try run(at: last, "pin", shard, last.name, "--yes")
      try run(at: last, "drain", lab.members[2].name, "--yes", "--for", "90s")
      try run(at: last, "config", "set", "clients.packet_rate", "77")
      try run(at: last, "config", "set", "map_settings.check_interval", "77s")
      expectEverywhere("the setting", among: own) { rate(at: $0).hasSuffix(": 77") }
      for words in [
        ["set", "clients.packet_rate", "1"], ["set", "network.listen", "::"], ["unset", "clients.pocket_rate"],
      ] {
        #expect(try lab.runControl(["config"] + words + ["--dir", last.folder]).status != 0, "\(words)")
      }
      for words in [["config", "unset", "clients.packet_rate"], ["unpin", shard], ["undrain", lab.members[2].name]] {
        #expect(try lab.runControl(words + ["--dir", volunteer.folder]).errors.contains("M108"), "\(words)")
      }
      #expect(!has("operator", at: volunteer) && !has("renewals", at: volunteer))

      // The first host has been the steward, and has made the key.
      first.process?.kill()
      try #require(lab.agree(on: 4, among: Array(lab.members.dropFirst()), within: 60).agreed)
      expectEverywhere("the pin at the next steward", among: own.dropFirst()) { member in
        let reply: PlacementReply? = lab.ask(member, PlacementRequest(map: shard), within: 5)
        return reply?.shard.pinned?.name == last.name && reply?.shard.owner?.name == last.name
      }
      try run(at: last, "renew", volunteer.name, "--passphrase-file", lab.folder + "/passphrase")
      try run(at: last, "undrain", lab.members[2].name)
      try run(at: lab.members[1], "config", "unset", "clients.packet_rate")
      let withdrawal = try lab.runControl([
        "backup", "withdraw-key", lab.folder + "/withdrawn", "--passphrase-file", lab.folder + "/passphrase", "--dir",
        last.folder,
      ])
      #expect(withdrawal.status == 3 && withdrawal.output.contains("key remains  \(first.name) has not confirmed"))
      try lab.start(first)
      expectEverywhere("what the first host has missed", among: own) {
        !has("operator", at: $0) && rate(at: $0).isEmpty
      }
      expectEverywhere("the end of the drain", among: own) { member in
        (lab.ask(member, RingRequest(), within: 5) as RingReply?)?.hosts.contains(where: \.draining) == false
      }
      try FileManager.default.copyItem(
        atPath: lab.folder + "/withdrawn", toPath: lab.members[1].folder + "/keys/operator")
      expectEverywhere("the returned key", among: own) { has("operator", at: $0) }
    }
  }

  @Test("a volunteer gets the shared settings that its node uses, and no others")
  func volunteersSettings() async throws {
    try await onOwnThread {
      var options = Lab.Options.seeded(binaries: try binaries(), seed: "a volunteer's settings")
      options.plays = true
      let lab = try LabRun(nodes: 3, options: options, world: .small, say: { _ in }).start().0
      defer { lab.stop() }
      let (home, volunteer) = (lab.members[0], lab.members[1])
      let before = lab.members(seenBy: home)?.members.first(where: \.isSelf)?.settings
      for words in [
        ["firewall.hourly_zeny", "5"], ["clients.packet_rate", "77"], ["map_settings.check_interval", "77s"],
      ] {
        try lab.control(["config", "set"] + words + ["--dir", home.folder])
      }
      var text = ""
      let agree = LabClock.wait(upTo: 30, every: 0.2) {
        text = LabFiles.text(volunteer.folder + "/data/shared.conf")
        let hashes = Set(lab.members.flatMap { lab.members(seenBy: $0)?.members ?? [] }.map(\.settings))
        return text.contains("check_interval") && hashes.count == 1 && hashes != [before]
      }
      #expect(agree && text.contains("packet_rate: 77") && !text.contains("firewall"), "\(text)")
    }
  }
}
