import Configuration
import Control
import EventLoop
import Logging
import NodeRuntime
import RathenaFirewall
import RathenaProtocol
import Wire

/// What the firewall needs from the node around it.
protocol FirewallDeskClient: AnyObject {
  /// The bridge's firewall, and whether that bridge serves.
  var firewallSight: (firewall: Firewall, isActive: Bool)? { get }
  func tellFirewall(_ input: FirewallInput)
  func tell(_ announcement: Announcement)
  func hostName(_ host: HostID) -> HostName
  func host(named text: String) throws(Fault) -> HostID
  func trustClass(of host: HostID) -> Int?
  func holdings(of host: HostID) -> (shards: Int, copies: Int)
}

/// The firewall's side outside the bridge's core: files, events, warnings and the control socket.
final class FirewallDesk {
  private static let alertSeconds: Double = 3_600

  private weak var client: (any FirewallDeskClient)?
  private let book: IncidentBook
  private let history: CharacterHistory
  private let changes: FirewallChanges
  private var settings: FirewallSettings?
  private var fullHosts: Set<HostID> = []

  init(_ loop: Loop, folder: String) throws(Fault) {
    book = try IncidentBook(loop, path: folder + "/firewall")
    history = CharacterHistory(loop, path: folder + "/firewall/history")
    changes = FirewallChanges(book, history)
  }

  /// After the bridge has begun.
  func begin(_ client: any FirewallDeskClient, _ options: FirewallOptions) {
    self.client = client
    changes.send = { [weak client] in client?.tellFirewall(.edit($0)) }
    book.stored = { [weak self] write, opened in
      self?.client?.tellFirewall(.stored(write: write))
      self?.announce(opened)
      self?.reportFullHosts()
    }
    client.tellFirewall(.resume(book.held.flatMap { host, players in players.values.map { ($0, host) } }))
    tick(options)
  }

  /// Once a second.
  func tick(_ options: FirewallOptions) {
    let fresh = FirewallSettings(options)
    if fresh != settings { client?.tellFirewall(.settings(fresh)) }
    settings = fresh
    history.sizeLimit = options.historyBytes
    if let layout = client?.firewallSight?.firewall.layout { (book.layout, history.layout) = (layout, layout) }
    client?.tellFirewall(.tick)
    reportFullHosts()
    flush()
  }

  /// Begins to write what waits.
  func flush() {
    book.flush()
    history.flush()
  }

  private func reportFullHosts() {
    let full = book.fullHosts
    if full != fullHosts { client?.tellFirewall(.full(full)) }
    fullHosts = full
  }

  func follow(_ effect: FirewallEffect) {
    guard let client else { return }
    switch effect {
    case .version(let version): history.add(version)
    case .hold(let save, let key, let write): book.hold(save, key: key, write: write, host: client.hostName(save.host))
    case .edit(let outcome): changes.follow(outcome)
    case .finding(let finding):
      let incident = book.note(finding, host: client.hostName(finding.host))
      let isQuiet = finding.response == .log
      client.tell(
        Announcement(
          name: EventName(rawValue: "firewall.finding"), level: isQuiet ? .info : .warning, subject: finding.host,
          text:
            "\(incident.host.shown): \(finding.evidence.first ?? incident.rule) (\(incident.response), incident \(incident.id))",
          code: isQuiet ? nil : .firewallAlert))
    case .economy: break
    case .recall(let host, let reason):
      let name: String = client.hostName(host).shown
      client.tell(
        Announcement(
          name: EventName(rawValue: reason == nil ? "firewall.returned" : "firewall.recalled"), level: .notice,
          subject: host,
          text: reason.map { "\(name) is near a limit, so its shards move to class 0 for a while: \($0)" }
            ?? "\(name) may own shards again"))
    case .quarantine(let host, let since):
      client.tell(
        Announcement(
          name: EventName(rawValue: since == nil ? "firewall.released" : "firewall.quarantined"),
          level: since == nil ? .notice : .error, health: since == nil ? .ok : .degraded, subject: host,
          text: client.hostName(host).shown
            + (since == nil ? " is no longer quarantined" : " is quarantined; its shards move away"),
          code: since == nil ? nil : .hostQuarantined))
    }
  }

  private func announce(_ opened: [Incident]) {
    guard let first = opened.first else { return }
    client?.tell(
      Announcement(
        name: EventName(rawValue: "firewall.held"), level: .warning, health: .degraded, subject: HostID(first.host.id),
        text: "holding \(Plural.of(opened.count, "save")): incident \(Plural.named(opened) { "\($0.id)" })",
        code: .savesHeld))
  }

