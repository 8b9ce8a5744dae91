import Control
import Foundation
import Testing

/// `mesh-ctl rathena` on a small stock tree.
@Suite(.serialized)
struct RathenaCommandsTests {
  private let folder: TemporaryDirectory

  init() throws {
    folder = try TemporaryDirectory()
    try put("char-server", "")
    try put("login-server", "")
    try put("conf/char_athena.conf", "userid: s1\npasswd: p1\nimport: conf/import/char_conf.txt\n")
    try put("conf/login_athena.conf", "")
    try put("conf/map_athena.conf", "")
    try put("conf/inter_athena.conf", "")
    try put("conf/packet_athena.conf", "import: conf/import/packet_conf.txt\n")
  }

  private func put(_ name: String, _ text: String) throws {
    let url = URL(filePath: folder.path + "/ra/" + name)
    try FileManager.default.createDirectory(at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
    try Data(text.utf8).write(to: url)
  }

  private func run(_ arguments: String...) async throws -> Program.Outcome {
    try await Program.run(["rathena"] + arguments, in: folder.path)
  }

  @Test func faultsAreFoundAndMended() async throws {
    let stock = try await run("check", "ra/")
    #expect(stock.code == 4 && stock.output.hasPrefix("ra: UNHEALTHY  14 checks: 3 failures"), "\(stock.output)")
    #expect(stock.output.contains("Fix:   mesh-ctl rathena write ra --bridge 127.0.0.1 --char-ip ADDRESS\n"))
    #expect(stock.output.contains("Then:  mesh-ctl rathena check ra\n"))

    let arguments = ["write", "ra", "--char-ip", "198.51.100.4", "--password-file", "link"]
    let shown = try await Program.run(["rathena"] + arguments + ["--dry-run"], in: folder.path)
    #expect(shown.code == 0 && shown.output.contains("  + char_ip: 198.51.100.4\n"), "\(shown.output)")
    #expect(!FileManager.default.fileExists(atPath: folder.path + "/ra/conf/import"))
    let unasked = try await Program.run(["rathena"] + arguments, in: folder.path)
    #expect(unasked.code == 64 && unasked.errors.contains("M056"))
    #expect(!FileManager.default.fileExists(atPath: folder.path + "/link"), "a password that nobody wanted")
    let written = try await Program.run(["rathena", "--json"] + arguments + ["-y"], in: folder.path)
    let reply = try #require(JSONLine.decode(RathenaReply.self, from: Array(written.output.utf8)))
    #expect(
      reply.written && reply.files.map(\.file) == ["ra/conf/import/char_conf.txt", "ra/conf/import/packet_conf.txt"])
    let password = try String(contentsOfFile: folder.path + "/link", encoding: .utf8).dropLast()
    #expect((16...23).contains(password.count) && !written.output.contains(password))
    let conf = try String(contentsOfFile: folder.path + "/ra/conf/import/char_conf.txt", encoding: .utf8)
    #expect(conf.contains("\npasswd: \(password)\n"))

    let mended = try await run("check", "ra", "--plain")
    #expect(mended.code == 0 && !mended.output.contains("fail\t"), "\(mended.output)")
    // The same file, the same password: nothing to do.
    let again = try await Program.run(["rathena"] + arguments + ["-y"], in: folder.path)
    #expect(again.code == 0 && again.output.hasPrefix("nothing to change\n"), "\(again.output)")
    // Where the door listens is not what players are told.
    let later = try await run("write", "ra", "--set", "bridge.char_door=192.168.1.4:6121", "-y")
    #expect(later.code == 0 && later.output.hasPrefix("nothing to change\n"), "\(later.output)")
    #expect(try await run("write", "ra", "--remove", "-y").code == 0)
    #expect(try await run("check", "ra").code == 4)
  }

  @Test func aMapServerWithoutTheExtensionGetsTheNextStep() async throws {
    try put("map-server", "plain")
    let written = try await run("write", "ra", "--map-host", "-y")
    #expect(written.code == 0 && written.output.contains("mesh-ctl rathena write ra --extension"), "\(written.output)")
  }

  @Test func theExtensionIsInstalledAndRemoved() async throws {
    for name in ["atcommand.inc", "atcommand_def.inc", "script.inc", "script_def.inc"] {
      try put("src/custom/" + name, "// mine")
    }
    func exists(_ path: String) -> Bool { FileManager.default.fileExists(atPath: "\(folder.path)/ra/\(path)") }
    #expect(try await run("write", "ra", "--extension").code == 64 && !exists("src/custom/mesh"))
    let written = try await run("write", "ra", "--extension", "-y")
    #expect(written.code == 0 && written.output.contains("make server"), "\(written.errors)")
    #expect(exists("src/custom/mesh/version.hpp") && !exists("conf/import"))
    #expect(try await run("check", "ra", "--plain").output.contains("has not been rebuilt"))

    #expect(try await run("write", "ra", "--map-host", "--extension", "-y").code == 0 && exists("conf/import"))
    #expect(try await run("write", "ra", "--extension", "--remove", "-y").code == 0 && !exists("src/custom/mesh"))
    #expect(try await run("write", "ra", "--map-host").output.hasPrefix("nothing to change"), "the settings stay")
    #expect(try await run("write", "ra", "--extension", "-y").code == 0)
    #expect(try await run("write", "ra", "--remove", "-y").code == 0 && !exists("src/custom/mesh"))
    #expect(try String(contentsOfFile: folder.path + "/ra/src/custom/script.inc", encoding: .utf8) == "// mine")
  }

  @Test func optionsThatDoNotFitAreUsage() async throws {
    for arguments in [
      ["check", "ra", "--bridge", "home"], ["check", "ra", "--map-host", "--bridge", "192.0.2.1"],
      ["write", "ra", "--map-host", "--char-ip", "192.0.2.1"], ["write", "ra", "--database", "ragnarok"],
      ["write", "ra", "--database", "127.0.0.1/ragnarok"], ["write", "ra", "-y", "--char-ip", "2001:db8::1"],
      ["write", "ra", "-y", "--char-ip", "a\nb"],
    ] {
      #expect(try await Program.run(["rathena"] + arguments, in: folder.path).code == 64, "\(arguments)")
    }
    let nowhere = try await run("write", "nowhere", "-y")
    #expect(nowhere.code == 1 && nowhere.errors.contains("nowhere is not an rAthena tree"))
    let secretless = try await run(
      "write", "ra", "--map-host", "--database", "127.0.0.1/ragnarok", "--database-password-file", "gone", "-y")
    #expect(secretless.code == 1 && secretless.errors.contains("there is no such file"), "\(secretless.errors)")
  }

  @Test(arguments: [("hush \n", "ends with a space"), ("\nhush\n", "is empty")])
  func slipsInAPasswordFileAreWarnings(text: String, slip: String) async throws {
    try put("pw", text)
    try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: folder.path + "/ra/pw")
    let outcome = try await run(
      "write", "ra", "--map-host", "--database", "127.0.0.1/ragnarok", "--database-password-file", "ra/pw", "--dry-run")
    #expect(outcome.errors.contains("ra/pw " + slip), "\(outcome.errors)")
  }
}
