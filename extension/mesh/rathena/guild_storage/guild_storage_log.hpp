// Shows a guild storage's log with the entries of all shards. Each map-server writes them to its own host's database.
#pragma once

#include "../access/item_codec.hpp"
#include "../runs/script_waits.hpp"
#include "../scripts/other_shards.hpp"
#include "../travel/proxy_player.hpp"

namespace mesh {

class GuildStorageLog : public Module {
 public:
  void install() override {
#if PACKETVER >= 20140205
    wrap_script_command("guildopenstorage_log", &show_all);
    context.relay.serve(Topic::guild_storage_log, &answer);
#endif
  }

 private:
  using Log = std::vector<guild_log_entry>;

  static constexpr std::size_t most_entries = MAX_GUILD_STORAGE_LOG_PACKET;

  static std::string answer(const RelayMessage& message) {
    ProxyPlayer member(actor_of(message));
    Log log;
    if (member->status.guild_id > 0) storage_guild_log_read_sub(member.get(), log, most_entries);
    Writer reply;
    for (const guild_log_entry& entry : log) {
      const Writer encoded = encode(entry);
      // The oldest entries are the ones to go. A list's element has up to four bytes in front.
      if (reply.size() + encoded.size() + 4 > RelayMessage::longest_body) break;
      reply.message(1, encoded);
    }
    return reply.bytes();
  }

  /// rAthena leaves the fields that the log lacks uninitialised.
  static Writer encode(guild_log_entry entry) {
    entry.item.amount = 1;
    entry.item.favorite = 0;
    Writer value;
    value.number(1, entry.id).text(2, entry.name).text(3, entry.time).integer(4, entry.amount);
    value.message(5, encode_item(entry.item));
    return value;
  }

  static guild_log_entry decode(const Reader& value) {
    guild_log_entry entry{};
    entry.id = value.number<uint32>(1);
    safestrncpy(entry.name, value.text(2, sizeof entry.name - 1).c_str(), sizeof entry.name);
    safestrncpy(entry.time, value.text(3, sizeof entry.time - 1).c_str(), sizeof entry.time);
    entry.amount = value.integer<int16>(4);
    entry.item = decode_item(value.message(5));
    return entry;
  }

  static int32 show_all(ScriptCommand original, script_state* st) {
    if (ScriptWaits::is_waiting(st)) return ScriptWaits::proceed(st);
    map_session_data* sd = script_player(st, 2);
    if (sd == nullptr || sd->status.guild_id <= 0 || !playing() || !context.other_shards.exist()) return original(st);
    const std::uint32_t character = sd->status.char_id;
    const bool can_wait = st->oid != 0 && st->script->script_buf != nullptr;
    const auto wake = std::make_shared<ScriptWaits::Waker>();
    const auto done = [character, wake](const Answers& answers) {
      const e_guild_storage_log result = show(map_charid2sd(character), answers);
      if (!*wake) return;
      (*wake)([result](script_state* woken) -> int32 { return push_result(woken, result); });
    };
    if (!context.relay.ask(Topic::guild_storage_log, Destination::all(), {}, character, done)) return original(st);
    if (!can_wait) return push_result(st, GUILDSTORAGE_LOG_FINAL_SUCCESS);
    *wake = ScriptWaits::wait(st);
    return SCRIPT_CMD_SUCCESS;
  }

  /// Shards may share a database, and the operator's has every host's entries under other ids.
  static void add_missing(const Reader& reply, Log& log) {
    const auto content = [](guild_log_entry entry) {
      return std::make_tuple(std::string(entry.time), std::string(entry.name), +entry.item.nameid, entry.amount);
    };
    std::map<decltype(content({})), int> known;
    for (const guild_log_entry& entry : log) ++known[content(entry)];
    for (const Reader& value : reply.messages(1, most_entries)) {
      const guild_log_entry entry = decode(value);
      if (--known[content(entry)] < 0) log.push_back(entry);
    }
  }

  static e_guild_storage_log show(map_session_data* sd, const Answers& answers) {
    if (sd == nullptr) return GUILDSTORAGE_LOG_FAILED;
    Log log;
    e_guild_storage_log result = storage_guild_log_read_sub(sd, log, most_entries);
    for (const RelayMessage& reply : answers.replies) {
      try_or_report("Dropped a part of another shard's guild storage log",
                    [&] { add_missing(Reader(reply.body), log); });
    }
    const auto order = [](const guild_log_entry& entry) {
      return std::make_tuple(std::string_view(entry.time), entry.id, std::string_view(entry.name), +entry.item.nameid,
                             entry.amount);
    };
    std::sort(log.begin(), log.end(), [&](const auto& left, const auto& right) { return order(left) > order(right); });
    if (log.size() > most_entries) log.resize(most_entries);
    if (result == GUILDSTORAGE_LOG_EMPTY && !log.empty()) result = GUILDSTORAGE_LOG_FINAL_SUCCESS;
    clif_guild_storage_log(either(*sd), log, result);
    return result;
  }
};

}  // namespace mesh
