import Control
import Logging
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Wire

extension EventName {
  static let bridgeActive = EventName(rawValue: "bridge.active")
  static let bridgeStandby = EventName(rawValue: "bridge.standby")
  static let bridgeRefused = EventName(rawValue: "bridge.frame.refused")
  static let charServerLinked = EventName(rawValue: "char-server.linked")
  static let charServerLost = EventName(rawValue: "char-server.lost")
  static let mapServerServing = EventName(rawValue: "map-server.serving")
  static let mapServerFault = EventName(rawValue: "map-server.fault")
  static let playerLimbo = EventName(rawValue: "player.limbo")
  static let playerReentered = EventName(rawValue: "player.reentered")
  static let playerRedirected: EventName = EventName(rawValue: "player.redirected")
  static let drill = EventName(rawValue: "drill")
  static let roleRefused: EventName = EventName(rawValue: "role.refused")
  static let doorPort = EventName(rawValue: "door.port")
}

/// What happens between rAthena and the mesh, turned into announcements.
struct RathenaAnnouncer {
  var own: HostID
  var names: (HostID) -> String
  var shards: (ShardID) -> String

  /// `nil` for what is only counted.
  func announcement(of event: RathenaEvent) -> Announcement? {
    switch event {
    case .bridge(.active(true)):
      Announcement(name: .bridgeActive, level: .notice, subject: own, text: "this host is the bridge now")
    case .bridge(.active(false)):
      Announcement(name: .bridgeStandby, level: .notice, subject: own, text: "this host is the bridge no longer")
    case .mapHost(.mapServer(let shard, let event)): announcement(of: event, shard)
    case .mapHost(.mapState(let shard, let event)): Announcement(event, shard: shards(shard), own: own)
    case .bridge(.multiplexer(let event)): announcement(of: event)
    case .door(.charDoor(let end)):
      Announcement(
        name: .doorRefused, level: .info, subject: own, text: "a client was turned away at the char door: \(end.words)")
    case .bridge(.doorPort(let host, false)):
      Announcement(
        name: .doorPort, level: .warning, health: .degraded, subject: host,
        text:
          "the map door of \(names(host)) cannot be reached: players get others. Open the TCP port behind its mesh port, "
          + "or set its network.door_port"
      )
    case .bridge(.doorPort(let host, true)):
      Announcement(
        name: .doorPort, level: .notice, subject: host, text: "the map door of \(names(host)) can be reached")
    case .bridge(.unprovenDoor(let address, let count)):
      Announcement(
        name: .doorPort, level: .warning, health: .degraded, subject: own,
        text: "no map door is known to be reachable from a player's network, so the player was sent to \(address). "
          + "Check network.advertise and the forwarded ports (such logins since the node started: \(count))")
    case .door(.mapDoor(let account, let event)): announcement(of: event, account)
    case .door(.mapDoorEnded(let account, let end)): announcement(of: end, account)
    case .door(.finding(let finding)): Announcement(finding, own: own, hostName: names)
    // Told with its figures by `noteDrill`.
    case .bridge(.drilled): nil
    // Told by `FirewallDesk`.
    case .bridge(.firewall): nil
    case .mapHost(.reloaded), .mapHost(.mayInherit), .mapHost(.awaitsJoins), .mapHost(.notADoor), .bridge(.missingRole), .bridge(.refusedSave),
      .bridge(.request), .bridge(.databaseCheck), .bridge(.cut), .mapHost(.marked), .bridge(.requestSucceeded),
      .reply:
      nil
    case .missingRole(let host, let role, let count):
      Announcement(
        name: .roleRefused, level: .warning, subject: host,
        text: "refused a message from \(names(host)): its certificate does not let it "
          + (role == .door
            ? "act as a door" : role == .bridge ? "act as a bridge" : role == .home ? "be home" : "run map-servers")
          + " (refusals since the node started: \(count))")
    case .mapHost(.outboxFull):
      Announcement(
        name: .bridgeLimit, level: .error, health: .unhealthy, subject: own,
        text: "the outbox is full: saves of this host's map-servers are not kept while the bridge is away")
    case .mapHost(.outputOverrun(let door)):
      Announcement(
        name: .bridgeLimit, level: .warning, subject: door,
        text: "the link to \(names(door)) is too slow: 2 MiB waited for one player, who now sees a loading screen")
    case .mapHost(.inputOverrun(let door)):
      Announcement(
        name: .bridgeLimit, level: .warning, subject: door,
        text: "the door of \(names(door)) has sent too much for one player, whose connection to the map-server is closed")
    case .mapHost(.malformedPlay(let shard)):
      Announcement(
        name: .mapServerFault, level: .warning, subject: own,
        text: "the map-server of \(shards(shard)) has sent a malformed frame, so its players see a loading screen")
    case .notKept(let count):
      Announcement(
        name: .bridgeLimit, level: .warning, subject: own,
        text:
          "saves and notes of the bridge that no shard's log has taken since the node began: \(count); they do not outlive this host"
      )
    case .fromHome: nil
    case .gameClosed(let host):
      Announcement(
        name: EventName(rawValue: "game.closed"), level: .notice, subject: host,
        text: "\(names(host)) returns to plain rAthena; this host runs no map-servers until that node is back")
    case .hostTooSlow(let host):
      Announcement(
        name: .bridgeLimit, level: .warning, health: .degraded, subject: host,
        text: "\(names(host)) does not take what it is sent; its char-links are opened again")
    }
  }

