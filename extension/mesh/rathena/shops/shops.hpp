// Keeps a record for each open shop, and reopens the shops on the next map-server or after a change of doors.
#pragma once

#include <charconv>

#include "../../pure/players/player_key.hpp"
#include "../players/session_listeners.hpp"
#include "../scripts/script_values.hpp"
#include "shop.hpp"

namespace mesh {

class Shops : public Module {
 public:
  void install() override {
    SessionListeners::on_departure.push_back([this](map_session_data& sd) { keep_for_return(sd); });
  }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase == Phase::early && restoration.has_earlier_state() && !restoration.is_partial()) clear_tables();
    if (phase != Phase::players) return;
    restoration.each(RecordType::shop, [&](const Key& key, const Reader& value) {
      std::uint32_t character = 0;
      std::from_chars(key.name.data(), key.name.data() + key.name.size(), character);
      require(character != 0 && key == key_of(character), "the key is not a character's id");
      Shop shop(character, value);
      if (shop.is_autotrade()) {
        require(battle_config.feature_autotrade, "feature.autotrade is off");
        to_enter_.insert(character);
      }
      closed_.emplace(character, std::move(shop));
    });
    claim_deadline_ = gettick() + longest_absence;
  }

  void after_frame(const Frame& frame) override {
    if (frame.command() == command::entry_accepted) {
      if (to_enter_.erase(frame.u32(25 + entry_frame_shift)) > 0) claim_deadline_ = gettick() + longest_absence;
      const map_session_data* sd = find_player(frame.u32(4));
      if (sd == nullptr || sd->state.active) return;
      // A new login ends the account's shop, as on one map-server.
      const bool continues = sd->state.autotrade || frame.u8(24) != 0;
      end_shops(frame.u32(4), [&](const Shop& shop) { return !continues || !shop.belongs_to(*sd); });
    } else if (frame.command() == command::entry_refused) {
      // Only the entry of a shop has no login number. The account is in use, or has been since.
      if (frame.u32(10) != 0 || to_enter_.count(frame.u32(6)) == 0) return;
      report("Could not reopen the shop of character " + std::to_string(frame.u32(6)) + ": its entry was refused");
      end_shops(frame.u32(2), [](const Shop&) { return true; });
    } else if (frame.command() == command::items || frame.command() == command::statuses) {
      // rAthena has started a timer that looks for the shop in the tables, and would log the character out. Pandas
      // starts it with the statuses.
      map_session_data* sd = map_id2sd(frame.u32(frame.command() == command::items ? 5 + container_frame_shift : 4));
      if (sd == nullptr || sd->autotrade_tid == INVALID_TIMER || closed_.count(sd->status.char_id) == 0) return;
      delete_timer(std::exchange(sd->autotrade_tid, INVALID_TIMER), pc_autotrade_timer);
    }
  }

  void scan(const Budget& budget) override {
    request_entries();
    const bool has_expired = gettick() >= claim_deadline_;
    for (auto shop = closed_.begin(); shop != closed_.end();) {
      map_session_data* sd = map_charid2sd(shop->first);
      const bool is_ready = sd != nullptr && sd->state.pc_loaded && block(*sd).prev != nullptr;
      // A shop waits for the char-server however long that takes.
      if (!is_ready && (!has_expired || to_enter_.count(shop->first) > 0)) {
        ++shop;
        continue;
      }
      if (!is_ready || !shop->second.open(*sd, columns_))
        give_up(shop->first, sd, is_ready || shop->second.is_autotrade());
      to_enter_.erase(shop->first);
      shop = closed_.erase(shop);
      if (budget.spent()) return;
    }
  }

  void checkpoint() override {
    ++round_;
    record_all(vending_getdb());
    record_all(buyingstore_getdb());
    erase_where(open_, [&](auto& shop) {
      const bool has_closed = shop.second.round != round_;
      if (has_closed && closed_.count(shop.first) == 0) context.records.erase(key_of(shop.first));
      return has_closed;
    });
  }

 private:
  /// Each entry loads 140 kB, and players with a client should not wait behind hundreds of them.
  static constexpr int entries_per_scan = 8;

  struct Recorded {
    std::uint64_t fingerprint = 0;
    std::uint64_t round = 0;
  };

  static Key key_of(std::uint32_t character) { return {RecordType::shop, "", std::to_string(character)}; }

  /// The rows may be from another time or absent, and rAthena would open them when the char-server admits it.
  static void clear_tables() {
    for (const char* table : {vendings_table, buyingstores_table}) {
      if (Sql_Query(mmysql_handle, "DELETE FROM `%s`", table) == SQL_ERROR) Sql_ShowDebug(mmysql_handle);
    }
  }

  /// The record stays too, because the player may return to the next map-server.
  void keep_for_return(map_session_data& sd) {
    if (!Shop::is_open(sd)) return;
    try_or_report(std::string("Did not keep the shop of ") + sd.status.name, [&] {
      const Writer value = Shop::encode(sd, columns_);
      closed_.insert_or_assign(sd.status.char_id, Shop(sd.status.char_id, Reader(value.bytes())));
      context.records.put(key_of(sd.status.char_id), value);
      claim_deadline_ = gettick() + longest_absence;
    });
  }

  /// rAthena forgets a request that has had no answer for a minute, and it is then made again.
  void request_entries() {
    int count = 0;
    for (const std::uint32_t character : to_enter_) {
      const Shop& shop = closed_.at(character);
      const bool is_in_use = map_id2bl(shop.account()) != nullptr || chrif_search(shop.account()) != nullptr ||
                             map_charid2sd(character) != nullptr;
      if (is_in_use) continue;
      shop.request_entry();
      if (++count == entries_per_scan) return;
    }
  }

  /// Forgets the account's closed shops for which `has_ended(shop)`.
  template <typename HasEnded>
  void end_shops(std::uint32_t account, HasEnded has_ended) {
    erase_where(closed_, [&](auto& shop) {
      if (shop.second.account() != account || !has_ended(shop.second)) return false;
      context.records.erase(key_of(shop.first));
      to_enter_.erase(shop.first);
      return true;
    });
  }

  static void give_up(std::uint32_t character, map_session_data* sd, bool is_unexpected) {
    if (is_unexpected) report("Could not reopen the shop of character " + std::to_string(character));
    if (sd != nullptr && Shop::is_open(*sd)) return;
    context.records.erase(key_of(character));
    if (sd != nullptr && sd->state.autotrade) map_quit(sd);
  }

  void record_all(DBMap* owners) {
    each_entry(owners, [this](DBKey, DBData* data) {
      const map_session_data& sd = *static_cast<const map_session_data*>(db_data2ptr(data));
      if (!Shop::is_open(sd)) return;
      Recorded& recorded = open_[sd.status.char_id];
      recorded.round = round_;
      const std::uint64_t fingerprint = Shop::fingerprint(sd);
      if (std::exchange(recorded.fingerprint, fingerprint) != fingerprint) {
        context.records.put(key_of(sd.status.char_id), Shop::encode(sd, columns_));
      }
    });
  }

  /// Shops whose owner has not returned yet, by character.
  std::map<std::uint32_t, Shop> closed_;
  /// Those of `closed_` without a client.
  std::set<std::uint32_t>& to_enter_ = context.shops_to_enter;
  t_tick claim_deadline_ = 0;
  /// By character.
  std::unordered_map<std::uint32_t, Recorded> open_;
  std::uint64_t round_ = 0;
  ShopColumns columns_;
};

}  // namespace mesh
