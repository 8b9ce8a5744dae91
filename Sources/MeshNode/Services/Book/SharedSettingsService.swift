import Configuration
import Control
import NodeCore
import NodeRuntime
import RathenaProtocol
import SharedBook
import Wire

/// Answers `mesh-ctl config set`. The serving bridge repeats to volunteers the settings that they need, and
/// whether the game is stopped.
final class SharedSettingsService: Service {
  unowned let shell: any ServiceShell
  var otherHosts: () -> [SettingChange.Host] = { [] }
  private let shared: BookService
  private var repeater: HomeRepeater = HomeRepeater()
  private var repeated: [Book.Entry] = []

  init(_ shell: any ServiceShell, shared: BookService) { (self.shell, self.shared) = (shell, shared) }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    guard let request = request as? SetSettingRequest else { return nil }
    try requireOperatorsHost()
    guard let setting = Schema.setting(request.name), setting.isShared else {
      throw Fault(.badRequest, ["reason": "`\(request.name.printable(limit: 60))` is no setting of the whole mesh"])
    }
    let change = SettingChange(setting, to: request.value, among: settings.sharedValues)
    let own = SettingChange.Host(name: name(of: identity.host), state: .known(settings))
    let warnings: [String] = try change.check(on: [own] + otherHosts())
    var reply: ReloadReply = try shell.share(change.result)
    reply.warnings = warnings
    shared.set(BookKey.settings + setting.path, to: Array((request.value ?? "").utf8))
    shared.whenFiled { [unowned self, reply] fault in
      if let fault { connection.send(fault.line()) } else { confirm(reply, to: connection) }
    }
    return .later
  }

  private func confirm(_ reply: ReloadReply, to connection: ControlConnection) {
    shared.whenShared(within: BookService.answerTime) { [unowned self] late in
      var reply: ReloadReply = reply
      if !late.isEmpty { reply.warnings.append("\(Plural.named(late) { name(of: $0) }) may not have stored it yet") }
      connection.send(reply.line())
    }
  }

  /// After each change of the book. A node that is leaving reads the book at its next start.
  func apply() {
    if breaks(.volunteersIgnoreSettings), !isOperators { return }
    let values: [String: String] = shared.book.sharedValues
    if values != settings.sharedValues { _ = try? shell.share(values) }
  }

  var warnings: [Warning] { settings.waiting.warning(on: hostName(identity.host)).map { [$0] } ?? [] }

  func tick(_ count: UInt64) {
    guard shell.isActiveBridge else { return }
    let entries: [Book.Entry] = sharedEntries(\.concernsVolunteers)
    if entries != repeated { repeater.restart() }
    repeated = entries
    let volunteers: [HostID] = entries.isEmpty ? [] : shell.linkedHosts.filter { !sharesBook($0) }
    for host in repeater.due(among: volunteers, at: loop.now.monotonic) {
      let getsAll: Bool = needsClientRules(host) || breaks(.clientRulesGoToAll)
      let needed: [Book.Entry] = getsAll ? entries : sharedEntries(\.isMeshWide)
      gather(.rathena(.reply(topic: .sharedSettings, to: host, Book(needed).bytes)))
    }
  }

  private func sharedEntries(_ isIncluded: (Setting) -> Bool) -> [Book.Entry] {
    shared.book.entries(under: BookKey.settings).filter {
      Schema.setting(String($0.key.dropFirst(BookKey.settings.count))).map(isIncluded) == true
    } + shared.book.entries(under: BookKey.maintenance)
  }

  func follow(_ event: NodeEvent) {
    guard case .rathena(.reply(.sharedSettings, let bytes)) = event, let told = try? Book(bytes) else {
      return
    }
    shared.change { book in
      for entry in [BookKey.settings, BookKey.maintenance].flatMap(told.entries(under:)) { book.merge(entry) }
    }
  }
}
