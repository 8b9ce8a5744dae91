package import Control
import Glibc
import KeyStore
import RathenaTree

/// The folder in which all map-servers of a host write their log files, until the bridge has the lines.
///
/// Home's map-servers use it too. No map-server then needs to write where the operator's settings point.
package struct LogSpool: Sendable {
  /// rAthena keeps 31 bytes of the console log's path, so map-servers use a link in their working folder.
  private static let link: String = ".spool"
  /// Relative, because a fork keeps its template's argument, and `@reloadlogconf` reads the file again.
  private static let configurationFile: String = ".log.conf"

  package let folder: String

  /// - Parameter mapServers: the folder of all map-servers. No shard's name begins with a dot.
  package init(in mapServers: String) { folder = mapServers + "/.spool" }

  /// Leads the logs of a map-server here. Returns its further arguments, and lines for its map configuration.
  ///
  /// - Parameters:
  ///   - view: its working folder, which is not the tree itself.
  ///   - consoleLog: home's `console_msg_log`.
  package func attach(_ view: String, consoleLog: UInt8) throws(Fault) -> (arguments: [String], mapText: String) {
    try PrivateFile.makeFolder(folder)
    let link: String = "\(view)/\(LogSpool.link)"
    // In a copy of the node's folder, the link still leads to the original.
    if (try? Paths.resolved(link)) != (try? Paths.resolved(folder)) { unlink(link) }
    guard symlink(folder, link) == 0 || errno == EEXIST else { throw Fault.unwritable(link) }
    let mapText: String =
      consoleLog == 0
      ? "" : "console_msg_log: \(consoleLog)\nconsole_log_filepath: \(LogSpool.link)/\(LogFile.console.name)\n"
    let settings: ServerConfiguration? = try LogFile.settings(of: view)
    let lines: [String] = LogFile.all.compactMap { file in
      guard case .game(let table) = file, settings?[table.setting] != nil else { return nil }
      return "\(table.setting): \(LogSpool.link)/\(file.name)\n"
    }
    guard !lines.isEmpty else { return ([], mapText) }
    let text: String = "import: \(LogFile.configurationFile)\nsql_logs: no\n" + lines.joined()
    try TreeWriter.write(Array(text.utf8), to: "\(view)/\(LogSpool.configurationFile)", mode: 0o600, isDurable: false)
    return (["--log-config", LogSpool.configurationFile], mapText)
  }
}
