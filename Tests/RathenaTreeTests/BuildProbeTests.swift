import Control
import Foundation
import RathenaTree
import Testing
import WorldData

@Suite("Measuring a build")
struct BuildProbeTests {
  @Test(arguments: ToyBuild.compilers)
  func measuresOptionsPacketsAndLayouts(compiler: String) throws {
    let toy = try ToyBuild(compiler: compiler, options: "-DPACKETVER=20230101 -DPRERE")
    try toy.edit("custom/extra.inc", "// extra", "void mine(int fd) { OUT(fd, 0) = 0xf06; WFIFOSET(fd, 2 + 7); }")
    let report = try toy.measure()
    let profile = try #require(report.profile)
    #expect(report.problems == [])
    #expect(profile.clientDate == 2023_01_01 && !profile.isRenewal && !profile.isOpaque)
    #expect((0xf01...0xf06).map { profile.toClient[$0] } == [26, 26, -1, 14, -1, 9])
    #expect(profile.fromClient[0x436] == 23 && profile.fromClient[0xf01] == 4)
    #expect(profile.toClient[0x02f7] == 47 && profile.toClient[0x2af8] == nil)
    #expect(profile.layout["mmo_charstatus"] == 80 && profile.layout["mmo_charstatus.save_point"] == 60)
    #expect(profile.layout["mmo_charstatus.last_point_instanceid"] == nil)
    #expect(profile.hasLinkLengths && profile.toCharServer.isEmpty && profile.toMapServer.isEmpty)
  }

  @Test func readsTheLimitOfAMap() throws {
    let toy = try ToyBuild()
    try toy.tree.write("src/custom/side.hpp", "#define SIDE 800\n")
    try toy.tree.write("src/map/map.hpp", "#include <custom/side.hpp>\n#define MAX_MAP_SIZE SIDE*SIDE\n")
    let report = try toy.measure()
    #expect(report.mapCellLimit == 640_000)
    #expect(report.profile?.layout[BuildProfile.mapSizeKey] == 640_000)
  }

  @Test func measuresTheLinkOfAPartialTree() throws {
    let toy = try ToyBuild()
    try toy.tree.remove("src/map/clif.cpp")
    try toy.edit("char/inter.cpp", "14 + NAME_LENGTH };", "15 + NAME_LENGTH };\n#include <absent.hpp>")
    try toy.edit("char/char_mapif.cpp", "/* more */", "case 0x5004: case 0x5005: RFIFOSKIP(fd, 12); break;")
    try toy.edit("map/chrif.cpp", "/* more */", "if (cmd == 0x5001) { added(fd); }")
    let report = try toy.measure()
    #expect(report.profile?.toCharServer == [0x3007: 39, 0x5004: 12, 0x5005: 12])
    #expect(report.profile?.toMapServer == [0x5001: 11] && report.profile?.toClient == [:])
    #expect(report.problems.map(\.severity) == [.note])
  }

  @Test(arguments: [
    ("common/mmo.hpp", "int lock,", "int lock, added,", "s_storage.id is 12, expected 8", false),
    ("common/mmo.hpp", "save_point", "home", "mmo_charstatus.save_point is missing", false),
    ("char/char_mapif.cpp", "fd, 20", "fd, 24", "to-char 0x2b26 has length 24, expected 20", false),
    ("map/clif.cpp", "2, 6, 10", "4, 8, 12", "first packet", false),
    ("map/clif.cpp", "0x91, 22", "0x91, 24", "to-client 0x0091 has length 24, expected 22", true),
    ("map/clif.cpp", "{ 0, 0, 0 }", "{ 1, 2, 3 }", "obfuscated", true),
    ("map/clif.cpp", "char text[", "Undeclared text[", "client packets not measured", false),
    ("map/clif.cpp", "cmd = 0xf04", "cmd = count", "a packet sent by raw", false),
  ])
  func namesDeviations(path: String, old: String, new: String, expected: String, isOpaque: Bool) throws {
    let toy = try ToyBuild()
    try toy.edit(path, old, new)
    let report = try toy.measure()
    let problem = try #require(report.problems.first)
    #expect(([problem.sentence] + problem.details).contains { $0.contains(expected) }, "\(problem)")
    #expect(report.profile?.isOpaque == isOpaque)
  }

