import Configuration
import Control
import RathenaTree
import Testing

@Suite("The version finding")
struct VersionFindingTests {
  private let tree: SampleTree
  private var settings = Settings()

  init() throws { tree = try SampleTree() }

  private func finding(_ machine: TreeCheck.Machine = .home) throws -> Finding {
    let findings = TreeCheck(root: tree.root, machine: machine, bridge: nil, settings: settings).findings()
    return try #require(findings.first { $0.name == "version" })
  }

  @Test(arguments: [
    "// mine\r\n#define PACKETVER 20220406\r\n", "\u{feff}#define PACKETVER 20220406// new",
    "#define PACKETVER 20220406\n/*\n#define PACKETVER 20200401\n*/",
    "#define D 20220406\r # define PACKETVER \\\r\n (D)",
    "#if 0\n#define PACKETVER 1\n#elif !defined(X) && 2 >= 1\n#define PACKETVER 20220406\n#else\n#define PACKETVER 2\n#endif",
  ])
  func readsTheDateAsACompilerDoes(text: String) throws {
    try tree.write("src/custom/defines_pre.hpp", text)
    let finding = try finding()
    #expect(finding.status == .ok && finding.sentence.contains("20220406") && finding.sentence.contains("not measured"))
  }

  @Test mutating func anOverrideMustMatch() throws {
    try tree.write("config.status", "S[\"CPPFLAGS\"]=\" -DPACKETVER=20200401 -I../common\"\n")
    #expect(try finding().status == .ok)
    settings.bridge.clientDate = 2021_11_03
    #expect(try finding().status == .fail && finding().evidence[1].hasSuffix("bridge.client_date: 20200401"))
  }

  @Test(arguments: [
    ("custom/defines_pre.hpp", "#define PACKETVER 20151104", Finding.Status.warn, "older than 20180620"),
    ("custom/defines_pre.hpp", "#define PACKETVER 20230101", .warn, "no packet table"),
    ("custom/defines_pre.hpp", "#define PACKETVER 2022046", .fail, "not a date"),
    ("common/socket.hpp", "void gepard_init();", .warn, "shield"),
    ("common/socket.hpp", "// void gepard_init();", .ok, "20211103"),
    ("common/mmo.hpp", "struct point last_point;", .fail, "older than January 2023"),
  ])
  func namesWhatCannotWork(path: String, text: String, status: Finding.Status, words: String) throws {
    try tree.write("src/" + path, text)
    let finding = try finding()
    #expect(finding.status == status && finding.sentence.contains(words), "\(finding)")
  }

  @Test(arguments: [
    ("", true), ("-DSOCKET_EPOLL", true), ("-DMAXCONN=16384", true), ("-DSOCKET_EPOLL -DMAXCONN=16384", false),
  ])
  func mentionsTheLimitOfPlayers(options: String, isLimited: Bool) throws {
    try tree.write("src/common/socket.hpp", "#ifndef MAXCONN\n\t#define MAXCONN FD_SETSIZE\n#endif\n")
    try tree.write("src/map/Makefile", "obj/%.o: %.cpp\n\tc++ \(options) -c x.cpp\n")
    let finding = try finding()
    #expect(finding.status == .ok)
    #expect(finding.sentence.contains("about 1,000 players (for more, add --enable-epoll") == isLimited)
  }

  @Test func needsLinuxPrograms() throws {
    try tree.remove("src")
    try tree.remove("map-server")
    #expect(try finding().status == .skip && finding(.mapHost).status == .fail)
    try tree.remove("char-server")
    try tree.write("char-server.exe", "")
    #expect(try finding().status == .fail && finding().sentence.contains("Windows"))
  }
}
