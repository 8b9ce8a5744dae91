import Control
import Foundation
import RathenaTree
import Testing

@Suite("A fork's own fields")
struct ForkFieldTests {
  private static let generated = "src/custom/mesh/carried_fields.inc"

  private let tree: SampleTree

  init() throws {
    tree = try SampleTree()
    try tree.write("src/map/clif.cpp", "void note() { sd->notes = make(); }")
    try tree.write(
      "src/map/pc.hpp",
      """
      class map_session_data;
      class map_session_data : public block_list {
      public:
        struct { uint32 active : 1; uint32 afk : 1; } state;
        struct s_bonus { int32 hp, luck; } bonus;
        uint16 bonusDebuff; // int32 remark;
        std::vector<int32> targets;
        s_autoattack autoattack;
        int32* notes;
      };
      """)
    try tree.write("src/map/mob.hpp", "struct mob_data { uint16 damagetaken; uint16 rank; };")
    try tree.write("src/map/unit.hpp", "struct unit_data { uint8 dir; };")
    try tree.write("release/mesh/version.hpp", "athena-mesh-extension/1")
    try tree.write("release/hooks/script.inc", "#include <custom/mesh/version.hpp>\n")
    try tree.write("src/custom/script.inc", "")
  }

  private func plan() throws -> ExtensionPlan {
    try ExtensionPlan(installing: ExtensionSources(folder: tree.root + "/release"), in: tree.root)
  }

  private func source() -> String? { try? String(contentsOfFile: "\(tree.root)/\(Self.generated)", encoding: .utf8) }

  @Test func everyFormOfDeclarationIsRead() {
    let header = """
      struct sample final : base<int, 2> {
        sample() : first(1) { int local; }
        int32 first, *pointer, grid[2][MAX + 1] = {{0}};
        bool operator==(const sample& other) const { return true; }
        #if defined(ONE) && \\
          defined(TWO)
        enum e_mood : uint8 { CALM, ANGRY } mood;
        #else
        /* int hidden; */ float rate{1};
        #endif
      private:
        static int shared; using alias = int; typedef struct { int inner; } named;
        union { int32 number; char text[4]; };
        struct s_slot { int16 id; } slots[3], spare;
        struct s_unused { int16 id; };
        std::map<int32, std::vector<int32>> table;
        void (*callback)(int);
        void method(int argument = 0);
      };
      """
    let members = MemberList(header: Array(header.utf8)).members(of: "sample") ?? []
    #expect(
      members.flatMap(\.paths) == [
        "first", "pointer", "grid", "mood", "rate", "number", "text", "slots.id", "spare.id", "table", "callback",
      ])
    #expect(members.filter { $0.type.last == "*" }.map(\.name) == ["pointer", "callback"])
  }

  @Test func eachAddedFieldIsListedWithWhatHappensToIt() throws {
    try tree.write(CarriedFields.path, "player: bonusDebuff  // reset\nplayer: autoattack.enabled\n")
    try tree.write("src/map/unit.hpp", "struct unit_data { uint8 dir; int32 aura; };")
    #expect(
      try ForkFields(root: tree.root).report.dropFirst().dropLast() == [
        "  carried: sd->state.afk, sd->bonusDebuff, sd->targets, sd->ud.aura, md->rank, md->ud.aura, sd->autoattack.enabled",
        "  left to each entry: sd->autoattack",
        "These keep the game in one shard until conf/mesh_fields.txt has one answer for each:",
        "  player: notes reset  // it is a pointer, and note may change it",
      ])
    try CarriedFields.append("player: notes reset", in: tree.root)
    #expect(try ForkFields(root: tree.root).oneShardCause == nil)
  }

  @Test func theInstallationFollowsTheSourcesAndTheFile() throws {
    func isBuilt() throws -> Bool { try ForkFields(root: tree.root).isBuilt(in: tree.root) }
    #expect(try !plan().changesOnlyFields)
    try plan().write()
    #expect(try source()?.contains("MESH_FIELD(state.afk, Value)") == true && !isBuilt())
    try tree.write("map-server", "")
    #expect(try plan().files.isEmpty && isBuilt())
    try tree.write(CarriedFields.path, "\u{feff}# mine\r\nPlayer = sd->state.afk  Reset\r\nmonster: \"rank tick\"")
    #expect(try plan().changesOnlyFields && !isBuilt())
    try plan().write()
    #expect(source()?.contains("afk") == false && source()?.contains("MESH_FIELD(rank, Tick)") == true)
    for header in ["pc", "mob"] { try tree.write("src/map/\(header).hpp", "") }
    try tree.remove(CarriedFields.path)
    try plan().write()
    #expect(source() == nil)
  }

  @Test(arguments: [
    ("bonusDebuff", "expected `player: NAME`"), ("player: a) exit(1", "the name of one field"),
    ("player: state.", "the name of one field"), ("player: rank", "not among the fields"),
    ("player: state.active", "not among the fields"), ("player: notes", "can only be reset"),
    ("player: autoattack", "can only be reset"), ("player: targets carry", "keep, tick, unit or reset"),
    ("monster: rank reset", "line 1 has another answer"),
  ])
  func aLineThatCannotBeFollowedIsRefused(line: String, reason: String) throws {
    try tree.write(CarriedFields.path, "monster: rank\n\(line)\n")
    let sentence = #expect(throws: Fault.self) { try plan() }?.sentence ?? ""
    #expect(sentence.hasPrefix("conf/mesh_fields.txt:2: ") && sentence.contains(reason), "\(sentence)")
  }

  @Test(arguments: [
    ("map_session_data", "player-fields", "## Fields"), ("mob_data", "fights", "`mob_data`"),
    ("unit_data", "fights", "`unit_data`"),
  ])
  func theKnownFieldsAreThoseOfTheInventory(type: String, page: String, heading: String) throws {
    let path = URL(filePath: #filePath).appending(path: "../../Inventories/\(page).md").standardized
    let section = try String(contentsOf: path, encoding: .utf8).split(separator: "\n")
      .drop { !$0.hasPrefix("#") || !$0.hasSuffix(heading) }.dropFirst().prefix { !$0.hasPrefix("#") }
    let cells = section.filter { $0.hasPrefix("| ") }.dropFirst().map { $0.split(separator: "|")[1] }
    let listed = Set(cells.flatMap { $0.split { "`, ".contains($0) } })
    #expect(KnownFields.names[type]?.symmetricDifference(listed) == [])
  }
}
