// Keeps `@reloadscript` and its relatives from giving one shard other scripts, and tells the GM how an edit gets live.
#pragma once

#include <filesystem>

#include "../../at_command_table.hpp"
#include "../../progress_notes.hpp"
#include "../scripts/other_shards.hpp"

namespace mesh {

class ReloadCommands : public Module {
 public:
  /// Later than `install`, so that a refusal comes before the other wrappers forward the command or prepare for it.
  void baseline() override {
    for (const AtCommandRow& row : at_command_rows) {
      const std::string_view word = row.name;
      const char* name = word.data();
      const bool names_file = word == "loadnpc" || word == "reloadnpcfile";
      if (!names_file && !begins_with(word, "reload")) continue;
      const bool reads_scripts = names_file || word == "reload" || word == "reloadscript";
      wrap_at_commands({name}, [=](const AtCall& call) {
        const bool is_refused =
            (names_file && is_outside_release(call.text)) || (reads_scripts && are_scripts_edited());
        // A script may run the command for an ordinary player.
        if (call.sd != nullptr && pc_can_use_command(call.sd, name, COMMAND_ATCOMMAND)) {
          clif_displaymessage(call.fd, is_refused ? refusal : advice);
        }
        if (is_refused) report(std::string("Refused @") + name + ": it would load scripts that are not deployed");
        const ProgressNotes notes;
        return is_refused ? -1 : call.run();
      });
    }
  }

 private:
  static constexpr const char* advice = "This reads the deployed files. To make an edit live, run mesh-ctl deploy.";
  static constexpr const char* refusal = "Other hosts may not have these scripts. Run mesh-ctl deploy, or wait for it.";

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
};

}  // namespace mesh
