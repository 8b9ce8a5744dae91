import Backups
import Control
import Glibc
import KeyStore
import SystemPackage

/// Where a backup goes, and with which options.
struct BackupTarget {
  let folder: String
  let kind: BackupOrigin.Kind
  /// Nil keeps all earlier backups.
  let retention: BackupRetention?
  let logs: Bool
  let clientOptions: String?
  /// Why a daily backup does not go to the schedule's folder. Completes the sentence "the backup …".
  let detour: String?

  /// - Parameter named: nil follows the schedule.
  init(_ named: String?, _ options: BackupOptions, isScheduled: Bool, _ console: Console) throws(Fault) {
    kind = named != nil ? .named : isScheduled ? .scheduled : .extra
    if let named {
      (folder, logs) = (try BackupOptions.prepare(folder: named), !options.noLogs)
      retention = options.keep.map(BackupRetention.newest)
      (clientOptions, detour) = (options.clientOptions, nil)
      return
    }
    let status: BackupStatusReply = try console.connect().ask(BackupStatusRequest())
    let schedule: BackupSchedule = status.schedule ?? .standard
    retention = options.keep.map(BackupRetention.days) ?? BackupRetention(schedule)
    logs = schedule.logs && !options.noLogs
    clientOptions = options.clientOptions ?? schedule.options
    let own: String = try BackupOptions.prepare(folder: "\(console.setup().folder.data)/\(NodeFolder.backups)")
    // A missing folder is never created: it is probably on a disk that is not mounted.
    let obstacle: String? =
      if schedule.folder.isEmpty {
        nil
      } else if access(schedule.folder + "/.", W_OK | X_OK) != 0 {
        "cannot be written (\(Errno.last))"
      } else if schedule.mounted == true, try !BackupTarget.isMounted(schedule.folder, console) {
        "is no longer on a disk of its own"
      } else {
        nil
      }
    folder = schedule.folder.isEmpty || obstacle != nil ? own : schedule.folder
    detour = obstacle.map { "went to \(own), because \(schedule.folder) \($0); is its disk mounted?" }
  }

  /// Whether a folder is on another file system than the node's data and the system, which has the mount points.
  static func isMounted(_ folder: String, _ console: Console) throws(Fault) -> Bool {
    func device(of path: String) -> UInt? {
      var status = stat()
      return stat(path, &status) == 0 ? status.st_dev : nil
    }
    return try ![device(of: console.setup().folder.data), device(of: "/")].contains(device(of: folder))
  }
}
