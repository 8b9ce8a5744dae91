// Gives all shards the same wars and castles.
#pragma once

#include "../forwarding/forwarding.hpp"

namespace mesh {

class SharedWars {
 public:
  void install(Forwarding& forwarding) {
    for (Edition& edition : editions_) {
      context.shared_values.on(edition.key,
                               [&edition](const std::string&, const std::string& value) { follow(edition, value); });
    }
    // Commands and `@` commands only set a flag, so a war that ends and starts again in one round needs these.
    before_script_commands({"agitstart", "agitstart2", "agitstart3"}, [this](script_state*) { publish(); });
    context.relay.before_sending([this](bool) { publish(); });
    context.relay.on(Topic::ready, [this](const RelayMessage&) {
      for (Edition& edition : editions_) {
        if (edition.flag && context.shared_values.find(edition.key) == nullptr) {
          context.shared_values.write(edition.key, "1");
        }
      }
    });
    context.relay.on(Topic::castle, [this](const RelayMessage& message) { receive_castle(message); });
    forwarding.route("setcastledata", &set_castle_data);
  }

  /// After the records have been applied.
  void begin_playing() {
    for (Edition& edition : editions_) edition.known = edition.flag;
    has_castle_changes_ = true;
  }

  void sent_frame(const Frame& frame) { has_castle_changes_ |= frame.command() == save_castle; }

  /// Flags may have been raised for a guild before its emblem was known here.
  void after_frame(const Frame& frame) {
    if (frame.command() != guild_information || frame.size() < 8 || awaited_guilds_.erase(frame.u32(4)) == 0) return;
    each_npc([guild = static_cast<int32>(frame.u32(4))](npc_data& npc) {
      const bool is_flag = npc.subtype == NPCTYPE_SCRIPT && npc.u.scr.guild_id == guild && block(npc).m >= 0;
      if (is_flag) clif_guild_emblem_area(&block(npc));
    });
  }

 private:
  static constexpr std::uint16_t save_castle = 0x3041;
  static constexpr std::uint16_t guild_information = 0x3831;

  struct Edition {
    const char* key;
    bool& flag;
    bool (*start)();
    bool (*end)();
    const char* const& start_label;
    const char* const& end_label;
    bool known = false;
  };

  /// The shard that changed the war has run the events of NPCs without a map.
  static void follow(Edition& edition, const std::string& value) {
    edition.known = !value.empty();
    if (edition.flag == edition.known) return;
    const LabelFilter filter(edition.known ? edition.start_label : edition.end_label, LabelFilter::Npcs::with_map);
    (edition.known ? edition.start : edition.end)();
  }

  void publish() {
    if (!playing()) return;
    for (Edition& edition : editions_) {
      if (std::exchange(edition.known, edition.flag) != edition.flag) {
        context.shared_values.write(edition.key, edition.flag ? "1" : "");
      }
    }
    if (!std::exchange(has_castle_changes_, false)) return;
    for (const auto& [id, castle] : castle_db) {
      if (map_mapindex2mapid(castle->mapindex) < 0) continue;
      Writer body;
      // An empty body would withdraw the castle.
      body.flag(CD_MAX, true);
      for (int32 index = CD_GUILD_ID; index < CD_MAX; ++index) body.integer(index, read(*castle, index));
      context.relay.publish(Topic::castle, mapindex_id2name(castle->mapindex), body.bytes());
    }
  }

  static int32* member(guild_castle& castle, int32 index) {
    int32* const members[] = {&castle.guild_id, &castle.economy, &castle.defense,    &castle.triggerE, &castle.triggerD,
                              &castle.nextTime, &castle.payTime, &castle.createTime, &castle.visibleC};
    static_assert(CD_GUILD_ID == 1 && CD_ENABLED_GUARDIAN00 == 10);
    return index < CD_ENABLED_GUARDIAN00 ? members[index - CD_GUILD_ID] : nullptr;
  }

  static int32 read(guild_castle& castle, int32 index) {
    const int32* number = member(castle, index);
    return number != nullptr ? *number : static_cast<int32>(castle.guardian[index - CD_ENABLED_GUARDIAN00].visible);
  }

  static void write(guild_castle& castle, int32 index, int32 value) {
    if (int32* number = member(castle, index)) {
      *number = value;
    } else {
      castle.guardian[index - CD_ENABLED_GUARDIAN00].visible = value & 1;
    }
  }

  void receive_castle(const RelayMessage& message) {
    require(message.route == Route::shard && message.target.size() < MAP_NAME_LENGTH, "it names no castle");
    if (message.body.empty()) return;
    const Reader body(message.body);
    const std::shared_ptr<guild_castle> castle = castle_db.mapname2gc(message.target.c_str());
    if (castle == nullptr || map_mapindex2mapid(castle->mapindex) >= 0) return;
    for (int32 index = CD_GUILD_ID; index < CD_MAX; ++index) write(*castle, index, body.integer<int32>(index));
    const int32 owner = castle->guild_id;
    if (owner > 0 && guild_search(owner) == nullptr && awaited_guilds_.insert(owner).second) guild_request_info(owner);
  }

  /// The castle's shard saves the value. The calling script may read it back at once.
  static Whereabouts set_castle_data(script_state* st) {
    const std::optional<std::string> map = OtherShards::foreign_map(argument_at(st, 0)->text);
    const std::shared_ptr<guild_castle> castle = map ? castle_db.mapname2gc(map->c_str()) : nullptr;
    const std::int64_t index = argument_at(st, 1)->number;
    if (castle != nullptr && index >= CD_GUILD_ID && index < CD_MAX) write(*castle, index, argument_at(st, 2)->number);
    return {};
  }

  std::array<Edition, 3> editions_{{
      {"war\t1", agit_flag, guild_agit_start, guild_agit_end, script_config.agit_start_event_name,
       script_config.agit_end_event_name},
      {"war\t2", agit2_flag, guild_agit2_start, guild_agit2_end, script_config.agit_start2_event_name,
       script_config.agit_end2_event_name},
      {"war\t3", agit3_flag, guild_agit3_start, guild_agit3_end, script_config.agit_start3_event_name,
       script_config.agit_end3_event_name},
  }};
  std::set<int32> awaited_guilds_;
  bool has_castle_changes_ = false;
};

}  // namespace mesh
