// Brings a departing member's guild-bound items to the guild's storage, wherever that is.
#pragma once

#include "../access/item_codec.hpp"
#include "guild_storages.hpp"

namespace mesh {

/// rAthena moves the items at once. Without a loan they go into an empty copy, and from there into records until the
/// storage arrives. The bridge does this for members who are offline.
class BoundItems : public Module {
 public:
  explicit BoundItems(GuildStorages& storages) : storages_(storages) {}

  void restore(Phase phase, Restoration& restoration) override {
    if (phase != Phase::items) return;
    restoration.each(RecordType::bound_item, [&](const Key& key, const Reader& value) {
      const auto guild = value.number<int32>(field::guild, 1);
      const auto character = value.number<std::uint32_t>(field::character);
      const item returned = decode_item(value.message(field::item));
      parcels_[guild].character = character;
      parcels_[guild].items.emplace_back(key, returned);
    });
  }

  void before_frame(Frame& frame) override {
    if (frame.command() != command::guild_left) return;
    const auto guild = static_cast<int32>(frame.u32(2));
    s_storage* storage = storages_.held(guild);
    if (storage == nullptr && map_charid2sd(frame.u32(10)) != nullptr) {
      GuildStorages::blank(guild).max_amount = MAX_GUILD_STORAGE;
      is_collecting_ = true;
    } else if (storage != nullptr && context.directory.find_character(frame.u32(10)) != nullptr) {
      // rAthena would take the member for offline and close the storage, also if there is nothing to return.
      was_open_ = std::exchange(storage->status, false);
    }
  }

  void after_frame(const Frame& frame) override {
    const auto guild = static_cast<int32>(frame.u32(2));
    if (frame.command() == command::guild_broken && frame.u8(6) == 0) discard(guild);
    if (frame.command() != command::guild_left) return;
    if (s_storage* storage = storages_.held(guild)) {
      storage->status |= std::exchange(was_open_, false);
      storage->lock = false;
    }
    if (std::exchange(is_collecting_, false)) {
      for (const item& returned : guild_storage_db[guild].u.items_guild) keep(guild, frame.u32(10), returned);
      GuildStorages::forget(guild);
    }
    if (map_session_data* sd = map_charid2sd(frame.u32(10)); sd != nullptr && sd->state.pc_loaded) {
      chrif_save(sd, CSAVE_INVENTORY);
    }
  }

  void after_timers() override {
    for (auto& entry : parcels_) {
      const int32 guild = entry.first;
      Parcel& parcel = entry.second;
      if (parcel.is_waiting || gettick() < parcel.next_attempt) continue;
      if (storages_.held(guild) != nullptr) return deliver(guild, GuildStorages::Outcome::held);
      parcel.is_waiting = true;
      storages_.borrow(guild, GuildStorages::Verb::evict, actor(guild, parcel),
                       [this, guild](GuildStorages::Outcome outcome) { deliver(guild, outcome); });
    }
  }

 private:
  static constexpr t_tick pause_between_attempts = 5000;

  struct field {
    enum : std::uint32_t { guild = 1, character, item };
  };

  struct Parcel {
    std::uint32_t character = 0;
    std::vector<std::pair<Key, item>> items;
    bool is_waiting = false;
    t_tick next_attempt = 0;
  };

  /// The bridge lends to a volunteer for a member, or for one who has just left.
  static std::uint32_t actor(int32 guild, const Parcel& parcel) {
    std::uint32_t character = parcel.character;
    each_local_player([&](const map_session_data& sd) {
      if (sd.status.guild_id == guild) character = sd.status.char_id;
    });
    return character;
  }

  /// One record for each item, so that no size of inventory exceeds a record's.
  void keep(int32 guild, std::uint32_t character, const item& returned) {
    if (returned.nameid == 0) return;
    Key key{RecordType::bound_item, {}, {}};
    do {
      key.name = std::to_string(++last_number_);
    } while (context.records.contains(key));
    Writer value;
    value.number(field::guild, guild).number(field::character, character).message(field::item, encode_item(returned));
    context.records.put(key, value);
    parcels_[guild].character = character;
    parcels_[guild].items.emplace_back(key, returned);
  }

  /// As on a single server, what does not fit into the storage is lost.
  void deliver(int32 guild, GuildStorages::Outcome outcome) {
    const auto parcel = parcels_.find(guild);
    if (parcel == parcels_.end()) return;
    if (s_storage* storage = storages_.held(guild)) {
      GuildStorages::close_windows(guild);
      for (auto& entry : parcel->second.items) storage_guild_additem2(storage, &entry.second, entry.second.amount);
    } else if (outcome != GuildStorages::Outcome::gone) {
      parcel->second.is_waiting = false;
      parcel->second.next_attempt = gettick() + pause_between_attempts;
      return;
    }
    discard(guild);
  }

  void discard(int32 guild) {
    const auto parcel = parcels_.extract(guild);
    if (parcel.empty()) return;
    for (const auto& entry : parcel.mapped().items) context.records.erase(entry.first);
  }

  GuildStorages& storages_;
  /// By guild.
  std::map<int32, Parcel> parcels_;
  std::uint64_t last_number_ = 0;
  bool is_collecting_ = false;
  bool was_open_ = false;
};

}  // namespace mesh
