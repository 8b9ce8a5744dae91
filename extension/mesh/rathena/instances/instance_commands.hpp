// The script commands for instances, where the instance or its members are on other shards.
#pragma once

#include "../maps/instances.hpp"
#include "../travel/departures.hpp"
#include "instance_mirrors.hpp"
#include "instance_requests.hpp"

namespace mesh {

/// The other commands get their answers from the mirrors.
class InstanceCommands {
 public:
  explicit InstanceCommands(InstanceMirrors& mirrors) : mirrors_(mirrors) {}

  void install() {
    requests_.install();
    wrap("instance_create", &InstanceCommands::create);
    wrap("instance_destroy", &InstanceCommands::destroy);
    wrap("instance_enter", &InstanceCommands::enter);
    wrap("instance_warpall", &InstanceCommands::act_inside);
    wrap("instance_announce", &InstanceCommands::act_inside);
    wrap("instance_mapname", &InstanceCommands::map_name);
    wrap("instance_npcname", &InstanceCommands::npc_name);
    wrap("instance_list", &InstanceCommands::list);
    for (const char* name : {"instance_check_party", "instance_check_guild", "instance_check_clan"}) {
      wrap(name, &InstanceCommands::check_members);
    }
    for (const char* name : {"getinstancevar", "getvariableofinstance", "setinstancevar"}) {
      wrap(name, &InstanceCommands::variable);
    }
    // The player's shard may have only a mirror too.
    requests_.complete("instance_enter");
  }

  /// A script assigns to a mirror's variable after the command has returned it.
  void send_assignments() {
    for (auto& [id, fetched] : std::exchange(fetched_, {})) {
      if (!is_far(id)) continue;
      send_assignments(id, *find_instance(id), fetched.values);
      if (gettick() < fetched.deadline) fetched_[id] = std::move(fetched);
    }
  }

 private:
  using Values = InstanceRequests::Values;

  /// Results of `instance_create`.
  static constexpr std::int64_t already_exists = -3;
  static constexpr std::int64_t no_room = -4;
  static constexpr int32 id_slots = MAX_MAPINDEX + 1;
  /// For the rest of a statement that has fetched a variable.
  static constexpr t_tick longest_statement = 60000;

  struct Fetched {
    Values values;
    t_tick deadline = 0;
  };

  void wrap(const char* name, int32 (InstanceCommands::*command)(ScriptCommand, script_state*)) {
    wrap_script_command(name, [this, command](ScriptCommand original, script_state* st) {
      if (ScriptWaits::is_waiting(st)) return ScriptWaits::proceed(st);
      return context.other_shards.are_expected() ? (this->*command)(original, st) : original(st);
    });
  }

  static bool is_far(int32 id) { return context.far_instances.count(id) > 0 && find_instance(id) != nullptr; }

  static int32 fail(script_state* st) {
    st->state = END;
    return SCRIPT_CMD_SUCCESS;
  }

  int32 create(ScriptCommand original, script_state* st) {
    const int32 mode = number_at(st, 1, IM_PARTY);
    if (mode != IM_PARTY && mode != IM_GUILD && mode != IM_CLAN) return create_here(original, st);
    const map_session_data* sd = map_id2sd(st->rid);
    InstanceOwner owner{static_cast<e_instance_mode>(mode), 0};
    owner.id = number_at(st, 2, sd != nullptr ? InstanceOwner::id_for(owner.mode, *sd) : 0);
    if (owner.instance() != 0 || !InstanceRequests::can_wait(*st) || owner.far_members().empty()) {
      return create_here(original, st);
    }
    return requests_.claim(st, owner, [this, original](script_state* woken, bool is_free) {
      return is_free ? create_here(original, woken) : push_result(woken, already_exists);
    });
  }

  /// No two shards have the same map, so its index sets their ids apart.
  int32 create_here(ScriptCommand original, script_state* st) {
    const int32 slot = mapindex_name2idx(OtherShards::own_map().c_str(), nullptr);
    const int32 highest = InstanceOwner::highest_instance_id(static_cast<e_instance_mode>(number_at(st, 1, IM_PARTY)));
    const bool is_narrow = instance_count > highest - 2 * id_slots;
    int32 id = next_instance_id(is_narrow ? last_narrow_id_ + 1 : instance_count, slot, id_slots, highest);
    const auto is_taken = [&id](const auto& other) { return other.first % ids_in_names == id % ids_in_names; };
    for (std::size_t tries = instances.size(); std::any_of(instances.begin(), instances.end(), is_taken); --tries) {
      if (tries == 0) return push_result(st, no_room);
      id = next_instance_id(id + 1, slot, id_slots, highest);
    }
    if (is_narrow) last_narrow_id_ = id;
    const int32 count = std::exchange(instance_count, id);
    const int32 result = original(st);
    instance_count = std::max(instance_count, count);
    return result;
  }

