// A quick hash that tells whether an object or a script has changed. It gives no protection against forgery.
// Records hold the hashes of scripts, so the algorithm must not change.
#pragma once

#include <cstdint>
#include <cstring>
#include <string_view>

namespace mesh {

class Fingerprint {
 public:
  template <typename... Numbers>
  Fingerprint& add(Numbers... numbers) {
    (mix(static_cast<std::uint64_t>(numbers)), ...);
    return *this;
  }

  Fingerprint& add_bytes(const void* start, std::size_t size) {
    const char* bytes = static_cast<const char*>(start);
    mix(size);
    std::uint64_t word = 0;
    for (; size >= sizeof word; bytes += sizeof word, size -= sizeof word) {
      std::memcpy(&word, bytes, sizeof word);
      mix(word);
    }
    word = 0;
    if (size > 0) std::memcpy(&word, bytes, size);
    mix(word);
    return *this;
  }

  /// The memory from `first` up to `end`, which are members of one struct.
  Fingerprint& add_span(const void* first, const void* end) {
    return add_bytes(first, static_cast<const char*>(end) - static_cast<const char*>(first));
  }

  Fingerprint& add_text(std::string_view text) { return add_bytes(text.data(), text.size()); }

  std::uint64_t value() const { return value_; }

 private:
  /// Both steps are invertible, so a change of a single number always changes the result.
  void mix(std::uint64_t word) {
    value_ = (value_ ^ word) * 0x9e3779b97f4a7c15;
    value_ ^= value_ >> 32;
  }

  std::uint64_t value_ = 1;
};

}  // namespace mesh
