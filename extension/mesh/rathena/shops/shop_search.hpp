// Adds the shops of other shards to the results of a shop search.
#pragma once

#include <map/searchstore.hpp>

#include "../travel/proxy_player.hpp"

namespace mesh {

class ShopSearch : public Module {
 public:
  void install() override { context.relay.serve(Topic::shop_search, &search); }

  /// rAthena's handlers are private, and older clients moved these packets.
  void baseline() override {
#if PACKETVER > 20180307
    wrap_client_packet(packet_db[0x835].func, &query);
    wrap_client_packet(packet_db[0x83c].func, &choose);
#endif
  }

 private:
  using Item = PACKET_CZ_SEARCH_STORE_INFO_item;
  using Result = s_search_store_info_item;

  static constexpr std::size_t most_bytes = 50000;
  /// The client's numbers for the kinds of search, the effect of a click, and a failure.
  static constexpr int for_vending = 0;
  static constexpr int for_buying_stores = 1;
  static constexpr int shows_place = 0;
  static constexpr Code too_many_results{1};

  template <typename Search>
  static bool is_for_one_map([[maybe_unused]] const Search& search) {
    if constexpr (has_map_id<Search>) return search.mapid != 0;
    return false;
  }

  /// rAthena checks the query and searches this shard. Its answer waits for the other shards.
  static void query(PacketHandler original, int32 fd, map_session_data* sd) {
    if (context.directory.size() == 0 || is_for_one_map(sd->searchstore)) return original(fd, sd);
    const auto uses = sd->searchstore.uses;
    const Packets local_answer = capture_packets(fd, [&] { original(fd, sd); });
    const auto finish = [character = sd->status.char_id, uses, local_answer](const Answers& answers) {
      map_session_data* sd = map_charid2sd(character);
      if (sd != nullptr && sd->searchstore.open && sd->searchstore.uses + 1 == uses) show(*sd, local_answer, answers);
    };
    if (sd->searchstore.uses == uses || !context.relay.ask(Topic::shop_search, Destination::all(),
                                                           encode(received_packet(fd)), sd->status.char_id, finish)) {
      send_packets(fd, local_answer);
    }
  }

  static std::string encode(std::string_view packet) {
    const auto prices = std::minmax({packet_field(packet, 5, 4), packet_field(packet, 9, 4)});
    const std::size_t items = packet_field(packet, 13, 1);
    Writer body;
    body.number(1, packet_field(packet, 4, 1)).number(2, prices.first).number(3, prices.second);
    for (std::size_t index = 0; index < items + packet_field(packet, 14, 1); ++index) {
      body.message(index < items ? 4 : 5,
                   Writer().number(1, packet_field(packet, 15 + index * sizeof(Item), sizeof(Item))));
    }
    return body.bytes();
  }

  static std::vector<Item> items_in(const Reader& body, std::uint32_t field) {
    std::vector<Item> items;
    for (const Reader& entry : body.messages(field, UINT8_MAX)) {
      items.push_back({entry.number<decltype(Item::itemId)>(1)});
    }
    return items;
  }

  static std::string search(const RelayMessage& message) {
    const Reader body(message.body);
    const bool is_vending = body.number(1, 0, for_buying_stores) == for_vending;
    const std::vector<Item> items = items_in(body, 4);
    const std::vector<Item> cards = items_in(body, 5);
    ProxyPlayer customer(actor_of(message));
    s_search_store_search wanted{};
    wanted.search_sd = customer.get();
    wanted.itemlist = items.data();
    wanted.item_count = items.size();
    wanted.cardlist = cards.data();
    wanted.card_count = cards.size();
    wanted.min_price = body.number<uint32>(2);
    wanted.max_price = body.number<uint32>(3);
    bool is_complete = true;
    each_local_player([&](map_session_data& owner) {
      if (is_complete) {
        is_complete = is_vending ? vending_searchall(&owner, &wanted) : buyingstore_searchall(&owner, &wanted);
      }
    });
    Writer reply;
    for (const auto& found : customer->searchstore.items) {
      if (reply.size() < most_bytes) reply.message(1, encode(*found));
    }
    return reply.flag(2, !is_complete || reply.size() >= most_bytes).bytes();
  }

  static Writer encode(const Result& found) {
    Writer value;
    value.number(1, static_cast<uint32>(found.store_id)).number(2, found.account_id).text(3, found.store_name);
    value.number(4, found.nameid).number(5, found.amount).number(6, found.price).number(7, found.refine);
    value.number(8, found.enchantgrade);
    for (std::uint32_t slot = 0; slot < MAX_SLOTS; ++slot) value.number(9 + slot, found.card[slot]);
    return value;
  }

  static std::shared_ptr<Result> decode(const Reader& value) {
    auto found = std::make_shared<Result>();
    found->store_id = static_cast<int32>(value.number<uint32>(1));
    found->account_id = value.number<uint32>(2);
    safestrncpy(found->store_name, value.text(3, MESSAGE_SIZE - 1).c_str(), MESSAGE_SIZE);
    found->nameid = value.number<t_itemid>(4);
    require(item_db.exists(found->nameid), "an item is not in the item database");
    found->amount = value.number<uint16>(5);
    found->price = value.number<uint32>(6);
    found->refine = value.number<uint8>(7, 0, MAX_REFINE);
    found->enchantgrade = value.number<uint8>(8, 0, MAX_ENCHANTGRADE);
    for (std::uint32_t slot = 0; slot < MAX_SLOTS; ++slot) found->card[slot] = value.number<t_itemid>(9 + slot);
    return found;
  }

  static void show(map_session_data& sd, const Packets& local_answer, const Answers& answers) {
    auto& results = sd.searchstore.items;
    const std::size_t local_count = results.size();
    const auto most = static_cast<std::size_t>(battle_config.searchstore_maxresults);
    bool has_too_many = false;
    for (const RelayMessage& reply : answers.replies) {
      try_or_report("Dropped another shard's shop search results", [&] {
        const Reader body(reply.body);
        has_too_many |= body.flag(2);
        for (const Reader& entry : body.messages(1, most_bytes)) {
          has_too_many |= results.size() >= most;
          if (results.size() < most) results.push_back(decode(entry));
        }
      });
    }
    if (results.size() == local_count) return send_packets(sd.fd, local_answer);
    if (has_too_many) clif_search_store_info_failed(either(sd), too_many_results);
    sd.searchstore.pages = 0;
    clif_search_store_info_ack(either(sd));
    sd.searchstore.pages = 1;
  }

  static void choose(PacketHandler original, int32 fd, map_session_data* sd) {
    const RemotePlayer* owner = context.directory.find_account(packet_field(received_packet(fd), 2, 4));
    const auto& results = sd->searchstore.items;
    const auto is_owned = [&](const auto& found) { return found->account_id == owner->account; };
    if (owner == nullptr || !sd->searchstore.open || std::none_of(results.begin(), results.end(), is_owned)) {
      return original(fd, sd);
    }
    // The answer for a shop on another map.
    if (sd->searchstore.effect == shows_place) return clif_search_store_info_click_ack(either(*sd), -1, -1);
    context.relay.miss("searchstores", "", mapindex_id2name(sd->mapindex), owner->map);
    original(fd, sd);
  }
};

}  // namespace mesh
