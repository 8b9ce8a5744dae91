package import Control
import Glibc
import KeyStore
import RathenaTree

/// The operator's systemd units, cron lines and boot scripts that start the servers of a tree. Beside the mesh, they would
/// start the plain map-server and a second login-server.
///
/// A unit is switched off with a drop-in and a command with a mark, so nothing else has to remember them.
package struct BootEntries {
  private static let dropIn: String = """
    # The mesh runs this game. `mesh-ctl setup --undo` removes this file.
    [Unit]
    ConditionPathExists=!/
    [Service]
    Restart=no

    """

  private let root: String
  private let system: String
  /// By user.
  private let homes: [String: String]
  /// Whether they are switched off or not.
  private var startingUnits: [ServiceFiles] = []
  /// The services of timers whose scripts do other work too. Those scripts are changed instead.
  private var sharedUnits: [ServiceFiles] = []

  /// Those of the system by name, whether they are switched off or not.
  package var units: [String] { startingUnits.filter { $0.owner == nil }.map(\.name) }

  /// - Parameter system: the folder that has `etc` and `var`.
  package init(of root: String, system: String = "") throws(Fault) {
    (self.root, self.system) = (root, system)
    let accounts: [[Substring]] = try String(decoding: BootEntries.content(of: system + "/etc/passwd"), as: UTF8.self)
      .split(separator: "\n").map { $0.split(separator: ":", omittingEmptySubsequences: false) }
    homes = Dictionary(accounts.filter { $0.count > 5 }.map { (String($0[0]), String($0[5])) }) { first, _ in first }
    try Account.root.run { () throws(Fault) in
      for service in ServiceFiles.all(system: system, homes: homes) {
        let found: StartSearch.Findings = service.unit.search(root, homes: home)
        if service.hasTimer, found.starts.isEmpty, found.hasStarts {
          sharedUnits.append(service)
        } else if found.hasStarts {
          startingUnits.append(service)
        }
      }
    }
  }

  /// For a plan: what `set` would change.
  package func steps(toBeOn isOn: Bool) throws(Fault) -> [String] {
    try Account.root.run { () throws(Fault) in
      var steps: [String] = units(toBeOn: isOn).map {
        "Switch \(isOn ? "on" : "off") \($0.name)\($0.owner.map { " of the user " + $0 } ?? ""), which starts rAthena"
      }
      for (path, before, after) in try edits(toBeOn: isOn) {
        for (old, new) in zip(before.split(separator: 0x0a), after.split(separator: 0x0a)) where old != new {
          let action: String =
            isOn
            ? "Restore"
            : new.suffix(old.count) == old && new.first == 0x23 ? "Comment out" : "Switch off only the start"
          steps.append("\(action) in \(path): \(String(decoding: old, as: UTF8.self).printable(limit: 200))")
        }
      }
      return steps
    }
  }

  /// Stops and starts nothing. Returns the system's units that it has changed.
  @discardableResult
  package func set(on isOn: Bool) throws(Fault) -> [String] {
    let names: [String] = try Account.root.run { () throws(Fault) in
      let changed: [ServiceFiles] = units(toBeOn: isOn)
      for path in changed.map(\.dropInPath) {
        if !isOn { try TreeWriter.write(Array(BootEntries.dropIn.utf8), to: path, mode: 0o644) }
        guard !isOn || unlink(path) == 0 else { throw Fault.unwritable(path) }
      }
      for edit in try edits(toBeOn: isOn) { try TreeWriter.write(edit.after, to: edit.path, mode: 0o600) }
      return changed.filter { $0.owner == nil }.map(\.name)
    }
    if !names.isEmpty, system.isEmpty { try NodeService.systemctl(["daemon-reload"]) }
    return names
  }

  private var home: (String) -> String? {
    { [homes] user in homes[user] ?? getpwnam(user).map { String(cString: $0.pointee.pw_dir) } }
  }

  private func units(toBeOn isOn: Bool) -> [ServiceFiles] {
    startingUnits.filter { PrivateFile.exists($0.dropInPath) == isOn }
  }

  private func edits(toBeOn isOn: Bool) throws(Fault) -> [(path: String, before: [UInt8], after: [UInt8])] {
    var edits: [(path: String, before: [UInt8], after: [UInt8])] = []
    var found: [[String: [StartCommand]]] = sharedUnits.map { $0.unit.search(root, homes: home).scripts }
    let spool: [String] = try files(in: "/var/spool/cron/crontabs")
    for path in try [system + "/etc/crontab"] + files(in: "/etc/cron.d") + spool {
      let (text, owner): ([UInt8], String?) = (
        try BootEntries.content(of: path), spool.contains(path) ? String(PrivateFile.name(of: path)) : nil
      )
      let table = CronTable(text, owner: owner, root: root, isOn: isOn, homes: home)
      edits.append((path, text, table.content))
      found.append(table.scripts)
    }
    found.append(try systemScripts())
    var scripts: [String: [StartCommand]] = [:]
    for (path, starts) in found.joined() { scripts[try PrivateFile.whole(path), default: []] += starts }
    for (path, starts) in scripts.sorted(by: { $0.key < $1.key }) {
      let code: [UInt8] = try BootEntries.content(of: path)
      edits.append((path, code, StartCommand.switched(starts, on: isOn, in: code)))
    }
    return edits.filter { $0.before != $0.after }
  }

  /// The starts in the scripts that the system runs by itself.
  private func systemScripts() throws(Fault) -> [String: [StartCommand]] {
    var paths: [String] = [system + "/etc/rc.local"]
    for folder in ["init.d", "cron.hourly", "cron.daily", "cron.weekly", "cron.monthly"] {
      paths += try files(in: "/etc/" + folder)
    }
    var scripts: [String: [StartCommand]] = [:]
    for path in paths {
      guard let code = StartSearch.script(at: path) else { continue }
      var scope = ShellScope(user: "root", homes: home)
      (scope.folder, scope.arguments) = ("/", [path])
      let isAtBoot: Bool = !path.hasPrefix(system + "/etc/cron.")
      let found: StartSearch.Findings = StartSearch.run(on: code, in: scope, root: root, isAtBoot: isAtBoot)
      scripts.merge(found.scripts, uniquingKeysWith: +)
      scripts[path, default: []] += found.starts
    }
    return scripts
  }

  private func files(in folder: String) throws(Fault) -> [String] {
    let place: String = system + folder
    return PrivateFile.exists(place) ? try FolderWalk.names(in: place).map { "\(place)/\($0)" } : []
  }

  private static func content(of path: String) throws(Fault) -> [UInt8] {
    try TreePath.content(path, in: ".", limit: StartSearch.fileLimit) ?? []
  }
}
