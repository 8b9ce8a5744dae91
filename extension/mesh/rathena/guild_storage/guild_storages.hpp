// Borrows a guild's storage from the bridge for as long as it is used. docs/design/bridge.md has the design.
#pragma once

#include "../../pure/players/storage_loans.hpp"
#include "../access/private_state.hpp"
#include "../travel/proxy_player.hpp"

namespace mesh {

/// rAthena has a guild's items only during a loan. Without one, it asks for the storage as it does after its start.
class GuildStorages : public Module {
 public:
  using Verb = StorageLoans::Verb;
  using Outcome = StorageLoans::Outcome;

  /// A loan takes milliseconds unless the storage is at a map-server that cannot be asked to return it.
  static constexpr t_tick patience = 5000;
  /// What `@guildstorage` says when another member has the storage open.
  static constexpr int32 already_open_message = 251;

  /// The guild's storage during a loan, otherwise null.
  s_storage* held(int32 guild) const { return loans_.holds(guild) ? guild2storage2(guild) : nullptr; }

  bool must_borrow(const map_session_data& sd) const {
    return sd.status.guild_id > 0 && !loans_.holds(sd.status.guild_id);
  }

  /// Calls `done` later, from the main loop. The loan lasts until the next checkpoint, or while a member has it open.
  void borrow(int32 guild, Verb verb, std::uint32_t character, std::function<void(Outcome)> done) {
    loans_.want(guild, {verb, character, gettick_nocache() + patience, std::move(done)});
  }

  /// Whether rAthena's own checks let the player open the storage, which must not be on loan.
  bool may_open(map_session_data& sd) {
    if (!pc_can_give_items(&sd)) return false;
    auto stand_in = guild_storage_db.extract(sd.status.guild_id);
    is_probing_ = true;
    const bool asks = storage_guild_storageopen(&sd) == GSTORAGE_OPEN;
    is_probing_ = false;
    guild_storage_db.insert(std::move(stand_in));
    return asks;
  }

  /// Replaces rAthena's copy with an empty one.
  static s_storage& blank(int32 guild) {
    s_storage& storage = guild_storage_db[guild];
    memset(&storage, 0, sizeof storage);
    storage.id = guild;
    storage.type = TABLE_GUILD_STORAGE;
    return storage;
  }

  /// A script leaves a member's window open but without effect, and rAthena needs some copy to close that window.
  static void forget(int32 guild) {
    if (viewers(guild).empty()) {
      guild_storage_db.erase(guild);
    } else {
      blank(guild);
    }
  }

  static void close_windows(int32 guild) {
    for (map_session_data* sd : viewers(guild)) storage_guild_storageclose(sd);
  }

  void install() override {
    context.relay.on(Topic::guild_storage, [this](const RelayMessage& from) {
      const std::optional<StorageMessage> message = StorageMessage::decode(from.body);
      require(message.has_value(), "it names no guild storage");
      obey(message->guild, message->verb);
    });
  }

  void after_timers() override {
    loans_.advance(gettick_nocache(), [this](int32 guild, const StorageLoans::Wish& wish) { ask(guild, wish); });
  }

  void before_frame(Frame& frame) override {
    if (frame.command() == command::guild_storage_saved) {
      end_loan(static_cast<int32>(frame.u32(6)));
      frame.truncate(0);
    } else if (frame.command() == command::guild_storage && frame.size() > sizeof(s_storage)) {
      const int32 guild = guild_in(frame);
      const std::uint8_t* contents = frame.data() + frame.size() - sizeof(s_storage);
      frame.truncate(0);
      loans_.grant(guild, [&] {
        memcpy(&guild_storage_db[guild], contents, sizeof(s_storage));
        join_returned_items(guild_storage_db[guild]);
      });
    }
  }

  void sent_frame(Frame& frame) override {
    if (is_sending_) return;
    if (frame.command() == command::ask_guild_storage) {
      // The tree's own code wants it, or the guild's capacity has changed during a loan.
      if (!is_probing_) open_later(frame.u32(2));
      frame.truncate(0);
    } else if (frame.command() == command::save_guild_storage) {
      s_storage* storage = held(guild_in(frame));
      if (storage == nullptr) return frame.truncate(0);
      storage->dirty = false;
      changed_.insert(storage->id);
    }
  }

  /// Follows the characters' saves, so that a storage never leaves before the items that were taken from it are saved.
  void checkpoint() override {
    for (const int32 guild : loans_.held()) {
      s_storage* storage = guild2storage2(guild);
      if (storage != nullptr && storage->dirty) intif_send_guild_storage(nobody, storage);
      if (storage != nullptr && is_open(*storage)) continue;
      if (changed_.erase(guild) > 0 && storage != nullptr) unconfirmed_[guild] = *storage;
      forget(guild);
      loans_.give_back(guild);
      request(nobody, guild);
    }
  }

