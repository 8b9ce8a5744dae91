// NPCs that the `duplicate` command has created.
#pragma once

#include "../scripts/npc_directory.hpp"
#include "npc_look.hpp"

namespace mesh {

inline Writer encode_duplicate(const npc_data& npc, const NpcName& source) {
  Writer value;
  value.message(1, source.encode()).text(2, npc.name).integer(3, npc.class_);
  value.number(4, block(npc).x).number(5, block(npc).y).number(6, npc.ud.dir);
  if (npc.subtype == NPCTYPE_SCRIPT) value.integer(7, npc.u.scr.xs).integer(8, npc.u.scr.ys);
  if (npc.subtype == NPCTYPE_WARP) value.integer(7, npc.u.warp.xs).integer(8, npc.u.warp.ys);
  return value;
}

/// A checked description of a duplicate.
class DuplicatePlan {
 public:
  DuplicatePlan(const NpcName& name, const Reader& value, const NpcDirectory& directory) : unique_name_(name.name) {
    // rAthena generates these names, and puts them into SQL statements unescaped.
    require(!unique_name_.empty() && unique_name_.size() <= NPC_NAME_LENGTH &&
                unique_name_.find_first_not_of("0123456789_") == std::string::npos,
            "the duplicate's name is invalid");
    const npc_data* namesake = npc_name2id(unique_name_.c_str());
    require(namesake == nullptr || (namesake == directory.find(name) && is_runtime_duplicate(*namesake)),
            "another NPC has the duplicate's name");
    const npc_data& source = directory.require_npc(NpcName::decode(value.message(1)));
    require(source.src_id == 0, "the source is a duplicate");
    const map_data& map = require_place(name.place);
    require(map.npc_num < MAX_NPC_PER_MAP, "the map has too many NPCs");
    const auto sprite = value.integer<int16>(3);
    require(sprite == source.class_ || NpcLook::is_sprite(sprite), "the sprite is unknown");
    shown_name_ = value.text(2, NPC_NAME_LENGTH);
    source_ = std::string("duplicate(") + source.exname + ")";
    place_ = std::string(map.name) + "," + std::to_string(value.number(4, 0, map.xs - 1)) + "," +
             std::to_string(value.number(5, 0, map.ys - 1)) + "," + std::to_string(value.number(6, 0, DIR_MAX - 1));
    const std::string area =
        std::to_string(value.integer(7, -1, map.xs)) + "," + std::to_string(value.integer(8, -1, map.ys));
    look_ = source.subtype == NPCTYPE_WARP ? area : std::to_string(sprite) + "," + area;
  }

  npc_data& create() {
    const char* const origin = "- restored by athena-mesh -\n";
    // Unlike the `duplicate` command, this takes the name and runs no OnInit.
    npc_parse_duplicate(place_.data(), source_.data(), unique_name_.data(), look_.data(), origin, origin, "DUPLICATE",
                        nullptr);
    npc_data* npc = npc_name2id(unique_name_.c_str());
    require(npc != nullptr, "rAthena refused the duplicate");
    safestrncpy(npc->name, shown_name_.c_str(), sizeof npc->name);
    return *npc;
  }

 private:
  std::string unique_name_;
  std::string shown_name_;
  std::string source_;
  std::string place_;
  std::string look_;
};

}  // namespace mesh
