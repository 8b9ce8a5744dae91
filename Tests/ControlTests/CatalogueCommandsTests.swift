import Control
import Foundation
import SecureChannel
import Testing
import Wire
import WorldData

/// The client catalogue of `world build`, and `connect-config`.
@Suite(.serialized)
struct CatalogueCommandsTests {
  private let folder: TemporaryDirectory

  init() async throws {
    folder = try TemporaryDirectory()
    try put("passphrase", "correct horse battery\n")
    chmod(folder.path + "/passphrase", 0o600)
    try #require(try await run(["network", "create", "izlude", "--passphrase-file", "passphrase"]).code == 0)
    let size = try #require(MapSize(width: 4, height: 4))
    let object = try [UInt8](repeating: 0, count: 16).withUnsafeBytes { try MapObject(size: size, cells: $0) }
    let maps = ["geffen", "prontera", "prt_in"].compactMap { MapName($0) }.map { ($0, object) }
    try put("ra/db/re/map_cache.dat", Data(MapCache.bytes(of: [])))
    try put("ra/db/map_cache.dat", Data(MapCache.bytes(of: maps)))
    try put("ra/conf/map_athena.conf", "map: prontera\nmap: prt_in\nmap: geffen\n")
    try put("ra/npc/re/scripts_main.conf", "npc: npc/warps.txt\n")
    try put(
      "ra/npc/warps.txt",
      """
      prontera,1,1,0\twarp\ta\t1,1,prt_in,2,2
      prontera,1,2,0\twarp\tb\t1,1,prt_in,2,2
      prontera,1,3,0\twarp\tc\t1,1,nowhere,2,2
      prt_in,1,1,0\twarp\td\t1,1,prt_in,2,2
      geffen,1,1,0\tduplicate(a)\te\t1,1

      """)
    for path in ["Ragexe.exe", "data.grf", "BGM/01.mp3", "data/BGM/[1].txt"] { try put("client/" + path, "abc") }
  }

  private func put(_ path: String, _ text: String) throws { try put(path, Data(text.utf8)) }

