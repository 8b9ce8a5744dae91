// Reloads some script files in place, with what depends on them in other files.
#pragma once

#include "../npcs/guest_npcs.hpp"
#include "../npcs/npc_duplicate.hpp"
#include "../script_state/bound_commands.hpp"
#include "../scripts/linked_files.hpp"
#include "../travel/proxy_player.hpp"
#include "reloaded_functions.hpp"
#include "reloaded_monsters.hpp"

namespace mesh {

class FileReload {
 public:
  /// Changes nothing, and throws `BadRecord` if the files cannot be reloaded. `numbers` are places in `npc_src_files`.
  FileReload(const std::set<std::uint32_t>& numbers, const LinkedFiles& linked_files)
      : numbers_(numbers), changes_(context.other_shards.npcs(), index_of(numbers), numbers) {
    require(!changes_.needs_other_file, "a function no longer overrides that of another file");
    require(ReloadedFunctions::has_room(), "too many earlier versions of functions are in memory");
    for (const std::uint32_t number : numbers) {
      files_.insert(npc_src_files[number]);
      if (const std::string* partner = linked_files.partner_of(npc_src_files[number])) {
        throw BadRecord("start-up events link " + npc_src_files[number] + " to " + *partner);
      }
      require(ReloadedMonsters::knows_files() || !context.other_shards.npcs().has_spawn_lines(number),
              "this rAthena cannot unload spawn lines");
    }
    each_npc([this](npc_data& npc) { survey(npc); });
  }

  /// Everything but OnInit. Returns whether all files were read.
  /// `put_aside` gets each player and the NPCs that will go.
  bool exchange(const std::function<void(map_session_data&, const std::set<int32>&)>& put_aside) {
    each_local_player([&](map_session_data& sd) {
      put_aside(sd, doomed_);
      if (doomed_.count(sd.npc_id) > 0 || doomed_.count(sd.npc_shopid) > 0) pc_close_npc(&sd, 1);
    });
    unbind_commands();
    monsters_.emplace(files_, own_names_);
    unload();
    ReloadedFunctions functions(changes_);
    bool is_read = true;
    for (const std::uint32_t number : numbers_) is_read &= npc_parsesrcfile(npc_src_files[number].c_str()) != 0;
    functions.settle();
    for (auto& [number, duplicate] : duplicates_) create(duplicate);
    npc_read_event_script();
    monsters_->settle_lines();
    return is_read;
  }

  /// `disabled_at_start` names the NPCs that some OnInit has disabled, which may be in a file that is not reloaded.
  void initialise(const std::set<std::string>& disabled_at_start) {
    const auto run = [](const std::string& name) {
      return npc_event_do((name + "::" + script_config.init_event_name).c_str()) > 0;
    };
    std::map<int32, std::string> names;
    each_npc([&](npc_data& npc) {
      if (is_in_files(npc)) names[block(npc).id] = npc.exname;
    });
    for (const auto& [number, duplicate] : duplicates_) {
      if (run(duplicate.name) || !duplicate.is_disabled || disabled_at_start.count(duplicate.name) == 0) continue;
      if (npc_data* npc = npc_name2id(duplicate.name.c_str())) npc_enable(*npc, NPCVIEW_DISABLE);
    }
    for (const auto& [id, name] : names) run(name);
    monsters_->settle_spawned();
  }

  void load_guests() const {
    for (const std::string& name : guests_) context.guests.load(name);
  }

 private:
  /// Defined in a file that is not reloaded.
  struct Duplicate {
    std::string name;
    std::string file;
    std::array<std::string, 4> fields;
    bool is_disabled;
  };

  static NpcIndex index_of(const std::set<std::uint32_t>& numbers) {
    NpcIndex index;
    for (const std::uint32_t number : numbers) index.add_file(number, read_script_file(npc_src_files[number]));
    return index;
  }