  // MARK: - Status

  var heldPlayers: [PlayerKey] { book.held.values.flatMap(\.values) }

  var warnings: [Warning] {
    guard let client, let firewall = client.firewallSight?.firewall else { return [] }
    var warnings = firewall.quarantined.sorted { $0.key < $1.key }.prefix(8).map { host, since in
      Warning(
        .hostQuarantined,
        ["host": client.hostName(host).shown, "shards": Plural.of(client.holdings(of: host).shards, "shard")],
        subject: client.hostName(host), since: Timestamp(nanoseconds: since))
    }
    if book.heldCount > 0 { warnings.append(Warning(.savesHeld, ["saves": Plural.of(book.heldCount, "save")])) }
    if firewall.counters.unknownLayout > 0 {
      warnings.append(
        Warning(.firewallBlind, ["saves": Plural.of(Int(clamping: firewall.counters.unknownLayout), "save")]))
    }
    let alerts = book.incidents.values.filter { [now] in
      $0.response == Response.alert.rawValue && now.seconds(since: $0.at) < FirewallDesk.alertSeconds
    }
    warnings += alerts.sorted { $0.id < $1.id }.suffix(3).map {
      Warning(
        .firewallAlert, ["host": $0.host.shown, "finding": $0.evidence.first ?? $0.rule], subject: $0.host, since: $0.at
      )
    }
    return warnings + (book.faults + (history.fault.map { [$0] } ?? [])).map { Warning($0) }
  }

  private var now: Timestamp { Timestamp(nanoseconds: SystemClock.wall) }

  private func status(_ client: any FirewallDeskClient, _ firewall: Firewall, isActive: Bool) -> FirewallReply {
    let settings = firewall.settingsInForce
    let limits = [
      (settings.hardLimits, FirewallSettings.hardMinutes, settings.hardResponse),
      (settings.rateLimits, FirewallSettings.rateMinutes, settings.rateResponse),
    ].flatMap { amounts, minutes, response in
      Asset.allCases.compactMap { asset in
        amounts[asset].map {
          FirewallLimit(asset: asset.rawValue, amount: $0, minutes: minutes, response: response.rawValue)
        }
      }
    }
    let figures = Dictionary(uniqueKeysWithValues: firewall.figures(now: SystemClock.now).map { ($0.host, $0.lines) })
    let hosts = Set(figures.keys).union(firewall.quarantined.keys).union(book.held.keys).map { host in
      FirewallHost(
        host: client.hostName(host), trustClass: client.trustClass(of: host),
        quarantined: firewall.quarantined[host] != nil,
        quarantinedSince: firewall.quarantined[host].map(Timestamp.init(nanoseconds:)),
        shards: client.holdings(of: host).shards,
        held: book.held[host]?.count ?? 0,
        ledger: Asset.allCases.map { asset in
          let line = figures[host]?.first { $0.asset == asset }
          return LedgerLine(
            asset: asset.rawValue, lastHour: line?.lastHour ?? 0, total: line?.total ?? 0, pending: line?.pending ?? 0)
        })
    }
    var reply = FirewallReply(
      at: now, active: isActive, limits: limits, onDuplicate: settings.duplicateResponse.rawValue,
      hosts: hosts.sorted { $0.host.shown < $1.host.shown }, held: book.heldCount)
    reply.recalled = firewall.recalled.map(client.hostName)
    let counters = firewall.counters
    (reply.checked, reply.withoutBaseline) = (counters.checked, counters.withoutBaseline)
    (reply.unknownLayout, reply.limitsHit) = (counters.unknownLayout, counters.limitsHit)
    (reply.historyBytes, reply.historyCharacters) = (history.usage.bytes, history.usage.characters)
    (reply.versionsLost, reply.warnings) = (history.lost, warnings)
    return reply
  }

  // MARK: - Requests