  private func announcement(of event: HostLinkEvent, _ shard: ShardID) -> Announcement? {
    switch event {
    case .serving:
      Announcement(
        name: .mapServerServing, level: .notice, subject: own, text: "the map-server of \(shards(shard)) serves players"
      )
    case .fault(let fault):
      Announcement(
        name: .mapServerFault, level: .error, health: .degraded, subject: own,
        text: "the map-server of \(shards(shard)) says what no stock one says (\(fault)); its char-link is closed")
    case .beginsAnew:
      Announcement(
        name: .mapServerFault, level: .info, subject: own,
        text: "the map-server of \(shards(shard)) reconnects: the bridge was lost while it started")
    case .heldFull:
      Announcement(
        name: .bridgeLimit, level: .warning, health: .degraded, subject: own,
        text: "something that the map-server of \(shards(shard)) said was dropped: too much waits for the bridge")
    case .savePointNotRestored:
      Announcement(
        name: .bridgeLimit, level: .warning, subject: own,
        text: "the map-server of \(shards(shard)) did not restore a player's save point, so the player respawns at "
          + "the place of entry; the stored save point is intact. Look for a script error in the map-server's output")
    case .loggedIn: nil
    }
  }

  private func announcement(of event: MultiplexerEvent) -> Announcement? {
    switch event {
    case .upstreamReady:
      Announcement(name: .charServerLinked, level: .notice, subject: own, text: "the char-server has taken the link")
    case .upstreamLost:
      Announcement(
        name: .charServerLost, level: .warning, health: .degraded, subject: own,
        text: "the link to the char-server is lost: play goes on, saves wait")
    case .upstreamRefused(let result):
      Announcement(
        name: .charServerLost, level: .error, health: .unhealthy, subject: own,
        text:
          "the char-server refuses the link (\(result)): wrong bridge.userid or password, or both its places are taken")
    case .upstreamFault(let fault):
      Announcement(
        name: .charServerLost, level: .error, health: .unhealthy, subject: own,
        text: "the char-server says what no stock one says (\(fault)); the link is closed")
    case .upstreamSilent:
      Announcement(
        name: .charServerLost, level: .warning, health: .degraded, subject: own,
        text: "the char-server does not answer; the bridge reconnects")
    case .outdated, .serving, .fenced, .kickWithoutServer, .takenOver: nil
    case .logoutLost(let account):
      Announcement(
        name: .playerLost, level: .warning, subject: own,
        text: "account \(account) is offline without its logout events: the map-server of its shard did not run them")
    case .mapsLeftOut(let count):
      count == 0
        ? nil
        : Announcement(
          name: .bridgeLimit, level: .error, health: .degraded, subject: own,
          text: "\(count) maps are not announced: a char-server takes 2,040")
    case .foreignMaps(_, let count):
      Announcement(
        name: .mapServerFault, level: .warning, subject: own,
        text: "a map-server names \(count) maps that its shard does not have")
    case .ownAddress(_, let address):
      Announcement(
        name: .mapServerFault, level: .warning, subject: own,
        text: "a map-server takes \(address) for its own address: it is not told of the others there")
    case .fieldsNotMeasured:
      Announcement(
        name: .bridgeRefused, level: .warning, subject: own,
        text: "the world's build profile lacks the fields of structs, so volunteers' saves are only partly checked; "
          + "run `mesh-ctl deploy` to measure them")
    case .gmPowersWithheld(let account):
      Announcement(
        name: .bridgeRefused, level: .warning, subject: own,
        text: "GM account \(account) has no powers until its next login, because a volunteer's host knows this one")
    case .refused(_, let refusal, let command):
      Announcement(
        name: .bridgeRefused, level: .debug, subject: own,
        text: "a frame \(String(command, radix: 16)) of a map-server was refused: \(refusal)")
    case .leftSaveRefused(let reign, let refusal, _):
      Announcement(
        name: .bridgeRefused, level: .notice, subject: reign.host,
        text: "a save that \(names(reign.host)) had left of \(shards(reign.shard)) was refused: \(refusal)")
    case .limitHit(let limit):
      Announcement(
        name: .bridgeLimit, level: .warning, health: .degraded, subject: own,
        text: "a limit of the bridge is hit: \(limit)")
    case .brokenInvariant(let rule):
      Announcement(
        name: .bridgeLimit, level: .error, health: .degraded, subject: own,
        text: "the bridge has found a bug in itself, and goes on. Please report that this does not hold: \(rule)")
    }
  }

