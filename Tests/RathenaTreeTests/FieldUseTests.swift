import Control
import RathenaTree
import Testing

@Suite("How the sources use a fork's fields")
struct FieldUseTests {
  private static let types: String = """
    enum class e_mood : uint8 { CALM };
    typedef uint32 t_points;
    using t_list = std::vector<t_points>;
    struct s_buff { uint16 skill_id; t_tick last; };
    typedef struct { int32 timer; std::vector<s_buff> buffs; } s_auto;
    struct s_hit { int32 damage; const char* name; };
    class Secret { int32 hidden; };
    """

  private func fields(_ members: String, _ code: String, answers: String = "") throws -> ForkFields {
    let files: [String: String] = [
      "src/map/pc.hpp": "class map_session_data : public block_list {\npublic:\n\(members)\n};",
      "src/map/mod.hpp": Self.types, "src/map/mod.cpp": code,
    ]
    return try ForkFields(files: files.mapValues { Array($0.utf8) }, answers: CarriedFields(Array(answers.utf8)))
  }

  /// Of the field `x`, with code for the body of a command.
  private func outcome(_ type: String, _ body: String, name: String = "x") throws -> FieldTreatment? {
    try fields("\(type) \(name);", "ACMD_FUNC(mod) {\n\(body)\n}").outcomes["player: " + name]
  }

  private func isUndecided(_ treatment: FieldTreatment?) -> Bool {
    if case .undecided = treatment { true } else { false }
  }

