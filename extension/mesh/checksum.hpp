// A fast checksum that tells edited scripts from unchanged ones. It gives no protection against forgery.
#pragma once

#include <cstdint>
#include <cstring>
#include <string_view>

namespace mesh {

class Checksum {
 public:
  Checksum& add(std::uint64_t word) {
    value_ = (value_ ^ word) * 0x9e3779b97f4a7c15;
    value_ ^= value_ >> 32;
    return *this;
  }

  Checksum& add(std::string_view bytes) {
    add(bytes.size());
    const char* next = bytes.data();
    std::size_t left = bytes.size();
    std::uint64_t word = 0;
    for (; left >= sizeof word; next += sizeof word, left -= sizeof word) {
      std::memcpy(&word, next, sizeof word);
      add(word);
    }
    word = 0;
    if (left > 0) std::memcpy(&word, next, left);
    return add(word);
  }

  std::uint64_t value() const { return value_; }

 private:
  std::uint64_t value_ = 1;
};

}  // namespace mesh
