import Configuration
import Control
import EventLoop
import Gossip
import MapShard
import NodeCore
import NodeRuntime
import SecureChannel
import Wire

/// What the membership holds, as the screens show it.
final class MembersService: Service {
  unowned let shell: Shell
  private let placement: PlacementService
  private let machines: MachineService
  private let rating: RatingService

  init(_ shell: Shell, placement: PlacementService, machines: MachineService, rating: RatingService) {
    self.shell = shell
    self.placement = placement
    self.machines = machines
    self.rating = rating
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    request is MembersRequest ? .line(membersReply().line()) : nil
  }

  private func membersReply() -> MembersReply {
    let now = SystemClock.now
    let owned = placement.mapsOwned()
    let views = memberViews
    let (observer, standings) = rating.current
    let traffic = LinkTraffic(links: shell.links.traffic, hosts: views.filter(\.status.isLive).map(\.endpoint))
    var reply = MembersReply(
      at: Timestamp(nanoseconds: now.wall), network: shell.networkName,
      members: views.map { view in
        var report = report(view, now: now)
        (report.rating, report.hours) = (standings[view.host]?.rating, standings[view.host]?.hours)
        report.maps = owned.map { $0[view.host] ?? 0 }
        (report.cores, report.memoryBytes, report.uplinkBitsPerSecond) = machines.machine(of: view.host)
        if view.status.isLive, !report.isSelf { report.linkBytes = traffic.bytes(with: view.endpoint) }
        return report
      })
    reply.ratedBy = hostName(observer)
    return reply
  }

  private func report(_ view: MemberView, now: Now) -> MemberReport {
    let isSelf = view.host == identity.host
    let certificate = identity.roster.certificate(of: view.host)
    var report = MemberReport(
      id: view.host.description, name: certificate?.name, state: MemberState(view.status),
      since: Timestamp(nanoseconds: now.wall &- min(now.wall, view.age)), isSelf: isSelf,
      address: "\(isSelf ? shell.ownAddress : view.endpoint)", roles: view.roles.words,
      trustClass: certificate.map { Int($0.trustClass) }, contributor: certificate?.contributor,
      certificateNotAfter: certificate.map { Timestamp(seconds: $0.notAfter) },
      generation: view.incarnation.generation, refutation: view.incarnation.refutation, impaired: view.isImpaired)
    if isSelf {
      report.cpuRatio = shell.host.processorRatio
      report.memoryRatio = shell.host.memoryRatio
      report.loopLagSeconds = Double(shell.host.loopLag) / 1e9
      report.draining = shell.joining.state == .leaving
      report.impaired = shell.isImpaired
    } else {
      if let load = view.load {
        report.cpuRatio = LoadScale.processorRatio(load.processor)
        report.memoryRatio = LoadScale.memoryRatio(load.memory)
        report.loopLagSeconds = Double(LoadScale.value(load.loopLag, from: LoadScale.lagUnit)) / 1e9
        report.draining = load.flags.contains(.draining)
        report.impaired = report.impaired || load.flags.contains(.impaired)
      }
      report.lossRatio = view.status.isLive ? view.loss : nil
      report.rttSeconds = view.roundTrip.map { Double($0) / 1e9 }
      report.seenSecondsAgo = view.silence.map { Double($0) / 1e9 }
    }
    if let facts = identity.roster.facts(of: view.host) {
      report.build = facts.build.hex
      report.settings = ReleaseStamp.hash(in: facts.configuration).hex
      let release = ReleaseStamp(in: facts.configuration)
      (report.version, report.commit) = (release.version, release.commit.isEmpty ? nil : release.commit.hex)
    }
    report.why = why(view, certificate, isSelf: isSelf, now: now)
    return report
  }

  /// A few words when something is unusual.
  private func why(_ view: MemberView, _ certificate: Certificate?, isSelf: Bool, now: Now) -> String? {
    switch view.why {
    case .accused(let accusers) where view.status == .suspect || view.status == .dead:
      let shown = accusers.prefix(3).map { $0 == identity.host ? "this host" : name(of: $0) }
      if !shown.isEmpty { return "no answer to " + shown.joined(separator: ", ") }
    case .expelled: return "revoked by the operator"
    case .saidGoodbye: return nil
    case .saysSo, .accused: break
    }
    if let certificate, view.status <= .suspect {
      if certificate.notAfter <= now.wallSeconds { return "certificate expired" }
      if certificate.isExpiring(at: now.wallSeconds) {
        return "certificate: \(Figures.coarse(Double(certificate.notAfter - now.wallSeconds)))"
      }
    }
    if view.isImpaired { return "answers late" }
    if isSelf { return machines.shortfalls.first?.words }
    return nil
  }
}

extension Roles {
  /// As people write them, in the order of their bits.
  var words: [String] { Roles.names.filter { contains($0.role) }.map(\.name) }
}
