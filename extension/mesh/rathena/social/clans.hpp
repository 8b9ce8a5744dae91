// Counts the members of each clan who are online on any shard.
#pragma once

#include "../travel/proxy_player.hpp"

namespace mesh {

/// rAthena adds a member at every entry, but removes one only at a logout. Its count would rise with each crossing and
/// failover, so the players are counted instead.
class Clans : public Module {
 public:
  void before_frame(Frame& frame) override {
    if (frame.command() == online_count) frame.truncate(0);
    const map_session_data* sd = frame.command() == command::variables ? find_player(frame.u32(4)) : nullptr;
    clan* joined = sd != nullptr && sd->clan == nullptr ? clan_search(sd->status.clan_id) : nullptr;
    if (joined == nullptr) return;
    count_all_but(sd->status.char_id);
    joined->connect_member = counts_[joined->id];
  }

  /// rAthena would go on sending to the freed player.
  void sent_frame(Frame& frame) override {
    map_session_data* sd = crossing_player(frame);
    if (sd == nullptr || sd->clan == nullptr) return;
    for (auto& member : sd->clan->members) {
      if (member == sd) member = nullptr;
    }
  }

  void scan(const Budget&) override {
    count_all_but(0);
    for (const auto& [id, count] : counts_) {
      clan& counted = *clan_search(id);
      if (std::exchange(counted.connect_member, count) != count) clif_clan_onlinecount(either(counted));
    }
  }

 private:
  static constexpr std::uint16_t online_count = 0x38a2;

  void count_all_but(std::uint32_t character) {
    for (auto& [id, count] : counts_) count = 0;
    const auto add = [this](int32 id, std::size_t members) {
      const clan* known = id != 0 ? clan_search(id) : nullptr;
      if (known != nullptr) counts_[id] = std::min<std::size_t>(counts_[id] + members, known->max_member);
    };
    each_local_player([&](const map_session_data& sd) { add(sd.status.clan_id, 1); });
    const RemotePlayer* left_out = context.directory.find_character(character);
    for (const auto& [id, size] : context.directory.clan_sizes()) {
      add(id, size - (left_out != nullptr && left_out->clan == id));
    }
  }

  /// Of the clans that have had a member online.
  std::map<int32, int16> counts_;
};

}  // namespace mesh
