// What scripts show a player between a warp to another shard and the crossing.
#pragma once

#include <deque>

#include "departures.hpp"

namespace mesh {

/// A single map-server sends this after the map change, which clears the screen. It therefore crosses with the player.
/// Changes of the character are not held, because the next map-server sends the whole character.
class WarpOutput : public Module {
 public:
  void install() override {
    wrap_script_commands(commands, [this](ScriptCommand original, script_state* st) { return run(original, st); });
  }

  /// After `Departures`. A warp may have ended on this map-server, or with a logout.
  void after_timers() override {
    erase_where(held_, [](const auto& entry) {
      const map_session_data* sd = map_charid2sd(entry.first);
      if (sd != nullptr && Departures::owes_map_change(*sd)) return false;
      if (sd != nullptr) send_packets(sd->fd, entry.second.packets);
      return true;
    });
  }

  /// At the crossing. `unshown` has come with a player who leaves before the first map has loaded.
  Writer take(const map_session_data& sd, const Packets& unshown, std::size_t room) {
    hold(sd, unshown);
    const auto entry = held_.extract(sd.status.char_id);
    if (!entry) return {};
    Writer value = Echo::encode(entry.mapped().packets, kinds(true));
    if (value.size() <= room) return value;
    show_early(sd, entry.mapped());
    return {};
  }

  static Packets read(std::string_view value, bool is_trusted) {
    Packets packets;
    try_or_report("Did not show what a script of another shard sent after a warp",
                  [&] { packets = Echo::decode(Reader(value), kinds(is_trusted)); });
    return packets;
  }

  /// Call when the player's first map has loaded. An unfinished warp may have begun again.
  void show(const map_session_data& sd, const Packets& packets) {
    if (Departures::owes_map_change(sd)) return hold(sd, packets);
    send_packets(sd.fd, packets);
  }

 private:
  /// None of these frees a player or shows a unit of the old map.
  static constexpr const char* commands[] = {
      "mes",      "next",       "clear",   "close",          "close2",      "close3",      "end",        "menu",
      "select",   "prompt",     "input",   "cutin",          "viewpoint",   "navigateto",  "dispbottom", "message",
      "announce", "showscript", "emotion", "specialeffect2", "skilleffect", "soundeffect", "playBGM"};
  /// Several pages of text. With its framing, it stays below the limit of `Echo`.
  static constexpr std::size_t most_bytes = 16000;

  struct Held {
    Packets packets;
    std::size_t bytes;
  };

  /// A volunteer must not open a dialogue on the map of another host.
  static unsigned kinds(bool is_trusted) { return is_trusted ? Echo::text | Echo::display : Echo::text; }

  /// A command may address another player than the script's.
  int32 run(ScriptCommand original, script_state* st) {
    const std::vector<const map_session_data*> players = Departures::owed_map_change();
    if (players.empty()) return original(st);
    std::deque<PacketTap> taps;
    for (const map_session_data* sd : players) taps.emplace_back(sd->fd);
    const int32 result = original(st);
    for (const map_session_data* sd : players) {
      const Packets packets = taps.front().take();
      taps.pop_front();
      hold(*sd, packets);
    }
    return result;
  }

  /// What may not cross is sent at once.
  void hold(const map_session_data& sd, const Packets& packets) {
    for (const std::string& packet : packets) {
      if (!Echo::permits(packet, kinds(context.relay.trust_class() == 0))) {
        send_packets(sd.fd, {packet});
        continue;
      }
      Held& held = held_[sd.status.char_id];
      held.packets.push_back(packet);
      held.bytes += packet.size();
      if (held.bytes > most_bytes) show_early(sd, std::exchange(held, {}));
    }
  }

  static void show_early(const map_session_data& sd, const Held& held) {
    report(std::string("A script's output for ") + sd.status.name + " is too long to follow a warp to another shard");
    send_packets(sd.fd, held.packets);
  }

  /// By character.
  std::map<std::uint32_t, Held> held_;
};

}  // namespace mesh