  /// Calls `done` once, now or later.
  func answer(_ request: any FirewallRequest, done: @escaping (Result<any Reply, Fault>) -> Void) {
    guard let client, let (firewall, isActive) = client.firewallSight else {
      return done(.failure(Fault(.firewallRefused, ["reason": "the bridge has not started yet"])))
    }
    let at = now
    let changed: FirewallChanges.Answer = { done($0.map { $0 }) }
    do throws(Fault) {
      switch request {
      case is FirewallStatusRequest: done(.success(status(client, firewall, isActive: isActive)))
      case let request as IncidentsRequest:
        let host = try request.host.map { name throws(Fault) in try self.host(name, client).description }
        let found = book.incidents.values.filter {
          $0.id > request.after && (host == nil || $0.host.id == host) && (request.all || $0.closedAt == nil)
        }
        let page = found.sorted { $0.id < $1.id }.prefix(IncidentsRequest.pageLimit)
        done(.success(IncidentsReply(at: at, incidents: Array(page), more: found.count > page.count)))
      case let request as IncidentRequest:
        let id: UInt64 = request.id
        guard let incident = book.incidents[id] else { throw book.unknown(id) }
        guard incident.state == .held else {
          return done(.success(IncidentsReply(at: at, incidents: [incident], more: false)))
        }
        book.read(id) { [layout = firewall.layout] result in
          guard let file = result.value(orTell: done) else { return }
          var incident = file.incident
          incident.evidence = HeldFile.evidence(file.save, layout)
          done(.success(IncidentsReply(at: at, incidents: [incident], more: false)))
        }
      case let request as CharacterHistoryRequest:
        history.use({ try HistoryQueries(folder: $0, layout: $1).history(of: request.character, at: at) }) {
          [weak client] result in
          guard var reply = result.value(orTell: done) else { return }
          for index in reply.versions.indices {
            reply.versions[index].host = reply.versions[index].host.flatMap { HostID($0.id) }.flatMap {
              client?.hostName($0)
            }
          }
          done(.success(reply))
        }
      case let request as CharacterDiffRequest:
        history.use({
          try HistoryQueries(folder: $0, layout: $1).diff(of: request.character, from: request.version, to: request.to)
        }) { done($0.map { $0 }) }
      case let request as TouchedRequest:
        let host = try self.host(request.host, client)
        let since: Timestamp = request.since
        let after: UInt64 = request.after
        history.use({ try HistoryQueries(folder: $0, layout: $1).touched(by: host, since: since, after: after) }) {
          [name = client.hostName(host)] result in
          guard let found = result.value(orTell: done) else { return }
          let page = found.prefix(TouchedRequest.pageLimit)
          done(
            .success(
              TouchedReply(at: at, host: name, since: since, characters: Array(page), more: found.count > page.count)))
        }
      case let request as FirewallDropRequest: changes.drop(request.id, request, changed)
      case let request as CharacterRestoreRequest:
        changes.restore(
          request.character, version: request.version, disconnects: request.disconnect, request, changed)
      case let request as FirewallReleaseRequest:
        switch request.subject {
        case .save(let id, let overwrites, let disconnects):
          changes.release(id, overwrites: overwrites, disconnects: disconnects, request, changed)
        case .host(let named):
          let host = try self.host(named, client)
          let name = client.hostName(host).shown
          guard let since = firewall.quarantined[host] else {
            throw Fault(
              .firewallRefused,
              ["reason": isActive ? "\(name) is not quarantined" : "this host is not the active bridge"])
          }
          let plan = FirewallChanges.plan(
            "end the quarantine of \(name), so that it may own shards again", identity: ["\(since)"])
          changes.confirm(plan, request, changed) { answer in
            client.tellFirewall(.lift(host))
            answer(.success(plan))
          }
        }
      default: preconditionFailure("the firewall does not answer `\(request.verb)`")
      }
    } catch {
      done(.failure(error))
    }
  }

  /// A revoked host has no certificate any more, but still has its id.
  private func host(_ text: String, _ client: any FirewallDeskClient) throws(Fault) -> HostID {
    if let id = HostID(text)
      ?? book.incidents.values.first(where: { $0.host.name == text }).flatMap({ HostID($0.host.id) })
    {
      return (try? client.host(named: text)) ?? id
    }
    return try client.host(named: text)
  }
}

extension FirewallSettings {
  init(_ options: FirewallOptions) {
    func response(_ option: FirewallOptions.Response) -> Response {
      switch option {
      case .log: .log
      case .alert: .alert
      case .hold: .hold
      case .quarantine: .quarantine
      }
    }
    func limits(_ all: [Asset: Int]) -> [Asset: Int64] { all.compactMapValues { $0 > 0 ? Int64($0) : nil } }
    self.init()
    hardResponse = response(options.onHardLimit)
    rateResponse = response(options.onRateLimit)
    duplicateResponse = response(options.onDuplicate)
    hardLimits = limits([.zeny: options.hardZeny, .cash: options.hardCash])
    rateLimits = limits([
      .zeny: options.hourlyZeny, .cash: options.hourlyCash, .experience: options.hourlyExperience,
      .levels: options.hourlyLevels, .items: options.hourlyItems,
    ])
    settleTime = options.settleTime.nanoseconds
  }
}
