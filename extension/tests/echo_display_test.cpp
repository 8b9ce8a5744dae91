#include "../mesh/pure/commands/echo.hpp"
#include "check.hpp"

using namespace mesh;

namespace {

std::string fixed(std::uint16_t id, std::size_t size) {
  return std::string{static_cast<char>(id), static_cast<char>(id >> 8)} + std::string(size - 2, '\0');
}

std::string variable(std::uint16_t id, std::size_t size) {
  return fixed(id, 2) + fixed(static_cast<std::uint16_t>(size), size - 2);
}

}  // namespace

TEST(output_after_a_warp_keeps_its_order) {
  const Packets packets = {variable(0x0b4, 9), variable(0x08e, 20), fixed(0x144, 23), variable(0x0b7, 2000)};
  const Writer value = Echo::encode(packets, Echo::text | Echo::display);
  CHECK(Echo::decode(Reader(value.bytes()), Echo::text | Echo::display) == packets);
}

TEST(display_packets_pass_only_on_request) {
  const Packets packets = {variable(0x0b4, 20), fixed(0x1d4, 6)};
  CHECK(Echo::encode(packets).empty());
  const Writer value = Echo::encode(packets, Echo::display);
  CHECK_THROWS(Echo::decode(Reader(value.bytes()), ~unsigned{Echo::display}));
}

TEST(items_zeny_and_map_changes_are_not_display_packets) {
  for (const std::string& packet : {fixed(0xb41, 70), fixed(0x7fa, 8), fixed(0x0b1, 8), fixed(0x091, 22)}) {
    CHECK(!Echo::permits(packet, ~0u));
  }
}

TEST(display_packet_must_be_whole) {
  CHECK(!Echo::permits(variable(0x0b4, 20) + fixed(0x0b1, 8), ~0u));
  CHECK(!Echo::permits(fixed(0x0b6, 6) + fixed(0x0b1, 8), ~0u));
  CHECK(!Echo::permits(variable(0x0b4, 8), ~0u));
  CHECK(!Echo::permits(variable(0x0b4, 20).substr(0, 19) + "x", ~0u));
  CHECK(!Echo::permits("", ~0u));
}
