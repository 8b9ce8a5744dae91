/// Requests about the firewall and the history of characters. A character is given by name or id, a host by name or id.
package enum FirewallRequest: Hashable, Sendable {
  package enum Change: Hashable, Sendable {
    case release(id: UInt64, overwrites: Bool, disconnects: Bool)
    case releaseHost(String)
    case drop(id: UInt64)
    case restore(character: String, version: UInt32, disconnects: Bool)
  }

  /// -> `FirewallReply`
  case status
  /// A page of incidents with ids above `after`. -> `IncidentsReply`
  case list(host: String?, includesClosed: Bool, after: UInt64)
  /// -> `IncidentsReply` with one incident
  case show(id: UInt64)
  /// -> `CharacterHistoryReply`
  case history(character: String)
  /// Without `to`, against the newest version. -> `CharacterDiffReply`
  case diff(character: String, from: UInt32, to: UInt32?)
  /// A page of characters with ids above `after`. -> `TouchedReply`
  case touched(host: String, since: Timestamp, after: UInt64)
  /// Without `plan` it is only described. -> `FirewallChangeReply`
  case change(Change, plan: String?, reason: String?)

  /// Most entries of one answer.
  package static let pageLimit: Int = 500

  enum Verb: String {
    case status = "firewall.status"
    case list = "firewall.list"
    case show = "firewall.show"
    case release = "firewall.release"
    case drop = "firewall.drop"
    case history = "char.history"
    case diff = "char.diff"
    case touched = "char.touched"
    case restore = "char.restore"
  }

  struct Form: Codable {
    var id: UInt64?
    var host: String?
    var character: String?
    var version: UInt32?
    var to: UInt32?
    var since: Timestamp?
    var after: UInt64?
    var all: Bool?
    var overwrite: Bool?
    var disconnect: Bool?
    var plan: String?
    var reason: String?
  }

  package var changesSomething: Bool { if case .change(_, .some, _) = self { true } else { false } }
  package var verb: String { parts.verb.rawValue }
  package var reason: String? { form.reason }
  var form: Form { parts.form }

  /// For the audit log.
  package var target: String {
    let form = form
    return [form.id.map { "incident \($0)" }, form.host, form.character, form.version.map { "version \($0)" }]
      .compactMap { $0 }.joined(separator: " ")
  }

  private var parts: (verb: Verb, form: Form) {
    switch self {
    case .status: (.status, Form())
    case .list(let host, let all, let after): (.list, Form(host: host, after: after, all: all))
    case .show(let id): (.show, Form(id: id))
    case .history(let character): (.history, Form(character: character))
    case .diff(let character, let from, let to): (.diff, Form(character: character, version: from, to: to))
    case .touched(let host, let since, let after): (.touched, Form(host: host, since: since, after: after))
    case .change(.release(let id, let overwrites, let disconnects), let plan, let reason):
      (.release, Form(id: id, overwrite: overwrites, disconnect: disconnects, plan: plan, reason: reason))
    case .change(.releaseHost(let host), let plan, let reason): (.release, Form(host: host, plan: plan, reason: reason))
    case .change(.drop(let id), let plan, let reason): (.drop, Form(id: id, plan: plan, reason: reason))
    case .change(.restore(let character, let version, let disconnects), let plan, let reason):
      (.restore, Form(character: character, version: version, disconnect: disconnects, plan: plan, reason: reason))
    }
  }

  init(_ verb: Verb, _ form: Form) throws(Fault) {
    func need<Value>(_ value: Value?, _ name: String) throws(Fault) -> Value {
      guard let value else { throw Fault(.badRequest, ["reason": "`\(name)` is missing"]) }
      return value
    }
    guard [form.host, form.character, form.plan].allSatisfy({ (1...256).contains($0?.utf8.count ?? 1) }) else {
      throw Fault(.badRequest, ["reason": "`host`, `character` and `plan` have 1 to 256 bytes"])
    }
    let (after, disconnects) = (form.after ?? 0, form.disconnect ?? false)
    func change(_ change: Change) -> FirewallRequest {
      .change(change, plan: form.plan, reason: form.reason?.printable(limit: ControlRequest.reasonLimit))
    }
    switch verb {
    case .status: self = .status
    case .list: self = .list(host: form.host, includesClosed: form.all ?? false, after: after)
    case .show: self = .show(id: try need(form.id, "id"))
    case .history: self = .history(character: try need(form.character, "character"))
    case .diff:
      self = .diff(
        character: try need(form.character, "character"), from: try need(form.version, "version"), to: form.to)
    case .touched:
      self = .touched(host: try need(form.host, "host"), since: try need(form.since, "since"), after: after)
    case .release where form.id == nil: self = change(.releaseHost(try need(form.host, "id` or `host")))
    case .release:
      self = change(
        .release(id: try need(form.id, "id"), overwrites: form.overwrite ?? false, disconnects: disconnects))
    case .drop: self = change(.drop(id: try need(form.id, "id")))
    case .restore:
      self = change(
        .restore(
          character: try need(form.character, "character"), version: try need(form.version, "version"),
          disconnects: disconnects))
    }
  }
}