  int32 destroy(ScriptCommand original, script_state* st) {
    const int32 id = number_at(st, 0, 0);
    if (!is_far(id)) return original(st);
    mirrors_.destroy(id);
    return SCRIPT_CMD_SUCCESS;
  }

  int32 enter(ScriptCommand original, script_state* st) {
    const std::string name = script_getstr(st, 2);
    const int32 x = number_at(st, 1, -1), y = number_at(st, 2, -1), character = number_at(st, 3, 0);
    const int32 id = number_at(st, 4, script_instancegetid(st, IM_PARTY));
    map_session_data* sd = argument_count(st) > 3 ? map_charid2sd(character) : map_id2sd(st->rid);
    const std::shared_ptr<s_instance_db> kind = instance_search_db_name(name.c_str());
    if (sd == nullptr && kind != nullptr && context.directory.find_character(character) != nullptr) {
      if (find_instance(id) == nullptr) return push_result(st, IE_NOINSTANCE);
      Call call{"instance_enter", caller_of(*st), {Argument::of(name)}};
      for (const int32 number : {x, y, character, id}) call.arguments.push_back(Argument::of(number));
      return InstanceRequests::ask(
          st, id, Destination::character(character), call, [](script_state* woken, const Reader* reply) {
            const auto result = reply ? InstanceRequests::result_in(*reply).number : int64{IE_OTHER};
            return push_result(woken, result);
          });
    }
    if (sd == nullptr || kind == nullptr || !is_far(id)) return original(st);
    const e_instance_enter verdict = may_enter(*sd, *find_instance(id), *kind);
    if (verdict != IE_OK) return push_result(st, verdict);
    const FarInstance::Map& copy = context.far_instances.at(id).maps[map_getmapdata(kind->enter.map)->name];
    if (copy.index == 0 || remote_map_index(copy.name) == 0) {
      report_miss(*st, "instance_enter", context.far_instances.at(id).gate);
      return push_result(st, IE_OTHER);
    }
    const bool has_cell = x >= 0 && y >= 0;
    const bool moves =
        move_player(*sd, copy.name, has_cell ? x : kind->enter.x, has_cell ? y : kind->enter.y, CLR_OUTSIGHT);
    return push_result(st, moves ? IE_OK : IE_OTHER);
  }

  static e_instance_enter may_enter(const map_session_data& sd, const s_instance_data& mirror,
                                    const s_instance_db& kind) {
    if (mirror.mode != IM_NONE) {
      const InstanceOwner own{mirror.mode, InstanceOwner::id_for(mirror.mode, sd)};
      const std::optional<int32> noted = own.instance();
      if (!noted.has_value()) return IE_NOMEMBER;
      if (*noted <= 0) return IE_NOINSTANCE;
      if (own.id != mirror.owner_id) return IE_OTHER;
    }
    return mirror.id == kind.id ? IE_OK : IE_OTHER;
  }

  /// These act only on players who are in the instance.
  int32 act_inside(ScriptCommand original, script_state* st) {
    const bool warps = strcmpi(st->funcname, "instance_warpall") == 0;
    const int32 id = warps ? number_at(st, 3, script_instancegetid(st, IM_PARTY)) : number_at(st, 0, 0);
    if (!is_far(id)) return original(st);
    Call call = LocalCommand{warps ? "instance_warpall" : "instance_announce", {}}.read_call(st);
    call.npc = caller_of(*st);
    if (warps && call.arguments.size() == 3) call.arguments.push_back(Argument::of(id));
    InstanceRequests::send(id, InstanceOwner::of(*find_instance(id)), call);
    return SCRIPT_CMD_SUCCESS;
  }

  int32 map_name(ScriptCommand original, script_state* st) {
    const int32 id = number_at(st, 1, 0);
    if (!is_far(id)) return original(st);
    const std::string name = script_getstr(st, 2);
    const auto copy = context.far_instances.at(id).maps.find(name);
    if (copy != context.far_instances.at(id).maps.end()) return push_value(st, Argument::of(copy->second.name));
    // rAthena returns any other map as it is.
    return OtherShards::foreign_map(name) ? push_value(st, Argument::of(name)) : original(st);
  }

