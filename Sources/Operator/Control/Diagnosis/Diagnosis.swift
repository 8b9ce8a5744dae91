/// Makes one message of each fault: marks its consequences, and says what it means for players and what to do.
///
/// It neither adds nor removes a warning, and the worst health stays the same.
package struct Diagnosis {
  package private(set) var warnings: [Warning]
  private let situation: Situation
  /// The indices of warnings that are not yet a cause or a consequence.
  private var open: [Int]

  package init(_ found: [Warning], in situation: Situation) {
    (warnings, open, self.situation) = (found.sorted(by: Warning.isWorse), Array(found.indices), situation)
    adviseForChangedTrees()
    if situation.hasFailover { adviseForFailover() }
    // Home's loss explains most, and a new loss more than an old one.
    let losses = situation.absences.sorted { ($0.canBeHome ? 0 : 1, $0.seconds) < ($1.canBeHome ? 0 : 1, $1.seconds) }
    for loss in losses { explain(loss) }
    for code in Consequences.causes { explain(code) }
  }

  /// `deploy` publishes only home's tree.
  private mutating func adviseForChangedTrees() {
    for index in warnings.indices where warnings[index].isOne(of: [.treeDrifted]) {
      guard let host = warnings[index].subject, let home = situation.bridge, host.id != home.id else { continue }
      warnings[index].command = "mesh-ctl rathena copy-rules --help  # or undo the change on \(host.inSentence)"
    }
  }

  /// The node runs the database and rAthena's servers then, and `setup` refuses to run.
  private mutating func adviseForFailover() {
    for index in warnings.indices {
      if warnings[index].isOne(of: [.databaseUnwritable, .bridgeSilent]) {
        warnings[index].command = situation.homeStatusCommand
      } else if warnings[index].isOne(of: [.charServerDown, .loginServerDown]) {
        warnings[index].command = situation.command("mesh-ctl rathena start --restart", on: situation.livingBridge)
      }
    }
  }

  private mutating func explain(_ loss: Situation.Absence) {
    // A home host that has left or is revoked has only the last of these warnings.
    let signs: [ErrorCode] = [.hostSuspect, .hostDead, .homeHostUnfit]
    guard let root = take(where: { $0.subject?.id == loss.host.id && $0.isOne(of: signs) }) else { return }
    let folded = fold(Consequences.of(loss, in: situation), beneath: root)
    let stopsLogins = folded.contains { $0.isOne(of: ErrorCode.homeOutages) }
    let stopsPlay = folded.contains { $0.isOne(of: ErrorCode.playOutages) }
    let isHomeHost = situation.hasFailover && loss.canBeHome
    if stopsLogins {
      warnings[root].effect = "logins and saves wait" + (stopsPlay ? ", and some players cannot play" : "")
    } else if loss.state != .suspect, let bridge = situation.livingBridge {
      let home = isHomeHost && !isReported(ErrorCode.homeOutages) ? "\(bridge.inSentence) is home now" : nil
      // A door that is only cut off keeps its players waiting.
      let rest = loss.state == .dead && loss.roles.contains("door") ? " at the other doors" : ""
      let play = stopsPlay ? "some players cannot play" : isGameWell ? "the game goes on" + rest : nil
      let parts = [home, play].compactMap(\.self)
      warnings[root].effect = parts.isEmpty ? nil : parts.joined(separator: stopsPlay ? ", but " : ", and ")
    }
    if isHomeHost, let command = cure(ofHomeHost: loss, stopsLogins: stopsLogins) { warnings[root].command = command }
  }

  private func cure(ofHomeHost loss: Situation.Absence, stopsLogins: Bool) -> String? {
    let hasMajority = situation.homeHosts.count { !situation.isAbsent($0) } >= 2
    return switch loss.state {
    case .alive, .suspect: nil
    case .revoked: "mesh-ctl replace \(loss.host.shown) NEW-HOST  # see docs/troubleshooting.md#home-is-lost"
    case .dead where hasMajority && stopsLogins: situation.homeStatusCommand
    case .dead where hasMajority:
      "mesh-ctl invite --class 0  # replace it unless it returns: docs/troubleshooting.md#home-is-lost"
    case .dead, .left: situation.command("systemctl restart mesh-node", on: loss.host)
    }
  }

  private mutating func explain(_ code: ErrorCode) {
    if let root = take(where: { $0.code == code.rawValue }) {
      fold(Consequences.of(code).union([code]), beneath: root)
      // Without the bridge's report, nothing is known about players.
      if ErrorCode.homeOutages.contains(code), !isReported(ErrorCode.playOutages + [.bridgeSilent]) {
        warnings[root].effect = "players in the game play on"
      }
    } else if let root = take(where: { $0.reportedCode == code.rawValue }) {
      // Another host's word explains only the same word of further hosts.
      while let echo = take(where: { $0.reportedCode == code.rawValue }) { warnings[echo].cause = warnings[root].key }
    }
  }

  /// The cause becomes as bad as its worst consequence, which it stands for.
  @discardableResult
  private mutating func fold(_ direct: Set<ErrorCode>, beneath root: Int) -> [Warning] {
    let key = warnings[root].key
    var (codes, folded): (Set<ErrorCode>, [Warning]) = (direct, [])
    func follows(_ warning: Warning) -> Bool {
      let isAboutAnother = warning.isOne(of: [.homeHostUnfit, .doorSilent]) && warning.subject?.id != key.host
      return !isAboutAnother && codes.contains { $0.rawValue == warning.reportedCode ?? warning.code }
    }
    while let index = take(where: follows) {
      warnings[index].cause = key
      warnings[root].health = max(warnings[root].health, warnings[index].health)
      folded.append(warnings[index])
      codes.formUnion(ErrorCode(rawValue: warnings[index].code).map(Consequences.of) ?? [])
    }
    return folded
  }

  private mutating func take(where matches: (Warning) -> Bool) -> Int? {
    guard let position = open.firstIndex(where: { matches(warnings[$0]) }) else { return nil }
    return open.remove(at: position)
  }

  private var isGameWell: Bool {
    !isReported(ErrorCode.homeOutages + ErrorCode.playOutages) && warnings.allSatisfy { $0.health < .unhealthy }
  }

  /// By this host or another one.
  private func isReported(_ codes: [ErrorCode]) -> Bool {
    warnings.contains { warning in codes.contains { $0.rawValue == warning.reportedCode ?? warning.code } }
  }
}