  @Test func overridesCloseGaps() throws {
    let toy = try ToyBuild()
    try toy.edit("custom/extra.inc", "// extra", "void mine(int fd, int n) { OUT(fd, 0) = 0xf06; WFIFOSET(fd, n); }")
    try toy.edit("char/char_mapif.cpp", "/* more */", "case 0x5004: elsewhere(fd); break;")
    #expect(try toy.measure().problems.map(\.details) == [["to-char 0x5004"], ["to-client 0x0f06"]])
    try toy.tree.write(LengthOverrides.path, "\u{feff}// mine\r\nto-char\t0x5004 variable\r\nTo-Client: 0xF06, 30 # x")
    let report = try toy.measure()
    #expect(
      report.problems == [] && report.profile?.toCharServer == [0x5004: -1] && report.profile?.toClient[0xf06] == 30)
  }

  @Test(arguments: [
    "to-map 5004 2", "to-map 0x10000 2", "to-map 0x2 1", "to-map 0x2 32768", "up 0x2 2", "to-map 0x1 3",
  ])
  func refusesBadOverrides(line: String) {
    let fault = #expect(throws: Fault.self) { try LengthOverrides(Array("to-map 0x1 2\n\(line)\n".utf8)) }
    #expect(fault?.sentence.contains("mesh_lengths.txt:2") == true)
  }

  @Test func cachesUntilASourceChanges() throws {
    let toy = try ToyBuild()
    let first = try toy.measure().profile
    let withoutTime = BuildProbe(root: toy.tree.root, cacheFolder: toy.tree.root + "/cache", timeLimit: .zero)
    #expect(try withoutTime.measure().profile == first)
    try toy.edit("config/packets.hpp", "20211103", "20220406")
    let report = try withoutTime.measure()
    #expect(
      report.profile?.clientDate == 2022_04_06 && report.problems.first?.details.first?.contains("took longer") == true)
  }

  @Test func aHostWithoutACompilerKeepsTheMeasurementsOfTheSameBuild() throws {
    let (first, later) = try (ToyBuild(), ToyBuild(compiler: "absent-compiler"))
    let (measured, unmeasured) = try (first.measure(), later.measure())
    var known: BuildProfile = try #require(measured.profile)
    known.toClient[0xf07] = 9
    let completed: BuildReport = unmeasured.completed(by: known)
    #expect(completed.profile == known)
    #expect(completed.problems.map(\.severity) == [BuildProblem.Severity.note])
    #expect(measured.completed(by: known).profile == measured.profile)
    #expect(unmeasured.completed(by: unmeasured.profile).problems == unmeasured.problems)
    known.clientDate = 2022_04_06
    #expect(unmeasured.completed(by: known).profile == unmeasured.profile)
  }

  @Test func reportsAMissingCompilerAndNewerSources() throws {
    let toy = try ToyBuild(compiler: "absent-compiler", options: "-DPRERE -D PACKETVER=20220406")
    try FileManager.default.setAttributes(
      [.modificationDate: Date(timeIntervalSince1970: 9)], ofItemAtPath: toy.tree.root + "/map-server")
    let report = try toy.measure()
    #expect(report.profile?.clientDate == 2022_04_06 && report.profile?.isRenewal == false && report.isMapServerStale)
    #expect(report.problems.first?.details.first?.contains("cannot run absent-compiler") == true)
  }

  @Test(arguments: [
    (
      "src/map/CMakeFiles/map-server.dir/flags.make",
      "CXX_DEFINES = -DPRERE\nCXX_INCLUDES = -I../../../src\nCXX_FLAGS = -O2\n"
    ),
    (
      "build.ninja",
      "build src/map/CMakeFiles/map-server.dir/clif.cpp.o: CXX\n  FLAGS = -DPRERE\n  INCLUDES = -I../src\n\n"
    ),
  ])
  func readsCMakeBuilds(file: String, text: String) throws {
    let toy = try ToyBuild()
    try toy.tree.remove("src/map/Makefile")
    try toy.tree.write("out/CMakeCache.txt", "CMAKE_CXX_COMPILER:FILEPATH=\(ToyBuild.compilers[0])\n")
    try toy.tree.write("out/" + file, text)
    let report = try toy.measure()
    #expect(report.problems == [] && report.profile?.isRenewal == false)
  }

  @Test func keepsOnlyOptionsThatAffectDeclarations() {
    let makefile = """
      HAVE=no
      ifeq ($(HAVE),yes)
      \tEXTRA=-DA
      else
      \tEXTRA=-DB
      endif
      obj/%.o: %.cpp
      \t@ccache g++ $(EXTRA) -I"my dir" -fplugin=x.so -MD -flto -o out -c $<
      """
    let command = CompileCommand(makefile: makefile, root: "/r")
    #expect(command?.compiler == "g++" && command?.options == ["-DB", "-I", "/r/src/map/my dir"])
  }
}
