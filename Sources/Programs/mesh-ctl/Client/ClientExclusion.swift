import Glibc
import WorldData

/// A pattern of client files to leave out. Case is ignored, and `*` and `?` match within a name. A pattern with a `/`
/// before its end starts at the game's folder; any other matches a name at any depth. A folder takes its content along.
struct ClientExclusion {
  /// What the client, its patcher, `mesh-connect` and file managers write by themselves.
  static let standard: [ClientExclusion] = [
    "/savedata*", "/screenshot", "/screenshots", "/chat", "/chatbm", "/replay", "/replays", "/memo", "/emblem",
    "/_tmpemblem", "/gameguard", "user_ai", "/patch*.inf", "/dinput.ini", "*.log", "*.dmp", "*.tmp", "mesh-connect*",
    "thumbs.db", "desktop.ini", ".*",
  ].compactMap(ClientExclusion.init)

  let text: String
  private let glob: String
  private let isAnchored: Bool

  /// Returns `nil` for an empty or overlong pattern, and for one that leaves the folder.
  init?(_ text: String) {
    let parts = text.lowercased().split(omittingEmptySubsequences: false) { $0 == "/" || $0 == "\\" }
    let names = parts.filter { !$0.isEmpty && $0 != "." }
    guard ClientCatalogue.isShortLine(text), !names.isEmpty, !names.contains(".."), !text.contains(":") else {
      return nil
    }
    self.text = text
    glob = names.joined(separator: "/").replacing("[", with: "\\[")
    isAnchored = names.count > 1 || parts[0] != names[0]
  }

  /// - Parameter path: relative to the game's folder, in lower case.
  func matches(_ path: String) -> Bool {
    let subject = isAnchored ? path : String(path.split(separator: "/").last ?? "")
    return fnmatch(glob, subject, FNM_PATHNAME) == 0
  }
}