  void reconnected() override {
    loans_.link_was_lost();
    for (const int32 guild : loans_.held()) {
      if (s_storage* storage = guild2storage2(guild)) storage->dirty = true;
    }
    is_sending_ = true;
    for (auto& entry : unconfirmed_) intif_send_guild_storage(nobody, &entry.second);
    is_sending_ = false;
    for (const int32 guild : loans_.returned()) request(nobody, guild);
  }

 private:
  /// A request for this account returns the storage.
  static constexpr uint32 nobody = 0;

  /// The storage ends the frame, whose header differs between distributions.
  static int32 guild_in(const Frame& frame) {
    return static_cast<int32>(frame.u32(frame.size() - sizeof(s_storage) + offsetof(s_storage, id)));
  }

  static bool views(const map_session_data& sd, int32 guild) {
    return sd.state.storage_flag == 2 && sd.status.guild_id == guild;
  }

  static std::vector<map_session_data*> viewers(int32 guild) {
    std::vector<map_session_data*> found;
    each_local_player([&](map_session_data& sd) {
      if (views(sd, guild)) found.push_back(&sd);
    });
    return found;
  }

  /// rAthena's flag stays set when the member teleports to another shard.
  bool is_open(const s_storage& storage) {
    if (!storage.status) return false;
    const map_session_data* known = map_id2sd(last_viewers_[storage.id]);
    if (known != nullptr && views(*known, storage.id)) return true;
    const std::vector<map_session_data*> found = viewers(storage.id);
    if (!found.empty()) last_viewers_[storage.id] = found.front()->status.account_id;
    return !found.empty();
  }

  /// The bridge has no item database, so it cannot tell whether two single guild-bound items form a stack.
  static void join_returned_items(s_storage& storage) {
    item* const items = storage.u.items_guild;
    for (int slot = std::min<int>(storage.amount, MAX_GUILD_STORAGE) - 1; slot > 0; --slot) {
      const auto data = items[slot].bound == BOUND_GUILD ? item_db.find(items[slot].nameid) : nullptr;
      if (data == nullptr || items[slot].amount != 1 || !itemdb_isstackable(items[slot].nameid)) continue;
      const int most = data->stack.guild_storage ? data->stack.amount : MAX_AMOUNT;
      item* const stack = std::find_if(
          items, items + slot, [&](item& other) { return compare_item(&other, &items[slot]) && other.amount < most; });
      if (stack == items + slot) continue;
      stack->amount = stack->amount + 1;
      std::copy(items + slot + 1, items + MAX_GUILD_STORAGE, items + slot);
      items[MAX_GUILD_STORAGE - 1] = {};
      --storage.amount;
    }
  }

  void request(uint32 account, int32 guild) {
    const ScopedValue sending(is_sending_, true);
    intif_request_guild_storage(account, guild);
  }

  void ask(int32 guild, const StorageLoans::Wish& wish) {
    context.relay.send(Topic::guild_storage, Destination::server(0), StorageMessage{guild, wish.verb}.encoded(),
                       wish.character);
  }

  void open_later(uint32 account) {
    const map_session_data* asker = map_id2sd(account);
    if (asker == nullptr) return;
    const int32 guild = asker->status.guild_id;
    borrow(guild, Verb::open, asker->status.char_id, [guild, character = asker->status.char_id](Outcome outcome) {
      map_session_data* sd = map_charid2sd(character);
      if (sd == nullptr || sd->status.guild_id != guild) return;
      if (outcome != Outcome::held) return clif_displaymessage(sd->fd, msg_txt(sd, already_open_message));
      storage_guild_storageopen(sd);
    });
  }

  /// Does to a member who has the storage open what the other shard's action would do on a single server.
  void obey(int32 guild, Verb verb) {
    if (verb == Verb::in_use) return loans_.note_in_use(guild);
    if (verb == Verb::gone) return loans_.note_gone(guild);
    s_storage* storage = held(guild);
    if (storage == nullptr || !is_open(*storage)) return;
    if (verb == Verb::open) {
      context.relay.send(Topic::guild_storage, Destination::server(0), StorageMessage{guild, Verb::in_use}.encoded());
    } else if (verb == Verb::use) {
      storage->status = false;
    } else {
      close_windows(guild);
    }
  }

  void end_loan(int32 guild) {
    unconfirmed_.erase(guild);
    last_viewers_.erase(guild);
    if (!loans_.confirm(guild)) return;
    report("Closed the storage of guild " + std::to_string(guild) + ", which the node had given up with a lost link");
    changed_.erase(guild);
    close_windows(guild);
    forget(guild);
  }

  StorageLoans loans_;
  /// Held storages that have been saved.
  std::set<int32> changed_;
  /// Returned storages whose save the node may not have.
  std::map<int32, s_storage> unconfirmed_;
  /// Accounts by guild, which spare each checkpoint a search of all players.
  std::map<int32, int32> last_viewers_;
  bool is_probing_ = false;
  bool is_sending_ = false;
};

}  // namespace mesh
