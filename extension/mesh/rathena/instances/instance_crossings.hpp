// Takes a player into an instance of another shard.
#pragma once

#include "../../pure/world/instance_list.hpp"
#include "../maps/far_instances.hpp"
#include "../travel/departures.hpp"
#include "instance_owner.hpp"

namespace mesh {

/// The bridge knows no instance maps, so the player crosses to the shard's gate with a ticket, and is sent on before
/// appearing there. Tickets are published, so that they also reach a map-server that starts meanwhile.
class InstanceCrossings : public Module {
 public:
  void install() override {
    context.relay.on(Topic::instance_tickets, [this](const RelayMessage& message) { receive(message); });
  }

  /// rAthena saves the player between choosing the destination and telling the char-server about it.
  void sent_frame(Frame& frame) override {
    const auth_node* node = frame.command() == command::save_character ? chrif_search(frame.u32(4)) : nullptr;
    if (node == nullptr || node->state != ST_MAPCHANGE || node->sd == nullptr) return;
    map_session_data& sd = *node->sd;
    for (const auto& [id, instance] : context.far_instances) {
      for (const auto& [source, copy] : instance.maps) {
        if (copy.index != sd.mapindex) continue;
        if (issued_.size() >= InstanceTicket::most) issued_.erase(issued_.begin());
        issued_[sd.status.char_id] = {unix_now(), instance.gate, id, source, block(sd).x, block(sd).y};
        sd.mapindex = mapindex_name2id(instance.gate.c_str());
        block(sd).x = block(sd).y = 0;
        return publish();
      }
    }
  }

  /// rAthena would return a new login to a mirror, which has no maps. It finds the save point instead.
  void before_frame(Frame& frame) override {
    if (frame.command() != command::entry_accepted || frame.size() != character_offset + sizeof(mmo_charstatus)) return;
    auto& character = *reinterpret_cast<mmo_charstatus*>(frame.data() + character_offset);
    const auto far = context.far_instances.find(character.last_point_instanceid);
    if (far == context.far_instances.end()) return;
    character.last_point_instanceid = INT32_MAX;
    const auto& place = character.last_point;
    if (frame.u8(24) != 0 || !battle_config.instance_allow_reconnect) return;
    arrivals_[character.char_id] = {{0,
                                     {},
                                     far->first,
                                     std::string(place.map, strnlen(place.map, sizeof place.map)),
                                     static_cast<int16>(place.x),
                                     static_cast<int16>(place.y)},
                                    Arrival::Kind::login,
                                    gettick() + longest_crossing};
  }

  void after_frame(const Frame& frame) override {
    map_session_data* sd = frame.command() == command::entry_accepted ? find_player(frame.u32(4)) : nullptr;
    if (sd == nullptr || sd->state.active || frame.u8(24) == 0) return;
    const auto held = received_.find(sd->status.char_id);
    if (held == received_.end() || held->second.is_used) return;
    const InstanceTicket& ticket = held->second.ticket;
    if (find_map(ticket.gate) != map_getmapdata(block(*sd).m) || !is_from_players_shard(held->second, *sd)) return;
    const map_data* destination = find_place(ticket.map + '#' + std::to_string(ticket.instance));
    const bool enters = destination != nullptr && is_admitted(held->second, *sd);
    if (enters) {
      const bool fits = ticket.x >= 0 && ticket.y >= 0 && ticket.x < destination->xs && ticket.y < destination->ys;
      pc_setpos(sd, destination->index, fits ? ticket.x : 0, fits ? ticket.y : 0, CLR_OUTSIGHT);
      // The client is loading the gate.
      sd->state.rewarp = 1;
    }
    arrivals_[sd->status.char_id] = {ticket, enters ? Arrival::Kind::entered : Arrival::Kind::refused,
                                     gettick() + longest_crossing};
  }

  void scan(const Budget&) override {
    const std::size_t count = issued_.size();
    erase_where(issued_, [](auto& ticket) {
      const RemotePlayer* player = context.directory.find_character(ticket.first);
      const bool is_on_way = player != nullptr && player->server == 0;
      return !is_on_way || unix_now() >= ticket.second.issued + longest_crossing;
    });
    if (issued_.size() != count) publish();
    erase_where(received_, [&](auto& held) { return gettick() >= held.second.deadline; });
  }

