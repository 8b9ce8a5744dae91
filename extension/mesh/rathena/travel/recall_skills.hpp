// Emergency Call, Charge Shout Beating, and the skills that reach a partner, parents or a child.
#pragma once

#include "departures.hpp"
#include "proxy_player.hpp"

void clif_parse_UseSkillToId(int32 fd, map_session_data* sd);

namespace mesh {

/// The called player's shard checks the caller's rank or kinship against the char-server's data.
class RecallSkills : public Module {
 public:
  void install() override {
    context.relay.on(Topic::emergency_call, &receive_emergency_call);
    context.relay.on(Topic::family_call, &receive_family_call);
    context.relay.on(Topic::parent_protection, &receive_protection);
  }

  void baseline() override {
    wrap_client_packet(&clif_parse_UseSkillToId, [this](PacketHandler original, int32 fd, map_session_data* sd) {
      const std::string_view packet = received_packet(fd);
      const std::uint32_t skill = packet_field(packet, field_offset(packet, 1), 2);
      if (!reaches_far(skill)) return original(fd, sd);
      casters_.insert(sd->status.account_id);
      run_cast(*sd, skill, [&] { original(fd, sd); });
    });
  }

  /// Ends a cast in place of its timer, which cannot be wrapped.
  void before_timers(std::int64_t now) override {
    for (const std::uint32_t account : std::exchange(casters_, {})) {
      map_session_data* sd = map_id2sd(account);
      const TimerData* cast = sd != nullptr && reaches_far(sd->ud.skill_id) ? get_timer(sd->ud.skilltimer) : nullptr;
      if (cast == nullptr || cast->func != &skill_castend_id) continue;
      if (const t_tick end = cast->tick; end <= now) {
        delete_timer(sd->ud.skilltimer, &skill_castend_id);
        run_cast(*sd, sd->ud.skill_id, [&] { skill_castend_id(sd->ud.skilltimer, end, account, 0); });
      } else {
        casters_.insert(account);
      }
    }
  }

  /// A family skill puts a unit on the ground. When its time is up, rAthena clears the ids of those whom it calls.
  void scan(const Budget&) override {
    erase_where(family_calls_, [&](auto& entry) {
      const auto& [group, call] = entry;
      const bool has_fired = group->val1 == 0 && group->val2 == 0;
      if (has_fired) send_family_call(call);
      return has_fired || group->unit == nullptr;
    });
    each_local_player([this](map_session_data& sd) {
      for (const auto& group : sd.ud.skillunits) {
        if (group->unit_id != UNT_CALLFAMILY || group->unit == nullptr || (group->val1 == 0 && group->val2 == 0)) {
          continue;
        }
        const block_list& unit = block(group->unit[0]);
        family_calls_[group] = {sd.status.char_id, {group->val1, group->val2}, unit.m, unit.x, unit.y};
      }
    });
  }

 private:
  struct FamilyCall {
    std::uint32_t caller;
    std::array<int32, 2> called;
    int16 map;
    int16 x;
    int16 y;
  };

  /// A member's place in the roster decides the cell beside the caller.
  using Offset = std::pair<int16, int16>;
  static constexpr Offset around[] = {{-1, 0}, {1, 0}, {0, 1}, {0, -1}, {-1, 1}, {1, -1}, {-1, -1}, {1, 1}, {0, 0}};

  static bool is_emergency_call(std::uint32_t skill) {
    return skill == GD_EMERGENCYCALL || skill == GD_ITEMEMERGENCYCALL;
  }

  static bool is_family_call(std::uint32_t skill) {
    return skill == WE_CALLPARTNER || skill == WE_CALLPARENT || skill == WE_CALLBABY;
  }

  static bool reaches_far(std::uint32_t skill) {
    return is_emergency_call(skill) || is_family_call(skill) || skill == WE_BABY || skill == GD_CHARGESHOUT_BEATING;
  }

