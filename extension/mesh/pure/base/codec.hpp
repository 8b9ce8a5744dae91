// Record values: fields in the Protocol Buffers wire format, limited to varints and byte strings.
#pragma once

#include <cstdint>
#include <limits>
#include <stdexcept>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <vector>

namespace mesh {

/// A record is damaged or no longer matches the scripts. The text says why.
class BadRecord : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

inline void require(bool condition, const char* reason) {
  if (!condition) throw BadRecord(reason);
}

/// Builds a value. Zero numbers and empty texts are left out, because readers use them as defaults.
class Writer {
 public:
  /// Read with `Reader::number`.
  Writer& number(std::uint32_t field, std::uint64_t value) {
    if (value != 0) {
      varint(std::uint64_t{field} << 3);
      varint(value);
    }
    return *this;
  }

  /// A number that may be negative, in zigzag form. Read with `Reader::integer`.
  Writer& integer(std::uint32_t field, std::int64_t value) {
    const auto bits = static_cast<std::uint64_t>(value);
    return number(field, value < 0 ? ~(bits << 1) : bits << 1);
  }

  /// The elements of a tuple or an array, in the fields from `field` on.
  template <typename Tuple>
  Writer& integers(std::uint32_t field, const Tuple& values) {
    std::apply([&](const auto&... value) { (integer(field++, value), ...); }, values);
    return *this;
  }

  Writer& flag(std::uint32_t field, bool value) { return number(field, value ? 1 : 0); }

  Writer& text(std::uint32_t field, std::string_view value) { return value.empty() ? *this : element(field, value); }

  /// A nested value, written even if empty. Repeat the field for a list.
  Writer& message(std::uint32_t field, const Writer& value) { return element(field, value.bytes()); }

  /// A byte string, written even if empty. Repeat the field for a list.
  Writer& element(std::uint32_t field, std::string_view value) {
    varint(std::uint64_t{field} << 3 | 2);
    varint(value.size());
    bytes_.append(value);
    return *this;
  }

  const std::string& bytes() const { return bytes_; }
  std::size_t size() const { return bytes_.size(); }
  bool empty() const { return bytes_.empty(); }
  void clear() { bytes_.clear(); }

 private:
  void varint(std::uint64_t value) {
    for (; value >= 0x80; value >>= 7) bytes_.push_back(static_cast<char>(value | 0x80));
    bytes_.push_back(static_cast<char>(value));
  }

  std::string bytes_;
};

/// Reads a value, which must outlive the reader. Malformed or out-of-range input throws `BadRecord`.
/// An absent field reads as zero or empty, and is checked against the range like any other.
class Reader {
 public:
  explicit Reader(std::string_view bytes) {
    while (!bytes.empty()) {
      const std::uint64_t tag = varint(bytes);
      require(tag >> 3 != 0 && tag >> 3 <= std::numeric_limits<std::uint32_t>::max(), "invalid field number");
      require((tag & 7) == 0 || (tag & 7) == 2, "unsupported field type");
      Field field{static_cast<std::uint32_t>(tag >> 3), (tag & 7) == 2, varint(bytes), {}};
      if (field.is_bytes) {
        require(field.value <= bytes.size(), "truncated field");
        field.bytes = bytes.substr(0, field.value);
        bytes.remove_prefix(field.value);
      }
      fields_.push_back(field);
    }
  }

  bool has(std::uint32_t field) const {
    for (const Field& candidate : fields_) {
      if (candidate.number == field) return true;
    }
    return false;
  }

  /// The default range is everything from zero that `T` can hold.
  template <typename T = std::uint64_t>
  T number(std::uint32_t field, std::uint64_t low = 0, std::uint64_t high = std::numeric_limits<T>::max()) const {
    static_assert(std::is_integral_v<T>);
    const std::uint64_t value = raw(field);
    if (value < low || value > high || value > static_cast<std::uint64_t>(std::numeric_limits<T>::max())) {
      fail(field, "is out of range");
    }
    return static_cast<T>(value);
  }

