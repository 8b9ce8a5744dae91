package import SharedBook
package import Wire

/// The services that see only a `ServiceShell`, connected in the same way on a real machine and in the simulator.
package final class PortableServices {
  let messenger: MessengerService
  let shared: BookService
  let aliases: AliasService
  let maintenance: MaintenanceService
  let settings: SharedSettingsService
  let settingReports: SettingReportService
  let backups: BackupService
  let backupCopies: BackupCopyService
  let backupCare: BackupCareService
  let deploy: DeployService
  /// After each change of the book, for the other services.
  var bookChanged: () -> Void = {}

  package init(
    _ shell: any ServiceShell, book: Book, game: any StoppableGame, backupMaker: any BackupMaker,
    tree: (any DeployTarget)?, entropy: any Entropy
  ) {
    messenger = MessengerService(shell)
    shared = BookService(shell, book)
    aliases = AliasService(shell, shared: shared, entropy: entropy)
    maintenance = MaintenanceService(shell, shared: shared, game: game)
    settings = SharedSettingsService(shell, shared: shared)
    settingReports = SettingReportService(shell, messenger: messenger)
    backups = BackupService(shell, shared: shared, maker: backupMaker)
    backupCopies = BackupCopyService(shell, shared: shared, messenger: messenger)
    backupCare = BackupCareService(shell, shared: shared)
    deploy = DeployService(shell, supervisor: tree)
    settings.otherHosts = { [settingReports] in settingReports.otherHosts }
    shared.changed = { [unowned self] in
      settings.apply()
      bookChanged()
      aliases.tellDoor()
      maintenance.tellBridge()
    }
  }

  package var all: [any Service] {
    [messenger, deploy, maintenance, shared, settings, settingReports, aliases, backups, backupCopies, backupCare]
  }

  package var book: Book { shared.book }

  /// The `DeployTarget` has found other files than before.
  package func treeWasRead() { deploy.treeWasRead() }
}
