// Tells the players of other shards of a refined or graded item, and of a prize from a box.
#pragma once

#include "../travel/proxy_player.hpp"

void clif_parse_refineui_refine(int32 fd, map_session_data* sd);
void clif_parse_enchantgrade_start(int32 fd, map_session_data* sd);

namespace mesh {

class ItemAnnouncements : public Module {
 public:
  void install() override { context.relay.on(Topic::item_announcement, &receive); }

  void baseline() override {
    for (const PacketHandler handler : {&clif_parse_refineui_refine, &clif_parse_enchantgrade_start}) {
      wrap_client_packet(handler, [](PacketHandler original, int32 fd, map_session_data* sd) {
        const Writer echo = Echo::encode(watch_packets(fd, [&] { original(fd, sd); }), Echo::announcement);
        if (!echo.empty()) send(*sd, Writer().message(packets, echo));
      });
    }
  }

  /// rAthena's frame has only 16 bits for the box.
  void sent_frame(Frame& frame) override {
    if (frame.command() != item_obtained || frame.u8(10) != ITEMOBTAIN_TYPE_BOXITEM) return;
    const map_session_data* sd = map_nick2sd(reinterpret_cast<const char*>(frame.data()) + 11, false);
    if (sd == nullptr || sd->itemid == frame.u16(8)) return;
    send(*sd, Writer().number(prize, frame.u32(4)).number(box, sd->itemid));
    frame.truncate(0);
  }

 private:
  enum Field : std::uint32_t { packets = 1, prize, box };

  static constexpr std::uint16_t item_obtained = 0x3009;

  static void send(const map_session_data& sd, const Writer& body) {
    context.relay.send(Topic::item_announcement, Destination::all(), body.bytes(), sd.status.char_id);
  }

  static void receive(const RelayMessage& message) {
    const Reader body(message.body);
    if (body.has(packets)) {
      const Packets notice = Echo::decode(body.message(packets), Echo::announcement);
      require(notice.size() == 1, "it is not one announcement");
      return each_local_player([&](const map_session_data& sd) { send_packets(sd.fd, notice); });
    }
    const auto item = body.number<t_itemid>(prize);
    const auto source = body.number<t_itemid>(box);
    require(item_db.exists(item) && item_db.exists(source), "an item is not in the item database");
    require(!message.actor_name.empty(), "it names no player");
    clif_broadcast_obtain_special_item(message.actor_name.c_str(), item, source, ITEMOBTAIN_TYPE_BOXITEM);
  }
};

}  // namespace mesh
