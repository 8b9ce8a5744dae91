import ScriptPermits
import Testing
import Wire
import WorldData

@Suite struct WorldFormatTests {
  private var old: World
  private var world: World

  init() throws {
    old = Made.world(try Made.maps(2))
    old.tree = try Made.tree()
    var profile = BuildProfile(clientDate: 2022_04_06, isRenewal: false)
    profile.fromClient = [0: 2, 0x436: 23]
    profile.toClient = [0x91: 22, 0xffff: -1]
    profile.toCharServer = [0x3007: 39]
    profile.layout = ["mmo_charstatus": 8_816, "mmo_charstatus.hp": 60]
    profile.hasLinkLengths = true
    world = old
    world.tree?.profile = profile
    world.tree?.rules = TreeListing([.init(path: "conf/import/battle_conf.txt", check: 1)])
    world.tree?.instanceMaps = [.of("1@tower"), .of("2@tower")]
    world.tree?.facts.castles = [0: .of("aldeg_cas01"), 1: .of("aldeg_cas02")]
    world.tree?.facts.bonusScripts = [[1], [2, 3]]
    world.shards[0].needsOperatorDatabase = true
  }

  @Test func bothFormatsRoundTrip() throws {
    let bytes = try Made.signed(world).bytes
    #expect(try bytes.starts(with: "MW2".utf8) && SignedWorld(bytes).world == world)
    let oldBytes = try Made.signed(old).bytes
    #expect(try oldBytes.starts(with: "MW1".utf8) && SignedWorld(oldBytes).world == old)
    #expect(
      WorldDifference(from: old, to: world).changes.map(\.what) == [
        "tree", "format", "rules", "instance_maps", "game_facts", "operator_database", "build",
      ])
  }

  @Test func callSitesAndApprovalsTravelInTheListing() throws {
    var world = world
    #expect(world.isRestricted(world.shards[0]), "older releases list no sites")
    let template = SQLTemplate([.sql([UInt8](repeating: 0xe9, count: 500)), .number(.accountID)], isLog: true)
    world.callSites = [CallSite(at: MapList.Place(file: "a.txt", line: 3), .template(template))]
    world.callSites[0].shards = [world.shards[0].id]
    #expect(world.flaw == .tree)
    world.tree?.listing = try #require(TreeListing([]))
    #expect(world.restrictions.map(\.cause) == ["unapproved SQL at a.txt:3"])
    world.approvedTemplates = [template]
    #expect(world.restrictions.isEmpty)
    world.callSites.append(CallSite(at: MapList.Place(file: "b.cpp", line: 9), .unapprovable(reason: "C++")))
    #expect(world.restrictions.map(\.cause) == ["unapproved SQL at b.cpp:9"])
    world.callSites.append(CallSite(at: MapList.Place(file: "c.txt", line: 1), .trusted(cause: "rates")))
    #expect(world.restriction(of: world.shards[0].id) == "rates (c.txt:1)" && world.queries.count == 2)
    world.permits = WorldPermits(PermitTable([Permit(.write, .anything): .all]))
    #expect(world.permits != nil)
    #expect(try SignedWorld(Made.signed(world).bytes).world == world)
  }

  @Test func aCastleDoesNotHideWhyVolunteersCanRunNoShard() {
    var world = world
    for index in world.shards.indices { world.shards[index].needsOperatorDatabase = true }
    func site(_ form: CallSite.Form, on shards: [Int] = []) -> CallSite {
      var site = CallSite(at: MapList.Place(file: "s", line: 1), form)
      site.shards = Set(shards.map { world.shards[$0].id })
      return site
    }
    func listed(besideACastle other: CallSite) -> [String] {
      world.callSites = [site(.trusted(cause: "castle"), on: [0]), other]
      return world.restrictions.map { "\($0.shards.joined()): \($0.cause)" }
    }
    let (castle, town) = (world.shards[0].name.text, world.shards[1].name.text)
    #expect(listed(besideACastle: site(.trusted(cause: "rates"))) == ["\(town): rates (s:1)"])
    #expect(listed(besideACastle: site(.unapprovable(reason: "C++"))) == ["\(town): unapproved SQL at s:1"])
    #expect(
      listed(besideACastle: site(.trusted(cause: "rates"), on: [1]))
        == ["\(castle): castle (s:1)", "\(town): rates (s:1)"])
  }

  @Test func joinsTravelInTheListing() throws {
    var before = world
    before.tree?.listing = try #require(TreeListing([]))
    before.shards = [WorldShard(name: .of("one"), maps: [0]), WorldShard(name: .of("two"), maps: [1])]
    var after = before
    #expect(after.joinShards(with: [before.maps[0].name]).isEmpty)
    #expect(after.joinShards(with: before.maps.map(\.name)).map(\.text) == ["one", "two"])
    after.joins = after.joins(after: before)
    #expect(after.joins.map { "\($0.shard) \($0.heir) \($0.maps)" } == ["two one [\(before.maps[1].name)]"])
    #expect(try SignedWorld(Made.signed(after).bytes).world == after)
    before.joins = after.joins
    #expect(before.flaw == .tree, "the shard has not left the world")
  }

  @Test func hasOneEncoding() throws {
    let bytes = try SignedWorld(unsigned: world).bytes
    for bit in 0..<(bytes.count - SignedWorld.trailerSize) * 8 {
      guard let other = try? SignedWorld(bytes.flipping(bit: bit)) else { continue }
      #expect(try SignedWorld(unsigned: other.world).bytes == other.bytes, "bit \(bit)")
    }
  }

  @Test func comparesRulesThenWhatBothProfilesKnow() throws {
    let wanted = try #require(world.tree)
    var host = wanted
    host.listing = try #require(TreeListing([]))
    #expect(host.mismatches(with: wanted) == [] && host.mismatch(withActive: old.tree, next: nil) != nil)
    #expect(host.mismatch(withActive: old.tree, next: wanted) == nil)
    host.profile?.toCharServer = [:]
    #expect(host.mismatches(with: wanted) == [.build(property: "to-char 0x3007", here: "stock", world: "39 bytes")])
    host.profile?.probeRevision = 9
    #expect(host.mismatches(with: wanted) == [])
    host.profile = BuildProfile(clientDate: 2022_04_06, isRenewal: true)
    #expect(
      host.mismatches(with: wanted, limit: 9) == [.build(property: "game mode", here: "renewal", world: "pre-renewal")])
    host.rules = host.listing
    #expect(host.mismatches(with: wanted) == [.file(.missing("conf/import/battle_conf.txt"))])
  }
}
