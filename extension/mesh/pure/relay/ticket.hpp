// The fields by which a receiver recognises a call that it has already carried out. They follow the call's own fields.
#pragma once

#include <tuple>

#include "../base/codec.hpp"
#include "../base/fingerprint.hpp"
#include "topics.hpp"

namespace mesh {

struct Ticket {
  enum Field : std::uint32_t { author_field = 14, serial_field, first_open_field, is_repeated_field };

  /// A random number of the map-server that has made the call. Never 0.
  std::uint64_t author = 0;
  std::uint64_t serial = 0;

  /// The topics whose requests can have a ticket.
  static bool is_used_by(Topic topic) {
    return topic == Topic::call || topic == Topic::trusted_call || topic == Topic::instance_request ||
           topic == Topic::script_move || topic == Topic::player_call;
  }

  /// Throws `BadRecord`.
  static std::optional<Ticket> in(const Reader& fields) {
    const Ticket ticket{fields.number(author_field), fields.number(serial_field)};
    return ticket.author != 0 ? std::optional(ticket) : std::nullopt;
  }

  Writer encode() const { return Writer().number(author_field, author).number(serial_field, serial); }
  std::string name() const { return std::to_string(author) + '\t' + std::to_string(serial); }

  /// Stands for the call among the callers of the runs that it starts.
  std::uint64_t id() const { return Fingerprint().add(author, serial).value(); }

  bool operator<(const Ticket& other) const { return std::tie(author, serial) < std::tie(other.author, other.serial); }
};

}  // namespace mesh
