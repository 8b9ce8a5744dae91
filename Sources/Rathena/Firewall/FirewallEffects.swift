package import RathenaProtocol
package import Wire

/// What the firewall's owner tells it besides frames.
package enum FirewallInput: Sendable {
  case settings(FirewallSettings)
  /// About once a second.
  case tick
  /// Characters whose saves were being held at these hosts when the node last stopped.
  case resume([(player: PlayerKey, host: HostID)])
  /// Every `FirewallEffect.hold` up to this write is on disk.
  case stored(write: UInt64)
  /// Hosts with as many held saves as are kept.
  case full(Set<HostID>)
  /// A quarantine that an earlier bridge began, with its start in Unix nanoseconds.
  case inherit(HostID, since: UInt64)
  case lift(HostID)
  /// What an earlier bridge has learnt.
  case economy(Economy)
  case edit(EditCommand)
}

/// What the firewall needs done outside the bridge, in order.
package enum FirewallEffect: Sendable {
  case finding(FirewallFinding)
  /// To be made durable. It replaces an earlier one with the same key.
  case hold(HeldSave, key: UInt64, write: UInt64)
  case version(CharacterVersion)
  /// To be kept for later bridges; `since` is nil when the quarantine ends.
  case quarantine(HostID, since: UInt64?)
  /// The host is near a limit, so its shards belong on class 0. `reason` is nil when that ends.
  case recall(HostID, reason: String?)
  /// To be kept for later bridges.
  case economy(Economy)
  case edit(EditOutcome)
}

/// A check that a host has failed.
package struct FirewallFinding: Hashable, Sendable {
  package enum Rule: String, CaseIterable, Sendable {
    /// A windfall of zeny or cash in ten minutes, or six times the limit in an hour.
    case hardLimit = "hard_limit"
    /// An hourly limit is exceeded.
    case rateLimit = "rate_limit"
    /// Negative zeny or items.
    case impossibleValue = "impossible_value"
    /// Two characters have one unique id. On two hosts it only alerts, because a failover may explain it.
    case duplicateItem = "duplicate_item"
    /// Much zeny from players whose last save was lost, which a crash can also cause.
    case lostSave = "lost_save"
    /// A script mails value to a character that is not on its host, which honest events do too.
    case scriptMail = "script_mail"
    /// The reason for holding the saves of a host that is already quarantined.
    case quarantine
  }

  package var host: HostID
  package var rule: Rule
  package var response: Response
  package var player: PlayerKey?
  /// Sentences with numbers only, so no text from a host reaches a terminal. The first is a summary.
  package var evidence: [String]
}

/// The sender of a frame.
package struct Origin: Sendable {
  let reign: Reign
  let isTrusted: Bool
  let isRelayed: Bool
  let mayBeRepeated: Bool

  /// - Parameters:
  ///   - isTrusted: the frame comes from class 0, which is only observed.
  ///   - isRelayed: another untrusted host recovered the frame from the shard's log and could have forged it, so the frame
  ///     must not quarantine `reign.host`.
  ///   - mayBeRepeated: an earlier bridge may have handled the frame.
  package init(_ reign: Reign, isTrusted: Bool, isRelayed: Bool = false, mayBeRepeated: Bool = false) {
    self.reign = reign
    self.isTrusted = isTrusted
    self.isRelayed = isRelayed
    self.mayBeRepeated = mayBeRepeated
  }

  var host: HostID { reign.host }
}

/// What becomes of a frame on its way to the char-server.
package enum FirewallVerdict: Hashable, Sendable {
  case pass
  /// This frame goes instead: the same save without its gains.
  case replace([UInt8])
  /// Nothing goes. The frame is held whole.
  case withhold
  /// Answer the mail, auction or bid as failed, so that the map-server gives everything back.
  case refund
  /// The frame must be held and the host has too many held saves. The host keeps the frame.
  case noRoom
}
