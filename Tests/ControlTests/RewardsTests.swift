import Control
import Foundation
import Glibc
import RathenaTree
import Testing
import WorldData

@Suite struct RewardsTests {
  @Test func theNPCsShardMayRunOnAVolunteer() async throws {
    let folder = try TemporaryDirectory()
    let size = try #require(MapSize(width: 4, height: 4))
    let object = try [UInt8](repeating: 0, count: 16).withUnsafeBytes { try MapObject(size: size, cells: $0) }
    let files: [String: [UInt8]] = [
      "db/re/map_cache.dat": MapCache.bytes(of: []), "npc/re/scripts_main.conf": [],
      "passphrase": Array("a b c d e f g h\n".utf8),
      "db/map_cache.dat": MapCache.bytes(of: [(try #require(MapName(RewardScript.map)), object)]),
      "conf/map_athena.conf": Array("map: \(RewardScript.map)\n".utf8),
    ]
    for (path, content) in files { try TreeWriter.write(content, to: "\(folder.path)/ra/\(path)", mode: 0o600) }
    let script = try RewardScript(in: folder.path + "/ra")
    try script.writeScript()
    try script.load(true)
    let build: [String] = [
      "world", "build", "--rathena", "ra", "-o", "w", "--voter", "00000000000000a1:00000000000000b2",
    ]
    for words in [
      ["network", "create", "izlude", "--passphrase-file", "ra/passphrase"],
      build + RewardScript.callSites.flatMap { ["--approve-sql", $0] },
    ] {
      let outcome: Program.Outcome = try await Program.run(words, in: folder.path)
      try #require(outcome.code == 0, "\(outcome.errors)")
    }
    let world: World = try WorldBundle([UInt8](Data(contentsOf: URL(filePath: folder.path + "/w")))).document.world
    #expect(world.callSites.map(\.isApproved) == [true, true])
    #expect(!world.shards.contains(where: world.isRestricted))
  }

  @Test func ratingsShowHoursAfterTheColumnsOfEarlierReleases() {
    var reply: MembersReply = Samples.members
    reply.members[1].rating = HostRating(reasons: [.init(.failures, points: 5, text: "1 recent failure")])
    reply.members[1].hours = HostHours(playerSeconds: 3_599, contributorSeconds: 9_000)
    let screen = RatingsScreen(reply, for: Terminal(isTerminal: false))
    #expect(screen.plain(header: false) == "prt-1\t95\t2000113\t1 recent failure (-5)\t0.99\t2.50\n")
  }
}
