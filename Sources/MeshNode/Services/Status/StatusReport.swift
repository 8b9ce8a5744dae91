import Configuration
import Control
import EventLoop
import Glibc
import Gossip
import KeyStore
import MapShard
import NodeCore
import NodeRuntime
import SecureChannel
import Wire

/// How this host and the mesh are, as seen from here.
final class StatusService: Service {
  unowned let shell: Shell
  var home: () -> HomeStatus? = { nil }
  private let placement: PlacementService
  private let worlds: WorldWarnings
  private let extensions: ExtensionReports
  private let rating: RatingService
  private let sources: [any Service]
  private let players: PlayStatus
  private let game: GameFolder

  init(
    _ shell: Shell, placement: PlacementService, census: CensusService, worlds: WorldWarnings,
    extensions: ExtensionReports, rating: RatingService, sources: [any Service]
  ) {
    self.shell = shell
    self.placement = placement
    self.worlds = worlds
    self.extensions = extensions
    self.rating = rating
    self.sources = sources
    game = GameFolder(shell.options.nodeDirectory)
    players = PlayStatus(shell, placement: placement, census: census)
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    guard request is StatusRequest else { return nil }
    var reply = statusReply()
    reply.connections = playerConnections()
    return .line(reply.line())
  }

  func statusReply() -> StatusReply {
    let now = SystemClock.now
    let views = memberViews
    var counts = HostCounts()
    for view in views {
      switch view.status {
      case .alive: counts.alive += 1
      case .suspect: counts.suspect += 1
      case .dead: counts.dead += 1
      case .left: counts.left += 1
      case .revoked: counts.revoked += 1
      }
    }
    let agreement = viewAgreement()
    let shards = placement.shardCounts()
    let reports = players.playReports(now: now)
    let health = shell.gameHealth(now: now)
    let play = players.playTally(reports, health)
    let risks: [Warning] = (play?.warnings ?? []) + worlds.worldWarnings(views, reports, now: now)
    let known = warnings(views, agreement, now: now) + (shards?.warnings ?? []) + sources.flatMap(\.warnings) + risks
    var all = known + (health?.warnings(besides: known, hosts: hostName, shards: name(of:)) ?? [])
    all += shell.troublesElsewhere.compactMap { $0.warning(besides: all, hosts: hostName) }
    let home = home()
    let situation = Situation(shell, views: views, home: home, health: health, warnings: all)
    var reply = StatusReply(
      at: Timestamp(nanoseconds: now.wall), network: shell.networkName, hosts: counts, view: agreement,
      own: ownHost(now: now), shards: shards, warnings: Diagnosis(all, in: situation).warnings)
    for (index, warning) in reply.warnings.enumerated() {
      reply.warnings[index].command = game.addressing(warning.command)
    }
    reply.play = play?.counts
    reply.home = home
    reply.homeShard = situation.hasFailover ? placement.bridgeReport : nil
    reply.extensions = extensions.entries
    reply.own.commit = ProductVersion.commit
    return reply
  }

  /// Of the connections to the map door, which listens on the second port of `network.port_range`.
  private func playerConnections() -> PlayerConnections? {
    let ports: [UInt16?] = [settings.network.ports.first &+ 1, settings.bridge.mapDoor?.port]
    return PlayerConnections(
      loop.qualityOfStreams(acceptedOn: ports.compactMap(\.self)).map {
        (Double($0.roundTripMicroseconds) / 1e6, UInt64($0.segmentsSent), UInt64($0.segmentsResent))
      })
  }

