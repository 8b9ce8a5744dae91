#include "../mesh/pure/base/fingerprint.hpp"

#include <set>

#include "check.hpp"

using mesh::Fingerprint;

TEST(a_fingerprint_depends_on_every_byte_and_on_the_length) {
  std::set<std::uint64_t> seen;
  for (std::size_t size = 0; size <= 20; ++size) {
    std::string bytes(size, '\0');
    CHECK(seen.insert(Fingerprint().add_bytes(bytes.data(), size).value()).second);
    for (char& byte : bytes) {
      byte = 1;
      CHECK(seen.insert(Fingerprint().add_bytes(bytes.data(), size).value()).second);
      byte = 0;
    }
  }
}

TEST(a_fingerprint_depends_on_the_order_of_numbers) {
  CHECK(Fingerprint().add(1, 2).value() == Fingerprint().add(1).add(2).value());
  CHECK(Fingerprint().add(1, 2).value() != Fingerprint().add(2, 1).value());
}

TEST(stored_fingerprints_are_stable) {
  CHECK(Fingerprint().add_text("OnInit: .price = 100; end;").value() == 0xe3fb6e1650a42a58);
  CHECK(Fingerprint().add(7, -1).value() == 0x9b22aa71c6b254bc);
}
