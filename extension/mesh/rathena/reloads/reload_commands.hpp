// Keeps `@reloadscript` and its relatives from giving one shard other scripts, and from pausing the game for nothing.
#pragma once

#include <filesystem>

#include "../../pure/base/progress_notes.hpp"
#include "../../pure/commands/at_command_table.hpp"
#include "../../pure/reloads/typed_reload.hpp"
#include "../scripts/other_shards.hpp"
#include "../world/changed_data.hpp"

namespace mesh {

class ReloadCommands : public Module {
 public:
  explicit ReloadCommands(const ChangedData& changed_data) : changed_data_(changed_data) {}

  void install() override {
    wrap_script_commands({"atcommand", "charcommand", "useatcmd"}, [this](ScriptCommand original, script_state* st) {
      const ScopedValue giver(script_, st);
      return original(st);
    });
  }

  /// Later than `install`, so that a refusal comes before the other wrappers forward the command or prepare for it.
  void baseline() override {
    for (const AtCommandRow& row : at_command_rows) {
      const std::string_view word = row.name;
      const char* name = word.data();
      const bool names_file = word == "loadnpc" || word == "reloadnpcfile";
      if (!names_file && !begins_with(word, "reload")) continue;
      const bool reads_scripts = names_file || word == "reload" || word == "reloadscript";
      wrap_at_commands({name}, [this, word, name, names_file, reads_scripts](const AtCall& call) {
        const bool is_refused =
            (names_file && is_outside_release(call.text)) || (reads_scripts && are_scripts_edited());
        if (!is_refused && !names_file && is_needless(call, TypedReloads::subject_of(word, call.text))) {
          for (const char* line : {nothing_to_do, how_to_insist}) clif_displaymessage(call.fd, line);
          return 0;
        }
        // A script may run the command for an ordinary player.
        if (call.sd != nullptr && pc_can_use_command(call.sd, name, COMMAND_ATCOMMAND)) {
          clif_displaymessage(call.fd, is_refused ? refusal : advice);
        }
        if (is_refused) report(std::string("Refused @") + name + ": it would load scripts that are not deployed");
        // Jobs and scripts decide who may enter a map.
        context.has_new_map_flags = true;
        const ProgressNotes notes;
        return is_refused ? -1 : call.run();
      });
    }
  }

 private:
  static constexpr const char* advice = "This reads the deployed files. To make an edit live, run mesh-ctl deploy.";
  static constexpr const char* refusal = "Other hosts may not have these scripts. Run mesh-ctl deploy, or wait for it.";
  static constexpr const char* nothing_to_do =
      "Nothing to reload: deployed files are live. To make an edit live, run mesh-ctl deploy.";
  static constexpr const char* how_to_insist =
      "To reload anyway, which pauses all players, repeat the command within 30 seconds.";

  /// The GM's shard decides. The other shards get the command only if it runs here, and from a proxy.
  bool is_needless(const AtCall& call, const std::string& subject) {
    const bool is_typed =
        script_ == nullptr && call.sd != nullptr && call.sd->fd != 0 && map_id2sd(block(*call.sd).id) == call.sd;
    return is_typed && !has_effect(subject) && !typed_.insists(call.sd->status.account_id, subject, gettick());
  }

  bool has_effect(const std::string& subject) const {
    using Database = ChangedData::Database;
    if (subject == "itemdb") return db_use_sqldbs != 0 || changed_data_.affects_reload_of(Database::items);
    if (subject == "mobdb") return db_use_sqldbs != 0 || changed_data_.affects_reload_of(Database::monsters);
    if (subject == "battleconf" || subject == "skilldb" || subject == "pcdb" || subject == "statusdb") {
      return changed_data_.affects_reload_of(Database::battle);
    }
    // These print the help, or read SQL tables or a file that is not deployed.
    return subject.empty() || subject == "cashdb" || subject == "barterdb" || subject == "logconf";
  }

  /// On a host whose tree somebody can edit, and during a deploy.
  static bool are_scripts_edited() {
    return !context.other_shards.is_starting() && context.other_shards.are_files_edited();
  }

  /// Home's copy of the release links to other folders of the operator's tree.
  static bool is_outside_release(const char* file) {
    const char* root = getenv("ATHENA_MESH_DEPLOYED");
    if (root == nullptr || std::count(npc_src_files.begin(), npc_src_files.end(), file) > 0) return false;
    std::error_code error;
    const std::string path = std::filesystem::canonical(file, error).string();
    return !error && !begins_with(path, root + std::string("/"));
  }

  const ChangedData& changed_data_;
  TypedReloads typed_;
  /// The script that is giving an `@` command.
  script_state* script_ = nullptr;
};

}  // namespace mesh