  template <typename T = std::int64_t>
  T integer(std::uint32_t field, std::int64_t low = std::numeric_limits<T>::min(),
            std::int64_t high = std::numeric_limits<T>::max()) const {
    static_assert(std::is_integral_v<T> && (std::is_signed_v<T> || sizeof(T) < sizeof(std::int64_t)));
    const std::uint64_t bits = raw(field);
    const auto value = static_cast<std::int64_t>(bits & 1 ? ~(bits >> 1) : bits >> 1);
    if (value < low || value > high || value != static_cast<std::int64_t>(static_cast<T>(value))) {
      fail(field, "is out of range");
    }
    return static_cast<T>(value);
  }

  /// Fills a tuple or an array from the fields from `field` on. Each value must fit its element's type.
  template <typename Tuple>
  void integers(std::uint32_t field, Tuple&& values) const {
    std::apply([&](auto&... value) { ((value = integer<std::decay_t<decltype(value)>>(field++)), ...); }, values);
  }

  bool flag(std::uint32_t field) const { return number(field, 0, 1) == 1; }

  /// Unix milliseconds before the year 10000, so that arithmetic on the result cannot overflow.
  std::int64_t time(std::uint32_t field) const { return number<std::int64_t>(field, 0, 253402300799999); }

  std::string_view bytes(std::uint32_t field) const {
    const Field* found = find(field, true);
    return found != nullptr ? found->bytes : std::string_view{};
  }

  /// Text that is safe as a C string: no NUL, and at most `longest` bytes.
  std::string text(std::uint32_t field, std::size_t longest) const {
    const std::string_view value = bytes(field);
    if (value.size() > longest) fail(field, "is too long");
    if (value.find('\0') != std::string_view::npos) fail(field, "contains a NUL");
    return std::string(value);
  }

  Reader message(std::uint32_t field) const { return Reader(bytes(field)); }

  std::vector<std::string_view> elements(std::uint32_t field, std::size_t most) const {
    std::vector<std::string_view> found;
    for (const Field& candidate : fields_) {
      if (candidate.number != field) continue;
      if (!candidate.is_bytes) fail(field, "has the wrong type");
      if (found.size() == most) fail(field, "has too many entries");
      found.push_back(candidate.bytes);
    }
    return found;
  }

  std::vector<Reader> messages(std::uint32_t field, std::size_t most) const {
    std::vector<Reader> found;
    for (std::string_view element : elements(field, most)) found.emplace_back(element);
    return found;
  }

 private:
  struct Field {
    std::uint32_t number;
    bool is_bytes;
    std::uint64_t value;
    std::string_view bytes;
  };

  static std::uint64_t varint(std::string_view& bytes) {
    std::uint64_t value = 0;
    for (unsigned shift = 0;; shift += 7) {
      require(!bytes.empty(), "truncated number");
      const auto byte = static_cast<std::uint8_t>(bytes.front());
      bytes.remove_prefix(1);
      require(shift < 63 || byte <= 1, "number exceeds 64 bits");
      value |= static_cast<std::uint64_t>(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
  }

  [[noreturn]] static void fail(std::uint32_t field, const char* reason) {
    throw BadRecord("field " + std::to_string(field) + " " + reason);
  }

  /// The last occurrence wins, as in Protocol Buffers.
  const Field* find(std::uint32_t field, bool is_bytes) const {
    for (auto candidate = fields_.rbegin(); candidate != fields_.rend(); ++candidate) {
      if (candidate->number != field) continue;
      if (candidate->is_bytes != is_bytes) fail(field, "has the wrong type");
      return &*candidate;
    }
    return nullptr;
  }

  std::uint64_t raw(std::uint32_t field) const {
    const Field* found = find(field, false);
    return found != nullptr ? found->value : 0;
  }

  std::vector<Field> fields_;
};

}  // namespace mesh
