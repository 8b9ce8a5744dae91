package import Control
import Glibc
import KeyStore
import RathenaTree

/// The operator's systemd units and cron lines that start the servers of a tree. Beside the mesh, they would start the
/// plain map-server and a second login-server.
///
/// A unit is switched off with a drop-in and a line with a comment mark, so nothing else has to remember them.
package struct BootEntries {
  private static let mark: [UInt8] = Array("#athena-mesh# ".utf8)
  private static let dropIn: String = """
    # The mesh runs this game. `mesh-ctl setup --undo` removes this file.
    [Unit]
    ConditionPathExists=!/
    [Service]
    Restart=no

    """

  private let root: String
  private let unitFolder: String
  private let cronFiles: [String]
  /// By name, whether they are switched off or not.
  package let units: [String]

  /// - Parameter system: the folder that has `etc` and `var`.
  package init(of root: String, system: String = "") throws(Fault) {
    func files(in folder: String) throws(Fault) -> [String] {
      PrivateFile.exists(folder) ? try FolderWalk.names(in: folder).sorted().map { "\(folder)/\($0)" } : []
    }
    let unitFolder: String = system + "/etc/systemd/system"
    (self.root, self.unitFolder) = (root, unitFolder)
    (cronFiles, units) = try Account.root.run { () throws(Fault) in
      let cron: [String] =
        try [system + "/etc/crontab"] + files(in: system + "/etc/cron.d")
        + files(in: system + "/var/spool/cron/crontabs")
      var units: [String] = []
      for path in try files(in: unitFolder) where path.hasSuffix(".service") && !path.hasSuffix("@.service") {
        let lines: [ArraySlice<UInt8>] = try BootEntries.lines(of: path).filter {
          $0.starts(with: "ExecStart=".utf8) || $0.starts(with: "WorkingDirectory=".utf8)
        }
        if !BootEntries.programs(of: root, in: lines.joined(separator: [0x20])).isEmpty { units.append(path) }
      }
      return (cron, units.map { String(PrivateFile.name(of: $0)) })
    }
  }

  /// For a plan: what `set` would change.
  package func steps(toBeOn isOn: Bool) throws(Fault) -> [String] {
    var steps: [String] = units(toBeOn: isOn).map { "Switch \(isOn ? "on" : "off") \($0), which starts rAthena" }
    for path in cronFiles {
      for line in try BootEntries.lines(of: path) where changed(line, toBeOn: isOn) != line {
        let text: String = String(decoding: line, as: UTF8.self).printable(limit: 200)
        steps.append("\(isOn ? "Restore" : "Comment out") in \(path): \(text)")
      }
    }
    return steps
  }

  /// Stops and starts nothing. Returns the units that it has changed.
  @discardableResult
  package func set(on isOn: Bool) throws(Fault) -> [String] {
    let units: [String] = units(toBeOn: isOn)
    try Account.root.run { () throws(Fault) in
      for path in units.map(dropInPath) {
        if !isOn { try TreeWriter.write(Array(BootEntries.dropIn.utf8), to: path, mode: 0o644) }
        guard !isOn || unlink(path) == 0 else { throw Fault.unwritable(path) }
      }
      for path in cronFiles {
        let lines: [ArraySlice<UInt8>] = try BootEntries.lines(of: path)
        let wanted: [ArraySlice<UInt8>] = lines.map { changed($0, toBeOn: isOn) }
        if wanted != lines { try TreeWriter.write(Array(wanted.joined(separator: [0x0a])), to: path, mode: 0o600) }
      }
    }
    if !units.isEmpty, unitFolder == "/etc/systemd/system" { try NodeService.systemctl(["daemon-reload"]) }
    return units
  }

  private func dropInPath(of unit: String) -> String { "\(unitFolder)/\(unit).d/zz-athena-mesh.conf" }
  private func units(toBeOn isOn: Bool) -> [String] { units.filter { PrivateFile.exists(dropInPath(of: $0)) == isOn } }

  private func changed(_ line: ArraySlice<UInt8>, toBeOn isOn: Bool) -> ArraySlice<UInt8> {
    let isMarked: Bool = line.starts(with: BootEntries.mark)
    let entry: ArraySlice<UInt8> = isMarked ? line.dropFirst(BootEntries.mark.count) : line
    let start: ArraySlice<UInt8> = entry.drop { $0 == 0x20 || $0 == 0x09 }
    let programs: [Substring] = start.first == UInt8(ascii: "#") ? [] : BootEntries.programs(of: root, in: entry)
    // A timed line that only names a server may be a backup.
    guard programs.contains("athena-start") || !programs.isEmpty && start.starts(with: "@reboot".utf8) else {
      return line
    }
    return isOn ? entry : (BootEntries.mark + entry)[...]
  }

  /// The tree's servers and start script that a command names, by their whole path or after a change of folder.
  private static func programs(of root: String, in command: some Sequence<UInt8>) -> [Substring] {
    let words: [String] = String(decoding: Array(command), as: UTF8.self)
      .split { $0.isWhitespace || "\"';&|()=".contains($0) }.map(String.init)
    func isRoot(_ path: String) -> Bool { path.hasPrefix("/") && (try? PrivateFile.whole(path)) == root }
    return words.compactMap { word in
      let (name, folder): (Substring, String) = (PrivateFile.name(of: word), PrivateFile.folder(of: word))
      guard name == "athena-start" || GameServers.Server(rawValue: String(name)) != nil else { return nil }
      return isRoot(folder) || folder == "." && words.contains(where: isRoot) ? name : nil
    }
  }

  private static func lines(of path: String) throws(Fault) -> [ArraySlice<UInt8>] {
    try Account.root.run { () throws(Fault) in try TreePath.content(path, in: ".", limit: 1 << 20) ?? [] }
      .split(separator: 0x0a, omittingEmptySubsequences: false)
  }
}
