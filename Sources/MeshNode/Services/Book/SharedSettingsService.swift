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
    shared.set(BookKey.settings + setting.path, to: Array((request.value ?? "").utf8))
    shared.whenFiled { [unowned self] fault in
      do throws(Fault) {
        if let fault { throw fault }
        connection.send(try shell.reload().line())
      } catch {
        connection.send(error.line())
      }
    }
    return .later
  }

  func tick(_ count: UInt64) {
    guard shell.isActiveBridge else { return }
    let entries: [Book.Entry] = sharedEntries(\.concernsVolunteers)
    if entries != repeated { repeater.restart() }
    repeated = entries
    let volunteers: [HostID] = entries.isEmpty ? [] : shell.linkedHosts.filter { !sharesBook($0) }
    for host in repeater.due(among: volunteers, at: loop.now.monotonic) {
      let needed: [Book.Entry] = needsClientRules(host) ? entries : sharedEntries(\.isMeshWide)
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
