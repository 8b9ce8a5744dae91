/// What a host has created of one asset.
package struct LedgerLine: Codable, Hashable, Sendable {
  /// zeny, cash, experience, levels or items
  package var asset: String
  package var lastHour: Int64
  /// Since this node started.
  package var total: Int64
  /// Gains whose other side may still be saved.
  package var pending: Int64

  package init(asset: String, lastHour: Int64, total: Int64, pending: Int64) {
    self.asset = asset
    self.lastHour = lastHour
    self.total = total
    self.pending = pending
  }
}

package struct FirewallHost: Codable, Hashable, Sendable {
  package var host: HostName
  package var trustClass: Int?
  package var quarantined: Bool
  package var quarantinedSince: Timestamp?
  /// Shards that it owns.
  package var shards: Int
  package var held: Int
  package var ledger: [LedgerLine]

  package init(
    host: HostName, trustClass: Int?, quarantined: Bool, quarantinedSince: Timestamp?, shards: Int, held: Int,
    ledger: [LedgerLine]
  ) {
    self.host = host
    self.trustClass = trustClass
    self.quarantined = quarantined
    self.quarantinedSince = quarantinedSince
    self.shards = shards
    self.held = held
    self.ledger = ledger
  }
}

package struct FirewallLimit: Codable, Hashable, Sendable {
  package var asset: String
  package var amount: Int64
  package var minutes: Int
  package var response: String

  package init(asset: String, amount: Int64, minutes: Int, response: String) {
    self.asset = asset
    self.amount = amount
    self.minutes = minutes
    self.response = response
  }
}

/// `mesh-ctl firewall status`.
package struct FirewallReply: Reply, Hashable {
  package static let schemaName: String = "mesh.firewall/1"
  package var schema: String = FirewallReply.schemaName
  package var at: Timestamp
  /// False on a standby bridge, which checks nothing and knows no quarantines.
  package var active: Bool
  package var limits: [FirewallLimit]
  package var onDuplicate: String
  package var hosts: [FirewallHost]
  /// Volunteers that are near a limit, so that class 0 runs their shards.
  package var recalled: [HostName] = []
  package var held: Int
  /// Saves, mails, auctions and bids since this node started.
  package var checked: UInt64 = 0
  /// Parts of characters that this bridge first saw in a save.
  package var withoutBaseline: UInt64 = 0
  package var unknownLayout: UInt64 = 0
  package var limitsHit: UInt64 = 0
  package var historyBytes: UInt64 = 0
  package var historyCharacters: Int = 0
  /// Versions that the disk did not take.
  package var versionsLost: UInt64 = 0
  package var warnings: [Warning] = []

  package init(
    at: Timestamp, active: Bool, limits: [FirewallLimit], onDuplicate: String, hosts: [FirewallHost], held: Int
  ) {
    self.at = at
    self.active = active
    self.limits = limits
    self.onDuplicate = onDuplicate
    self.hosts = hosts
    self.held = held
  }

  package var health: Health { warnings.map(\.health).max() ?? .ok }
}

/// A number in two states of a character; nil where a state lacks it.
package struct FieldChange: Codable, Hashable, Sendable {
  package var field: String
  package var before: Int64?
  package var after: Int64?

  package init(field: String, before: Int64?, after: Int64?) {
    self.field = field
    self.before = before
    self.after = after
  }

  /// `zeny: 100 -> 500`
  package var sentence: String {
    guard before != nil || after != nil else { return field }
    return "\(field): \(before.map(String.init) ?? "unknown") -> \(after.map(String.init) ?? "unknown")"
  }
}

package enum IncidentState: String, Codable, CaseIterable, Sendable {
  /// A finding. The others are states of a held save.
  case noted
  case held, released, dropped
}

/// A finding or a held save.
package struct Incident: Codable, Hashable, Sendable {
  package var id: UInt64
  package var at: Timestamp
  package var host: HostName
  package var rule: String
  package var response: String
  package var state: IncidentState
  /// The first line is a summary.
  package var evidence: [String]
  package var account: UInt32?
  package var character: UInt32?
  package var name: String?
  package var closedAt: Timestamp?
  /// The operator's reason for releasing or dropping it.
  package var reason: String?

  package init(
    id: UInt64, at: Timestamp, host: HostName, rule: String, response: String, state: IncidentState, evidence: [String]
  ) {
    self.id = id
    self.at = at
    self.host = host
    self.rule = rule
    self.response = response
    self.state = state
    self.evidence = evidence
  }
}

