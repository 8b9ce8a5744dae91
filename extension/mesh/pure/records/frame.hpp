// One frame of rAthena's char-link.
#pragma once

#include <cstddef>
#include <cstdint>

namespace mesh {

/// The commands that the extension acts on. docs/reference/frames.md names all of them.
namespace command {
enum : std::uint16_t {
  login = 0x2af8,
  own_maps = 0x2afa,
  entry_accepted = 0x2afd,
  user_count = 0x2b00,
  save_character = 0x2b01,
  return_to_selection = 0x2b02,
  maps_of_another_server = 0x2b04,
  change_map_server = 0x2b05,
  change_map_server_answer = 0x2b06,
  save_statuses = 0x2b1c,
  statuses = 0x2b1d,
  keepalive_answer = 0x2b24,
  entry_refused = 0x2b27,
  save_bonus_scripts = 0x2b2e,
  load_variables = 0x3005,
  ask_guild_storage = 0x3018,
  save_guild_storage = 0x3019,
  load_guild = 0x3031,
  load_castles = 0x3040,
  take_attachment = 0x304a,
  save_quests = 0x3061,
  claim_reward = 0x3064,
  load_pet = 0x3081,
  save_items = 0x308b,
  load_homunculus = 0x3091,
  variables = 0x3804,
  item_announcement = 0x3809,
  guild_storage = 0x3818,
  guild_storage_saved = 0x3819,
  party = 0x3821,
  guild_created = 0x3830,
  guild = 0x3831,
  guild_left = 0x3834,
  guild_member_state = 0x3835,
  guild_broken = 0x3836,
  castles = 0x3840,
  attachment = 0x384a,
  mail_sent = 0x384d,
  auction_opened = 0x3851,
  bid_placed = 0x3855,
  quests_saved = 0x3861,
  reward = 0x3864,
  mercenary = 0x3870,
  elemental = 0x387c,
  pet_created = 0x3880,
  pet = 0x3881,
  items = 0x388a,
  items_saved = 0x388b,
  homunculus_created = 0x3890,
  homunculus = 0x3891,
};
}

/// A view of a frame's bytes. Reads beyond the end give zero, and writes beyond it do nothing.
class Frame {
 public:
  Frame(std::uint8_t* data, std::size_t size) : data_(data), size_(size) {}

  std::uint8_t* data() const { return data_; }
  std::size_t size() const { return size_; }
  std::uint16_t command() const { return u16(0); }

  std::uint8_t u8(std::size_t offset) const { return offset < size_ ? data_[offset] : 0; }
  std::uint16_t u16(std::size_t offset) const { return static_cast<std::uint16_t>(u8(offset) | u8(offset + 1) << 8); }
  std::uint32_t u32(std::size_t offset) const { return u16(offset) | std::uint32_t{u16(offset + 2)} << 16; }

  void set(std::size_t offset, std::uint32_t value, std::size_t width) {
    if (offset > size_ || width > size_ - offset) return;
    for (std::size_t index = 0; index < width; ++index) data_[offset + index] = (value >> 8 * index) & 0xff;
  }

  /// A frame that is truncated to nothing is neither sent nor given to rAthena.
  void truncate(std::size_t size) {
    if (size < size_) size_ = size;
  }

  /// Whether an outgoing frame needs a checkpoint in its batch. Only the handshake, queries, chat and presence do not.
  bool carries_value() const {
    switch (command()) {
      case command::own_maps:
      case 0x2afc:
      case 0x2afe:
      case 0x2aff:
      case 0x2b08:
      case 0x2b0a:
      case 0x2b13:
      case 0x2b19:
      case 0x2b1a:
      case 0x2b23:
      case 0x2b26:
      case 0x2b2d:
      case 0x3000:
      case 0x3001:
      case 0x3002:
      case 0x3003:
      case 0x3005:
      case 0x3009:
      case 0x3021:
      case 0x3025:
      case 0x3027:
      case 0x3031:
      case 0x3035:
      case 0x3037:
      case 0x3040:
      case 0x3048:
      case 0x304e:
      case 0x3050:
      case 0x3060:
      case 0x3062:
      case 0x3071:
      case 0x307d:
      case 0x3081:
      case 0x308a:
      case 0x3091:
      case 0x30a0:
      case 0x30a1:
      case 0x30a2:
      case 0x30a3: return false;
      default: return true;
    }
  }

 private:
  std::uint8_t* data_;
  std::size_t size_;
};

}  // namespace mesh
