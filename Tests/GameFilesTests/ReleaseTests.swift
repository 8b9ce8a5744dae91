import Control
import Foundation
import GameFiles
import Hashing
import Testing
import Wire
import WorldData

@Suite("Releases")
struct ReleaseTests {
  @Test func anEmptyHostGetsTheGameAndNoPassword() throws {
    let (home, host) = (try Site.home(), try Site.host())
    let release = try home.deploy()
    for file in release.files {
      #expect(!String(decoding: try home.store.content(of: file), as: UTF8.self).contains("secret"), "\(file.path)")
    }
    try host.fetch(release, from: home)
    try host.installer().install(release)
    #expect(try host.rules() == home.rules())
    #expect(host.text("conf/inter_athena.conf")?.contains("map_server_pw: own") == true)
    #expect(host.text("sql-files/main.sql") == "CREATE TABLE a (b INT);\n\r\nDO 1;\n")
    #expect(FileManager.default.isExecutableFile(atPath: host.root + "/map-server"))
  }

  @Test func onlyChangesTravelAndAnEarlierReleaseCanBeRestored() throws {
    let (home, host) = (try Site.home(), try Site.host())
    let first = try home.deploy()
    try host.fetch(first, from: home)
    try host.installer().install(first)
    try home.write("npc/a.txt", "mes \"two\";\n")
    let second = try home.deploy()
    #expect(second.reloads == ["npc/a.txt"] && second.base == first.rules && second.previous == 1)
    #expect(try host.fetch(second, from: home) == 11)
    try host.installer().install(second)
    #expect(try host.rules() == second.rules)

    try home.write("npc/b.txt", "new")
    try home.write("conf/battle_athena.conf", "base_exp_rate: 200\ndiscord_webhook: hook-secret\n")
    #expect(try home.deploy().reloads.isEmpty)
    let backup = try #require(try home.installer().restore(first))
    #expect(try home.rules() == first.rules && home.text("conf/battle_athena.conf")?.contains("hook-secret") == true)
    #expect(try String(contentsOfFile: backup + "/npc/b.txt", encoding: .utf8) == "new")
  }

  @Test func aRebuiltProgramIsNoticedDespiteTheMemo() throws {
    let home = try Site.home()
    try home.write("map-server", "one")
    let first = try #require(try home.deploy()["map-server"])
    #expect(try home.deploy(now: 0)["map-server"] == first && home.facts.isEmpty)
    #expect(try home.deploy()["map-server"] == first && !home.facts.isEmpty)

    // A damaged copy stops one deploy, and the next repairs it.
    try Data("bad".utf8).write(to: URL(filePath: "\(home.store.folder)/objects/\(first.address.hex)"))
    #expect(throws: Fault.self) { try home.deploy() }
    #expect(try home.deploy()["map-server"] == first && home.store.content(of: first) == Array("one".utf8))

    try home.write("rebuilt", "two")
    #expect(rename(home.root + "/rebuilt", home.root + "/map-server") == 0)
    #expect(try home.store.content(of: #require(try home.deploy()["map-server"])) == Array("two".utf8))
  }

  @Test func aDeployRepairsTheStoredCopyOfAnUnchangedScript() throws {
    let home = try Site.home()
    let script = try #require(try home.deploy()["npc/a.txt"])
    try Data("bad".utf8).write(to: URL(filePath: "\(home.store.folder)/objects/\(script.address.hex)"))
    _ = try home.deploy()
    let stored: [UInt8] = try home.store.content(of: script)
    #expect(String(decoding: stored, as: UTF8.self) == "mes \"one\";\n")
  }

  @Test(arguments: ["npc/a.txt", "db/large.yml", "conf/battle_athena.conf"], [false, true])
  func aDamagedOrMissingCopyIsNeverInstalled(path: String, isMissing: Bool) throws {
    let (home, host) = (try Site.home(), try Site.host())
    let release = try home.deploy()
    try host.fetch(release, from: home)
    let file = try #require(release[path])
    let object: String = host.store.path(of: file.address)
    if isMissing {
      unlink(object)
    } else {
      try Data(repeating: 0x20, count: file.size).write(to: URL(filePath: object))
    }
    let fault = #expect(throws: Fault.self) { try host.installer().install(release) }
    #expect(fault?.code == ErrorCode.releaseRefused.rawValue && host.text(path) == nil)
    #expect(try host.fetch(release, from: home) == file.size)
    try host.installer().install(release)
    #expect(try host.rules() == release.rules)
  }

