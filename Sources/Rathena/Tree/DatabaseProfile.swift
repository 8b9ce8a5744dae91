import Configuration
import KeyStore

/// An AppArmor profile that confines MariaDB's server to the system's own data folder.
package struct DatabaseProfile: Equatable {
  /// MariaDB's packages have used both names.
  private static let names: [String] = ["mariadbd", "usr.sbin.mariadbd"]

  package let file: String
  private let localFile: String
  private let folder: String

  /// `nil` if no enforced profile is known to keep the server out of `folder`. Only root may ask the kernel, so this
  /// reads the files.
  package init?(blocking folder: String, root: String = "") {
    func rules(_ path: String) -> [Substring]? {
      guard case .found(_, let bytes) = SystemFiles().read(root + path, limit: 1 << 20) else { return nil }
      return String(decoding: bytes, as: UTF8.self).split(separator: "\n").compactMap {
        $0.split(separator: "#", omittingEmptySubsequences: false).first
      }
    }
    guard rules("/sys/module/apparmor/parameters/enabled") == ["Y"] else { return nil }
    let blocking = DatabaseProfile.names.first { name in
      let lines = (rules("/etc/apparmor.d/\(name)") ?? []) + (rules("/etc/apparmor.d/local/\(name)") ?? [])
      // Older packages ship a file with only comments.
      guard let head = lines.first(where: { $0.contains("mariadbd") && $0.contains("{") }) else { return false }
      let isOff = ["disable", "force-complain"].contains { PrivateFile.exists("\(root)/etc/apparmor.d/\($0)/\(name)") }
      return !isOff && !head.contains("complain") && !lines.contains { $0.contains(folder + "/**") }
    }
    guard let blocking else { return nil }
    (file, localFile, self.folder) = ("/etc/apparmor.d/\(blocking)", "/etc/apparmor.d/local/\(blocking)", folder)
  }

  package var sentence: String { "the AppArmor profile \(file) keeps MariaDB out of \(folder)" }

  package var advice: String {
    "Add the line `\"\(folder)/**\" rwk, \"\(folder)/\" r,` to \(localFile), and run `sudo apparmor_parser -r \(file)`."
  }
}
