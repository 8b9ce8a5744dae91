// Finds the NPCs that have changed, and keeps a record for each aspect that differs from the loaded script.
#pragma once

#include "../../pure/records/ledger.hpp"
#include "../access/wrap.hpp"
#include "../scripts/linked_files.hpp"
#include "../scripts/npc_goods.hpp"
#include "npc_duplicate.hpp"
#include "npc_room.hpp"
#include "npc_timer.hpp"

namespace mesh {

class Npcs {
 public:
  explicit Npcs(NpcDirectory& directory) : directory_(directory) {}

  const LinkedFiles& linked_files() const { return linked_files_; }

  void install() {
    linked_files_.install();
    // For each command, the argument that may name an NPC other than the running one.
    static const std::pair<const char*, int32> commands[] = {
        {"enablenpc", 2},     {"disablenpc", 2},     {"hideonnpc", 2},      {"hideoffnpc", 2},
        {"cloakonnpc", 2},    {"cloakoffnpc", 2},    {"movenpc", 2},        {"setnpcdisplay", 2},
        {"npcspeed", 3},      {"npcwalkto", 4},      {"npcstop", 2},        {"flagemblem", 0},
        {"initnpctimer", 2},  {"startnpctimer", 2},  {"stopnpctimer", 2},   {"setnpctimer", 3},
        {"npcshopitem", 2},   {"npcshopadditem", 2}, {"npcshopdelitem", 2}, {"npcshopupdate", 2},
        {"npcshopattach", 2}, {"waitingroom", 0},    {"delwaitingroom", 2}, {"enablewaitingroomevent", 2},
        {"enablearena", 0},   {"disablearena", 0},   {"unloadnpc", 2},      {"disablewaitingroomevent", 2}};
    for (const auto& [name, argument] : commands) {
      const bool affects_duplicates = strcmp(name, "unloadnpc") == 0;
      before_script_commands({name}, [this, argument = argument, affects_duplicates](script_state* st) {
        const bool is_named = argument != 0 && script_hasdata(st, argument) && script_isstring(st, argument);
        npc_data* npc = is_named ? npc_name2id(script_getstr(st, argument)) : map_id2nd(st->oid);
        linked_files_.note(*st, npc);
        touch(npc);
        if (npc != nullptr && affects_duplicates) touch_duplicates(*npc);
      });
    }
    before_script_commands({"setunitdata", "unitwalk", "unitwalkto", "unitwarp", "unitstopwalk"},
                           [this](script_state* st) {
                             npc_data* npc = script_isint(st, 2) ? map_id2nd(script_getnum(st, 2)) : nullptr;
                             linked_files_.note(*st, npc);
                             touch(npc);
                           });
    before_script_commands({"npcshopattach"}, [this](script_state* st) { masters_[map_id2nd(st->oid)] = st->oid; });
    wrap_script_command("duplicate", [this](ScriptCommand original, script_state* st) {
      const int32 result = original(st);
      script_data* name = script_getdatatop(st, -1);
      if (result == SCRIPT_CMD_SUCCESS && data_isstring(name)) touch(npc_name2id(name->u.str));
      return result;
    });
    wrap_at_commands({"shownpc", "hidenpc", "unloadnpc"}, [this](const AtCall& call) {
      if (npc_data* npc = call.text != nullptr ? npc_name2id(call.text) : nullptr) {
        touch(npc);
        touch_duplicates(*npc);
      }
      return call.run();
    });
  }

  /// Call before anything changes the NPC: the first call notes its loaded state.
  void touch(npc_data* npc) {
    if (npc == nullptr || !is_script_owned(*npc)) return;
    auto entry = entries_.find(block(*npc).id);
    if (entry == entries_.end()) entry = adopt(*npc);
    mark(entry);
  }

  void touch_all() {
    each_npc([this](npc_data& npc) { touch(&npc); });
    for (auto entry = entries_.begin(); entry != entries_.end(); ++entry) mark(entry);
  }

  /// Looks at a few more NPCs, for changes by other means than the wrapped commands.
  void scan() {
    constexpr int npcs_per_scan = 64;
    auto entry = entries_.upper_bound(cursor_);
    for (int count = 0; count < npcs_per_scan && entry != entries_.end(); ++count, ++entry) {
      mark(entry);
      cursor_ = entry->first;
    }
    if (entry == entries_.end()) cursor_ = 0;
  }

  void collect(Origin origin) {
    for (const int32 id : std::exchange(touched_, {})) {
      const auto entry = entries_.find(id);
      if (entry == entries_.end()) continue;
      entry->second.is_touched = false;
      if (npc_data* npc = map_id2nd(id)) {
        record(entry->second, *npc, origin);
      } else {
        record_unloaded(entry, origin);
      }
    }
  }

  void seal() {
    is_sealed_ = true;
    for (auto entry = entries_.begin(); entry != entries_.end(); ++entry) mark(entry);
    collect(Origin::play);
  }

