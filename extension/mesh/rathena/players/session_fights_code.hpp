// The functions of `SessionFights`, which only one unit includes.
#pragma once

#include "../monsters/monster_builder.hpp"
#include "pet_loot.hpp"
#include "session_fights.hpp"

namespace mesh {

Writer SessionFights::encode(map_session_data& sd) const {
  Writer value;
  for (const bl_type type : types_of_player_units) {
    if (block_list* unit = unit_of(sd, type)) value.text(first_ties + type, ties_.encode(*unit).bytes());
  }
  if (!value.empty()) value.text(place, place_of(block(sd).m));
  return value.text(loot, PetLoot::encode(sd).bytes());
}

void SessionFights::add_signs(const map_session_data& sd, Fingerprint& signs) {
  Ties::add_signs(sd.ud, sd.sc, signs);
  PetLoot::add_signs(sd, signs);
}

Writer SessionFights::depart(map_session_data& sd, bool stays) {
  if (stays) ties_.keep_those_to(sd);
  Writer value = stays ? encode(sd).text(place, place_of(block(sd).m)) : Writer();
  for (const int32 id : ids_on_map(block(sd).m, BL_MOB)) {
    mob_data* monster = map_id2md(id);
    if (monster == nullptr || monster->spawn != nullptr || summoner_of(*monster) != block(sd).id) continue;
    if (!is_alive(*monster) || !(stays || follows(monster->special_state.ai, monster->status))) continue;
    value.message(summon, MonsterEncoder::encode(*monster, stays ? ties_.encode(block(*monster)) : Writer()));
    unit_free(&block(*monster), CLR_OUTSIGHT);
  }
  return value;
}

void SessionFights::arrive(map_session_data& sd, std::string_view encoded, SessionSource source) {
  try_or_report(std::string("Dropped the summons or the pet's loot of ") + sd.status.name, [&] {
    const Reader value(encoded);
    const bool is_own_shards = source != SessionSource::volunteer_shard;
    const bool has_stayed = is_own_shards && value.bytes(place) == place_of(block(sd).m);
    if (is_own_shards) PetLoot::give_back(sd, value.message(loot));
    for (const bl_type type : types_of_player_units) {
      const block_list* unit = has_stayed ? unit_of(sd, type) : nullptr;
      if (unit != nullptr) ties_.restore_for(*unit, value.bytes(first_ties + type));
    }
    for (const std::string_view entry : value.elements(summon, most_summons)) {
      bring(sd, std::string(entry), has_stayed, is_believed(source));
    }
  });
}

bool SessionFights::follows(mob_ai ai, const status_data& status) {
  return (status.mode & MD_CANMOVE) != 0 && (battle_config.slave_stick_with_master || ai == AI_ABR || ai == AI_BIONIC);
}

void SessionFights::bring(map_session_data& sd, std::string encoded, bool has_stayed, bool is_trusted) {
  const block_list& here = block(sd);
  // Later fields replace earlier ones.
  if (!has_stayed) encoded += Writer().number(monster_field::x, here.x).number(monster_field::y, here.y).bytes();
  MonsterRecord record(Reader(encoded), *map_getmapdata(here.m), nullptr);
  require(is_trusted || is_harmless(record), "a volunteer cannot hand over this monster");
  if (!has_stayed) record.id = 0;
  const block_list* master = record.master_among(sd);
  if (master != nullptr) renumbered_.push_back(block(MonsterBuilder::build(record, nullptr, master->id, ties_)).id);
}

bool SessionFights::is_harmless(const MonsterRecord& record) {
  const bool has_script = !record.event.empty() || !record.idle_event.empty() || record.walk || record.guardian;
  return follows(record.ai, record.kind->status) && record.ai != AI_NONE && record.ai != AI_SPHERE &&
         record.end_time != 0 && !has_script && record.ties.empty() && record.loot.empty() && record.kind->mexp == 0;
}

}  // namespace mesh