  @Test(arguments: [
    ("int32", "sd->x = atoi(message);"), ("bool", "sd->x = !sd->x;"), ("e_mood", "sd->x = e_mood::CALM;"),
    ("t_list", "sd->x.push_back(7);"), ("std::string", "sd->x = message;"), ("std::map<int, std::string>", ""),
    ("time_t", "sd->x = time(nullptr) + 60;"), ("t_tick", "sd->x = DIFF_TICK(gettick(), sd->canlog_tick);"),
    ("t_tick", "sd->x = atoi(message); add_timer(gettick() + sd->x, f, 0, 0);"),
    ("int32", "sd->x = 7; md->x = gettick(); battle_config.x = bl->id;"),
    ("uint32", "item_data* item = find(); sd->x = item->id;"), ("uint32", "sd->x = session[fd]->client_addr;"),
    ("int32", "int32 n; switch (a) { case 1: n = bl->m; break; case 2: sd->x = n; }"),
    ("uint32", "sd->x = sd->status.account_id;"),
  ])
  func aPlainValueIsKept(type: String, code: String) throws { #expect(try outcome(type, code) == .keep) }

  @Test(arguments: [
    ("t_tick", "sd->x = gettick() + 5000;"), ("unsigned int", "t_tick now = gettick(); sd->x = (unsigned int)now;"),
    ("int64", "if (DIFF_TICK(sd->x, gettick()) > 0) return 0;"), ("time_t", "if (gettick() - sd->x < 500) return 0;"),
    ("t_tick", "if (sd->x + battle_config.delay > gettick()) sd->x = 0;"),
    ("t_tick", "sd->x = i64max(sd->x, gettick() + skill_get_time(1, 1));"), ("t_tick", "sd->x = on ? gettick() : 0;"),
    ("std::map<uint16, t_tick>", "sd->x[skill] = gettick() + 100;"),
    ("t_tick", "map_session_data* other = find(); other->x = gettick();"),
    ("t_tick", "BL_CAST(BL_PC, bl)->x = gettick();"),
    ("t_tick", "}\n#define mark(sd) ((sd)->x = gettick())\nvoid other() {"),
    ("t_tick", "#if A\nif (a) {\n#else\nif (b) {\n#endif\n}\nsd->x = gettick();"),
  ])
  func aTickIsRecognised(type: String, code: String) throws { #expect(try outcome(type, code) == .tick) }

  @Test(arguments: [
    "sd->x = bl->id;", "sd->x = md->bl.id;", "sd->x = atoi(message); map_id2bl(sd->x);",
    "if (sd->x == bl->id) return 0;", "sd->x = sd->status.account_id; map_id2sd(sd->x);",
    "sd->x = mob_once_spawn(sd, 0, 0, 0, name, 1002, 1);", "mob_data* prey = find(); sd->x = prey->id;",
  ])
  func aUnitsIdIsRecognised(code: String) throws { #expect(try outcome("int32", code) == .unit) }

  @Test(arguments: [
    ("int32", "sd->x = add_timer(gettick() + 1, ring, sd->id, 7);"),
    (
      "int32",
      "int32 made = add_timer_interval(gettick(), &ring, sd->status.char_id, (intptr_t)nullptr, 9); sd->x = made;"
    ),
  ])
  func aTimerIsRecognised(type: String, code: String) throws { #expect(try outcome(type, code) == .timer) }

  @Test(arguments: [
    ("int32", "sd->x = add_timer(gettick(), ring, sd->id, (intptr_t)sd);"),
    ("int32", "char* text = aStrdup(message); sd->x = add_timer(gettick(), ring, sd->id, (intptr_t)text);"),
    ("int32", "sd->x = add_timer(gettick(), [](int a, t_tick b, int c, intptr_t d) { return 0; }, sd->id, 0);"),
    ("int32", "sd->x = start(sd); delete_timer(sd->x, ring);"), ("int32", "sd->x = gettick(); map_id2bl(sd->x);"),
    ("t_tick", "sd->x = gettick(); sd->x = 5000;"), ("t_tick", "sd->x = deadline();"),
    ("int32", "sd->x = gettick() / 1000;"), ("int16", "sd->x = sd->m;"), ("int32", "pc_delitem(sd, sd->x, 1);"),
    ("int32*", "sd->x = new int32;"), ("DBMap*", "idb_put(sd->x, 1, 2);"), ("std::queue<int32>", "sd->x.push(1);"),
    ("std::shared_ptr<s_buff>", "sd->x->last = 5;"),
  ])
  func whatTheSourcesDoNotExplainIsAQuestion(type: String, code: String) throws {
    #expect(isUndecided(try outcome(type, code)))
  }

  @Test func aNameAloneRaisesAQuestionOnlyWithoutOtherSigns() throws {
    #expect(isUndecided(try outcome("int32", "sd->myTarget = pick();", name: "myTarget")))
    #expect(try outcome("int32", "sd->afk_timer++;", name: "afk_timer") == .keep)
  }

  @Test func aPointerNeedsNoAnswerIfItNamesAUnitOrTheEntrySetsIt() throws {
    let code: String = """
      void load(map_session_data* sd) { sd->rank = rank_db.find(1); }
      void pc_reg_received(map_session_data* sd) { load(sd); }
      ACMD_FUNC(mod) { sd->foe = md; if (sd->rank) show(sd->rank->name); }
      """
    let found: ForkFields = try fields("mob_data* foe; std::shared_ptr<s_rank> rank;", code)
    #expect(found.outcomes == ["player: foe": .reset, "player: rank": .rebuilt])
    #expect(found.oneShardCause == nil)
  }

  @Test func aValueIsNotCarriedWithoutWhatItDependsOn() throws {
    let code: String = """
      TIMER_FUNC(expire) { map_session_data* sd = map_id2sd(id); sd->boost = 0; }
      ACMD_FUNC(mod) { sd->boost = 5; sd->kills++; add_timer(gettick(), expire, sd->id, (intptr_t)new int); }
      ACMD_FUNC(fill) { sd->list = new int[9]; sd->hits[0].name = message; }
      ACMD_FUNC(sum) { for (int i = 0; i < sd->length; i++) show(sd->list[i]); }
      """
    let found: ForkFields = try fields(
      "int boost, kills, length, *list; s_hit hits[3];", code, answers: "player: list reset")
    #expect(found.questions.map(\.field) == ["boost", "length", "hits.name"])
    #expect(found.outcomes["player: kills"] == .keep && found.outcomes["player: hits.damage"] == .reset)
    #expect(found.oneShardCause == "conf/mesh_fields.txt lacks an answer for the player field boost and 2 more")
  }

  @Test func theExtensionLearnsOfStructsTimersAndLateLoginCode() throws {
    let code: String = """
      TIMER_FUNC(expire) { map_session_data* sd = map_id2sd(id); sd->boost = 0; }
      void begin(map_session_data& sd) {
        add_timer(gettick(), expire, sd.id, 0);
        for (auto& buff : sd.aa.buffs) buff.last = gettick();
        sce->timer = 5;
        sd.copy = sd.aa.buffs[0].last + 9;
      }
      void clif_parse_LoadEndAck(int fd, map_session_data* sd) {
        if (sd->state.connect_new) { sd->boost = 0; }
        sd->aa.timer = add_timer(gettick(), patrol, sd->id, 0);
      }
      """
    let source: [UInt8] = try #require(fields("int boost; int64 copy; s_auto aa;", code).source)
    let lines = String(decoding: source, as: UTF8.self).split(separator: "\n").dropFirst()
      .filter { !$0.hasPrefix("  t") && !$0.hasPrefix("  s") && !$0.hasSuffix("}") && $0 != "};" }
    #expect(
      lines.map { $0.drop { $0 == " " } } == [
        "struct Element1 {", "MESH_FIELD(last, Tick);", "MESH_FIELD(skill_id, Value);", "struct Player {",
        "MESH_FIELD(aa.buffs, Element1);", "MESH_FIELD(boost, Value);", "MESH_FIELD(copy, Tick);",
        "struct PlayerTimers {", "MESH_FIELD(aa.timer, Timer);", "using Monster = None;",
        #"inline constexpr std::array<std::string_view, 1> login_fields{"boost"};"#,
        "inline constexpr std::array<TimerFunction, 2> timer_functions{"
          + #"TimerFunction{"expire", false}, TimerFunction{"patrol", true}};"#,
      ])
  }

  @Test func anAnswerOverridesTheSources() throws {
    let answers: String = "player: aa reset\nplayer: aa.timer Tick\nplayer: x\nplayer: other.level unit"
    let found: ForkFields = try fields(
      "s_auto aa; t_tick x; Foreign other;", "void f() { sd->x = gettick(); }", answers: answers)
    #expect(
      found.outcomes == [
        "player: aa.timer": .tick, "player: aa.buffs.skill_id": .reset, "player: aa.buffs.last": .reset,
        "player: x": .keep, "player: other": .rebuilt, "player: other.level": .unit,
      ])
  }

  @Test func privateMembersAreNotTakenForValues() throws {
    let found: ForkFields = try fields("Secret secret;", "ACMD_FUNC(mod) { sd->secret.raise(); }")
    #expect(found.questions.map(\.field) == ["secret"])
  }
}