  void postpone(std::int64_t milliseconds) {
    collect(Origin::startup);
    for (const int32 id : startup_timers_) {
      npc_data* npc = map_id2nd(id);
      if (npc == nullptr || npc->u.scr.timertick == 0) continue;
      npc->u.scr.timertick += milliseconds;
      entries_.at(id).timer = {};
      touch(npc);
    }
  }

  /// An instance map has been destroyed.
  void forget_place(const std::string& place) {
    auto named = ids_.lower_bound({place, {}});
    while (named != ids_.end() && named->first.place == place) remove(entries_.find((named++)->second));
    for (Ledger& ledger : ledgers_) ledger.forget_map(place);
  }

  /// Creates and unloads NPCs, which the other records depend on.
  void restore_presence(Restoration& restoration, World world) {
    ledgers_[presence].restore(restoration, world,
                               [&](const std::string& place, const std::string& name, const Reader& value) {
                                 apply_presence({place, name}, value);
                               });
    if (has_unloaded_) npc_read_event_script();
  }

  void restore_aspects(Restoration& restoration, World world) {
    for (const Aspect aspect : {look, timer, room, goods}) {
      ledgers_[aspect].restore(
          restoration, world, [&](const std::string& place, const std::string& name, const Reader& value) {
            npc_data* npc = directory_.find({place, name});
            if (npc == nullptr && !context.records.contains({RecordType::npc, place, prefixes[aspect] + name})) return;
            require(npc != nullptr, "the NPC does not exist");
            touch(npc);
            Entry& entry = entries_.at(block(*npc).id);
            apply(aspect, entry, *npc, value);
            entry.note(aspect, unknown);
          });
    }
  }

 private:
  enum Aspect : std::size_t { presence, look, timer, room, goods, aspect_count };

  static constexpr const char* prefixes[aspect_count] = {"presence\t", "look\t", "timer\t", "room\t", "goods\t"};
  /// Differs from every value, so that the next `collect` consults the ledger.
  static constexpr const char* unknown = "\xff";
  static constexpr std::uint32_t unloaded_field = 1;
  static constexpr std::uint32_t duplicate_field = 2;

  struct Entry {
    /// The directory keeps it until `remove`.
    const NpcName& name;
    int32 source_id;
    NpcLook loaded_look;
    std::string loaded_goods = {};
    /// The presence record of a run-time duplicate.
    std::string creation = {};
    NpcTimer timer = {};
    /// By aspect, and only as long as needed, because most NPCs never have a record.
    std::vector<std::string> recorded = {};
    bool is_touched = false;

    std::string_view record_of(Aspect aspect) const {
      return aspect < recorded.size() ? recorded[aspect] : std::string_view();
    }

    /// Returns whether the value is new.
    bool note(Aspect aspect, std::string_view value) {
      if (record_of(aspect) == value) return false;
      if (aspect >= recorded.size()) recorded.resize(aspect + 1);
      recorded[aspect] = value;
      return true;
    }
  };
  using Entries = std::map<int32, Entry>;

  Entries::iterator adopt(npc_data& npc) {
    Entry entry{directory_.name_of(npc), npc.src_id, NpcLook(npc)};
    if (has_plain_goods(npc)) entry.loaded_goods = encode_goods(npc);
    if (const npc_data* source = is_runtime_duplicate(npc) ? map_id2nd(npc.src_id) : nullptr) {
      entry.creation = Writer().message(duplicate_field, encode_duplicate(npc, directory_.name_of(*source))).bytes();
    }
    if (const auto earlier = ids_.find(entry.name); earlier != ids_.end()) {
      const auto replaced = entries_.find(earlier->second);
      entry.recorded = replaced->second.recorded;
      remove(replaced);
    }
    ids_[entry.name] = block(npc).id;
    return entries_.emplace(block(npc).id, std::move(entry)).first;
  }

  void remove(Entries::iterator entry) {
    ids_.erase(entry->second.name);
    directory_.forget(entry->first, entry->second.source_id);
    entries_.erase(entry);
  }

  void mark(Entries::iterator entry) {
    if (!std::exchange(entry->second.is_touched, true)) touched_.push_back(entry->first);
  }

  void touch_duplicates(const npc_data& npc) {
    // Before the baseline, the directory knows only the NPCs that commands have named.
    if (context.stage == Stage::loading) {
      each_npc([&](npc_data& other) { touch(other.src_id == block(npc).id ? &other : nullptr); });
    }
    for (npc_data* duplicate : directory_.duplicates_of(npc)) touch(duplicate);
  }

  void set(Entry& entry, Aspect aspect, const std::string& value, Origin origin) {
    if (entry.note(aspect, value)) ledgers_[aspect].set(entry.name.place, entry.name.name, value, origin);
  }

