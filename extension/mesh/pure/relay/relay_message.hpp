// A message between the extensions of two shards, as RelayMessage.swift specifies it.
#pragma once

#include "../base/codec.hpp"
#include "../records/message.hpp"
#include "topics.hpp"

namespace mesh {

enum class Route : std::uint8_t { all, map, name, character, account, server, reply, player, shard, carry, variable };

/// Who receives a message.
struct Destination {
  Route route = Route::all;
  std::string target;

  static Destination all() { return {Route::all, {}}; }
  static Destination map(std::string name) { return {Route::map, std::move(name)}; }
  static Destination name(std::string player) { return {Route::name, std::move(player)}; }
  static Destination character(std::uint32_t id) { return {Route::character, little_endian(id)}; }
  static Destination account(std::uint32_t id) { return {Route::account, little_endian(id)}; }
  static Destination server(std::uint32_t source) { return {Route::server, little_endian(source)}; }
  static Destination player() { return {Route::player, {}}; }
  static Destination carry() { return {Route::carry, {}}; }
};

struct RelayMessage {
  static constexpr std::size_t longest_body = 60000;
  static constexpr std::size_t longest_name = 255;

  Topic topic{};
  Route route{};
  /// The character on whose behalf the message is sent, or 0.
  std::uint32_t actor = 0;
  /// With route `variable`, a version.
  std::uint32_t request = 0;
  /// The bridge sets this field and the next four.
  std::uint32_t source = 0;
  std::uint8_t trust_class = 0;
  std::uint32_t group = 0;
  std::uint32_t account = 0;
  std::string actor_name;
  std::string target;
  std::string body;

  bool fits() const {
    return actor_name.size() <= longest_name && target.size() <= longest_name && body.size() <= longest_body;
  }

  /// The target of routes `character`, `account` and `server`. Throws `BadRecord`.
  std::uint32_t target_id() const {
    require(target.size() == 4, "the target is not an id");
    return read_little_endian(target);
  }

  std::string encoded() const {
    assert(fits());
    return std::string{static_cast<char>(topic), static_cast<char>(route)} + little_endian(actor) +
           little_endian(request) + little_endian(source) + static_cast<char>(trust_class) + little_endian(group) +
           little_endian(account) + static_cast<char>(actor_name.size()) + actor_name +
           static_cast<char>(target.size()) + target + body;
  }

  static std::optional<RelayMessage> decode(std::string_view bytes) {
    constexpr std::size_t fixed_size = 23;
    if (bytes.size() < fixed_size) return std::nullopt;
    RelayMessage message;
    message.topic = static_cast<Topic>(bytes[0]);
    message.route = static_cast<Route>(bytes[1]);
    message.actor = read_little_endian(bytes.substr(2));
    message.request = read_little_endian(bytes.substr(6));
    message.source = read_little_endian(bytes.substr(10));
    message.trust_class = static_cast<std::uint8_t>(bytes[14]);
    message.group = read_little_endian(bytes.substr(15));
    message.account = read_little_endian(bytes.substr(19));
    bytes.remove_prefix(fixed_size);
    for (std::string* part : {&message.actor_name, &message.target}) {
      if (bytes.empty()) return std::nullopt;
      const std::size_t length = static_cast<std::uint8_t>(bytes.front());
      if (bytes.size() <= length) return std::nullopt;
      part->assign(bytes.substr(1, length));
      bytes.remove_prefix(1 + length);
    }
    if (message.route > Route::variable || bytes.size() > longest_body) return std::nullopt;
    message.body.assign(bytes);
    return message;
  }
};

}  // namespace mesh
