// Saves a character as soon as something valuable changes. It replaces rAthena's autosave.
#pragma once

#include <cstring>

#include "../../pure/base/fingerprint.hpp"
#include "../../pure/base/roster.hpp"
#include "../../pure/base/turn.hpp"
#include "../../pure/players/item_news.hpp"
#include "../access/wrap.hpp"

namespace mesh {

class CharacterSaves : public Module {
 public:
  void baseline() override {
    // The autosave timer starts its own successor, so skipping one run ends it.
    wrap_timer("pc_autosave", [](TimerFunc, int32, t_tick, int32, intptr_t) { return 0; });
  }

  void before_frame(Frame& frame) override {
    // Later modules replace the socket's functions while this frame is handled.
    const map_session_data* entering = frame.command() == command::entry_accepted ? find_player(frame.u32(4)) : nullptr;
    if (entering != nullptr) watch_client(entering->fd);
    keeps_items_ = frame.command() == command::items && keep_newer_items(frame);
    if (!is_receipt(frame)) return;
    if (const map_session_data* sd = map_id2sd(account_of_receipt(frame))) {
      unsaved_ = {sd->storage.dirty, sd->premiumStorage.dirty, sd->save_quest};
    }
  }

  void after_frame(const Frame& frame) override {
    if (frame.command() == command::items) {
      if (!keeps_items_) note_items(frame, 10, false);
    } else if (frame.command() == command::attachment) {
      // The bridge mails an attachment again unless a save follows, so save even if the player drops it at once.
      const map_session_data* sd = map_charid2sd(frame.u32(4));
      if (Saved* saved = sd != nullptr ? saved_.find(sd->status.account_id) : nullptr) saved->summary = 0;
    } else if (is_receipt(frame)) {
      // A receipt makes rAthena mark everything as saved, even changes made since the save.
      if (map_session_data* sd = map_id2sd(account_of_receipt(frame))) {
        std::tie(sd->storage.dirty, sd->premiumStorage.dirty, sd->save_quest) = unsaved_;
      }
    }
  }

  /// Notes what is saved, whether this module or rAthena began the save.
  void sent_frame(Frame& frame) override {
    if (const map_session_data* sd = entering_player(frame)) saved_.put(frame.u32(2), {summary(*sd), details(*sd)});
    switch (frame.command()) {
      case command::return_to_selection:
        if (Saved* saved = saved_.find(frame.u32(2)); saved != nullptr && saved->selection_end == 0) {
          saved->selection_end = gettick() + longest_selection;
        }
        return;
      case command::save_character: return would_be_refused(frame) ? frame.truncate(0) : note_character(frame.u32(4));
      case command::save_items: return note_items(frame, 13, true);
      case command::save_guild_storage:
        return note_guild_storage(frame.u32(4 + container_frame_shift), frame.u32(8 + container_frame_shift));
      case command::save_quests:
        if (map_session_data* sd = map_charid2sd(frame.u32(4))) sd->save_quest = false;
        return;
      case command::save_bonus_scripts:
        if (omits_bonus_scripts_ || is_loading(frame.u32(4))) frame.truncate(0);
        return;
    }
  }

  void checkpoint() override {
    each_character([&](map_session_data& sd, Saved& saved) {
      const bool has_changed = summary(sd) != saved.summary || has_unsaved_flag(sd, saved);
      const int parts = take_item_news(sd) || has_changed ? changed_containers(sd, saved) : 0;
      if (parts == 0 && !has_changed) return;
      saved.turn.postpone(scans_);
      save(sd, saved, parts);
    });
  }

  /// A character has a turn after five seconds without a save, for places, HP and changes that `checkpoint` cannot see.
  void scan(const Budget&) override {
    ++scans_;
    for (auto& [account, saved] : saved_) {
      const bool is_due = saved.turn.take(scans_, account), checks_time = (scans_ + account) % turns == 0;
      map_session_data* sd = is_due || checks_time ? map_id2sd(account) : nullptr;
      if (sd == nullptr || !sd->state.pc_loaded) continue;
      if (checks_time) check_vip_time(*sd);
      if (is_due) save_if_different(*sd, saved);
    }
  }

  void seal() override {
    each_character([&](map_session_data& sd, Saved& saved) { save_if_different(sd, saved); });
  }

