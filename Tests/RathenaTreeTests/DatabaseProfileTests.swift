import Foundation
import MeshLab
import RathenaTree
import Testing

@Suite struct DatabaseProfileTests {
  private static let enforced = "# MariaDB\nprofile mariadbd /usr/sbin/mariadbd flags=(attach_disconnected) {\n}\n"
  private static let path = "etc/apparmor.d/mariadbd"

  private func profile(changing changes: [String: String]) throws -> DatabaseProfile? {
    let root = try Lab.scratchFolder()
    defer { Lab.removeScratch(root) }
    let files = ["sys/module/apparmor/parameters/enabled": "Y\n", Self.path: Self.enforced]
    for (path, text) in files.merging(changes, uniquingKeysWith: { $1 }) {
      let file = URL(filePath: "\(root)/\(path)")
      try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
      try Data(text.utf8).write(to: file)
    }
    return DatabaseProfile(blocking: "/srv/my mesh/database", root: root)
  }

  @Test func anEnforcedProfileIsNamedUntilItsAdviceIsFollowed() throws {
    let found = try #require(try profile(changing: [:]))
    #expect(found.file == "/" + Self.path)
    #expect(found.advice.contains("/etc/apparmor.d/local/mariadbd"))
    let rule = String(found.advice.split(separator: "`")[1])
    #expect(try profile(changing: ["etc/apparmor.d/local/mariadbd": rule]) == nil)
    #expect(try profile(changing: ["etc/apparmor.d/local/mariadbd": "# " + rule]) == found)
  }

  @Test(arguments: [
    ["sys/module/apparmor/parameters/enabled": "N\n"], ["etc/apparmor.d/disable/mariadbd": ""],
    [path: "# /usr/sbin/mariadbd { is left unconfined\n"], [path: "/usr/sbin/mariadbd flags=(complain) {\n}\n"],
  ])
  func aProfileWithoutEffectIsNotBlamed(changes: [String: String]) throws {
    #expect(try profile(changing: changes) == nil)
  }
}
