import Configuration
import Control
import EventLoop
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import Wire

/// Tells the operator of saves that the bridge keeps, and passes on the operator's decisions.
final class KeptSaveService: Service {
  private static let strayNoticeTime: UInt64 = Nanoseconds.seconds(60)
  private static let adjustedNoticeTime: UInt64 = Nanoseconds.seconds(600)
  /// Different errors that `status` names.
  private static let reasonLimit: Int = 4

  unowned let shell: Shell
  private let bridge: BridgeService

  init(_ shell: Shell, bridge: BridgeService) { (self.shell, self.bridge) = (shell, bridge) }

  private var kept: [KeptSaveSight] { shell.roles.multiplexer?.keptSaves ?? [] }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    if let request = request as? SettleSavesRequest {
      try settle(request)
    } else if !(request is KeptSavesRequest) {
      return nil
    }
    let entries = kept.map {
      KeptSavesReply.Entry(
        owner: $0.owner, character: $0.character, shard: name(of: $0.reign.shard), host: hostName($0.reign.host),
        saves: $0.count, since: Timestamp(nanoseconds: $0.since), rejection: $0.failure?.text)
    }
    let now = Timestamp(nanoseconds: SystemClock.wall)
    let owed = shell.roles.multiplexer?.owedCharacters ?? []
    return .line(KeptSavesReply(at: now, view: bridge.bridgeReporter.view, entries: entries, owed: owed).line())
  }

  private func settle(_ request: SettleSavesRequest) throws(Fault) {
    let meant = kept.filter {
      let isWritable = $0.failure == nil && (request.owner != nil || !$0.needsTrust)
      return $0.owner == request.owner ?? $0.owner && (request.action == .discard || isWritable)
    }
    guard !meant.isEmpty else {
      throw Fault(.nothingKept, ["what": (request.owner.map { "of \($0) " } ?? "") + "to \(request.action.rawValue)"])
    }
    let owners = Set(meant.map(\.owner))
    for owner in owners.sorted() {
      shell.handle(.rathena(.keptSaves(request.action == .write ? .write(owner: owner) : .discard(owner: owner))))
    }
    for saves in kept where owners.contains(saves.owner) {
      guard let refusal = saves.refusal else { continue }
      let isLent = saves.character == nil && refusal == .notHere
      let reason =
        isLent ? "another shard has the guild's storage open" : refusal.denial?.rawValue ?? RefusalReason(refusal).words
      throw Fault(.keptSaveRefused, ["owner": "\(saves.owner)", "reason": reason])
    }
  }

  var warnings: [Warning] {
    guard shell.isActiveBridge, let multiplexer = shell.roles.multiplexer else { return [] }
    // A message can differ for each row.
    let groups = Dictionary(grouping: multiplexer.keptSaves) { $0.failure.map { "\($0.table) \($0.number)" } ?? "" }
    var warnings = groups.sorted { $0.key < $1.key }.prefix(KeptSaveService.reasonLimit).map { _, saves in
      let owners = Plural.of(Set(saves.map(\.owner)).count, saves[0].character == nil ? "guild" : "account")
      return saves[0].failure.map { Warning(.savesRejected, ["owners": owners, "reason": $0.text]) }
        ?? Warning(.savesUnjudged, ["owners": owners])
    }
    if let server = SQLMarker.Server.allCases.first(where: multiplexer.unwatchedServers.contains) {
      warnings.append(Warning(.sqlErrorsUnseen, ["server": server.name]))
    }
    for save in multiplexer.adjustedSaves where loop.now.monotonic &- save.time < KeptSaveService.adjustedNoticeTime {
      warnings.append(Warning(.valueAdjusted, ["owner": "\(save.target.owner)", "reason": save.cause.text]))
    }
    if let stray = multiplexer.strayFailure, loop.now.monotonic &- stray.at < KeptSaveService.strayNoticeTime {
      let folder = settings.supervisor.rathenaDirectory
      warnings.append(Warning(.homeSQLFailed, ["reason": stray.failure.text, "folder": folder]))
    }
    return warnings
  }
}

extension SQLMarker.Server {
  fileprivate var name: String { self == .char ? "char-server" : "login-server" }
}

extension SQLFailure {
  fileprivate var text: String {
    let code = number == 0 ? "" : " (error \(number))"
    return ((table.isEmpty ? "" : "table \(table): ") + message + code).printable(limit: 300)
  }
}
