/// A request about the firewall or the history of characters. Characters and hosts are given by name or id.
package protocol FirewallRequest: ServiceRequest {}

extension FirewallRequest {
  package static var isForBridge: Bool { true }
  /// Most entries of one answer.
  package static var pageLimit: Int { 500 }
}

/// Answered by `FirewallChangeReply`.
package protocol FirewallChangeRequest: FirewallRequest {
  /// The plan to carry out, as the node named it. Without one, the node only describes the change.
  var plan: String? { get set }
  var reason: String? { get set }
}

extension FirewallChangeRequest {
  package var changesSomething: Bool { plan != nil }
  package var auditReason: String? { reason }
}

/// Answered by `FirewallReply`.
package struct FirewallStatusRequest: FirewallRequest {
  package static let verb: String = "firewall.status"

  package init() {}
}

/// A page of incidents with ids above `after`. Answered by `IncidentsReply`.
package struct IncidentsRequest: FirewallRequest {
  package static let verb: String = "firewall.list"

  @RequestField<OptionalRule<FirewallNameRule>> package var host: String?
  /// Includes closed incidents.
  @RequestField<FlagRule> package var all: Bool
  @RequestField<ZeroRule<UInt64>> package var after: UInt64

  package init(host: String? = nil, all: Bool = false, after: UInt64 = 0) {
    self.host = host
    self.all = all
    self.after = after
  }
}

/// Answered by `IncidentsReply`, with one incident.
package struct IncidentRequest: FirewallRequest {
  package static let verb: String = "firewall.show"

  @RequestField<RequiredRule<UInt64>> package var id: UInt64

  package init(id: UInt64) { self.id = id }
}

/// Answered by `CharacterHistoryReply`.
package struct CharacterHistoryRequest: FirewallRequest {
  package static let verb: String = "char.history"

  @RequestField<FirewallNameRule> package var character: String

  package init(character: String) { self.character = character }
}

/// Answered by `CharacterDiffReply`.
package struct CharacterDiffRequest: FirewallRequest {
  package static let verb: String = "char.diff"

  @RequestField<FirewallNameRule> package var character: String
  @RequestField<RequiredRule<UInt32>> package var version: UInt32
  /// Nil for the newest version.
  package var to: UInt32?

  package init(character: String, version: UInt32, to: UInt32?) {
    self.character = character
    self.version = version
    self.to = to
  }
}

/// A page of characters with ids above `after`. Answered by `TouchedReply`.
package struct TouchedRequest: FirewallRequest {
  package static let verb: String = "char.touched"

  @RequestField<FirewallNameRule> package var host: String
  @RequestField<RequiredRule<Timestamp>> package var since: Timestamp
  @RequestField<ZeroRule<UInt64>> package var after: UInt64

  package init(host: String, since: Timestamp, after: UInt64 = 0) {
    self.host = host
    self.since = since
    self.after = after
  }
}

/// Returns a character to an earlier version.
package struct CharacterRestoreRequest: FirewallChangeRequest {
  package static let verb: String = "char.restore"

  @RequestField<FirewallNameRule> package var character: String
  @RequestField<RequiredRule<UInt32>> package var version: UInt32
  @RequestField<FlagRule> package var disconnect: Bool
  @RequestField<OptionalRule<FirewallNameRule>> package var plan: String?
  @RequestField<OptionalRule<ReasonRule>> package var reason: String?

  package init(character: String, version: UInt32, disconnect: Bool, plan: String? = nil, reason: String? = nil) {
    self.character = character
    self.version = version
    self.disconnect = disconnect
    self.plan = plan
    self.reason = reason
  }

  package var target: String? { "\(character) version \(version)" }
}

/// Discards the gains in a held save.
package struct FirewallDropRequest: FirewallChangeRequest {
  package static let verb: String = "firewall.drop"

  @RequestField<RequiredRule<UInt64>> package var id: UInt64
  @RequestField<OptionalRule<FirewallNameRule>> package var plan: String?
  @RequestField<OptionalRule<ReasonRule>> package var reason: String?

  package init(id: UInt64, plan: String? = nil, reason: String? = nil) {
    self.id = id
    self.plan = plan
    self.reason = reason
  }

  package var target: String? { "incident \(id)" }
}

/// Delivers a held save, or ends a host's quarantine.
package struct FirewallReleaseRequest: FirewallChangeRequest {
  package enum Subject: Hashable, Sendable {
    case save(id: UInt64, overwrite: Bool, disconnect: Bool)
    case host(String)
  }

  /// The fields of both subjects. `id` decides between them.
  private struct Fields: Codable {
    var id: UInt64?
    var overwrite: Bool?
    var disconnect: Bool?
    @RequestField<OptionalRule<FirewallNameRule>> var host: String? = nil
    @RequestField<OptionalRule<FirewallNameRule>> var plan: String? = nil
    @RequestField<OptionalRule<ReasonRule>> var reason: String? = nil
  }

  package static let verb: String = "firewall.release"

  package let subject: Subject
  package var plan: String?
  package var reason: String?

  package init(_ subject: Subject, plan: String? = nil, reason: String? = nil) {
    self.subject = subject
    self.plan = plan
    self.reason = reason
  }

  package init(from decoder: any Decoder) throws {
    let fields = try Fields(from: decoder)
    if let id = fields.id {
      subject = .save(id: id, overwrite: fields.overwrite ?? false, disconnect: fields.disconnect ?? false)
    } else if let host = fields.host {
      subject = .host(host)
    } else {
      throw Fault(.badRequest, ["reason": "`id` or `host` is missing"])
    }
    plan = fields.plan
    reason = fields.reason
  }

  package func encode(to encoder: any Encoder) throws {
    var fields: Fields =
      switch subject {
      case .save(let id, let overwrite, let disconnect): Fields(id: id, overwrite: overwrite, disconnect: disconnect)
      case .host(let host): Fields(host: host)
      }
    fields.plan = plan
    fields.reason = reason
    try fields.encode(to: encoder)
  }

  package var target: String? {
    switch subject {
    case .save(let id, _, _): "incident \(id)"
    case .host(let host): host
    }
  }
}

/// `NameRule` in the words of the firewall's requests.
package enum FirewallNameRule: FieldRule {
  package static func value(of json: String?, named name: String) throws(Fault) -> String {
    let text: String = try RequiredRule<String>.value(of: json, named: name)
    guard NameRule.lengths.contains(text.utf8.count) else {
      throw Fault(.badRequest, ["reason": "`host`, `character` and `plan` have 1 to 256 bytes"])
    }
    return text
  }
}
