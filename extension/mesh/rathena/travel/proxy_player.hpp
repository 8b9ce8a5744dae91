// Represents a player of another shard, so that rAthena's own checks and answers apply to that player.
#pragma once

#include "../access/client_packets.hpp"
#include "../access/session_numbers.hpp"
#include "remote_maps.hpp"

namespace mesh {

/// Calls `visit(player)` for each player of this map-server. `visit` may make the player leave.
template <typename Visit>
void each_local_player(Visit visit) {
  each_unit(BL_PC, [&](block_list& unit) { visit(object_at<map_session_data>(unit)); });
}

/// The player on another shard whom a name means, or null if it means a local player or nobody.
inline const RemotePlayer* find_remote_player(const std::string& name, bool allows_prefix = false) {
  if (name.empty() || context.directory.size() == 0) return nullptr;
  const RemotePlayer* whole = context.directory.find_name(name);
  if (!allows_prefix || !battle_config.partial_name_scan || (whole != nullptr && whole->name == name)) {
    return whole != nullptr && map_nick2sd(name.c_str(), false) == nullptr ? whole : nullptr;
  }
  const auto matches = context.directory.first_two_with_prefix(name);
  bool is_unique = matches.size() == 1;
  each_local_player(
      [&](const map_session_data& sd) { is_unique &= strncasecmp(sd.status.name, name.c_str(), name.size()) != 0; });
  return is_unique ? matches.front() : nullptr;
}

/// A command's operand may also be a character id.
inline const RemotePlayer* find_remote_operand(const std::string& operand, bool allows_prefix) {
  if (const RemotePlayer* named = find_remote_player(operand, allows_prefix)) return named;
  return map_nick2sd(operand.c_str(), allows_prefix) == nullptr
             ? context.directory.find_character(atoi(operand.c_str()))
             : nullptr;
}

inline const RemotePlayer* find_remote_character(std::int64_t id) {
  return map_charid2sd(id) == nullptr ? context.directory.find_character(id) : nullptr;
}

/// How a client's packet names a player.
struct Naming {
  enum Kind { name, account } kind;
  std::size_t offset;

  const RemotePlayer* remote_player(std::string_view packet) const {
    return kind == name ? find_remote_player(packet_text(packet, offset, NAME_LENGTH - 1))
                        : context.directory.find_account(packet_field(packet, offset, 4));
  }
};

/// The actor of a message: the identity that the bridge stated, and the rest from the directory.
inline RemotePlayer actor_of(const RelayMessage& message) {
  const RemotePlayer* known = context.directory.find_character(message.actor);
  RemotePlayer actor = known != nullptr ? *known : RemotePlayer{};
  actor.character = message.actor;
  actor.account = message.account;
  actor.name = message.actor_name.substr(0, RemotePlayer::longest_name);
  actor.group = message.group;
  actor.server = message.source;
  return actor;
}

/// The local player to whom a message with route `character` is addressed, or null.
inline map_session_data* addressee_of(const RelayMessage& message) {
  require(message.route == Route::character && message.actor != 0, "it is not from one player to another");
  return map_charid2sd(message.target_id());
}

/// A proxy is on no map and has no items, so it must never cross, be saved or be given to a script.
class ProxyPlayer {
 public:
  explicit ProxyPlayer(const RemotePlayer& player) : sd_(new(calloc(1, sizeof(map_session_data))) map_session_data()) {
    block(*sd_).type = BL_PC;
    block(*sd_).id = sd_->status.account_id = player.account;
    sd_->status.char_id = player.character;
    safestrncpy(sd_->status.name, player.name.c_str(), sizeof sd_->status.name);
    sd_->status.class_ = job_db.exists(player.job) ? player.job : std::uint16_t{JOB_NOVICE};
    sd_->status.base_level = player.base_level;
    sd_->status.job_level = player.job_level;
    sd_->status.party_id = player.party;
    sd_->status.guild_id = player.guild;
    std::fill(std::begin(sd_->equip_index), std::end(sd_->equip_index), -1);
    sd_->state.active = 1;
    sd_->state.dead_sit = player.is_dead ? 1 : 0;
    sd_->tid_queue_active = INVALID_TIMER;
    sd_->group_id = player_group_db.exists(player.group) ? player.group : 0;
    pc_group_pc_load(sd_);
    stand_at(player.map, player.x, player.y);
    if (map_data& place = *map_getmapdata(block(*sd_).m); place.cell == nullptr)
      place.setMapFlag(MF_GVG, player.is_on_gvg_map);
    connect();
  }

  ProxyPlayer(const ProxyPlayer&) = delete;
  ProxyPlayer& operator=(const ProxyPlayer&) = delete;

  ~ProxyPlayer() {
    if (is_listed_) map_deliddb(&block(*sd_));
    tap_.reset();
    if (fd_ > 0) {
      session[fd_] = nullptr;
      close(fd_);
    }
    sd_->~map_session_data();
    free(sd_);
  }

  map_session_data& operator*() const { return *sd_; }
  map_session_data* operator->() const { return sd_; }
  map_session_data* get() const { return sd_; }

  void stand_at(const std::string& name, int16 x, int16 y) {
    sd_->mapindex = name.empty() ? 0 : mapindex_name2idx(name.c_str(), nullptr);
    const map_data* local = find_map(name);
    block(*sd_).m = local != nullptr && local->instance_id == 0 ? local->m : RemoteMaps::placeholder(name);
    block(*sd_).x = x;
    block(*sd_).y = y;
  }

  /// Lets rAthena find the proxy by name and id. No timer or script may run until the proxy is gone.
  void list() {
    if (map_id2bl(block(*sd_).id) != nullptr || map_charid2sd(sd_->status.char_id) != nullptr) return;
    map_addiddb(&block(*sd_));
    is_listed_ = true;
  }

  /// Runs one of rAthena's handlers as if the player's client had sent `packet`.
  void receive(PacketHandler handler, std::string packet) {
    if (fd_ == 0) return;
    socket_.rdata = reinterpret_cast<uint8*>(packet.data());
    socket_.rdata_size = packet.size();
    handler(fd_, sd_);
    socket_.rdata = nullptr;
    socket_.rdata_size = 0;
  }

  /// What rAthena has sent to the player since the last call.
  Packets take_packets() { return tap_ ? tap_->take() : Packets{}; }

 private:
  void connect() {
    fd_ = reserve_session_number();
    if (fd_ == 0) return report("Could not answer a player on another shard: no file descriptor is free");
    socket_.func_recv = socket_.func_send = socket_.func_parse = [](int32) { return 0; };
    socket_.session_data = sd_;
    session[fd_] = &socket_;
    sd_->fd = fd_;
    tap_.emplace(fd_);
  }

  map_session_data* sd_;
  int32 fd_ = 0;
  socket_data socket_{};
  std::optional<PacketTap> tap_;
  bool is_listed_ = false;
};

/// Runs `action` while rAthena finds a proxy of the player, who may be null.
template <typename Action>
auto with_listed(const RemotePlayer* player, Action action) {
  std::optional<ProxyPlayer> proxy;
  if (player != nullptr) proxy.emplace(*player).list();
  return action();
}

}  // namespace mesh
