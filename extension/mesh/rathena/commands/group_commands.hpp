// Script commands that change a party, a guild or a channel whose members are on several shards.
#pragma once

#include "../forwarding/forwarding.hpp"
#include "../social/channel_definition.hpp"

namespace mesh {

class GroupCommands {
 public:
  /// Call before `Forwarding::install`.
  static void wrap() { wrap_script_command("party_changeleader", &change_leader); }

  static void route(Forwarding& forwarding) {
    const auto leads_party = [](const Call& call) { return is_in_charge(party_members(call.arguments[0].number)); };
    for (const char* name : {"party_changeoption", "party_changeleader"}) {
      forwarding.route(name, [](script_state* st) { return to_party(st, &has_local); }, leads_party);
    }
    forwarding.route("party_destroy", [](script_state* st) { return to_party(st, &is_in_charge); }, leads_party);
    forwarding.route("guildchangegm", &to_guild,
                     [](const Call& call) { return is_in_charge(guild_members(call.arguments[0].number)); });
    for (const char* name : {"channel_ban", "channel_unban", "channel_delete", "channel_setopt", "channel_setcolor",
                             "channel_setpass", "channel_setgroup"}) {
      forwarding.route(name, &to_channel, [](const Call& call) { return has_channel(call.arguments[0].text); });
    }
    forwarding.route("channel_create", nullptr, [](const Call& call) {
      constexpr std::size_t owner = 6;
      return !has_channel(call.arguments[0].text) &&
             (call.arguments.size() <= owner || map_charid2sd(call.arguments[owner].number) != nullptr);
    });
    forwarding.route("channel_chat", &to_listeners, [](const Call& call) {
      return has_channel(call.arguments[0].text) || map_named(call.arguments[0].text.c_str()) != nullptr;
    });
  }

 private:
  using Kind = Whereabouts::Kind;
  /// Characters, the leader first.
  using Members = std::vector<uint32>;

  static Members party_members(std::int64_t id) {
    Members members;
    if (const party_data* party = party_search(static_cast<int32>(id))) {
      for (const party_member& member : party->party.member) {
        if (member.char_id != 0) members.insert(member.leader ? members.begin() : members.end(), member.char_id);
      }
    }
    return members;
  }

  static Members guild_members(std::int64_t id) {
    Members members;
    if (const auto guild = guild_search(static_cast<int32>(id))) {
      for (const auto& member : guild->guild.member) {
        if (member.char_id != 0) members.push_back(member.char_id);
      }
    }
    return members;
  }

  static bool has_local(const Members& members) {
    return std::any_of(members.begin(), members.end(), [](uint32 member) { return map_charid2sd(member) != nullptr; });
  }

  /// True on one shard: that of the first member who is in the game.
  static bool is_in_charge(const Members& members) {
    for (const uint32 member : members) {
      if (map_charid2sd(member) != nullptr) return true;
      if (context.directory.find_character(member) != nullptr) return false;
    }
    return false;
  }

  /// Only the members' shards know who leads, so all shards are asked.
  static Whereabouts to_members(std::int32_t RemotePlayer::* group, int32 id) {
    const Whereabouts member = Whereabouts::of_member(group, id);
    if (member.kind != Kind::elsewhere) return Whereabouts::here();
    return {Kind::elsewhere, Destination::all(), member.name};
  }

  static Whereabouts to_party(script_state* st, bool (*runs_here)(const Members&)) {
    const int32 id = script_getnum(st, 2);
    return runs_here(party_members(id)) ? Whereabouts::here() : to_members(&RemotePlayer::party, id);
  }

  static Whereabouts to_guild(script_state* st) {
    const int32 id = script_getnum(st, 2);
    return is_in_charge(guild_members(id)) ? Whereabouts::here() : to_members(&RemotePlayer::guild, id);
  }

  /// rAthena needs an object for both the old and the new leader.
  static int32 change_leader(ScriptCommand original, script_state* st) {
    party_data* party = party_search(script_getnum(st, 2));
    const auto successor = static_cast<uint32>(script_getnum(st, 3));
    std::map<int32, ProxyPlayer> proxies;
    for (int32 index = 0; party != nullptr && index < MAX_PARTY; ++index) {
      const party_member& member = party->party.member[index];
      const RemotePlayer* remote = context.directory.find_character(member.char_id);
      if (remote == nullptr || party->data[index].sd != nullptr) continue;
      if (!member.leader && member.char_id != successor) continue;
      ProxyPlayer& proxy = proxies.try_emplace(index, *remote).first->second;
      proxy->status.party_id = party->party.party_id;
      proxy.list();
      party->data[index].sd = proxy.get();
    }
    const int32 result = original(st);
    for (const auto& [index, proxy] : proxies) party->data[index].sd = nullptr;
    return result;
  }

  static bool has_channel(const std::string& name) {
    return begins_with(name, "#") && find_channel(name.substr(1)) != nullptr;
  }

  static Whereabouts to_channel(script_state* st) {
    const std::string name = argument_at(st, 0)->text;
    return {has_channel(name) ? Kind::everywhere : Kind::here, {}, name};
  }

  /// A map's name stands for that map's channel.
  static Whereabouts to_listeners(script_state* st) {
    const Whereabouts map = Whereabouts::of_map(argument_at(st, 0)->text);
    return map.kind == Kind::unknown ? to_channel(st) : map;
  }
};

}  // namespace mesh