  void record(Entry& entry, npc_data& npc, Origin origin) {
    set(entry, presence, entry.creation, origin);
    const bool may_lag = playing() && !is_sealed_;
    set(entry, look, NpcLook(npc).encode(entry.loaded_look), origin);
    if (!may_lag || !entry.timer.may_lag(npc)) set(entry, timer, entry.timer.encode(npc, is_sealed_), origin);
    if (!playing() && !entry.record_of(timer).empty()) startup_timers_.insert(block(npc).id);
    set(entry, room, encode_waiting_room(npc), origin);
    if (!is_shop(npc)) return;
    Writer shop;
    if (has_plain_goods(npc)) {
      const std::string list = encode_goods(npc);
      if (list != entry.loaded_goods) {
        shop.element(1, list);
        const auto subject = [&npc] { return std::string("the shop '") + npc.exname + "'"; };
        context.reports.measure(npc.u.shop.count, most_goods, "items", subject);
        if (npc.u.shop.count > most_goods) report_limit(subject() + " has more than 1,500 items, and is not kept");
      }
    }
    // `npcshopattach` leaves a dangling pointer when the master is unloaded, so the pointer is only compared.
    if (const NpcName* master = npc.master_nd != nullptr ? name_at(npc.master_nd) : nullptr) {
      shop.message(2, master->encode());
    }
    set(entry, goods, shop.bytes(), origin);
  }

  const NpcName* name_at(const npc_data* address) {
    const auto known = masters_.find(address);
    const bool exists = known != masters_.end() && map_id2nd(known->second) == address;
    return exists ? &directory_.name_of(*address) : nullptr;
  }

  void record_unloaded(Entries::iterator position, Origin origin) {
    Entry& entry = position->second;
    for (const Aspect aspect : {look, timer, room, goods}) {
      entry.note(aspect, {});
      ledgers_[aspect].forget(entry.name.place, entry.name.name);
    }
    if (entry.creation.empty()) {
      // A standby that started before a reload must unload the NPC as well.
      return set(entry, presence, Writer().flag(unloaded_field, true).bytes(), playing() ? Origin::play : origin);
    }
    set(entry, presence, {}, origin);
    remove(position);
  }

  void apply_presence(const NpcName& name, const Reader& value) {
    npc_data* npc = directory_.find(name);
    if (value.has(duplicate_field)) {
      DuplicatePlan plan(name, value.message(duplicate_field), directory_);
      if (npc != nullptr) unload(*npc);
      touch(&plan.create());
    } else if (value.flag(unloaded_field)) {
      require(ids_.count(name) > 0, "the NPC does not exist");
      if (npc != nullptr) unload(*npc);
    } else if (npc != nullptr) {
      if (is_runtime_duplicate(*npc)) unload(*npc);
    } else {
      const auto known = ids_.find(name);
      require(known == ids_.end() || !entries_.at(known->second).creation.empty(),
              "this process has unloaded the NPC at start-up");
    }
  }

  void unload(npc_data& npc) {
    for (npc_data* duplicate : directory_.duplicates_of(npc)) unload(*duplicate);
    touch(&npc);
    npc_unload(&npc, true);
    has_unloaded_ = true;
  }

  void apply(Aspect aspect, Entry& entry, npc_data& npc, const Reader& value) {
    if (aspect == look) entry.loaded_look.apply(npc, value);
    if (aspect == timer) NpcTimer::apply(npc, value, ledgers_[timer].has_initial(entry.name.place, entry.name.name));
    if (aspect == room) apply_waiting_room(npc, value);
    if (aspect != goods) return;
    require(is_shop(npc) && (has_plain_goods(npc) || !value.has(1)), "the NPC is no longer that kind of shop");
    npc_data* master = value.has(2) ? &directory_.require_npc(NpcName::decode(value.message(2))) : nullptr;
    require(master == nullptr || master->subtype == NPCTYPE_SCRIPT, "the shop's master has no script");
    if (has_plain_goods(npc)) {
      const Goods list = decode_goods(Reader(value.has(1) ? value.bytes(1) : entry.loaded_goods), npc);
      set_goods(npc, list, directory_.duplicates_of(npc));
    }
    npc.master_nd = master;
    if (master != nullptr) masters_[master] = block(*master).id;
  }

  NpcDirectory& directory_;
  LinkedFiles linked_files_;
  std::array<Ledger, aspect_count> ledgers_ = {Ledger(context.records, RecordType::npc, prefixes[presence]),
                                               Ledger(context.records, RecordType::npc, prefixes[look]),
                                               Ledger(context.records, RecordType::npc, prefixes[timer]),
                                               Ledger(context.records, RecordType::npc, prefixes[room]),
                                               Ledger(context.records, RecordType::npc, prefixes[goods])};
  /// By id. An unloaded NPC keeps its entry, unless it was a run-time duplicate.
  Entries entries_;
  std::map<NpcName, int32> ids_;
  /// The ids of the NPCs that shops have been attached to.
  std::unordered_map<const npc_data*, int32> masters_;
  std::vector<int32> touched_;
  std::set<int32> startup_timers_;
  int32 cursor_ = 0;
  bool has_unloaded_ = false;
  bool is_sealed_ = false;
};

}  // namespace mesh