  template <typename Cast>
  static void run_cast(map_session_data& sd, std::uint32_t skill, Cast cast) {
    if (is_emergency_call(skill)) return watch_cast(sd, cast);
    if (skill == WE_BABY) return protect_parents(sd, cast);
    is_family_call(skill) ? with_family(sd, cast) : with_banner(sd, cast);
  }

  /// rAthena shouts the partner's name, and fails the skill if a relative cannot be called.
  template <typename Cast>
  static void with_family(const map_session_data& sd, Cast cast) {
    std::deque<ProxyPlayer> family;
    for (const std::uint32_t character : {sd.status.partner_id, sd.status.father, sd.status.mother, sd.status.child}) {
      const RemotePlayer* remote = context.directory.find_character(character);
      if (remote == nullptr) continue;
      ProxyPlayer& relative = family.emplace_back(*remote);
      relative->state.autotrade = remote->is_autotrading;
      relative->status.disable_call = remote->refuses_calls;
      relative.list();
    }
    cast();
  }

  /// One parent must be near, and the skill has succeeded if that parent's protection is new.
  template <typename Cast>
  static void protect_parents(const map_session_data& sd, Cast cast) {
    std::uint32_t near = sd.status.father;
    std::uint32_t far = sd.status.mother;
    if (map_charid2sd(near) == nullptr) std::swap(near, far);
    const auto protected_until = [near] {
      map_session_data* parent = map_charid2sd(near);
      const status_change_entry* protection = parent != nullptr ? parent->sc.getSCE(SC_PROTECTEXP) : nullptr;
      return protection != nullptr ? timer_deadline(protection->timer) : 0;
    };
    const std::int64_t before = protected_until();
    cast();
    if (protected_until() == before || context.directory.find_character(far) == nullptr) return;
    context.relay.send(Topic::parent_protection, Destination::character(far), {}, sd.status.char_id);
  }

  static void receive_protection(const RelayMessage& message) {
    map_session_data* sd = addressee_of(message);
    if (sd == nullptr) return;
    require(sd->status.child == message.actor, "the caster is not the player's child");
    sc_start(&block(*sd), &block(*sd), SC_PROTECTEXP, 100, 1, skill_get_time(WE_BABY, 1));
  }

  /// rAthena needs only the place of the guild's flag, which is on the master's shard.
  template <typename Cast>
  static void with_banner(const map_session_data& sd, Cast cast) {
    const auto guild = sd.guild;
    const RemotePlayer* master = guild ? context.directory.find_character(guild->guild.member[0].char_id) : nullptr;
    const uint16 index = master != nullptr ? remote_map_index(master->banner.map) : 0;
    if (index == 0 || RemoteMaps::is_served_by_other(master->banner.map, master->server)) return cast();
    block_list flag{};
    flag.id = npc_get_new_npc_id();
    flag.m = RemoteMaps::spare_slot;
    std::tie(flag.x, flag.y) = std::tie(master->banner.x, master->banner.y);
    const uint16 own_index = std::exchange(map_getmapdata(flag.m)->index, index);
    map_addiddb(&flag);
    guild->chargeshout_flag_id = flag.id;
    cast();
    guild->chargeshout_flag_id = 0;
    map_deliddb(&flag);
    map_getmapdata(flag.m)->index = own_index;
  }

  template <typename Cast>
  static void watch_cast(map_session_data& sd, Cast cast) {
    const Packets packets = watch_packets(sd.fd, cast);
    const bool has_succeeded = std::any_of(packets.begin(), packets.end(), [](const std::string& packet) {
      return (packet_id(packet) == 0x9cb || packet_id(packet) == 0x11a) &&
             is_emergency_call(packet_field(packet, 2, 2));
    });
    if (has_succeeded && sd.guild != nullptr) send_emergency_call(sd);
  }

