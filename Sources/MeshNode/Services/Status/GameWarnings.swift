package import Control
package import NodeCore
import RathenaBridge
package import Wire

extension GameHealth {
  /// The troubles in words, except those that one of this host's `known` warnings already describes better.
  package func warnings(besides known: [Warning], hosts: (HostID) -> HostName, shards: (ShardID) -> String) -> [Warning]
  {
    var down: [String] = []
    var warnings = troubles.compactMap { trouble -> Warning? in
      switch trouble {
      case .noBridge: return Warning(.bridgeSilent)
      case .home(let outage): return outage == .database && known.has(.databaseUnwritable) ? nil : outage.warning
      case .noDoor: return Warning(.doorsClosed)
      case .noShard: return Warning(.nothingServed)
      case .mapsLeftOut(let count): return Warning(.mapsLeftOut, ["maps": Plural.of(Int(count), "map")])
      case .stalled(let count):
        return Warning(.playersStalled, ["count": "\(count)", "all": Plural.of(online, "player")])
      case .shard(let shard):
        down.append(shards(shard))
        return nil
      case .silentDoor(let host):
        if known.has(.hostDead, of: host) { return nil }
        return Warning(.doorSilent, ["host": hosts(host).inSentence], subject: hosts(host))
      }
    }
    if let first = down.min() {
      warnings.append(Warning(.shardDown, ["shards": Plural.named(down.sorted()) { $0 }, "shard": first]))
    }
    return warnings
  }
}

extension HostTrouble {
  /// Nil for a code of a later release.
  var error: ErrorCode? { ErrorCode.allCases.first { UInt16($0.rawValue.dropFirst()) == code } }

  /// Nil if one of this host's `known` warnings already describes it better.
  package func warning(besides known: [Warning], hosts: (HostID) -> HostName) -> Warning? {
    let error: ErrorCode? = error
    if let error, known.has(error, of: host) { return nil }
    if error == .noSandbox { return Warning(.noSandbox, ["host": hosts(host).inSentence], subject: hosts(host)) }
    let problem: String = error.map { "\($0.rawValue), \($0.text.title)" } ?? "M\(code)"
    var warning = Warning(.hostWarns, ["host": hosts(host).inSentence, "problem": problem], subject: hosts(host))
    warning.reportedCode = error?.rawValue
    return warning
  }
}

extension [Warning] {
  fileprivate func has(_ code: ErrorCode, of host: HostID? = nil) -> Bool {
    contains { $0.code == code.rawValue && (host == nil || $0.subject == nil || $0.subject?.id == host?.description) }
  }
}

extension HomeServerOutage {
  fileprivate var warning: Warning {
    switch self {
    case .database: Warning(.databaseUnwritable, ["reason": "it is stopped, read-only or silent"])
    case .charServerAway:
      Warning(.charServerDown, ["reason": "is not linked", "fix": "mesh-ctl rathena start  # at home"])
    case .charServerRefuses:
      Warning(.charServerDown, ["reason": "refuses the bridge", "fix": "mesh-ctl setup  # at home"])
    case .charServerSilent:
      Warning(.charServerDown, ["reason": "does not answer", "fix": "mesh-ctl rathena start --restart  # at home"])
    case .loginServer: Warning(.loginServerDown)
    }
  }
}