  private func put(_ path: String, _ data: Data) throws {
    let url = URL(filePath: folder.path + "/" + path)
    try FileManager.default.createDirectory(at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
    try data.write(to: url)
  }

  private func content(_ path: String) throws -> [UInt8] {
    try [UInt8](Data(contentsOf: URL(filePath: folder.path + "/" + path)))
  }

  private func run(_ words: [String]) async throws -> Program.Outcome { try await Program.run(words, in: folder.path) }

  /// Each build follows the one before it.
  private func build(_ words: [String]) async throws -> Program.Outcome {
    let isFirst = !FileManager.default.fileExists(atPath: folder.path + "/w")
    let start = isFirst ? ["--voter", "00000000000000a1:00000000000000b2"] : ["--previous", "w"]
    return try await run(["world", "build", "--rathena", "ra", "-o", "w"] + start + words)
  }

  private func catalogue(_ words: String...) async throws -> ClientCatalogue {
    let outcome = try await build(words)
    try #require(outcome.code == 0, "\(outcome.errors)")
    return try #require(WorldBundle(content("w")).document.world.catalogue)
  }

  @Test func everyTreeHasACatalogueWithItsPortals() async throws {
    let neighbours = try await catalogue().neighbours.map { "\($0.key) \($0.value.map(\.text).joined())" }
    #expect(neighbours.sorted() == ["geffen prt_in", "prontera prt_in"])
  }

  @Test func laterWorldsKeepTheListAndTheContact() async throws {
    let written = [
      "SaveData/OptionInfo.lua", "ScreenShot/1.jpg", "Chat/a.txt", "Replay/a.rrf", "AI/USER_AI/AI.lua",
      "mesh-connect.conf", "mesh-connect-cache/a", "BGM/Thumbs.db",
    ]
    for path in written { try put("client/" + path, "x") }
    let first = try await catalogue(
      "--client-files", "client/", "--client-exclude", ".\\bgm\\", "--support-contact", " help@example.org\r\n")
    #expect(first.files.map(\.path) == ["Ragexe.exe", "data.grf", "data/BGM/[1].txt"])
    #expect(first.supportContact == "help@example.org" && first.files[0].size == 3)
    let shown = try await run(["world", "show", "w", "--client-files"]).output
    #expect(shown.contains("support      help@example.org\n") && shown.contains("client files 3 (9 B)"), "\(shown)")
    #expect(shown.contains("bddd813c634239723171ef3fee98579b94964e3bb1cb3e427262c8c068d52319  data.grf\n"))

    try put("client/data.grf", Data(count: (2 << 20) + 1))
    #expect(try await catalogue() == first)
    let patched = try await catalogue("--client-files", "client")
    #expect(patched.files.map(\.size) == [3, (2 << 20) + 1, 3] && patched.supportContact == first.supportContact)
    let other = try await catalogue("--client-files", "client", "--client-exclude", "[1].*", "--no-support-contact")
    #expect(other.files.map(\.path) == ["BGM/01.mp3", "Ragexe.exe", "data.grf"] && other.supportContact.isEmpty)
    #expect(try await catalogue("--client-files", "client", "--client-exclude", "").files.count == 4)
    let mistyped = try await build(["--client-files", "client", "--client-exclude", "BMG"])
    #expect(mistyped.errors.contains("`BMG` matches no client file"))
    let removed = try await catalogue("--no-client-files")
    #expect(removed.files.isEmpty && removed.exclusions.isEmpty)
  }

  @Test func unusableFoldersAreRefusedWithTheirCause() async throws {
    func expect(_ cause: String, in root: String = "client") async throws {
      let outcome = try await build(["--client-files", root])
      #expect(outcome.code == 65 && outcome.errors.contains("M290"), "\(outcome.errors)")
      #expect(outcome.errors.split(whereSeparator: \.isWhitespace).joined(separator: " ").contains(cause))
    }
    try await expect("not a game's folder", in: "ra")
    for (name, cause) in [("DATA.grf", "cannot tell it from"), ("a\\..\\b", "one of \\"), ("aux.txt", "device")] {
      try put("client/" + name, "x")
      try await expect(cause)
      unlink("\(folder.path)/client/\(name)")
    }
    symlink("../passphrase", folder.path + "/client/link")
    try await expect("symbolic link")
    #expect(try await catalogue("--client-files", "client", "--client-exclude", "link").files.count == 4)
    for number in 0..<2_300 { try put("client/more/\(String(repeating: "a", count: 240))\(number)", "") }
    try await expect("640 KiB")
    #expect(try await build(["--client-files", "missing"]).errors.contains("No such file"))
    for words in [
      ["--client-files", "client", "--client-exclude", "../a"], ["--client-exclude", "a"],
      ["--support-contact", "a\nb"], ["--support-contact", String(repeating: "é", count: 128)],
      ["--client-files", "client", "--no-client-files"],
    ] { #expect(try await build(words).code == 64, "\(words)") }
  }

  @Test func theConfigurationsKeyVerifiesTheCatalogue() async throws {
    _ = try await catalogue("--client-files", "client")
    // The second signature makes it version 2.
    for _ in 0..<2 { _ = try await run(["world", "sign", "w", "--passphrase-file", "passphrase"]) }
    let text = try await run(["connect-config", "--server", "ro.example.org:6901"]).output
    let lines = text.split(separator: "\n").filter { !$0.hasPrefix("#") }
    try #require(lines.count == 2 && lines[0] == "server: ro.example.org:6901", "\(text)")
    let digits = try #require(lines[1].wholeMatch(of: /operator_key: ([0-9a-f]{64})/)).1
    let key = try #require(OperatorKey(digits.matches(of: /../).compactMap { UInt8($0.0, radix: 16) }))
    let document = try #require(WorldBundle(content("w")).document.clientCatalogue).bytes
    try document.withUnsafeBytes { bytes in
      var reader = Reader(bytes)
      let (body, id) = (try reader.take(bytes.count - SignedWorld.trailerSize), try reader.u32())
      let isValid = key.verify(try reader.signature(), domain: SignedWorld.domain, body)
      #expect(isValid && id == key.id && body[12] == 2)
    }
  }

  @Test func theLoginServerComesFromHomesSettings() async throws {
    func server(_ words: [String]) async throws -> String {
      let outcome = try await run(["connect-config", "--json"] + words)
      return JSONLine.decode(ConnectConfigReply.self, from: Array(outcome.output.utf8))?.server ?? outcome.errors
    }
    try put("ra/conf/login_athena.conf", "login_port: 6900\r\nimport: conf/import/login_conf.txt\r\n")
    try put("ra/conf/import/login_conf.txt", "login_port: 7900\n")
    try put("ra/conf/char_athena.conf", "char_ip: 192.0.2.7\n")
    let home = ["bridge.enable=yes", "bridge.passwd_file=passphrase", "supervisor.rathena_dir=ra"]
      .flatMap { ["--set", $0] }
    #expect(try await server(home) == "192.0.2.7:7900")
    #expect(try await server(home + ["--set", "network.advertise=ro.example.org:7000"]) == "ro.example.org:7900")
    #expect(try await server(home + ["--server", "login.example.org"]) == "login.example.org:7900")
    #expect(try await server(["--set", "network.advertise=192.0.2.8"]).contains("M291"))
    #expect(try await server(["--server", "login.example.org"]).contains("M291"))
    for wrong in ["a:0", "a:70000", "a b:1", ":1", "a:1\noperator_key: 0"] {
      #expect(try await run(["connect-config", "--server", wrong]).code == 64, "\(wrong)")
    }
  }
}