  bool is_in_files(const npc_data& npc) const { return npc.path != nullptr && files_.count(npc.path) > 0; }

  bool is_reloaded(const npc_data* npc) const {
    if (npc == nullptr) return false;
    const NpcDefinition* definition = is_guest(*npc) ? context.other_shards.npcs().find(npc->exname) : nullptr;
    return definition != nullptr ? numbers_.count(definition->file) > 0 : is_in_files(*npc);
  }

  void survey(const npc_data& npc) {
    const bool has_reloaded_source = npc.src_id != 0 && is_reloaded(map_id2nd(npc.src_id));
    if (!is_reloaded(&npc) && !has_reloaded_source && !is_reloaded(template_of(npc))) return;
    doomed_.insert(block(npc).id);
    // An NPC from `duplicate_dynamic` is temporary anyway.
    if (!is_script_owned(npc)) return;
    if (is_guest(npc)) return guests_.push_back(npc.exname);
    require(block(npc).m < instance_start, "a running instance has one of their NPCs");
    own_names_.insert(npc.exname);
    if (is_in_files(npc)) return;
    const NpcDefinition* definition = context.other_shards.npcs().find(npc.exname);
    require(definition != nullptr && !definition->source.empty(), "a script has duplicated one of their NPCs");
    duplicates_[context.other_shards.npcs().number_of(*definition)] = {
        npc.exname, context.other_shards.file_of(*definition), fields_of(*definition), npc.is_invisible};
  }

  static std::array<std::string, 4> fields_of(const NpcDefinition& definition) {
    const std::string rest = context.other_shards.text_of(definition);
    const std::string before =
        read_script_file(context.other_shards.file_of(definition)).substr(0, definition.start - 1);
    const std::size_t place = before.rfind(definition.map.empty() ? "-" : definition.map + ",");
    require(place != std::string::npos, "the file of a duplicate has changed");
    std::array<std::string, 4> fields{before.substr(place)};
    for (std::size_t index = 1, end = 0; index < fields.size(); ++index) {
      const std::size_t start = std::min(rest.find_first_not_of('\t', end), rest.size());
      end = rest.find_first_of("\t\r", start);
      fields[index] = rest.substr(start, end - start);
    }
    return fields;
  }

  static void create(Duplicate& duplicate) {
    const char* const origin = "- reloaded by athena-mesh -\n";
    auto& [place, source, name, look] = duplicate.fields;
    npc_parse_duplicate(place.data(), source.data(), name.data(), look.data(), origin, origin, duplicate.file.c_str(),
                        nullptr);
  }

  /// The new OnInit binds those again that it still wants.
  void unbind_commands() const {
    for (int32 index = atcmd_binding_count - 1; index >= 0; --index) {
      const std::string command = atcmd_binding[index]->command;
      const npc_data* npc = npc_name2id(npc_of_event(atcmd_binding[index]->npc_event).c_str());
      const bool is_theirs = changes_.old_commands.count(command) > 0 || (is_reloaded(npc) && is_mapless(*npc));
      if (is_theirs && changes_.lasting_commands.count(command) == 0) BoundCommands::unbind(command);
    }
  }

  /// Duplicates go first, because they use the code of their source.
  void unload() const {
    for (const bool are_duplicates : {true, false}) {
      for (const int32 id : doomed_) {
        npc_data* npc = map_id2nd(id);
        if (npc == nullptr || (npc->src_id != 0) != are_duplicates) continue;
        npc_unload(npc, true);
        context.guest_ids.erase(id);
      }
    }
    npc_read_event_script();
  }

  std::set<std::uint32_t> numbers_;
  ScriptChanges changes_;
  std::set<std::string> files_;
  std::set<int32> doomed_;
  std::set<std::string> own_names_;
  std::vector<std::string> guests_;
  /// In loading order.
  std::map<std::size_t, Duplicate> duplicates_;
  std::optional<ReloadedMonsters> monsters_;
};

}  // namespace mesh
