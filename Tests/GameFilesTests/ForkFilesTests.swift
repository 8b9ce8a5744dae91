import Control
import GameFiles
import RathenaTree
import Testing

@Suite("A fork's files on other hosts")
struct ForkFilesTests {
  @Test func aHostGetsTheOwnScriptsAndReloadsThem() throws {
    let (home, host) = (try Site.home(), try Site.host())
    try home.write(FileManifest.path, "scripts: realm/main.conf\nfile: realm/bot.ini\n")
    try home.write("realm/main.conf", "npc: realm/bank.npc\n")
    try home.write("realm/bank.npc", "mes \"one\";\n")
    try home.write("realm/bot.ini", "rate = 5\npassword = hush\n")
    for text in ["one", "two"] {
      try home.write("realm/bank.npc", "mes \"\(text)\";\n")
      let release = try home.deploy()
      #expect(release.reloads == (text == "one" ? [] : ["realm/bank.npc"]))
      try host.fetch(release, from: home)
      try host.installer().install(release)
      #expect(host.text("realm/bank.npc") == "mes \"\(text)\";\n" && host.text("realm/bot.ini") == "rate = 5\n")
      #expect(try host.rules() == home.rules())
    }
    try host.write("realm/bank.npc", "")
    #expect(try host.rules() != home.rules())
  }

  @Test func theSchemaCannotBePrivate() throws {
    let home = try Site.home()
    try home.write(FileManifest.path, "private: sql-files/main.sql\n")
    #expect(#expect(throws: Fault.self) { try home.deploy() }?.place == FileManifest.path + ":1")
  }

  @Test(arguments: ["CMakePresets.json", "out/CMakeFiles/link.txt", "realm/start.sh", "src/custom/a.npc"])
  func nothingThatAHostBuildsOrRunsIsARule(path: String) { #expect(ReleasePath.kind(of: path) == nil) }

  @Test(arguments: [1, 7, 4_096])
  func filesThatAMapServerCannotOpenAreFoundInItsOutput(pieceSize: Int) {
    let output = Array(
      """
      [Error]: npc_addsrcfile: Can't find source file "./realm/a.npc"
      [Error]: npc_parsesrcfile: File not found 'npc/b.txt'.
      [Error]: Map configuration file not found at: realm/main.conf
      [Error]: Failed to open BARTER_DB database file from 'realm/c.yml'.
      [Error]: Failed to load ITEM_DB database file from 'db/broken.yml'.

      """.utf8)
    var scanner = UnloadedFiles()
    let paths = stride(from: 0, to: output.count, by: pieceSize).flatMap { start in
      output[start...].prefix(pieceSize).withUnsafeBytes { scanner.paths(in: $0) }
    }
    #expect(paths == ["realm/a.npc", "npc/b.txt", "realm/main.conf", "realm/c.yml"])
  }
}