/// `mesh-ctl firewall list` and `show`.
package struct IncidentsReply: Reply, Hashable {
  package static let schemaName: String = "mesh.incidents/1"
  package var schema: String = IncidentsReply.schemaName
  package var at: Timestamp
  /// By id.
  package var incidents: [Incident]
  /// There is another page.
  package var more: Bool

  package init(at: Timestamp, incidents: [Incident], more: Bool) {
    self.at = at
    self.incidents = incidents
    self.more = more
  }
}

/// `mesh-ctl firewall release`, `firewall drop` and `char restore`.
package struct FirewallChangeReply: Reply, Hashable {
  package static let schemaName: String = "mesh.firewall-change/1"
  package var schema: String = FirewallChangeReply.schemaName
  /// The number that confirms it.
  package var plan: String
  package var summary: String
  package var changes: [FieldChange]
  package var done: Bool = false
  /// The version that `char restore` takes to undo it.
  package var undoVersion: UInt32?
  package var notes: [String] = []

  package init(plan: String, summary: String, changes: [FieldChange]) {
    self.plan = plan
    self.summary = summary
    self.changes = changes
  }
}

package struct CharacterName: Codable, Hashable, Sendable {
  package var character: UInt32
  package var account: UInt32
  package var name: String?

  package init(character: UInt32, account: UInt32, name: String?) {
    self.character = character
    self.account = account
    self.name = name
  }

  package var shown: String { name.map { "\($0.printable(limit: 24)) (\(character))" } ?? "character \(character)" }
}

/// A kept state of a character. Numbers are nil where the part or its layout is unknown.
package struct VersionEntry: Codable, Hashable, Sendable {
  package var version: UInt32
  package var at: Timestamp
  /// entry, save, before_edit, edit or held
  package var kind: String
  package var host: HostName?
  package var zeny: Int64?
  package var bank: Int64?
  /// Cash and Kafra points.
  package var cash: Int64?
  package var baseLevel: Int64?
  package var items: Int64?

  package init(version: UInt32, at: Timestamp, kind: String, host: HostName?) {
    self.version = version
    self.at = at
    self.kind = kind
    self.host = host
  }
}

/// `mesh-ctl char history`.
package struct CharacterHistoryReply: Reply, Hashable {
  package static let schemaName: String = "mesh.char-history/1"
  package var schema: String = CharacterHistoryReply.schemaName
  package var at: Timestamp
  package var subject: CharacterName
  /// Oldest first.
  package var versions: [VersionEntry]

  package init(at: Timestamp, subject: CharacterName, versions: [VersionEntry]) {
    self.at = at
    self.subject = subject
    self.versions = versions
  }
}

/// `mesh-ctl char diff`.
package struct CharacterDiffReply: Reply, Hashable {
  package static let schemaName: String = "mesh.char-diff/1"
  package var schema: String = CharacterDiffReply.schemaName
  package var subject: CharacterName
  package var from: UInt32
  package var to: UInt32
  package var changes: [FieldChange]

  package init(subject: CharacterName, from: UInt32, to: UInt32, changes: [FieldChange]) {
    self.subject = subject
    self.from = from
    self.to = to
    self.changes = changes
  }
}

package struct TouchedCharacter: Codable, Hashable, Sendable {
  package var character: UInt32
  package var account: UInt32
  package var name: String?
  /// The first and last kept versions from the host.
  package var first: Timestamp
  package var last: Timestamp
  /// The state before the first; nil if none is kept.
  package var restoreVersion: UInt32?
  /// The character has been at another host since the first, and a restore would undo that too.
  package var playedElsewhere: Bool

  package init(
    character: UInt32, account: UInt32, name: String?, first: Timestamp, last: Timestamp, restoreVersion: UInt32?,
    playedElsewhere: Bool
  ) {
    self.character = character
    self.account = account
    self.name = name
    self.first = first
    self.last = last
    self.restoreVersion = restoreVersion
    self.playedElsewhere = playedElsewhere
  }
}

/// `mesh-ctl char touched`.
package struct TouchedReply: Reply, Hashable {
  package static let schemaName: String = "mesh.char-touched/1"
  package var schema: String = TouchedReply.schemaName
  package var at: Timestamp
  package var host: HostName
  package var since: Timestamp
  /// By character id.
  package var characters: [TouchedCharacter]
  /// There is another page.
  package var more: Bool

  package init(at: Timestamp, host: HostName, since: Timestamp, characters: [TouchedCharacter], more: Bool) {
    self.at = at
    self.host = host
    self.since = since
    self.characters = characters
    self.more = more
  }
}
