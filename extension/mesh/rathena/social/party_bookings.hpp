// Gives the party booking board of this map-server the advertisements of all players.
#pragma once

#include "../travel/proxy_player.hpp"

void clif_parse_PartyBookingRegisterReq(int32 fd, map_session_data* sd);
void clif_parse_PartyBookingUpdateReq(int32 fd, map_session_data* sd);
void clif_parse_PartyBookingDeleteReq(int32 fd, map_session_data* sd);

namespace mesh {

/// An advertisement is part of its player's presence. rAthena's board is private, so this keeps a copy of it.
class PartyBookings : public Module {
 public:
  void baseline() override {
    for (const PacketHandler handler :
         {&clif_parse_PartyBookingRegisterReq, &clif_parse_PartyBookingUpdateReq, &clif_parse_PartyBookingDeleteReq}) {
      wrap_client_packet(handler, [this](PacketHandler original, int32 fd, map_session_data* sd) {
        for (const std::string& notice : watch_packets(fd, [&] { original(fd, sd); })) note(sd->status.char_id, notice);
      });
    }
  }

  /// The bytes of a `party_booking_detail`, or nothing.
  std::string of(std::uint32_t character) const {
    const auto found = board_.find(character);
    return found != board_.end() ? found->second : std::string();
  }

  /// Enters, changes or removes a player's advertisement, and so tells the local players. Throws `BadRecord`.
  void follow(const RemotePlayer& player) {
    const std::string before = of(player.character);
    if (player.booking == before) return;
    party_booking_detail wanted{};
    require(player.booking.empty() || player.booking.size() == sizeof wanted, "a party booking has the wrong size");
    const ProxyPlayer advertiser(player);
    const bool is_update = before.compare(0, jobs, player.booking, 0, jobs) == 0;
    if (!is_update) party_booking_delete(advertiser.get());
    board_.erase(player.character);
    if (player.booking.empty()) return;
    board_[player.character] = player.booking;
    memcpy(&wanted, player.booking.data(), sizeof wanted);
    if (is_update) return party_booking_update(advertiser.get(), wanted.job);
    party_booking_register(advertiser.get(), wanted.level, wanted.mapid, wanted.job);
  }

 private:
  enum Notice : std::uint16_t { entered = 0x809, changed = 0x80a, removed = 0x80b };

  static constexpr std::size_t jobs = offsetof(party_booking_detail, job);

  void note(std::uint32_t character, const std::string& notice) {
    if (packet_id(notice) == entered) board_[character] = notice.substr(34);
    if (packet_id(notice) == changed) board_[character] = of(character).substr(0, jobs) + notice.substr(6);
    if (packet_id(notice) == removed) board_.erase(character);
  }

  std::unordered_map<std::uint32_t, std::string> board_;
};

}  // namespace mesh
