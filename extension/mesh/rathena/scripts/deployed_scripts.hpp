// Reloads the scripts that a deploy has changed. docs/internals/distribution.md describes the exchange with the node.
#pragma once

#include <sstream>

#include "../../reload_request.hpp"
#include "../sql/suspended_runs.hpp"
#include "script_calls.hpp"
#include "scripts.hpp"

namespace mesh {

class DeployedScripts : public Module {
 public:
  DeployedScripts(Scripts& scripts, ScriptCalls& calls) : scripts_(scripts), calls_(calls) {}

  void install() override {
    relay.on(Topic::reload, [this](const RelayMessage& message) {
      std::istringstream body(message.body);
      request_ = ReloadRequest::parse(body);
      deadline_ = gettick() + longest_wait_for_sql;
      require(request_.has_value(), "the request to reload is malformed");
    });
  }

  /// The wrappers are not in place yet. One of them would forward the command, although every shard gets a request.
  void baseline() override {
    if (const AtCommandFunc* slot = at_command_slot("reloadnpcfile")) reload_file_ = *slot;
  }

  void after_timers() override {
    if (request_ && suspended_runs.has_unfinished() && gettick() < deadline_) return;
    const std::optional<ReloadRequest> request = std::exchange(request_, std::nullopt);
    if (request) relay.send(Topic::reload, Destination::server(0), request->answer(reload(request->paths)));
  }

 private:
  /// A reload ends the scripts of its files.
  static constexpr t_tick longest_wait_for_sql = 2000;

  bool reload(const std::vector<std::string>& paths) {
    // A script that no list names is not part of the game. The others load in their original order.
    const std::vector<std::string> order = npc_src_files;
    std::vector<std::string> files;
    std::copy_if(order.begin(), order.end(), std::back_inserter(files),
                 [&](const std::string& file) { return ReloadRequest::names(paths, file); });
    if (files.empty()) return true;
    if (reload_file_ == nullptr || has_dependants(paths)) return false;
    each_local_player([&](map_session_data& sd) {
      if (is_from(paths, map_id2nd(sd.npc_id)) || is_from(paths, map_id2nd(sd.npc_shopid))) pc_close_npc(&sd, 2);
    });
    bool is_done = true;
    calls_.around_file_reload([&] {
      scripts_.before_reload();
      for (const std::string& file : files) is_done &= reload_file_(0, nullptr, "@reloadnpcfile", file.c_str()) == 0;
      npc_src_files = order;
      scripts_.after_reload();
    });
    guests.load_for_player_events();
    return is_done;
  }

  static bool is_from(const std::vector<std::string>& paths, const npc_data* npc) {
    return npc != nullptr && npc->path != nullptr && ReloadRequest::names(paths, npc->path);
  }

  /// A reload would lose duplicates in other files and in instances, and would leave copies for other shards outdated.
  static bool has_dependants(const std::vector<std::string>& paths) {
    bool found = false;
    each_npc([&](npc_data& npc) {
      const npc_data* source = npc.src_id != 0 ? map_id2nd(npc.src_id) : nullptr;
      found |= is_from(paths, source) && (!is_from(paths, &npc) || block(npc).m >= instance_start ||
                                         other_shards.npcs().find(npc.exname) == nullptr);
      const NpcDefinition* definition = is_guest(npc) ? other_shards.npcs().find(npc.exname) : nullptr;
      found |= definition != nullptr && ReloadRequest::names(paths, other_shards.file_of(*definition));
    });
    return found;
  }

  Scripts& scripts_;
  ScriptCalls& calls_;
  AtCommandFunc reload_file_ = nullptr;
  std::optional<ReloadRequest> request_;
  t_tick deadline_ = 0;
};

}  // namespace mesh
