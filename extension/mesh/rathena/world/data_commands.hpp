// Notes what script commands and `@` commands do to the battle flags, the drops and the item data.
#pragma once

#include "../../pure/commands/command_line.hpp"
#include "../runs/start_up.hpp"
#include "changed_data.hpp"
#include "game_data.hpp"

namespace mesh {

class DataCommands : public Module, public ChangedData {
 public:
  void install() override {
    data_.install();
    wrap("setbattleflag", &DataCommands::set_flag);
    wrap("addmonsterdrop", &DataCommands::add_drop);
    wrap("delmonsterdrop", &DataCommands::remove_drop);
    wrap("setiteminfo", &DataCommands::set_item);
    wrap("setitemscript", &DataCommands::set_item_script);
    for (const char* name : {"atcommand", "charcommand", "useatcmd"}) wrap(name, &DataCommands::give_command);
    for (const char* name : {"setbattleflag", "reload", "reloadbattleconf", "reloaditemdb", "reloadmobdb"}) {
      wrap_at_commands({name}, [this, name](const AtCall& call) {
        // The start-up events of a script reload are watched one by one.
        const bool names_scripts =
            begins_with(call.text, "scr") || strstr("script", lower_case(call.text).c_str()) != nullptr;
        if (names_scripts && context.other_shards.is_starting()) return call.run();
        // The proxy of another shard's GM has a connection. The stand-in for a script or the console has none.
        const bool is_from_afar = call.sd != nullptr && call.sd->fd != 0 && map_id2sd(block(*call.sd).id) != call.sd;
        const Cause cause = script_ != nullptr ? cause_of(*script_) : Cause{{}, is_from_afar};
        return watch(name, call.text, cause, [&] { return call.run(); });
      });
    }
    context.relay.on(Topic::ready, [this](const RelayMessage&) { settle(); });
    // A call may depend on what its script has changed before.
    for (const Topic topic : {Topic::call, Topic::trusted_call, Topic::script_move}) {
      context.relay.on(topic, [this](const RelayMessage&) { data_.catch_up(); });
    }
    context.relay.before_sending([this](bool) {
      if (context.other_shards.is_starting() || !changes_.has_unwritten()) return;
      changes_.flush(gettick(), context.start_up.version());
    });
  }

  /// Stored map state may have records named "own change", which nothing reads.
  void restore(Phase phase, Restoration&) override {
    if (phase != Phase::done) return;
    for (const Key& key : context.records.keys_named(RecordType::world, "own change")) context.records.erase(key);
  }

  void before_timers(std::int64_t) override { data_.catch_up(); }

  bool affects_reload_of(Database database) const override {
    if (database == Database::monsters) return data_.has_changes(Kind::drop) || data_.has_other_rates();
    if (database != Database::items) return data_.has_changes(Kind::flag);
    // Item groups copy these.
    const char* const flags[] = {"item_group_drop_max", "item_group_drop_min", "item_group_rate"};
    const auto is_changed = [this](const char* flag) {
      return !changes_.get(DataSubject::of_flag(flag).name()).empty();
    };
    return data_.has_changes(Kind::item) || data_.has_changes(Kind::item_script) ||
           std::any_of(std::begin(flags), std::end(flags), is_changed);
  }

 private:
  using Cause = WorldChanges::Cause;
  using Kind = DataSubject::Kind;

  /// Tells whether a database was loaded again since.
  template <typename Table>
  static auto entry_of(Table& database) {
    return database.begin() != database.end() ? database.begin()->second : nullptr;
  }

  void wrap(const char* name, int32 (DataCommands::*command)(ScriptCommand, script_state*)) {
    wrap_script_command(
        name, [this, command](ScriptCommand original, script_state* st) { return (this->*command)(original, st); });
  }

  static Cause cause_of(const script_state& st) {
    if (!context.other_shards.is_starting()) return {};
    const npc_data* npc = map_id2nd(st.oid);
    const bool is_common = npc == nullptr || block(*npc).m < 0 || OtherShards::is_template(block(*npc).m);
    return {is_common ? WorldChanges::common_group : OtherShards::own_map(), is_common};
  }

