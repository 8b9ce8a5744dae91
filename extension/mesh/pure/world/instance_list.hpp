// What shards tell each other about their instances, and about players who are on the way into one.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "../base/codec.hpp"

namespace mesh {

inline constexpr std::int32_t last_instance_id = 1'000'000'000;
/// The names of an instance's maps contain only the last digits of its id.
inline constexpr std::int32_t ids_in_names = 1'000'000;
inline constexpr std::size_t longest_map_name = 11;

/// The first id from `from` on that belongs to a shard. Each shard has another `slot`, below `slots`.
inline std::int32_t next_instance_id(std::int32_t from, std::int32_t slot, std::int32_t slots, std::int32_t highest) {
  if (from < 1 || from > highest - slots) from = 1;
  return from + ((slot - from) % slots + slots) % slots;
}

struct ListedInstance {
  std::int32_t kind = 0;
  std::uint8_t mode = 0;
  std::int32_t owner = 0;
  /// Unix seconds, or 0.
  std::uint32_t keep_limit = 0;
  std::uint32_t idle_limit = 0;
};

struct InstanceList {
  /// More than a map-server has room for.
  static constexpr std::size_t most_entries = 10000;

  /// A map by which the shard is known, and the one through which players enter its instances.
  std::string shard;
  std::string gate;
  std::map<std::int32_t, ListedInstance> instances;
  /// The numbers that the shard's process has for the templates. They are part of the names of the instances' maps.
  std::map<std::string, std::int16_t> templates;
  /// From the leader: for each instance of a volunteer, a member whom it has seen on that volunteer's shard.
  std::map<std::int32_t, std::uint32_t> witnesses;

  std::string encoded() const {
    Writer body;
    body.text(1, shard).text(2, gate);
    for (const auto& [id, entry] : instances) {
      Writer fields;
      fields.number(1, id).integer(2, entry.kind).number(3, entry.mode).integer(4, entry.owner);
      body.message(3, fields.number(5, entry.keep_limit).number(6, entry.idle_limit));
    }
    for (const auto& [name, number] : templates) body.message(4, Writer().text(1, name).number(2, number));
    for (const auto& [id, character] : witnesses) body.message(5, Writer().number(1, id).number(2, character));
    return body.bytes();
  }

  /// Throws `BadRecord`.
  static InstanceList decode(const Reader& body, std::uint8_t last_mode) {
    InstanceList list{body.text(1, longest_map_name), body.text(2, longest_map_name), {}, {}, {}};
    for (const Reader& entry : body.messages(3, most_entries)) {
      list.instances[entry.number<std::int32_t>(1, 1, last_instance_id)] = {
          entry.integer<std::int32_t>(2), entry.number<std::uint8_t>(3, 0, last_mode), entry.integer<std::int32_t>(4),
          entry.number<std::uint32_t>(5), entry.number<std::uint32_t>(6)};
    }
    for (const Reader& entry : body.messages(4, most_entries)) {
      list.templates[entry.text(1, longest_map_name)] = entry.number<std::int16_t>(2);
    }
    for (const Reader& entry : body.messages(5, most_entries)) {
      list.witnesses[entry.number<std::int32_t>(1, 1, last_instance_id)] = entry.number<std::uint32_t>(2);
    }
    return list;
  }
};

/// Says where a player who crosses to a shard's gate really wants to go.
struct InstanceTicket {
  static constexpr std::size_t most = 1000;

  /// Unix milliseconds. Tells a player's tickets apart.
  std::int64_t issued = 0;
  std::string gate;
  std::int32_t instance = 0;
  /// The template.
  std::string map;
  std::int16_t x = 0;
  std::int16_t y = 0;

  /// By character.
  using Tickets = std::map<std::uint32_t, InstanceTicket>;

  static std::string encode(const Tickets& tickets) {
    Writer body;
    for (const auto& [character, ticket] : tickets) {
      Writer fields;
      fields.number(1, character).number(2, ticket.issued).text(3, ticket.gate).number(4, ticket.instance);
      body.message(1, fields.text(5, ticket.map).integer(6, ticket.x).integer(7, ticket.y));
    }
    return body.bytes();
  }

  /// Throws `BadRecord`.
  static Tickets decode(const Reader& body) {
    Tickets tickets;
    for (const Reader& entry : body.messages(1, most)) {
      tickets[entry.number<std::uint32_t>(1)] = {entry.time(2),
                                                 entry.text(3, longest_map_name),
                                                 entry.number<std::int32_t>(4, 1, last_instance_id),
                                                 entry.text(5, longest_map_name),
                                                 entry.integer<std::int16_t>(6),
                                                 entry.integer<std::int16_t>(7)};
    }
    return tickets;
  }
};

}  // namespace mesh
