package import SharedBook
package import Wire

/// The book and the services that only carry it out, connected in the same way on a real machine and in the simulator.
package final class BookServices {
  let shared: BookService
  let aliases: AliasService
  let maintenance: MaintenanceService
  let settings: SharedSettingsService
  /// After each change of the book, before these services react to it.
  var changed: () -> Void = {}

  package init(_ shell: any ServiceShell, book: Book, game: any StoppableGame, entropy: any Entropy) {
    shared = BookService(shell, book)
    aliases = AliasService(shell, shared: shared, entropy: entropy)
    maintenance = MaintenanceService(shell, shared: shared, game: game)
    settings = SharedSettingsService(shell, shared: shared)
    shared.changed = { [unowned self] in
      changed()
      aliases.tellDoor()
      maintenance.tellBridge()
    }
  }

  package var all: [any Service] { [maintenance, shared, settings, aliases] }
  package var book: Book { shared.book }
}