  static bool has_returned_true(script_state* st) {
    return st->stack->sp > st->end && script_getdatatop(st, -1)->u.num != 0;
  }

  void make(const DataSubject& subject, const DataChange& change, const Cause& cause) {
    data_.note(subject.name(), change.encoded());
    changes_.make(subject.name(), change.encoded(), cause, gettick());
  }

  void make(const DataSubject& subject, const DataChange& change, script_state& st) {
    // An item's script runs whenever the stats are calculated.
    if (st.oid == 0 && data_.applied_value(subject.name()) == change.encoded()) return;
    make(subject, change, cause_of(st));
  }

  void end(Kind kind, const Cause& cause) {
    std::set<std::string> names = changes_.names(DataSubject::prefix_of(kind));
    for (const auto& change : data_.applied(DataSubject::prefix_of(kind))) names.insert(change.first);
    for (const std::string& name : names) {
      data_.note(name, {});
      changes_.make(name, {}, cause, gettick());
    }
  }

  DataChange flag_change(const std::string& flag, const Cause& cause) {
    DataChange change{battle_get_value(flag.c_str())};
    if (cause.group.empty()) change.configured = data_.configured_value(flag);
    return change;
  }

  /// rAthena's only test for the name of a flag is to set it.
  static bool is_flag(const std::string& flag) {
    const Battle_Config before = battle_config;
    std::memset(&battle_config, 1, sizeof battle_config);
    const bool is_known = battle_get_value(flag.c_str()) != 0;
    battle_config = before;
    return is_known;
  }

  /// Runs a command that may load the monster database again, which applies the flags and ends the changes of drops.
  template <typename Command>
  int32 watch_monsters(const Cause& cause, Command command) {
    data_.note_configuration();
    const auto monster = entry_of(mob_db);
    const int32 result = command();
    if (monster == nullptr || mob_db.find(monster->id) == monster) return result;
    end(Kind::drop, cause);
    DataChange rates;
    rates.flags = data_.applied(DataSubject::prefix_of(Kind::flag));
    rates.flags.empty() ? end(Kind::rates, cause) : make({Kind::rates}, rates, cause);
    return result;
  }

  template <typename Command>
  int32 watch(std::string_view name, const std::string& arguments, const Cause& cause, Command command) {
    return watch_monsters(cause, [&] {
      const Battle_Config flags = battle_config;
      const auto item = entry_of(item_db);
      const int32 result = command();
      const std::string flag = CommandLine::first_word(arguments);
      if (name == "setbattleflag") {
        if (result == 0 && is_flag(flag)) make(DataSubject::of_flag(flag), flag_change(flag, cause), cause);
      } else if (std::memcmp(&flags, &battle_config, sizeof flags) != 0) {
        data_.note_configuration(true);
        end(Kind::flag, cause);
      }
      if (item != nullptr && item_db.find(item->nameid) != item) {
        for (const Kind kind : {Kind::item, Kind::item_script}) end(kind, cause);
      }
      return result;
    });
  }

  int32 give_command(ScriptCommand original, script_state* st) {
    const ScopedValue giver(script_, st);
    const auto line = CommandLine::parse(script_getstr(st, 2), atcommand_symbol, charcommand_symbol);
    // `@` commands are wrapped only after OnInit.
    const std::string name =
        context.stage == Stage::loading && line ? lower_case(at_command_name(line->name.c_str())) : "";
    if (name != "setbattleflag" && !begins_with(name, "reload")) return original(st);
    return watch(name, line->arguments, cause_of(*st), [&] { return original(st); });
  }

  int32 set_flag(ScriptCommand original, script_state* st) {
    const std::string flag = script_getstr(st, 2);
    return watch_monsters(cause_of(*st), [&] {
      const int32 result = original(st);
      if (is_flag(flag)) make(DataSubject::of_flag(flag), flag_change(flag, cause_of(*st)), *st);
      return result;
    });
  }