  @Test func aHostWithItsOwnBuildKeepsIt() throws {
    let (home, host) = (try Site.home(), try Site.host())
    for path in ["map-server", "Makefile"] { try host.write(path, "own") }
    try host.write("db/large.yml", try #require(home.text("db/large.yml")))
    let release = try home.deploy()
    #expect(try host.fetch(release, from: home, program: false) < 1_000)
    try host.installer(program: false).install(release)
    #expect(try host.rules() == release.rules)
    // Naming a file as a script makes it a rule, which must neither replace nor remove the host's.
    try home.write("Makefile", "foreign")
    for site in [home, host] { try site.write("conf/map_athena.conf", "npc: Makefile\nnpc: map-server\n") }
    let hostile = try home.deploy()
    try host.fetch(hostile, from: home, program: false)
    let fault = #expect(throws: Fault.self) { try host.installer(program: false).install(hostile) }
    #expect(fault?.code == ErrorCode.releaseRefused.rawValue)
    #expect(host.text("map-server") == "own" && host.text("Makefile") == "own")
  }

  @Test func aProgramThatCannotRunChangesNothing() throws {
    let (home, host) = (try Site.home(), try Site.host())
    let release = try home.deploy()
    try host.fetch(release, from: home)
    let fault = #expect(throws: Fault.self) { try host.installer().install(release) { _ in "no libpcre" } }
    #expect(fault?.sentence.contains("no libpcre") == true)
    #expect(host.text("npc/a.txt") == nil && host.store.installedVersion() == 0)
  }

  @Test(arguments: 1...4) func alteredBytesAreRefusedAndARepeatSucceeds(_ altered: Int) throws {
    let (home, host) = (try Site.home(), try Site.host())
    let release = try home.deploy()
    var count = 0
    #expect(throws: Fault.self) {
      try host.fetch(release, from: home) { answer in
        guard case .pieces(let number, var content) = answer else { return answer }
        count += 1
        if count == altered { content[content.count / 2] ^= 1 }
        return .pieces(number: number, content)
      }
    }
    try host.fetch(release, from: home)
    try host.installer().install(release)
    #expect(try host.rules() == release.rules)
  }

  @Test func aForgedOrOlderReleaseIsRefused() throws {
    let (home, host) = (try Site.home(), try Site.host())
    let first = try home.deploy()
    var foreign = first
    foreign.network = NetworkID(rawValue: 8)
    for forged in [
      SignedRelease(first, keyID: 1) { _ in Signature() }, SignedRelease(foreign, keyID: 1, sign: Site.sign),
    ] {
      #expect(throws: Fault.self) { try host.store.verified(forged.bytes) }
    }
    try home.write("map-server", "#!/bin/sh\n# mended\n")
    let second = try home.deploy()
    try host.fetch(second, from: home)
    try host.installer().install(second)
    #expect(throws: Fault.self) { try host.fetch(first, from: home) }
  }

  @Test func theStoreKeepsTheNewestReleasesAndTheirFiles() throws {
    let home = try Site.home()
    let releases = try (0...ReleaseStore.releasesKept).map { edition in
      try home.write("npc/a.txt", "mes \(edition);\n")
      return try home.deploy()
    }
    try home.store.prune()
    #expect(home.store.versions() == releases.dropFirst().map(\.version).reversed())
    #expect(releases[0].files.filter { !home.store.has($0) }.map(\.path) == ["npc/a.txt"])
  }

  @Test(arguments: [
    "", "/etc/a.txt", "../a.txt", "npc/../../a.txt", "npc//a.txt", "npc/.git/config", "npc/", "npc/a\0", "Makefile",
    "src/custom/a.txt", "CMakeLists.txt", "char-server", "sql-files/other.sql",
    "npc/" + String(repeating: "a", count: 252),
  ])
  func pathsOutsideTheGameAreRefused(_ path: String) {
    let address = Digest(ofFile: [])
    let file = Release.File(path: path, size: 0, address: address)
    #expect(Release(network: Site.network, version: 1, rules: address, files: [file]).flaw != nil)
  }

