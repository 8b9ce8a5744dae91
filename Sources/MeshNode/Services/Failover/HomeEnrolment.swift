import Configuration
import Control
import EventLoop
import Glibc
import Gossip
import HomeHost
import HostSetup
import KeyStore
import Logging
import NodeCore
import NodeRuntime
import RathenaProtocol
import SecureChannel
import Wire

/// Makes a running class 0 host a home host when `mesh-ctl home enable` asks, and a plain host again when its certificate
/// loses the roles. The node restarts if that changes its settings.
///
/// A host with the charter but without the roles only replicates, for as long as the owner of `@bridge` asks.
final class HomeEnrolment: Service {
  private static let answerLimit: UInt64 = Nanoseconds.seconds(20)
  /// They count only while the asking host runs, so that its replicas are ready when it returns.
  private static let leaseSeconds: Int = 120

  unowned let shell: Shell
  private let home: HomeService
  private let lane: Lane
  private var waiting: [HostID: (connection: ControlConnection, offer: [UInt8]?, until: UInt64)] = [:]
  private var hasTriedToChange: Bool = false
  /// Nil unless this host replicates for another one without being a home host.
  private var lease: (host: HostID, seconds: Int)?

  init(_ shell: Shell, home: HomeService) { (self.shell, self.home, lane) = (shell, home, shell.loop.lane(waiting: 4)) }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    guard let request = request as? HomeSurveyRequest else { return nil }
    let host = try shell.host(named: request.name)
    let charter = request.offers ? try folder.charter(isOffered: PrivateFile.exists(folder.offeredCharterFile)) : nil
    giveUp(on: host)
    waiting[host] = (connection, charter?.bytes, loop.now.monotonic + HomeEnrolment.answerLimit)
    ask(host, offer: charter?.bytes)
    return .later
  }

  func follow(_ event: NodeEvent) {
    guard case .rathena(.fromHome(let host, let bytes)) = event else { return }
    let isHomeHost = identity.roster.certificate(of: host)?.roles.contains(HomeCharter.roles) == true
    switch bytes.first.flatMap(HomeTopic.init) {
    case .replicate where isHomeHost && !settings.home.isEnabled && !shell.ending.hasBegun:
      guard let charter = home.charter ?? (try? folder.charter()), bytes == HomeEnrolment.request(for: charter) else {
        return
      }
      lease = (host, HomeEnrolment.leaseSeconds)
      home.replicate(charter, leads: false)
    case .survey where isHomeHost:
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
    guard !shell.ending.hasBegun else { return }
    if let charter = home.charter, home.ownsBridge {
      for host in charter.hostIDs where host != identity.host && memberState(of: host) == .alive {
        gather(.rathena(.toHome(host, HomeEnrolment.request(for: charter))))
      }
    }
    if let host = lease?.host, memberState(of: host) == .alive { lease?.seconds -= 1 }
    // A home host that has missed `home undo` must find no replica for its outdated database.
    if lease?.seconds == 0 { unlink(folder.charterFile) }
    if !settings.home.isEnabled, home.charter != nil, !PrivateFile.exists(folder.charterFile) { stopReplicating() }
    followRoles()
  }

  private static func request(for charter: HomeCharter) -> [UInt8] {
    [HomeTopic.replicate.rawValue] + Array("\(charter.stamp)".utf8)
  }

  private func stopReplicating() {
    lease = nil
    home.replicate(nil, leads: false)
  }

  /// The roles let a host own `@bridge`, so its settings must agree with them.
  private func followRoles() {
    guard settings.home.isEnabled ? !hasRoles : hasRoles && lease != nil, !hasTriedToChange else { return }
    hasTriedToChange = true
    do throws(Fault) {
      if hasRoles, let charter = home.charter { return try join(charter) }
      try HomeMembership.leave(settings, configurationFile())
      restart(because: "this host is no longer a home candidate")
    } catch {
      announce(.error, "this host's roles have changed, but its settings cannot be changed: \(error.sentence)")
    }
  }

  private var folder: HomeFolder { HomeFolder(dataFolder: settings.node.dataDirectory) }
  private var hasRoles: Bool { identity.certificate.roles.contains(HomeCharter.roles) }

  private func ask(_ host: HostID, offer: [UInt8]?) {
    guard host != identity.host else { return survey(for: host, offer: offer) }
    send(offer ?? [], about: .survey, to: host)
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
    let isOwn = asker == identity.host
    let charter = offer.flatMap(HomeCharter.init).flatMap { $0.hostIDs.contains(identity.host) ? $0 : nil }
    let isNewcomer = !settings.home.isEnabled && !isOwn
    if isNewcomer, let charter, charter.stamp != home.charter?.stamp { stopReplicating() }
    let directory = shell.options.nodeDirectory
    lane.run({ [folder, peers = charter.map(otherAddresses) ?? []] in
      var reply = ReplicaServer.survey(dataFolder: folder.dataFolder)
      if isNewcomer { reply.problems += HomeMembership.obstacles(beside: directory) }
      if isNewcomer, let charter, reply.problems.isEmpty,
        let problem = HomeMembership.accept(charter, into: folder, peers: peers)
      {
        reply.problems.append(problem)
      }
      return reply
    }) { [weak self] (reply: HomeSurveyReply?) in
      guard let self, var reply, !shell.ending.hasBegun else { return }
      reply.charter = settings.home.isEnabled ? home.charter?.stamp : nil
      if isNewcomer, settings.supervisor.databasePort == 0, !settings.supervisor.rathenaDirectory.isEmpty {
        reply.problems.append("has map-servers without a private database; set the host up with `mesh-ctl join`")
      }
      if offer != nil, charter == nil { reply.problems.append("cannot read the offer; upgrade that host") }
      do throws(Fault) {
        if let charter, reply.problems.isEmpty { try adopt(charter, isOwn: isOwn) }
      } catch {
        reply.problems.append("reports: " + error.sentence)
      }
      guard !isOwn else { return waiting.removeValue(forKey: asker)?.connection.send(reply.line()) ?? () }
      send(JSONLine.encode(reply), about: .surveyReply, to: asker)
    }
  }

  /// Does nothing until this host has its roles; the asker repeats the offer.
  private func adopt(_ charter: HomeCharter, isOwn: Bool) throws(Fault) {
    guard hasRoles else { return }
    guard settings.home.isEnabled else { return isOwn ? home.replicate(charter, leads: true) : try join(charter) }
    guard charter.stamp != home.charter?.stamp else { return }
    guard charter.database == home.charter?.database else {
      throw Fault(.failoverBlocked, ["reason": "this host still has another game's failover"])
    }
    if HomeMembership.sharedSettings(settings) == charter.settings {
      try folder.store(charter)
      return home.adopt(charter)
    }
    guard !isOwn else {
      throw Fault(.failoverBlocked, ["reason": "restart this node, so that it reads its changed settings"])
    }
    try join(charter)
  }

  private func join(_ charter: HomeCharter) throws(Fault) {
    try HomeMembership.join(
      charter, in: PrivateFile.whole(shell.options.nodeDirectory), settings, configurationFile(),
      peers: otherAddresses(in: charter))
    restart(because: "this host becomes a home candidate")
  }

  private func otherAddresses(in charter: HomeCharter) -> [Endpoint] {
    charter.hostIDs.filter { $0 != identity.host }.compactMap { shell.membership.member($0)?.endpoint }
  }

  private func restart(because reason: String) {
    announce(.notice, reason + "; the node restarts")
    shell.restart()
  }

  private func announce(_ level: Logger.Level, _ text: String) {
    tell(Announcement(name: EventName(rawValue: "home.membership"), level: level, subject: identity.host, text: text))
  }
}
