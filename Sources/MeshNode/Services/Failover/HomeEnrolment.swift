import Configuration
import Control
import EventLoop
import HomeHost
import HostSetup
import KeyStore
import Logging
import NodeCore
import RathenaProtocol
import SecureChannel
import Wire

/// Makes a running class 0 host a home host when `mesh-ctl home enable` asks, and a plain host again when its certificate
/// loses the roles. The node restarts if that changes its settings.
final class HomeEnrolment: Service {
  private static let answerLimit: UInt64 = Nanoseconds.seconds(20)

  unowned let shell: Shell
  private let home: HomeService
  private let lane: Lane
  private var waiting: [HostID: (connection: ControlConnection, offer: [UInt8]?, until: UInt64)] = [:]
  private var hasTriedToLeave: Bool = false

  init(_ shell: Shell, home: HomeService) { (self.shell, self.home, lane) = (shell, home, shell.loop.lane(waiting: 4)) }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    guard let request = request as? HomeSurveyRequest else { return nil }
    let host = try shell.host(named: request.name)
    let charter =
      request.offers ? try HomeFolder(dataFolder: settings.node.dataDirectory).charter(isOffered: true) : nil
    giveUp(on: host)
    waiting[host] = (connection, charter?.bytes, loop.now.monotonic + HomeEnrolment.answerLimit)
    ask(host, offer: charter?.bytes)
    return .later
  }

  func follow(_ event: NodeEvent) {
    guard case .rathena(.fromHome(let host, let bytes)) = event else { return }
    switch bytes.first.flatMap(HomeTopic.init) {
    case .survey where identity.roster.certificate(of: host)?.roles.contains(HomeCharter.roles) == true:
      survey(for: host, offer: bytes.count > 1 ? Array(bytes.dropFirst()) : nil)
    case .surveyReply:
      guard let reply = JSONLine.decode(HomeSurveyReply.self, from: bytes.dropFirst()) else { return }
      waiting.removeValue(forKey: host)?.connection.send(reply.line())
    default: break
    }
  }

  func tick(_ count: UInt64) {
    // A question is lost while the host restarts.
    for (host, entry) in waiting where count % 2 == 0 {
      if loop.now.monotonic < entry.until { ask(host, offer: entry.offer) } else { giveUp(on: host) }
    }
    guard settings.home.isEnabled, !hasRoles, !hasTriedToLeave, !shell.ending.hasBegun else { return }
    hasTriedToLeave = true
    do throws(Fault) {
      try HomeMembership.leave(settings, configurationFile())
      restart(because: "this host is no longer a home host")
    } catch {
      announce(.error, "this host is no longer a home host, but its settings cannot be changed: \(error.sentence)")
    }
  }

  private var hasRoles: Bool { identity.certificate.roles.contains(HomeCharter.roles) }

  private func ask(_ host: HostID, offer: [UInt8]?) {
    guard host != identity.host else { return survey(for: host, offer: offer) }
    gather(.rathena(.toHome(host, [HomeTopic.survey.rawValue] + (offer ?? []))))
  }

  private func giveUp(on host: HostID) {
    let reason = "\(name(of: host)) does not answer; it must run this release, with class 0"
    waiting.removeValue(forKey: host)?.connection.send(Fault(.failoverBlocked, ["reason": reason]).line())
  }

  private func configurationFile() throws(Fault) -> NodeConfigurationFile {
    try NodeConfigurationFile(
      directory: PrivateFile.whole(shell.options.nodeDirectory), configuration: shell.options.loaded?.files.first,
      isNamed: shell.options.configuration != nil)
  }

  private func survey(for asker: HostID, offer: [UInt8]?) {
    guard !shell.ending.hasBegun else { return }
    lane.run({ [folder = settings.node.dataDirectory] in ReplicaServer.survey(dataFolder: folder) }) {
      [weak self] reply in
      guard let self, var reply, !shell.ending.hasBegun else { return }
      reply.charter = home.charter?.stamp
      if settings.supervisor.databasePort == 0, !settings.supervisor.rathenaDirectory.isEmpty {
        reply.problems.append("has map-servers without a private database; set the host up with `mesh-ctl join`")
      }
      var hasJoined = false
      do throws(Fault) {
        if let offer, reply.problems.isEmpty { hasJoined = try adopt(offer, isOwn: asker == identity.host) }
      } catch {
        reply.problems.append(error.sentence)
      }
      guard asker != identity.host else {
        return waiting.removeValue(forKey: asker)?.connection.send(reply.line()) ?? ()
      }
      gather(.rathena(.toHome(asker, [HomeTopic.surveyReply.rawValue] + JSONLine.encode(reply))))
      if hasJoined { restart(because: "this host becomes a home host") }
    }
  }

  /// Returns whether the node must restart. Does nothing until this host has its roles; the asker repeats the offer.
  private func adopt(_ offer: [UInt8], isOwn: Bool) throws(Fault) -> Bool {
    guard let charter = HomeCharter(offer), charter.hostIDs.contains(identity.host) else {
      throw Fault(.failoverBlocked, ["reason": "this release cannot read the offer"])
    }
    guard charter.stamp != home.charter?.stamp, hasRoles else { return false }
    if home.charter?.database == charter.database, HomeMembership.sharedSettings(settings) == charter.settings {
      try HomeFolder(dataFolder: settings.node.dataDirectory).store(charter)
      home.adopt(charter)
      return false
    }
    guard !isOwn else {
      throw Fault(.failoverBlocked, ["reason": "restart this node, so that it reads its changed settings"])
    }
    if home.charter == nil, let obstacle = HomeMembership.charDoorObstacle(port: charter.charPort) {
      throw Fault(.failoverBlocked, ["reason": "\(identity.name) \(obstacle)"])
    }
    try HomeMembership.join(charter, in: PrivateFile.whole(shell.options.nodeDirectory), settings, configurationFile())
    return true
  }

  private func restart(because reason: String) {
    announce(.notice, reason + "; the node restarts")
    shell.restart()
  }

  private func announce(_ level: Logger.Level, _ text: String) {
    tell(Announcement(name: EventName(rawValue: "home.membership"), level: level, subject: identity.host, text: text))
  }
}
