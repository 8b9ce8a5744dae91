import Configuration
import Control
import Foundation
import RathenaTree
import Testing

@Suite("Adapting the extension to a mod")
struct ExtensionAdapterTests {
  /// The real adapter and table of features, with a toy rAthena and toy modules.
  private struct Fork {
    static let file: String = "src/custom/mesh_adapter.inc"

    let tree: SampleTree
    let sources: ExtensionSources

    init(compiler: String = ToyBuild.compilers.first ?? "c++", storage: String = "", duel: String = "") throws {
      let tree = try ToyBuild(compiler: compiler).tree
      let folder = "release/mesh/rathena/"
      let real = URL(fileURLWithPath: #filePath + "/../../../extension/mesh/rathena").standardized.path
      let adapter = try String(contentsOfFile: real + "/access/adapter.hpp", encoding: .utf8)
      let table = try String(contentsOfFile: real + "/optional.hpp", encoding: .utf8)
      // The declarations before it need rAthena's types.
      let start = try #require(adapter.range(of: "namespace mesh {")).lowerBound
      try tree.write(folder + "access/adapter.hpp", String(adapter[start...]))
      try tree.write(folder + "optional.hpp", table)
      for header in table.components(separatedBy: "\"") where header.hasSuffix(".hpp") && !header.hasPrefix("access") {
        try tree.write(folder + header, "")
      }
      try tree.write(folder + "social/duels.hpp", "namespace mesh { void leave(Player* p) { duel_leave(p); } }\n")
      try tree.write(
        "release/mesh/version.hpp",
        """
        // athena-mesh-extension/1
        #include "rathena/optional.hpp"
        namespace mesh { char open(Player* p) { return storage_guild_storageopen(p); } }
        """)
      try tree.write("release/hooks/script.inc", "#include <custom/mesh/version.hpp>\n")
      try tree.write("src/custom/script.inc", "")
      try tree.write("src/map/atcommand.cpp", "")
      try tree.write("src/map/script.cpp", "#include \"mod.hpp\"\n#include <custom/script.inc>\n")
      try tree.write(
        "src/map/mod.hpp",
        "struct Player;\nchar storage_guild_storageopen(Player* sd\(storage));\nvoid duel_leave(Player* sd\(duel));\n")
      self.tree = tree
      sources = try ExtensionSources(folder: tree.root + "/release")
    }

    func obstacle() throws -> ExtensionCompilation.Obstacle? {
      switch try ExtensionCompilation(of: sources, in: tree.root) {
      case .compiles: nil
      case .fails(let obstacle): obstacle
      case .unchecked(let reason): ExtensionCompilation.Obstacle(unbuildable: reason)
      }
    }

    func plan() throws -> ExtensionPlan { try ExtensionPlan(installing: sources, in: tree.root) }
  }

  @Test(arguments: ToyBuild.compilers)
  func aFeatureWithValueNeedsTheOverrideThatIsShown(compiler: String) throws {
    let fork = try Fork(compiler: compiler, storage: ", int extra", duel: ", int extra")
    let obstacle = try #require(try fork.obstacle())
    #expect(obstacle.reason.hasSuffix("has changed duel_leave, storage_guild_storageopen"))
    #expect(obstacle.dispensable.isEmpty)
    let drafts = obstacle.remedy.filter { $0.contains("MESH_OVERRIDE") }.joined(separator: "\n")
    try fork.tree.write(Fork.file, drafts.replacing(", int extra", with: "").replacing("extra", with: "0"))
    #expect(try fork.obstacle()?.evidence == nil)
    try fork.tree.write(Fork.file, "MESH_OVERRIDE(duel_laeve, [] {})")
    #expect(try fork.obstacle()?.evidence.first?.contains("duel_laeve") == true)
  }

  @Test(arguments: ToyBuild.compilers)
  func aFeatureWithoutValueCanBeLeftOutAndStaysVisible(compiler: String) throws {
    let fork = try Fork(compiler: compiler, duel: ", int extra")
    try fork.tree.write(Fork.file, "// mine\r\n// #define MESH_WITHOUT_SPIES")
    let features = try #require(try fork.obstacle()).dispensable
    #expect(features.map(\.summary) == ["DUELS: A duel has only players of one shard."])
    #expect(try !fork.tree.text(Fork.file).contains("DUELS"))
    try ExtensionPlan(installing: fork.sources, in: fork.tree.root, without: features).write()
    #expect(try fork.obstacle()?.evidence == nil)
    try fork.tree.write("map-server", "athena-mesh-extension/1\0template\0")
    let check = TreeCheck(
      root: fork.tree.root, machine: .mapHost, bridge: nil, settings: Settings(),
      extensionFolder: fork.tree.root + "/release")
    let finding = try #require(check.findings().first { $0.name == "extension" })
    #expect(finding.sentence.hasSuffix(", without DUELS"))
  }

  @Test func theFileIsKeptAndAnEditCausesARebuild() throws {
    let fork = try Fork()
    try fork.plan().write()
    try fork.tree.write(Fork.file, "// mine\n")
    #expect(try fork.plan().files.contains { $0.file.hasSuffix("/script.inc") })
    try fork.plan().write()
    #expect(try fork.plan().files.isEmpty)
    try ExtensionPlan(removingFrom: fork.tree.root, sources: fork.sources).write()
    #expect(try fork.tree.text(Fork.file) == "// mine\n")
  }

  @Test(arguments: ["MESH_WITHOUT_GUILD_STORAGE", "MESH_WITHOUT_duels"])
  func anotherFeatureCannotBeLeftOut(macro: String) throws {
    let fork = try Fork()
    try fork.tree.write(Fork.file, "\u{feff}#define \(macro)\r\n")
    let fault = #expect(throws: Fault.self) { try fork.plan() }
    #expect(fault?.sentence.hasPrefix(macro) == true)
  }

  @Test func aLinkerErrorGetsADraftWithADeclaration() throws {
    let fork = try Fork()
    try fork.tree.write("src/map/mod.cpp", "  getring(0);\nint& getring(int (*f)(int), // a\n  Player*, ...) {\n}\n")
    try fork.tree.write("build.log", "undefined reference to `getring(Player*)'\nundefined symbol: get_com(int)\n")
    let lines = try OverrideAdvice(buildLog: "build.log", sources: fork.sources, root: fork.tree.root).lines
    let expected: [String] = [
      "  MESH_OVERRIDE(get_com, ITS_NEW_NAME)",
      "  int& getring(int (*f)(int), Player*, ...); MESH_OVERRIDE(getring, "
        + "[](int (*f)(int), Player* value2, auto... rest) -> auto& { return ::getring(f, value2, rest...); })",
    ]
    #expect(Array(lines.dropFirst()) == expected)
  }
}
