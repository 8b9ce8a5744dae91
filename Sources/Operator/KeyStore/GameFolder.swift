package import Control
import Glibc
import SecureChannel

/// The node's folder of one game. The games of a machine lie side by side: `mesh`, `mesh@test`, `mesh@low`.
package struct GameFolder: Hashable, Sendable {
  package static let nameRule: String = "--game is 1 to \(MeshName.limit) characters of a-z, 0-9 and -."

  /// These follow the program's name in sentences.
  private static let proseWords: [Substring] = ["and", "at", "connects", "has", "is"]

  /// The folder of the game without a name.
  private let base: String
  package private(set) var name: String?

  package init(_ directory: String) {
    var path = directory
    while path.count > 1, path.hasSuffix("/") { path.removeLast() }
    if [".", ".."].contains(PrivateFile.name(of: path)) { path = (try? PrivateFile.whole(path)) ?? path }
    guard let mark = path.lastIndex(of: "@"), case let name = String(path[mark...].dropFirst()), GameFolder.isName(name)
    else {
      base = path
      return
    }
    (base, self.name) = (String(path[..<mark]), name)
  }

  /// What `--game NAME` selects, beside the folder that the other options name.
  package init(game: String, directory: String?, configuration: String?, environment: [String: String]) {
    self.init(
      NodeSetup.namedDirectory(directory, configuration: configuration, environment: environment) ?? NodeFolder.standard
    )
    name = game
  }

  package static func isName(_ text: String) -> Bool { MeshName.isValid(text.utf8) && !text.hasPrefix("-") }

  private var suffix: String { name.map { "@" + $0 } ?? "" }
  package var path: String { base + suffix }
  package var unit: String { "mesh-node\(suffix).service" }
  package func unit(of companion: ServiceUnit.Companion) -> String { "mesh-\(companion)\(suffix).service" }
  package var isPackaged: Bool { SystemInstallation.isRunning && base == SystemInstallation.folder }

  /// The other folders of this kind that exist.
  package func siblings() throws(Fault) -> [GameFolder] {
    let (parent, prefix) = (PrivateFile.folder(of: base), base.dropLast(PrivateFile.name(of: base).count))
    // A single game may lie in a folder that its user cannot list.
    guard access(parent, name == nil ? R_OK : F_OK) == 0 else { return [] }
    return try FolderWalk.names(in: parent).sorted().map { GameFolder(String(prefix) + $0) }.filter {
      $0.base == base && $0.name != name
    }
  }

  package func addressing(_ fault: Fault) -> Fault {
    var fault = fault
    (fault.sentence, fault.help) = (addressing(fault.sentence), fault.help.map { addressing($0) })
    (fault.evidence, fault.notes) = (fault.evidence.map { addressing($0) }, fault.notes.map { addressing($0) })
    return fault
  }

  /// Makes the commands in a text for people act on this game. Doing so twice changes nothing more.
  package func addressing(_ text: String) -> String {
    guard let name else { return text }
    let parts = text.split(separator: "mesh-", omittingEmptySubsequences: false)
    return zip(parts, parts.dropFirst()).reduce(into: String(parts.first ?? "")) { result, pair in
      let (before, program) = (pair.0, pair.1.prefix(while: \.isLowercase))
      let after = pair.1.dropFirst(program.count)
      let next = after.drop(while: \.isWhitespace).prefix(while: \.isLowercase)
      var addition = ""
      if program == "ctl", !next.isEmpty, !GameFolder.proseWords.contains(next) {
        addition = " --game " + name
      } else if program == "node", ["systemctl restart ", "systemctl edit "].contains(where: before.hasSuffix) {
        addition = after.hasPrefix("@") ? "" : suffix
      } else if program == "node", after.hasPrefix("  ") || after.first?.isNewline ?? true,
        before.isEmpty || before.hasSuffix("  ") || before.hasSuffix(": ")
      {
        addition = " --game " + name
      }
      result += "mesh-\(program)\(addition)\(after)"
    }
  }
}