  private func announcement(of event: MapDoorEvent, _ account: UInt32) -> Announcement? {
    switch event {
    case .limbo(let cause, let silence):
      Announcement(
        name: .playerLimbo, level: .info, subject: own,
        text:
          "account \(account) has no map-server: \(cause), \(Figures.short(nanoseconds: silence)) after its last word")
    case .reentered(let cause, let nanoseconds):
      Announcement(
        name: .playerReentered, level: .info, subject: own,
        text: "account \(account) plays again after \(Figures.short(nanoseconds: nanoseconds)) (\(cause))")
    case .redirected(let address):
      Announcement(
        name: .playerRedirected, level: .info, subject: own, text: "account \(account) moves to the door at \(address)")
    case .resumed(let keptStream):
      Announcement(
        name: .playerRedirected, level: .info, subject: own,
        text: "account \(account) has resumed at this door\(keptStream ? "" : ", and needs a new map-server")")
    case .answered, .opaque, .movePostponed: nil
    }
  }

  private func announcement(of end: MapDoorEnd, _ account: UInt32) -> Announcement? {
    switch end {
    // A finding has told of an expelled client.
    case .clientClosed, .left, .expelled: nil
    default:
      Announcement(
        name: .playerLost, level: .notice, subject: own, text: "account \(account) was disconnected: \(end.words)")
    }
  }
}

extension CharDoorEnd {
  fileprivate var words: String {
    switch self {
    case .clientClosed: "it has gone"
    case .serverClosed: "the char-server has closed"
    case .wrongFirstPacket: "its first packet is not that of a client, and would kill a stock char-server"
    case .tooMuch: "it sent more than a client does"
    case .noDoor: "no host has an open map door"
    case .noCharServer: "it has waited too long for the char-server"
    case .unsettledSaves: "its rename, slot move or deletion has waited too long for earlier saves"
    }
  }
}

extension MapDoorEnd {
  fileprivate var words: String {
    switch self {
    case .clientClosed: "the client has gone"
    case .refused: "the bridge does not let it in"
    case .left: "it has left"
    case .serverLost: "its map-server has closed, and it cannot be brought onto another one"
    case .silent: "the client was silent"
    case .lostTooOften: "its map-servers closed too often"
    case .limboTooLong: "nobody has served its map for too long"
    case .tooMuch: "it sent more than is kept while it waits"
    case .passedOn: "the client has resumed at another door"
    case .heldElsewhere: "another door still has its session"
    case .expelled: "it has failed a check or is blocked"
    }
  }
}