  private func ownHost(now: Now) -> OwnHost {
    let certificate = identity.certificate
    let incarnation = shell.membership.incarnation
    let observed = shell.addresses.sightings.ownEndpoints.last
    let datagrams = shell.ports.datagrams.counters
    let streams = shell.links.totals
    var own = OwnHost(
      id: identity.host.description, name: identity.name, state: shell.joining.state, address: "\(shell.ownAddress)",
      observedAddress: observed == shell.ownAddress ? nil : observed.map { "\($0)" }, roles: certificate.roles.words,
      trustClass: Int(certificate.trustClass), contributor: certificate.contributor,
      generation: incarnation.generation, refutation: incarnation.refutation,
      profile: settings.network.profile.rawValue, version: ProductVersion.text, processId: Int(getpid()),
      uptimeSeconds: Double(now.monotonic &- shell.life.startedAt.monotonic) / 1e9,
      certificateNotBefore: Timestamp(seconds: certificate.notBefore),
      certificateNotAfter: Timestamp(seconds: certificate.notAfter), loopLagSeconds: Double(shell.host.loopLag) / 1e9,
      residentBytes: shell.host.residentBytes, receivedBytes: datagrams.bytesReceived &+ streams.bytesReceived,
      sentBytes: datagrams.bytesSent &+ streams.bytesSent, sessions: shell.channel.sessionCount,
      links: shell.links.count)
    let standing: HostStanding? = rating.told?.standings[identity.host]
    (own.rating, own.hours) = (standing?.rating, standing?.hours)
    own.longestTurnSeconds = shell.host.longestTurn.map { Double($0.length) / 1e9 }
    own.longestTurnCause = shell.host.longestTurn?.cause
    return own
  }

  private func viewAgreement() -> ViewAgreement {
    let agreement = shell.membership.rootAgreement
    return ViewAgreement(
      digest: HostID(rawValue: shell.membership.root).description, agreeing: agreement.agreeing,
      heard: agreement.heard,
      differingSeconds: Double(agreement.differingFor) / 1e9)
  }

  // MARK: Warnings

  /// More of one kind are counted by the first lines of the screen.
  static let warningsOfAKind = 8

  private func warnings(_ views: [MemberView], _ agreement: ViewAgreement, now: Now) -> [Warning] {
    var warnings: [Warning] = []
    let since = { (view: MemberView) in Timestamp(nanoseconds: now.wall &- min(now.wall, view.age)) }
    for view in views.filter({ $0.status == .suspect && $0.host != identity.host }).prefix(
      StatusService.warningsOfAKind)
    {
      warnings.append(
        Warning(
          .hostSuspect, ["host": hostName(view.host).inSentence, "address": "\(view.endpoint)"],
          subject: hostName(view.host), since: since(view)))
    }
    for view in views.filter({ $0.status == .dead }).prefix(StatusService.warningsOfAKind) {
      warnings.append(
        Warning(
          .hostDead, ["host": hostName(view.host).inSentence, "address": "\(view.endpoint)"],
          subject: hostName(view.host), since: since(view)))
    }
    if agreement.differingSeconds > 10, agreement.agreeing < agreement.heard {
      warnings.append(Warning(.viewsDiffer, ["agreeing": "\(agreement.agreeing)", "all": "\(agreement.heard)"]))
    }
    let full = shell.stewardship.hostsWithFullDisk(now: now).filter { $0 != identity.host }
    warnings += full.prefix(StatusService.warningsOfAKind).map { host in
      Warning(
        .stateNotWritten, ["file": "the store of \(name(of: host))", "reason": "no space is left"],
        subject: hostName(host))
    }
    warnings += ownWarnings(now: now) + certificateWarnings(views, now: now) + doorWarnings(views)
    warnings += releaseWarnings + bridgeWarnings
    return warnings
  }

  func ownWarnings(now: Now) -> [Warning] {
    var warnings: [Warning] = []
    let own = hostName(identity.host)
    switch shell.joining.state {
    case .joining:
      let peers = shell.addresses.lookup.known.count
      warnings.append(
        Warning(.notJoined, ["peers": Plural.of(max(peers, shell.addresses.lookup.listed.count), "peer")], subject: own)
      )
    case .alone: warnings.append(Warning(.alone, subject: own))
    case .revoked:
      let reason = identity.roster.revocation(of: identity.host).map { "\($0.reason)" } ?? "no reason"
      warnings.append(Warning(.revokedHere, ["reason": reason], subject: own))
    case .synchronizing, .member, .leaving: break
    }
    for (name, reason) in shell.addresses.lookup.failures.sorted(by: { $0.key < $1.key })
    where shell.joining.state == .joining {
      warnings.append(Warning(.nameNotResolved, ["name": name, "reason": reason]))
    }
    if shell.isImpaired {
      warnings.append(Warning(.impaired, ["lag": Figures.short(nanoseconds: shell.host.loopLag)], subject: own))
    }
    for host in shell.seen.copiedKeys(at: now.monotonic) {
      warnings.append(Warning(.identityConflict, ["host": name(of: host)], subject: hostName(host)))
    }
    if shell.store.admission == .full {
      warnings.append(
        Warning(.stateNotWritten, ["file": shell.storeDisk.path, "reason": "no space is left"], subject: own))
    }
    warnings += shell.seen.lasting(at: now.monotonic).map { Warning($0, subject: own) }
    for (shard, why) in shell.shards.stoppedShards.prefix(StatusService.warningsOfAKind) {
      warnings.append(Warning(.shardStopped, ["shard": name(of: shard), "why": why], subject: own))
    }
    if !identity.arena.isLocked {
      warnings.append(Warning(.memoryNotLocked, ["reason": SecretArena.lockRefusal], subject: own))
    }
    return warnings + pathWarnings.prefix(StatusService.warningsOfAKind)
  }

