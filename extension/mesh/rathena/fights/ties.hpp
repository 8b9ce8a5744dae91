// Units return at different times, so each tie waits here until everything that it names is back.
#pragma once

#include "../../pure/base/fingerprint.hpp"
#include "attacks.hpp"
#include "bound_statuses.hpp"
#include "ground_skills.hpp"

namespace mesh {

/// Ties have no records of their own. They are part of a monster's record or a player's session.
class Ties : public Module {
 public:
  /// Includes those that still wait, so that they survive another failover.
  Writer encode(block_list& owner) const {
    Writer value;
    for (std::uint32_t kind = 0; kind < kind_count; ++kind) {
      for (const std::string& tie : collect(owner, kind)) value.element(kind + 1, tie);
      const auto [first, end] = waiting_[kind].equal_range(owner.id);
      for (auto entry = first; entry != end; ++entry) value.element(kind + 1, entry->second.tie);
    }
    return value;
  }

  /// Adds what must be recorded in the same batch as items: ground skills use them up, and traps and mines drop them.
  static void add_signs(const unit_data& data, const status_change& statuses, Fingerprint& signs) {
    for (const auto& group : data.skillunits)
      signs.add(group->group_id, group->unit_id, GroundSkills::victim_of(*group));
    signs.add(status_count(statuses) != 0 && const_cast<status_change&>(statuses).getSCE(SC_H_MINE) != nullptr);
  }

  void restore_for(const block_list& owner, std::string_view encoded) {
    try_or_report(dropped, [&] {
      const Reader value(encoded);
      for (std::uint32_t kind = 0; kind < kind_count; ++kind) {
        for (const std::string_view tie : value.elements(kind + 1, most_per_kind)) await(owner, kind, std::string(tie));
      }
    });
  }

  /// Before a change of doors, in which rAthena ends the ties that other units have to this player.
  void keep_those_to(map_session_data& sd) {
    const auto names_player = [&](const Reader& entry) { return References::is_to_player(entry, sd); };
    for (const int32 id : ids_on_map(block(sd).m, BL_CHAR | BL_PET)) {
      block_list& owner = *map_id2bl(id);
      if (unit_of(sd, owner.type) == &owner) continue;
      for (const Kind kind : {ground_skill, status, target}) {
        for (std::string& tie : collect(owner, kind)) {
          const std::vector<Reader> named = Reader(tie).messages(reference, Tie::most_references);
          if (std::any_of(named.begin(), named.end(), names_player)) await(owner, kind, std::move(tie));
        }
      }
    }
  }

  References& references() { return references_; }

  void before_timers(std::int64_t now) override {
    std::set<int32> owners;
    for (std::uint32_t kind = 0; kind < kind_count; ++kind) {
      for (auto next = waiting_[kind].begin(); next != waiting_[kind].end();) {
        const auto entry = next++;
        block_list* owner = map_id2bl(entry->first);
        const Waiting& waiting = entry->second;
        bool is_done = true;
        if (owner != nullptr && owner->prev != nullptr && owner->m == waiting.map && now < waiting.deadline) {
          try_or_report(dropped, [&] { is_done = resume(*owner, kind, Reader(waiting.tie)); });
        }
        if (!is_done) continue;
        owners.insert(entry->first);
        waiting_[kind].erase(entry);
      }
    }
    for (const int32 id : owners) {
      if (block_list* owner = map_id2bl(id)) BoundStatuses::end_unpaired(*owner);
    }
  }

 private:
  /// In the order of their return. Records hold these numbers.
  enum Kind : std::uint32_t { ground_skill, status, target, delayed_hit, kind_count };
  enum Field : std::uint32_t { content = 1, reference };

  struct Handler {
    void (*collect)(block_list& owner, std::vector<Tie>&);
    void (*resume)(block_list& owner, const Reader& content, const Tie::Ids&);
  };

  struct Waiting {
    std::string tie;
    int16 map;
    t_tick deadline;
  };

  /// A bad tie must not cost the monster or the session.
  static constexpr const char* dropped = "Dropped a part of a fight";
  static constexpr t_tick longest_wait = 30000;
  static constexpr std::size_t most_per_kind = 500;
  static constexpr Handler handlers[kind_count] = {
      {GroundSkills::collect, GroundSkills::resume},
      {BoundStatuses::collect, BoundStatuses::resume},
      {Targets::collect, Targets::resume},
      {DelayedHits::collect, DelayedHits::resume},
  };

  static std::vector<std::string> collect(block_list& owner, std::uint32_t kind) {
    std::vector<Tie> ties;
    handlers[kind].collect(owner, ties);
    std::vector<std::string> encoded;
    for (const Tie& tie : ties) {
      Writer value;
      for (const Writer& named : tie.references) value.message(reference, named);
      encoded.push_back(value.message(content, tie.content).bytes());
    }
    return encoded;
  }

  void await(const block_list& owner, std::uint32_t kind, std::string tie) {
    waiting_[kind].emplace(owner.id, Waiting{std::move(tie), owner.m, gettick() + longest_wait});
  }

  bool resume(block_list& owner, std::uint32_t kind, const Reader& tie) const {
    Tie::Ids ids{};
    std::size_t index = 0;
    for (const Reader& named : tie.messages(reference, Tie::most_references)) {
      const std::optional<int32> id = references_.resolve(named, owner.m);
      if (!id && kind == status) BoundStatuses::await(owner, tie.message(content));
      if (!id) return false;
      ids[index++] = *id;
    }
    handlers[kind].resume(owner, tie.message(content), ids);
    return true;
  }

  References references_;
  /// By the owner's id.
  std::array<std::multimap<int32, Waiting>, kind_count> waiting_;
};

}  // namespace mesh