  /// Containers have 48 kB each, so only those that changed since the entry are sent again.
  void reconnected() override {
    each_character([&](map_session_data& sd, Saved& saved) {
      sd.storage.dirty |= saved.has_saved_storage;
      sd.save_quest |= sd.num_quests > 0;
      sd.achievement_data.save |= sd.achievement_data.count > 0;
      save(sd, saved, changed_containers(sd, saved) | saved.saved_containers);
    });
  }

 private:
  struct Client {
    SendFunc send;
    bool has_item_news;
    /// False while the write buffer may begin with the rest of a packet.
    bool starts_with_packet;
  };

  static constexpr std::uint32_t turns = 50;
  /// A client that returns to character selection disconnects within this time.
  static constexpr t_tick longest_selection = 5000;

  /// Fingerprints of what the char-server has.
  struct Saved {
    std::uint64_t summary = 0;
    std::uint64_t details = 0;
    std::uint64_t inventory = 0;
    std::uint64_t cart = 0;
    std::uint64_t guild_storage = 0;
    t_tick selection_end = 0;
    Turn<turns> turn = {};
    int saved_containers = 0;
    bool has_cart = false;
    bool has_saved_storage = false;
    bool has_bonus_scripts = false;
  };

  template <typename Visit>
  void each_character(Visit visit) {
    std::vector<std::uint32_t> gone;
    for (auto& [account, saved] : saved_) {
      if (map_session_data* sd = map_id2sd(account)) {
        if (sd->state.active && sd->state.pc_loaded) visit(*sd, saved);
      } else if (chrif_search(account) == nullptr) {
        gone.push_back(account);
      }
    }
    for (const std::uint32_t account : gone) saved_.erase(account);
  }

  /// What is valuable and lies in a few cache lines, and the totals that follow the containers.
  static std::uint64_t summary(const map_session_data& sd) {
    static_assert(offsetof(mmo_charstatus, char_id) < offsetof(mmo_charstatus, zeny) &&
                      offsetof(mmo_charstatus, zeny) < offsetof(mmo_charstatus, hp) &&
                      offsetof(mmo_charstatus, party_id) < offsetof(mmo_charstatus, weapon) &&
                      offsetof(mmo_charstatus, base_level) < offsetof(mmo_charstatus, mapip),
                  "athena-mesh needs the members of struct mmo_charstatus in rAthena's order");
    const mmo_charstatus& status = sd.status;
    Fingerprint print;
    print.add_span(&status.char_id, &status.hp).add_span(&status.party_id, &status.weapon);
    print.add_span(&status.base_level, &status.mapip).add_bytes(&status.save_point, sizeof status.save_point);
    print.add(sd.mapindex).add(sd.weight).add(sd.cart_weight).add(sd.cart_num).add(sd.bonus_script.count);
    if (sd.state.vending) print.add_bytes(sd.vending, sd.vend_num * sizeof sd.vending[0]);
    if (sd.state.buyingstore) print.add_bytes(&sd.buyingstore, sizeof sd.buyingstore);
    if (sd.pd != nullptr) print.add(sd.pd->pet.intimate).add(sd.pd->pet.equip).add(sd.pd->pet.class_);
    if (sd.hd != nullptr) {
      const s_homunculus& data = sd.hd->homunculus;
      print.add(data.exp).add(data.level).add(data.intimacy).add(data.skillpts).add(data.class_).add(data.vaporize);
    }
    return print.value();
  }

  /// Everything else that a save contains.
  static std::uint64_t details(const map_session_data& sd) {
    Fingerprint print;
    print.add_bytes(&sd.status, sizeof sd.status).add(block(sd).x).add(block(sd).y).add(sd.sc.option);
    print.add(sd.battle_status.hp).add(sd.battle_status.sp).add(sd.battle_status.ap);
    if (sd.pd != nullptr) print.add_bytes(&sd.pd->pet, sizeof sd.pd->pet);
    if (sd.hd != nullptr) print.add_bytes(&sd.hd->homunculus, sizeof sd.hd->homunculus).add(sd.hd->battle_status.hp);
    return print.value();
  }

  static std::uint64_t contents(const item* items, int count) {
    Fingerprint print;
    for (int slot = 0; slot < count; ++slot) {
      if (items[slot].nameid != 0) print.add(slot).add_bytes(&items[slot], sizeof(item));
    }
    return print.value();
  }