  private var pathWarnings: [Warning] {
    let (channel, membership) = (shell.channel, shell.membership)
    return identity.roster.hosts.compactMap { peer in
      guard let fault = channel.pathFault(to: peer), membership.status(of: peer) == .alive else { return nil }
      let (own, host) = (name(of: identity.host), name(of: peer))
      return switch fault {
      case .cut: Warning(.pathCut, ["own": own, "host": host], subject: hostName(peer))
      case .datagramDetour: nil
      case .detour(let relay):
        Warning(.pathRelayed, ["own": own, "host": host, "relay": name(of: relay)], subject: hostName(peer))
      }
    }
  }

  private var releaseWarnings: [Warning] {
    shell.refusedHosts.sorted().prefix(StatusService.warningsOfAKind).compactMap { host in
      guard !identity.roster.isRevoked(host), let facts = identity.roster.facts(of: host) else { return nil }
      let version = ReleaseStamp(in: facts.configuration).version
      return Warning(
        .hostTooOld, ["host": name(of: host), "version": version, "oldest": shell.oldestLevel(of: host).release],
        subject: hostName(host))
    }
  }

  /// With failover of home, each bridge has the role `home` too.
  private var bridgeWarnings: [Warning] {
    let bridges = identity.roster.hosts.filter { !identity.roster.isRevoked($0) }
      .compactMap { identity.roster.certificate(of: $0) }.filter { $0.roles.contains(.bridge) }
    guard let spare = bridges.last(where: { !$0.roles.contains(.home) }),
      let other = bridges.first(where: { $0.hostID != spare.hostID })
    else { return [] }
    return [Warning(.secondBridge, ["host": spare.name, "other": other.name], subject: hostName(spare.hostID))]
  }

  private func doorWarnings(_ views: [MemberView]) -> [Warning] {
    let hosts = [identity.host] + views.filter { $0.status <= .suspect && $0.host != identity.host }.map(\.host)
    return hosts.compactMap { identity.roster.certificate(of: $0) }
      .filter { $0.roles.contains(.door) && $0.trustClass != 0 }.prefix(StatusService.warningsOfAKind).map {
        Warning(.untrustedDoor, ["host": $0.name, "class": "\($0.trustClass)"], subject: hostName($0.hostID))
      }
  }

  private func certificateWarnings(_ views: [MemberView], now: Now) -> [Warning] {
    let seconds = now.wallSeconds
    let hosts = [identity.host] + views.filter { $0.status <= .suspect && $0.host != identity.host }.map(\.host)
    return hosts.compactMap { host -> Warning? in
      guard let certificate = identity.roster.certificate(of: host) else { return nil }
      if certificate.notAfter <= seconds {
        return Warning(
          .certificateExpired,
          ["host": certificate.name, "time": Figures.coarse(Double(seconds - certificate.notAfter))],
          subject: hostName(host))
      }
      guard certificate.isExpiring(at: seconds) else { return nil }
      return Warning(
        .certificateExpiring,
        ["host": certificate.name, "time": Figures.coarse(Double(certificate.notAfter - seconds))],
        subject: hostName(host))
    }.prefix(StatusService.warningsOfAKind).map { $0 }
  }
}
