extension BridgeReply {
  /// What a person should know first, as the host that answers sees it.
  var judged: Verdict {
    switch view.role {
    case .active: ofBridge
    case .standby: ofStandby
    case .none: ofOthers
    }
  }

  private var ofBridge: Verdict {
    let (health, sentence) = charServerPart
    var worst = health
    var parts = [sentence]
    if let part = missingPart {
      worst = max(worst, .degraded)
      parts.append(part)
    }
    if let leftOut = maps?.leftOut, leftOut > 0 {
      worst = max(worst, .degraded)
      parts.append("\(Plural.of(leftOut, "map")) too many for its list, players cannot go there")
    }
    if worst == .ok { parts.append(servingPart) }
    return Verdict(health: worst, sentence: parts.joined(separator: "; "))
  }

  private var ofStandby: Verdict {
    guard let bridge = view.bridge else {
      return Verdict(health: .degraded, sentence: "no host is the bridge; this one would be")
    }
    guard charServer != nil else {
      return Verdict(health: .ok, sentence: "stands by for \(bridge.inSentence), which runs the char-server")
    }
    let (health, sentence) = charServerPart
    return Verdict(health: health, sentence: "stands by for \(bridge.shown); \(sentence)")
  }

  private var ofOthers: Verdict {
    guard let bridge = view.bridge else {
      return servers.isEmpty
        ? Verdict(health: .ok, sentence: "no host is the bridge to a char-server")
        : Verdict(
          health: .degraded, sentence: "no host is the bridge; \(Plural.of(servers.count, "map-server")) wait here")
    }
    if outOfReach {
      return Verdict(
        health: .degraded, sentence: "\(bridge.shown) is the bridge and out of reach; play goes on, saves are kept here"
      )
    }
    let parts = ["\(bridge.shown) is the bridge", missingPart ?? (servers.isEmpty ? nil : "here: \(servingPart)")]
    return Verdict(
      health: missingPart == nil ? .ok : .degraded, sentence: parts.compactMap { $0 }.joined(separator: "; "))
  }

  private var charServerPart: (Health, String) {
    guard let charServer else { return (.ok, "no char-server") }
    let span = Figures.long(at.seconds(since: charServer.since))
    if charServer.linked { return (.ok, "linked to the char-server for \(span)") }
    if let trouble = charServer.trouble { return (.unhealthy, "the char-server \(trouble.printable(limit: 200))") }
    let kept = view.role == .active ? "; play goes on, \(Plural.of(waiting?.frames ?? 0, "frame")) kept for it" : ""
    return (.degraded, "the char-server is away for \(span)\(kept)")
  }

  /// Shards whose owner cannot be played at.
  private var missingPart: String? {
    let owned = servers.filter { $0.epoch > 0 && $0.state != .fenced }
    let missing = owned.count { $0.state == .missing || $0.state == .starting }
    guard missing > 0 else { return nil }
    return "\(missing) of \(Plural.of(owned.count, "shard")) \(missing == 1 ? "has" : "have") no map-server in the game"
  }

  private var servingPart: String {
    let serving = servers.count { $0.state == .serving }
    let standing = servers.count { $0.state == .standby }
    guard serving > 0 || standing == 0 else {
      return "\(Plural.of(standing, "map-server")) \(standing == 1 ? "stands" : "stand") by"
    }
    return "\(Plural.of(serving, "map-server")), \(Plural.of(players, "player"))"
  }
}