  /// Comparing all items in every checkpoint would cost more than everything else together. rAthena tells the client
  /// of each change, so items are compared only after such a packet, or when the summary differs.
  void watch_client(int32 fd) {
    if (fd <= 0 || !session_isValid(fd) || session[fd]->func_send == send_) return;
    clients_[fd] = {std::exchange(session[fd]->func_send, send_), true, false};
  }

  int32 send_to_client(int32 fd) {
    Client& client = clients_[fd];
    const socket_data& socket = *session[fd];
    const std::size_t units = client.starts_with_packet ? leading_unit_packets(socket.wdata, socket.wdata_size) : 0;
    if (!client.has_item_news) client.has_item_news = has_item_news(socket.wdata + units, socket.wdata_size - units);
    const int32 result = client.send(fd);
    client.starts_with_packet = socket.wdata_size == 0;
    return result;
  }

  /// Without a client there are no packets. The stock of an `@autotrade` shop is part of the summary.
  bool take_item_news(const map_session_data& sd) {
    if (sd.fd <= 0) return !sd.state.autotrade;
    return std::exchange(clients_[sd.fd].has_item_news, false);
  }

  static int changed_containers(const map_session_data& sd, const Saved& saved) {
    const std::uint64_t cart = contents(sd.cart.u.items_cart, sd.cart_num > 0 || saved.cart != empty() ? MAX_CART : 0);
    return (contents(sd.inventory.u.items_inventory, MAX_INVENTORY) != saved.inventory ? CSAVE_INVENTORY : 0) |
           (cart != saved.cart ? CSAVE_CART : 0);
  }

  static std::uint64_t empty() { return Fingerprint().value(); }

  static bool has_unsaved_flag(const map_session_data& sd, const Saved& saved) {
    if (sd.vars_dirty || sd.storage.dirty || sd.premiumStorage.dirty || sd.save_quest) return true;
    if (sd.achievement_data.save && sd.achievement_data.count > 0) return true;
    // A guild storage stays marked for as long as it is open.
    const s_storage* shared = sd.state.storage_flag == 2 ? guild2storage2(sd.status.guild_id) : nullptr;
    return shared != nullptr && shared->dirty &&
           contents(shared->u.items_guild, MAX_GUILD_STORAGE) != saved.guild_storage;
  }

  void save_if_different(map_session_data& sd, Saved& saved) {
    const int parts = changed_containers(sd, saved);
    // Saves hold the time that these have left.
    const bool is_counting_down = sd.bonus_script.count > 0 || sd.md != nullptr || sd.ed != nullptr;
    if (parts != 0 || is_counting_down || details(sd) != saved.details) save(sd, saved, parts);
  }

  void save(map_session_data& sd, const Saved& saved, int parts) {
    omits_bonus_scripts_ = sd.bonus_script.count == 0 && !saved.has_bonus_scripts;
    chrif_save(&sd, parts);
    omits_bonus_scripts_ = false;
  }

  /// A player who leaves in this state may not have got the saved bonus scripts yet.
  static bool is_loading(std::uint32_t character) {
    const map_session_data* sd = map_charid2sd(static_cast<int32>(character));
    return sd != nullptr && !sd->state.pc_loaded && sd->bonus_script.count == 0;
  }

  /// On the way to character selection, the char-server takes only a final save of a character whose id is a multiple
  /// of 256. For any other save of that character, it sets the player online again and then refuses the client.
  bool would_be_refused(const Frame& save) {
    const Saved* saved = saved_.find(save.u32(4));
    const bool is_final = save.u8(12) != 0;
    return saved != nullptr && gettick() < saved->selection_end && !is_final && save.u32(8) % 256 == 0;
  }

  void note_character(std::uint32_t account) {
    const map_session_data* sd = map_id2sd(account);
    Saved* saved = saved_.find(account);
    if (sd == nullptr || saved == nullptr) return;
    saved->summary = summary(*sd);
    saved->details = details(*sd);
    saved->has_bonus_scripts = sd->bonus_script.count > 0;
  }