  /// The name contains an id of the instance's process.
  int32 npc_name(ScriptCommand original, script_state* st) {
    const int32 id = number_at(st, 1, 0);
    if (!is_far(id) || npc_name2id(script_getstr(st, 2)) == nullptr) return original(st);
    const Call call{"instance_npcname", caller_of(*st), {Argument::of(script_getstr(st, 2)), Argument::of(id)}};
    return InstanceRequests::ask(
        st, id, Destination::map(context.far_instances.at(id).gate), call,
        [id](script_state* woken, const Reader* reply) {
          if (reply == nullptr) return fail(woken);
          const Argument name = InstanceRequests::result_in(*reply);
          const std::string start = "dup_" + std::to_string(id) + "_";
          const bool ends_in_id = name.text.find_first_not_of("0123456789", start.size()) == start.npos;
          require(begins_with(name.text, start) && ends_in_id, "it names no NPC of the instance");
          return push_value(woken, name);
        });
  }

  int32 list(ScriptCommand original, script_state* st) {
    const int32 result = original(st);
    if (result != SCRIPT_CMD_SUCCESS || st->stack->sp == st->end) return result;
    int64& count = script_getdatatop(st, -1)->u.num;
    for (const auto& [id, far] : context.far_instances) {
      if (!is_far(id) || far.maps.count(script_getstr(st, 2)) == 0) continue;
      if (number_at(st, 1, find_instance(id)->mode) != find_instance(id)->mode) continue;
      setd_sub_num(st, nullptr, ".@instance_list", static_cast<int32>(count++), id, nullptr);
    }
    return result;
  }

  int32 check_members(ScriptCommand original, script_state* st) {
    const std::string command = lower_case(st->funcname);
    const e_instance_mode mode = command == "instance_check_party"   ? IM_PARTY
                                 : command == "instance_check_guild" ? IM_GUILD
                                                                     : IM_CLAN;
    const InstanceOwner owner{mode, number_at(st, 0, 0)};
    const int32 needed = number_at(st, 1, 1), lowest = number_at(st, 2, 1), highest = number_at(st, 3, MAX_LEVEL);
    const std::vector<const RemotePlayer*> far_members = owner.far_members();
    const bool is_valid = std::min(lowest, highest) >= 1 && std::max(lowest, highest) <= MAX_LEVEL &&
                          (mode != IM_PARTY || (needed >= 1 && needed <= MAX_PARTY));
    if (far_members.empty() || !is_valid) return original(st);
    std::vector<int32> levels;
    for (const RemotePlayer* member : far_members) {
      if (!member->is_autotrading) levels.push_back(member->base_level);
    }
    for (const map_session_data* member : owner.local_members()) {
      if (!member->state.autotrade) levels.push_back(member->status.base_level);
    }
    const auto fits = [&](int32 level) { return level >= lowest && level <= highest; };
    const bool are_enough = static_cast<int32>(levels.size()) >= needed;
    return push_result(st, are_enough && std::all_of(levels.begin(), levels.end(), fits));
  }

  /// Copies the variable into the mirror, where rAthena's command then finds it.
  int32 variable(ScriptCommand original, script_state* st) {
    const int32 id = number_at(st, argument_count(st) - 1, 0);
    if (!is_far(id) || !data_isreference(&argument_data(st, 0))) return original(st);
    const std::string name = lower_case(Variable{argument_data(st, 0).u.num}.name());
    const Call call{"getinstancevar", caller_of(*st), {Argument::of(name)}};
    const auto rest = [this, original, id, name](script_state* woken, const Reader* reply) {
      if (reply == nullptr || !is_far(id)) return fail(woken);
      Values values = InstanceRequests::values_in(*reply);
      s_instance_data& mirror = *find_instance(id);
      send_assignments();
      for (const auto& known : InstanceRequests::read(mirror)) {
        if (known.first.substr(0, known.first.find('[')) == name) values.try_emplace(known.first);
      }
      InstanceRequests::write(mirror, values);
      fetched_[id] = {InstanceRequests::read(mirror), gettick() + longest_statement};
      return original(woken);
    };
    return InstanceRequests::ask(st, id, Destination::map(context.far_instances.at(id).gate), call, rest);
  }

  static void send_assignments(int32 id, const s_instance_data& mirror, Values& known) {
    const Values before = std::exchange(known, InstanceRequests::read(mirror));
    Values changes;
    for (const auto& [name, value] : before) {
      if (known.count(name) == 0) changes[name] = {};
    }
    for (const auto& [name, value] : known) {
      if (before.count(name) == 0 || before.at(name).encode() != value.encode()) changes[name] = value;
    }
    if (!changes.empty()) InstanceRequests::send(id, InstanceOwner::of(mirror), {"setinstancevar", {}, {}}, changes);
  }

  InstanceMirrors& mirrors_;
  InstanceRequests requests_;
  /// By instance: the mirror's variables as its shard knows them.
  std::map<int32, Fetched> fetched_;
  /// Once rAthena's counter has passed the highest id, ids are used again.
  int32 last_narrow_id_ = 0;
};

}  // namespace mesh
