// Reloads the scripts and texts that a deploy has changed.
#pragma once

#include <sstream>

#include "../../pure/base/progress_notes.hpp"
#include "../../pure/reloads/reload_request.hpp"
#include "../dialogues/dialogues.hpp"
#include "../script_state/script_parts.hpp"
#include "file_reload.hpp"

namespace mesh {

class DeployedScripts : public Module {
 public:
  /// Stands for `ScriptCalls::around_file_reload`.
  using AroundReload = std::function<void(const std::function<void()>&)>;

  DeployedScripts(ScriptParts& scripts, AroundReload around_reload, Module& monsters, Dialogues& dialogues)
      : scripts_(scripts), around_reload_(std::move(around_reload)), monsters_(monsters), dialogues_(dialogues) {}

  void install() override {
    context.relay.on(Topic::reload, [this](const RelayMessage& message) {
      std::istringstream body(message.body);
      request_ = ReloadRequest::parse(body);
      requested_at_ = gettick();
      has_waited_ = false;
      require(request_.has_value(), "the request to reload is malformed");
      edited_ = EditedScripts(request_->paths);
    });
  }

  void baseline() override {
    each_npc([this](npc_data& npc) {
      if (npc.src_id != 0 && npc.is_invisible) disabled_at_start_.insert(npc.exname);
    });
  }

  void after_timers() override {
    if (request_ && must_wait()) return;
    const std::optional<ReloadRequest> request = std::exchange(request_, std::nullopt);
    if (request) context.relay.send(Topic::reload, Destination::server(0), request->answer(reload(*request)));
  }

 private:
  /// The node waits 10 s for the answer.
  static constexpr t_tick longest_wait_for_dialogues = 6000;

  bool must_wait() {
    const t_tick waited = gettick() - requested_at_;
    if (waited >= longest_wait_for_dialogues || !dialogues_.has_unfinished(edited_)) return false;
    if (!std::exchange(has_waited_, true)) {
      ShowStatus("athena-mesh: the reload waits for dialogues whose script has been edited.\n");
      fflush(stdout);
    }
    return true;
  }

  bool reload(const ReloadRequest& request) {
    if (request.has_texts) {
      map_msg_reload();
      pc_read_motd();
    }
    return reload_scripts(request.paths);
  }

  bool reload_scripts(const std::vector<std::string>& paths) {
    // A script that no list names is not part of the game. The others load in their original order.
    std::set<std::uint32_t> numbers;
    for (std::uint32_t number = 0; number < npc_src_files.size(); ++number) {
      if (ReloadRequest::names(paths, npc_src_files[number])) numbers.insert(number);
    }
    if (numbers.empty()) return true;
    const ProgressNotes notes;
    std::optional<FileReload> files;
    try {
      files.emplace(numbers, scripts_.linked_files());
    } catch (const BadRecord& error) {
      report(std::string("The deployed scripts cannot be reloaded in place: ") + error.what());
      return false;
    }
    bool is_done = false;
    around_reload_([&] {
      scripts_.before_reload();
      // Monsters of the last moment must not count as those of OnInit.
      monsters_.checkpoint();
      is_done = files->exchange([this](auto& sd, auto& npcs) { dialogues_.before_unloading(sd, npcs); });
      files->initialise(disabled_at_start_);
      files->load_guests();
      scripts_.after_reload();
      monsters_.after_reload();
    });
    context.guests.load_for_player_events();
    dialogues_.after_unloading();
    return is_done;
  }

  ScriptParts& scripts_;
  AroundReload around_reload_;
  Module& monsters_;
  Dialogues& dialogues_;
  std::set<std::string> disabled_at_start_;
  std::optional<ReloadRequest> request_;
  t_tick requested_at_ = 0;
  EditedScripts edited_;
  bool has_waited_ = false;
};

}  // namespace mesh