  void note_items(const Frame& frame, std::size_t stock_start, bool is_save) {
    const std::size_t start = stock_start + container_frame_shift;
    if (frame.size() != start + sizeof(s_storage)) {
      return report("Items are saved more often than needed: frame 308b or 388a does not have the expected size");
    }
    const std::uint32_t account = frame.u32(5 + container_frame_shift);
    map_session_data* sd = map_id2sd(account);
    Saved* found = saved_.find(account);
    if (sd == nullptr || found == nullptr) return;
    Saved& saved = *found;
    const auto* items = reinterpret_cast<const item*>(frame.data() + start + offsetof(s_storage, u));
    const int table = frame.u8(4 + container_frame_shift);
    if (table == TABLE_INVENTORY) {
      saved.inventory = contents(items, MAX_INVENTORY);
      if (is_save) saved.saved_containers |= CSAVE_INVENTORY;
    } else if (table == TABLE_CART) {
      saved.cart = contents(items, MAX_CART);
      saved.has_cart |= !is_save;
      if (is_save) saved.saved_containers |= CSAVE_CART;
    } else if (table == TABLE_STORAGE && is_save) {
      const bool is_premium = frame.u8(start + offsetof(s_storage, stor_id)) != 0;
      (is_premium ? sd->premiumStorage : sd->storage).dirty = false;
      saved.has_saved_storage |= !is_premium;
    }
  }

  /// A load that arrives after its items have been sold or taken out would bring them back. An outdated load therefore
  /// gets the present content. Returns whether this frame was one.
  bool keep_newer_items(Frame& frame) {
    const std::size_t start = 10 + container_frame_shift;
    if (frame.size() != start + sizeof(s_storage)) return false;
    const map_session_data* sd = map_id2sd(frame.u32(5 + container_frame_shift));
    const s_storage* newer = sd != nullptr ? newer_than(frame, start, *sd) : nullptr;
    if (newer != nullptr) std::memcpy(frame.data() + start, newer, sizeof(s_storage));
    return newer != nullptr;
  }

  const s_storage* newer_than(Frame& load, std::size_t start, const map_session_data& sd) {
    const int table = load.u8(4 + container_frame_shift);
    if (table == TABLE_STORAGE) {
      // rAthena does not ask for the premium storage that it has, so the player has asked twice before the first answer.
      const std::uint8_t number = load.u8(start + offsetof(s_storage, stor_id));
      return number != 0 && number == sd.premiumStorage.stor_id ? &sd.premiumStorage : nullptr;
    }
    // While a player prepares a shop, rAthena answers each receipt of a cart save by loading the cart again.
    const Saved* saved = saved_.find(sd.status.account_id);
    if (table != TABLE_CART || saved == nullptr || !saved->has_cart) return nullptr;
    const auto* loaded = reinterpret_cast<const item*>(load.data() + start + offsetof(s_storage, u));
    return sd.state.prevend && goods(loaded) == goods(sd.cart.u.items_cart) ? nullptr : &sd.cart;
  }

  /// Unlike `contents`, it ignores slots and row ids, which a load changes.
  static std::uint64_t goods(const item* cart) {
    std::uint64_t sum = 0;
    for (int slot = 0; slot < MAX_CART; ++slot) {
      const item& held = cart[slot];
      if (held.nameid != 0) sum += Fingerprint().add(held.nameid).add(held.amount).add(held.unique_id).value();
    }
    return sum;
  }

  void note_guild_storage(std::uint32_t account, int32 guild) {
    const s_storage* shared = guild2storage2(guild);
    Saved* saved = saved_.find(account);
    if (shared == nullptr || saved == nullptr) return;
    saved->guild_storage = contents(shared->u.items_guild, MAX_GUILD_STORAGE);
  }

  static bool is_receipt(const Frame& frame) {
    return frame.command() == command::items_saved || frame.command() == command::quests_saved;
  }

  static std::uint32_t account_of_receipt(const Frame& frame) {
    if (frame.command() == command::items_saved) return frame.u32(2);
    const map_session_data* sd = map_charid2sd(frame.u32(2));
    return sd != nullptr ? sd->status.account_id : 0;
  }

  const SendFunc send_ = Hook<SendFunc>::bind([this](int32 fd) { return send_to_client(fd); });
  /// By socket.
  std::array<Client, MAXCONN> clients_{};

  Roster<Saved> saved_;
  std::tuple<bool, bool, bool> unsaved_;
  std::uint64_t scans_ = 0;
  bool omits_bonus_scripts_ = false;
  bool keeps_items_ = false;
};

}  // namespace mesh
