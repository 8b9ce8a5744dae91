// The NPCs that a player has touched, and those that a script has cloaked or uncloaked for this player alone.
#pragma once

#include "../../pure/base/fingerprint.hpp"
#include "../scripts/places.hpp"

namespace mesh {

class NpcContacts {
 public:
  static Writer encode(const map_session_data& sd) {
    Writer value;
    add_names(value, touched, sd.areanpc);
    add_names(value, occupied, sd.npc_ontouch_);
    add_names(value, cloaked, sd.cloaked_npc);
    return value.number(areas, areas_around(sd));
  }

  static void add_signs(const map_session_data& sd, Fingerprint& signs) {
    for (const auto* list : {&sd.areanpc, &sd.npc_ontouch_, &sd.cloaked_npc}) {
      signs.add(list->size(), list->empty() ? 0 : list->back());
    }
  }

  /// For a change of doors. rAthena would run `OnTouch_` for the next player in the area.
  static void leave_for_now(map_session_data& sd) {
    for (const int32 id : std::exchange(sd.npc_ontouch_, {})) {
      npc_data* npc = map_id2nd(id);
      if (npc != nullptr && npc->touching_id == block(sd).id) npc->touching_id = 0;
    }
  }

  /// Throws `BadRecord`.
  explicit NpcContacts(const Reader& value)
      : touched_(read_names(value, touched)),
        occupied_(read_names(value, occupied)),
        cloaked_(read_names(value, cloaked)),
        areas_(value.number(areas)) {}

  /// Before the player appears on the map.
  void apply(map_session_data& sd) const {
    const auto each = [&](const std::vector<std::string>& names, auto visit) {
      for (const std::string& name : names) {
        npc_data* npc = npc_name2id(name.c_str());
        if (npc != nullptr && block(*npc).m == block(sd).m) visit(*npc);
      }
    };
    each(cloaked_, [&](npc_data& npc) { sd.cloaked_npc.push_back(block(npc).id); });
    each(touched_, [&](npc_data& npc) { sd.areanpc.push_back(block(npc).id); });
    each(occupied_, [&](npc_data& npc) {
      if (npc.subtype != NPCTYPE_SCRIPT || npc.touching_id != 0) return;
      npc.touching_id = block(sd).id;
      sd.npc_ontouch_.push_back(block(npc).id);
    });
  }

  /// False if the player has walked into or out of an NPC's area since the record was made.
  bool are_current(const map_session_data& sd) const { return areas_around(sd) == areas_; }

 private:
  enum Field : std::uint32_t { touched = 1, occupied, cloaked, areas };

  static constexpr std::size_t most_names = 500;

  static void add_names(Writer& value, Field field, const std::vector<int32>& ids) {
    for (std::size_t index = 0; index < ids.size() && index < most_names; ++index) {
      if (const npc_data* npc = map_id2nd(ids[index])) value.element(field, npc->exname);
    }
  }

  static std::vector<std::string> read_names(const Reader& value, Field field) {
    std::vector<std::string> names;
    for (const std::string_view name : value.elements(field, most_names)) names.push_back(context.renames.apply(name));
    return names;
  }

  /// A checksum of the places of the NPCs whose areas contain the player.
  static std::uint64_t areas_around(const map_session_data& sd) {
    const block_list& player = block(sd);
    if (!map_getcell(player.m, player.x, player.y, CELL_CHKNPC)) return 0;
    const map_data& map = *map_getmapdata(player.m);
    std::uint64_t sum = 0;
    for (int32 index = 0; index < map.npc_num_area; ++index) {
      const npc_data& npc = *map.npc[index];
      const bool is_warp = npc.subtype == NPCTYPE_WARP;
      if (!is_warp && npc.subtype != NPCTYPE_SCRIPT) continue;
      const block_list& place = block(npc);
      if (std::abs(player.x - place.x) > (is_warp ? npc.u.warp.xs : npc.u.scr.xs)) continue;
      if (std::abs(player.y - place.y) > (is_warp ? npc.u.warp.ys : npc.u.scr.ys)) continue;
      sum += Fingerprint().add(place.x, place.y).value();
    }
    return sum;
  }

  std::vector<std::string> touched_;
  std::vector<std::string> occupied_;
  std::vector<std::string> cloaked_;
  std::uint64_t areas_;
};

}  // namespace mesh
