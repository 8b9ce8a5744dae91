import Control
import KeyStore
import RathenaTree

/// A systemd service of the system or of a user, as its files define it.
struct ServiceFiles {
  let name: String
  /// Nil for the system.
  let owner: String?
  let unit: UnitFile
  let hasTimer: Bool
  /// Of the drop-in that switches it off.
  let dropInPath: String

  /// - Parameter homes: by user.
  static func all(system: String, homes: [String: String]) -> [ServiceFiles] {
    let folders: [String] = ["/etc", "/usr/local/lib", "/usr/lib"].map { system + $0 + "/systemd/system" }
    return all(in: folders, owner: nil)
      + homes.sorted { $0.key < $1.key }.flatMap { user, home in
        let own: String = home + "/.config/systemd/user"
        return PrivateFile.exists(own)
          ? all(in: [own, system + "/etc/systemd/user", home + "/.local/share/systemd/user"], owner: user) : []
      }
  }

  /// - Parameter folders: in the order of their precedence.
  private static func all(in folders: [String], owner: String?) -> [ServiceFiles] {
    func names(in folder: String) -> [String] { (try? FolderWalk.names(in: folder)) ?? [] }
    func text(of path: String) -> [UInt8]? { (try? TreePath.content(path, in: ".", limit: StartSearch.fileLimit)) }
    // An instance of a template is known only by the link that enables it.
    let enabled: [String] = names(in: folders[0]).filter { $0.hasSuffix(".wants") }.flatMap {
      names(in: "\(folders[0])/\($0)")
    }
    let all: Set<String> = Set(folders.flatMap(names) + enabled)
    return all.filter { $0.hasSuffix(".service") && !$0.hasSuffix("@.service") }.sorted().compactMap { name in
      let files: [String] = name.contains("@") ? [name, name.prefix { $0 != "@" } + "@.service"] : [name]
      let places: [String] = files.flatMap { file in folders.map { "\($0)/\(file)" } }
      guard let main = places.first(where: PrivateFile.exists).flatMap(text) else { return nil }
      let dropIns: [String] = places.reversed().flatMap { place in
        names(in: place + ".d").filter { $0.hasSuffix(".conf") }.map { "\(place).d/\($0)" }
      }
      return ServiceFiles(
        name: name, owner: owner, unit: UnitFile(name: name, texts: [main] + dropIns.compactMap(text), owner: owner),
        hasTimer: all.contains(name.dropLast("service".count) + "timer"),
        dropInPath: "\(folders[0])/\(name).d/zz-athena-mesh.conf")
    }
  }
}