  @Test(arguments: [
    ("prontera,1,1,4\tscript\tA\t100,{\n mes \"A monster!\";\n}", true), ("prontera\tmapflag\tpvp", false),
    ("prt_fild08,0,0\tboss_monster\tB\t1039,1", true), ("function\tscript\tF\t{}", true),
    ("-\tscript\tA\t-1,{\nOnInit: bindatcmd \"a\", \"A::OnA\"; monster \"payon\"; }", true),
    ("geffen,1,1,4\tscript\tA\t1,{\nOnInit: monster(\"geffen\", 1); }", true),
    ("geffen,1,1,4\tscript\tA\t1,{\nONINIT: areamonster \"payon\"; }", false),
    ("-\tscript\tA\t-1,{\nOnInit: mes \"\\\" setcell\"; /* setwall */ } // mapflag\n-\tduplicate(A)\tB\t-1", true),
    ("-\tscript\tA\t-1,{\nOnInit: setcell \"payon\"; }", false), ("-\tscript\tA\t-1,{ setcell \"payon\"; }", true),
    ("-\tscript\tA\t-1,{\nOnInit: $@count++; }", false), ("-\tscript\tA\t-1,{\nOnInit: .name$ = \"a\"; }", true),
    ("-\tscript\tA\t-1,{\nOnInit: pvpon \"payon\"; }", false),
    ("-\tscript\tA\t-1,{\nOnAgitInit2: end; }", false), ("-\tscript\tA\t-1,{ mes \"{\"; }\npayon\tmapflag\tpvp", false),
  ])
  func onlyScriptsWithoutLastingEffectsAreReloaded(_ script: String, _ isSafe: Bool) {
    #expect((ScriptReload.obstacle(in: Array(script.utf8)) == nil) == isSafe)
  }

  @Test func errorsOfAScriptNameItsNPC() {
    let output = """
      [Error]: buildin_setunitdata: Unit with ID '0' is not found.
      [Warning]: Script command 'setunitdata' returned failure.
      [Debug]: Source (NPC): Breeder (invisible/not on a map)
      [Debug]: Source (NPC): Breeder is located in: npc/a.txt
      [Error]: no script
      [Warning]: buildin_getmapflag: Invalid map name x.
      [Debug]: Source (NPC): Other at prontera (1,2)
      """
    #expect(LoadError.all(in: Array(output.utf8)).map(\.source) == ["Breeder is located in: npc/a.txt", nil])
  }

  @Test func aTimestampIsNoPartOfAnError() {
    let output = "12:30 [Error]: a\n12:30 [Status]: b\n12:31 [Error]: c\n12:31 [Debug]: Source (NPC): d\n"
    let errors = LoadError.all(in: Array(output.utf8))
    #expect(errors.map(\.lines) == [["a"], ["c"]] && errors.map(\.source) == [nil, "d"])
  }

  @Test func errorsOfAMapServerHaveFileAndLine() {
    let output = """
      [Status]: Loading NPC file: npc/a.txt\r[Error]: \u{7}\n\
      script error on npc/custom/my shop.txt line 12
          parse_line: expected ';'
      *   12 : \tmes "x" 'c'lose;
      [Warning]: npc_parse_shop: something in file 'npc/w.txt', line '1'.
      [Error]: npc_parse_script: Missing left curly ',{' in file 'npc/b.txt', line '7'. Skipping the rest of the file.
       * w1=prontera
      [Error]: Node "Weight" cannot be parsed as t.
      [Error]: Occurred in file 'db/import/item_db.yml' on line 40 and column 4.
      [Error]: Failed to load ITEM_DB database file from 'db/re/item_db.yml'.
      [Error]: There is likely a syntax error in the file.
      [Error]: sv_readdb: Could not process contents of line 37 of "db/re/item_noequip.txt".
      [Error]: no place
      """
    #expect(
      LoadError.all(in: Array(output.utf8)).map(\.place) == [
        "npc/custom/my shop.txt:12", "npc/b.txt:7", "db/import/item_db.yml:40", "db/re/item_db.yml",
        "db/re/item_noequip.txt:37", nil,
      ])
  }
}
