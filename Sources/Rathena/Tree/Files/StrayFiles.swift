import KeyStore
import WorldData

/// Recognises files that an operator has left in `conf`, `db` or `npc`, and that often hold passwords or accounts.
enum StrayFiles {
  private static let endings: [String] =
    [
      ".sql", ".dump", ".log", ".zip", ".rar", ".7z", ".tar", ".tgz", ".gz", ".bz2", ".xz", ".zst", ".sh", ".bat",
      ".ps1", ".php", ".py", ".ppk", ".pfx", ".p12", ".kdbx", "/id_rsa", "/id_ecdsa", "/id_ed25519",
    ] + ["inter", "char", "login", "map", "web"].flatMap { ["/\($0)_athena.conf", "/\($0)_conf.txt"] }
  private static let words: Set<Substring> = ["password", "passwords", "passwd", "credentials", "secrets"]

  /// By the name alone, so that it also holds for a file that has been deleted.
  static func includes(_ path: String) -> Bool {
    let lower: String = path.lowercased()
    return TreeListing.counts(path)
      && (endings.contains(where: lower.hasSuffix)
        || PrivateFile.name(of: lower).split { !$0.isLetter }.contains(where: words.contains))
  }
}
