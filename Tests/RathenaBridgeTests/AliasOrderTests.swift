import NodeCore
import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct AliasOrderTests {
  /// From the char door, through the bridge and the roles of a volunteer's node, to the map-server's host.
  @Test func aVolunteersDoorUsesTheAliasThatTheCharDoorSaw() {
    let volunteer = HostID(rawValue: 4)
    let (peer, map) = (Endpoint(ipv4: 0xcb00_7101, port: 1), Made.map("map2"))
    let (player, alias) = (PlayerKey(account: 2_000_000, character: 150_000), AddressAlias(of: peer, key: [1]))
    var rig = BridgeRig { $0.admit(volunteer.rawValue, .door, class: 1) }
    rig.startMapServer()
    _ = rig.bridge.chooseDoor(for: player, on: map, from: .unknown, source: alias, in: rig.mesh, into: &rig.effects)
    rig.receive(.chosen(player, map, isExposed: false), from: rig.mesh.ownHost)
    _ = rig.effects.takeToHosts()

    var mesh = rig.mesh
    let bridge = Reign(shard: .bridge, host: rig.mesh.ownHost, epoch: Epoch(1))
    mesh.ownHost = volunteer
    mesh.placements.append(ShardPlacement(shard: .bridge, owner: bridge, members: [], succession: []))
    var (roles, effects, duties) = (RathenaRoles(host: volunteer), RathenaEffects(), RathenaDuties())
    duties.isDoor = true
    duties.doorLimit = 1
    roles.handle(.begin(duties), mesh, &effects)
    roles.handle(.aliasSecret([2]), mesh, &effects)
    roles.placementChanged(mesh, &effects)
    let client = PlainConnectionID(PlainConnectionID.acceptedBit | 1)
    roles.handle(.accepted(client, .player, from: peer), mesh, &effects)
    MapDoorRig.first.withUnsafeBytes { roles.handle(.received(client, $0), mesh, &effects) }

    for message in effects.takeToBridge() { message.withUnsafeBytes { rig.handle(.message($0, from: volunteer)) } }
    for message in rig.effects.takeToHosts() {
      message.withUnsafeBytes { roles.receiveCharLinkMessage($0, from: bridge.host, mesh, &effects) }
    }
    let streams: [UInt64] = effects.takeToPlayerLinks().compactMap { message in
      message.withUnsafeBytes { if case .open(let number, _, _)? = try? PlayerMessage($0) { number } else { nil } }
    }
    #expect(streams.map(AddressAlias.init(stream:)) == [alias])
  }
}