  static void send_emergency_call(map_session_data& sd) {
    const block_list& place = block(sd);
    const bool is_item = sd.ud.skill_id == GD_ITEMEMERGENCYCALL;
    const uint16 level = sd.ud.skill_lv;
    int room = !is_item || level > 3 ? MAX_GUILD : level == 3 ? 20 : level == 2 ? 12 : 7;
    for (const guild_member& member : sd.guild->guild.member) {
      if (member.sd != nullptr && member.sd->state.warping && block(*member.sd).m == place.m) --room;
    }
    Writer body;
    for (const guild_member& member : sd.guild->guild.member) {
      const RemotePlayer* remote = context.directory.find_character(member.char_id);
      if (remote == nullptr || remote->is_dead || remote->is_autotrading || room-- <= 0) continue;
      const Offset& offset = around[(&member - sd.guild->guild.member) % std::size(around)];
      int16 x = place.x + offset.first;
      int16 y = place.y + offset.second;
      if (map_getcell(place.m, x, y, CELL_CHKNOREACH)) std::tie(x, y) = std::tie(place.x, place.y);
      body.message(3, Writer().number(1, member.char_id).number(2, x).number(3, y));
    }
    if (body.empty()) return;
    body.text(1, map_getmapdata(place.m)->name).flag(2, is_item);
    context.relay.send(Topic::emergency_call, Destination::all(), body.bytes(), sd.status.char_id);
  }

  static std::string destination_in(const RelayMessage& message, const Reader& body) {
    const std::string name = body.text(1, MAP_NAME_LENGTH - 1);
    require(remote_map_index(name) != 0 && actor_of(message).map == name, "the caller is not on that map");
    return name;
  }

  static void receive_emergency_call(const RelayMessage& message) {
    const Reader body(message.body);
    const std::string destination = destination_in(message, body);
    const bool is_allowed_now = (battle_config.emergency_call & (is_agit_start() ? 2 : 1)) != 0;
    for (const Reader& entry : body.messages(3, MAX_GUILD)) {
      map_session_data* sd = map_charid2sd(entry.number<uint32>(1));
      if (sd == nullptr || sd->guild == nullptr) continue;
      const mmo_guild& guild = sd->guild->guild;
      require(guild.member[0].char_id == message.actor, "the caller is not the guild's master");
      require(body.flag(2) || guild_checkskill(guild, GD_EMERGENCYCALL) > 0, "the guild lacks Emergency Call");
      const int16 here = block(*sd).m;
      if (!is_allowed_now || sd->state.autotrade || pc_isdead(sd) || sd->status.disable_call) continue;
      if ((map_getmapflag(here, MF_NOWARP) && !map_flag_gvg2(here)) || !RemoteMaps::rules_of(destination).admits(*sd)) {
        continue;
      }
      move_player(*sd, destination, entry.number<int16>(2), entry.number<int16>(3), CLR_RESPAWN);
    }
  }

  static void send_family_call(const FamilyCall& call) {
    for (const int32 character : call.called) {
      const RemotePlayer* remote = context.directory.find_character(character);
      if (remote == nullptr || map_charid2sd(call.caller) == nullptr) continue;
      const Writer body = Writer().text(1, map_getmapdata(call.map)->name).number(2, call.x).number(3, call.y);
      context.relay.send(Topic::family_call, Destination::character(character), body.bytes(), call.caller);
    }
  }

  static void receive_family_call(const RelayMessage& message) {
    const Reader body(message.body);
    const std::string destination = destination_in(message, body);
    map_session_data* sd = addressee_of(message);
    if (sd == nullptr) return;
    const mmo_charstatus& status = sd->status;
    const std::set<std::uint32_t> family{status.partner_id, status.father, status.mother, status.child};
    require(family.count(message.actor) > 0, "the caller is not a partner, parent or child");
    if (sd->state.autotrade || status.disable_call || map_getmapflag(block(*sd).m, MF_NOWARP)) return;
    if (!RemoteMaps::rules_of(destination).admits(*sd)) return;
    move_player(*sd, destination, body.number<int16>(2), body.number<int16>(3));
  }

  /// The accounts that may be casting one of these skills.
  std::set<std::uint32_t> casters_;
  std::map<std::shared_ptr<s_skill_unit_group>, FamilyCall> family_calls_;
};

}  // namespace mesh