  static DataSubject drop_of(script_state* st) {
    const Argument monster = *argument_at(st, 0);
    const auto id = monster.is_text() ? mobdb_searchname(monster.text.c_str()) : monster.number;
    return {Kind::drop, static_cast<std::uint32_t>(id), static_cast<std::uint32_t>(number_at(st, 1))};
  }

  static DataChange decoded(const std::string& value) {
    try {
      return DataChange::decode(value);
    } catch (const BadRecord&) {
      // `GameData` has reported the change, and has not made it.
      return {};
    }
  }

  int32 add_drop(ScriptCommand original, script_state* st) {
    const DataSubject drop = drop_of(st);
    const int32 result = original(st);
    if (!has_returned_true(st) || mob_is_clone(drop.first)) return result;
    DataChange change = decoded(data_.applied_value(drop.name()));
    if (change.value == 0) {
      for (const auto& other : data_.applied(DataSubject::prefix_of(Kind::drop) + std::to_string(drop.first) + ' ')) {
        change.position = std::max(change.position, decoded(other.second).position);
      }
      ++change.position;
    }
    change.value = number_at(st, 2);
    change.is_steal_protected = number_at(st, 3) > 0;
    change.option_group = number_at(st, 4);
    make(drop, change, *st);
    return result;
  }

  int32 remove_drop(ScriptCommand original, script_state* st) {
    const DataSubject drop = drop_of(st);
    const int32 result = original(st);
    if (!has_returned_true(st) || mob_is_clone(drop.first)) return result;
    DataChange change;
    change.removes = true;
    change.position = decoded(data_.applied_value(drop.name())).position;
    make(drop, change, *st);
    return result;
  }

  int32 set_item(ScriptCommand original, script_state* st) {
    const Argument named = *argument_at(st, 0);
    const auto item = named.is_text() ? item_db.search_aegisname(named.text.c_str()) : item_db.find(named.number);
    const int32 result = original(st);
    // For an unknown property, rAthena returns two values.
    if (item != nullptr && result == SCRIPT_CMD_SUCCESS && st->stack->sp == st->end + 1) {
      make({Kind::item, item->nameid, static_cast<std::uint32_t>(number_at(st, 1))}, {number_at(st, 2)}, *st);
    }
    return result;
  }

  int32 set_item_script(ScriptCommand original, script_state* st) {
    DataChange change;
    change.script = script_getstr(st, 3);
    const std::int32_t slot = number_at(st, 2);
    const DataSubject subject{Kind::item_script, static_cast<std::uint32_t>(number_at(st, 0)),
                              slot == 1 || slot == 2 ? static_cast<std::uint32_t>(slot) : 0};
    const int32 result = original(st);
    if (change.script.size() > DataChange::longest_script) {
      report_limit("an item's script from `setitemscript` has more than 50,000 bytes, and is neither shared nor kept");
    } else if (has_returned_true(st)) {
      make(subject, change, *st);
    }
    return result;
  }

  void settle() {
    const bool is_first = !changes_.is_settled();
    changes_.settle(context.start_up.version(), OtherShards::own_map());
    if (is_first && changes_.may_write()) end_outdated_flags();
    // Players enter next.
    data_.catch_up();
  }

  /// Otherwise they would return if the operator went back to the earlier configuration.
  void end_outdated_flags() {
    for (const auto& [name, value] : data_.applied(DataSubject::prefix_of(Kind::flag))) {
      if (!data_.is_outdated(*DataSubject::parse(name), decoded(value))) continue;
      data_.note(name, {});
      changes_.make(name, {}, {}, gettick());
    }
  }

  WorldChanges changes_{context.relay, context.shared_values, context.reports,
                        [this](const std::string& name) { data_.follow(name); }};
  GameData data_{changes_};
  /// The script that is giving an `@` command.
  script_state* script_ = nullptr;
};

}  // namespace mesh