  /// Comes before a crossing that the login has asked for.
  void before_timers(std::int64_t) override {
    erase_where(arrivals_, [&](auto& arrival) {
      map_session_data* sd = map_charid2sd(arrival.first);
      const bool has_loaded = sd != nullptr && (block(*sd).prev != nullptr || Departures::is_pending(*sd));
      if (has_loaded) finish(*sd, arrival.second);
      return has_loaded || gettick() >= arrival.second.deadline;
    });
  }

 private:
  static constexpr std::size_t character_offset = 25 + entry_frame_shift;
  /// Doors give up after two minutes.
  static constexpr t_tick longest_crossing = 150000;

  struct Held {
    InstanceTicket ticket;
    std::uint32_t source;
    bool is_trusted;
    t_tick deadline;
    bool is_used = false;
  };

  /// A player who has not loaded a map yet.
  struct Arrival {
    enum class Kind { entered, refused, login };

    InstanceTicket ticket;
    Kind kind;
    t_tick deadline;
  };

  void publish() const {
    context.relay.publish(Topic::instance_tickets, "instance tickets", InstanceTicket::encode(issued_));
  }

  /// A withdrawal means nothing, because it also follows the failure of the sender.
  void receive(const RelayMessage& message) {
    for (const auto& [character, ticket] : InstanceTicket::decode(Reader(message.body))) {
      const auto held = received_.find(character);
      const RemotePlayer* player = context.directory.find_character(character);
      const bool is_known = held != received_.end() && held->second.ticket.issued == ticket.issued;
      // Between `hello` and `ready`, the players follow later.
      const bool is_foreign = message.trust_class != 0 && player != nullptr && player->server != message.source;
      if (is_known || is_foreign || find_map(ticket.gate) == nullptr) continue;
      require(received_.size() < Directory::capacity, "there are too many tickets");
      received_[character] = {ticket, message.source, message.trust_class == 0, gettick() + longest_crossing};
    }
  }

  static bool is_from_players_shard(const Held& held, const map_session_data& sd) {
    const RemotePlayer* player = context.directory.find_character(sd.status.char_id);
    return held.is_trusted || player == nullptr || player->server == held.source;
  }

  /// A volunteer must not bring its visitors into the instance of others.
  static bool is_admitted(const Held& held, map_session_data& sd) {
    const InstanceOwner owner = InstanceOwner::of(*find_instance(held.ticket.instance));
    if (held.is_trusted || owner.mode == IM_NONE || owner.includes(sd)) return true;
    if (pc_can_use_command(&sd, "jumpto", COMMAND_ATCOMMAND)) return true;
    context.relay.miss("warp", "", held.ticket.map, sd.status.name);
    return false;
  }

  void finish(map_session_data& sd, const Arrival& arrival) {
    const InstanceTicket& ticket = arrival.ticket;
    const auto held = received_.find(sd.status.char_id);
    if (held != received_.end() && held->second.ticket.issued == ticket.issued) held->second.is_used = true;
    if (arrival.kind == Arrival::Kind::refused) {
      // As when an instance ends.
      move_player(sd, sd.status.save_point.map, sd.status.save_point.x, sd.status.save_point.y);
    }
    const auto far = context.far_instances.find(ticket.instance);
    const s_instance_data* mirror = find_instance(ticket.instance);
    if (arrival.kind != Arrival::Kind::login || far == context.far_instances.end() || mirror == nullptr) return;
    const auto copy = far->second.maps.find(ticket.map);
    const bool may_return = mirror->mode == IM_NONE || InstanceOwner::of(*mirror).includes(sd);
    if (may_return && copy != far->second.maps.end() && copy->second.index != 0) {
      move_player(sd, copy->second.name, ticket.x, ticket.y);
    }
  }

  /// All by character.
  InstanceTicket::Tickets issued_;
  std::map<std::uint32_t, Held> received_;
  std::map<std::uint32_t, Arrival> arrivals_;
};

}  // namespace mesh
