// The values of the fields that a fork has added to an object, and that its conf/mesh_fields.txt names.
#pragma once

#include <cstring>

#include "../base/codec.hpp"

namespace mesh {

/// Numbers, flags, enumerations and arrays of them. Each element has a field of its own, so a later build may widen the
/// type or the array.
class PlainValue {
 public:
  template <typename T>
  static void write(const T& value, Writer& out, std::uint32_t& field) {
    if constexpr (std::is_array_v<T>) {
      for (const auto& element : value) write(element, out, field);
    } else if constexpr (std::is_enum_v<T>) {
      write(static_cast<std::underlying_type_t<T>>(value), out, field);
    } else if constexpr (std::is_floating_point_v<T>) {
      const double wide = value;
      char bytes[sizeof wide];
      std::memcpy(bytes, &wide, sizeof wide);
      out.element(field++, {bytes, sizeof bytes});
    } else {
      static_assert(std::is_integral_v<T>, "conf/mesh_fields.txt names a field that is not a plain value");
      out.integer(field++, static_cast<std::int64_t>(value));
    }
  }

  /// Throws `BadRecord` if the value does not fit.
  template <typename T>
  static void read(T& value, const Reader& in, std::uint32_t& field) {
    if constexpr (std::is_array_v<T>) {
      for (auto& element : value) read(element, in, field);
      if constexpr (std::is_same_v<std::remove_extent_t<T>, char>) {
        require(std::memchr(value, 0, sizeof value) != nullptr, "the text has no end");
      }
    } else if constexpr (std::is_enum_v<T>) {
      std::underlying_type_t<T> number{};
      read(number, in, field);
      value = static_cast<T>(number);
    } else if constexpr (std::is_floating_point_v<T>) {
      double wide = 0;
      const std::string_view bytes = in.bytes(field++);
      require(bytes.empty() || bytes.size() == sizeof wide, "the fraction has the wrong size");
      if (!bytes.empty()) std::memcpy(&wide, bytes.data(), sizeof wide);
      value = static_cast<T>(wide);
    } else if constexpr (sizeof(T) == sizeof(std::int64_t)) {
      value = static_cast<T>(in.integer(field++));
    } else {
      value = in.integer<T>(field++);
    }
  }
};

/// `List` is defined with `MESH_FIELD_LIST`.
template <typename List>
class OwnFields {
 public:
  template <typename Object>
  static Writer encode(const Object& object) {
    static_assert(List::template size<Object>() <= most_bytes,
                  "the fields of conf/mesh_fields.txt exceed 2,048 bytes for a player or for a monster");
    Writer list;
    List::each(object, [&](const char* name, const auto& value, auto) {
      Writer entry;
      std::uint32_t field = first_element;
      PlainValue::write(value, entry.text(name_field, name), field);
      list.message(1, entry);
    });
    return list;
  }

  OwnFields() = default;

  /// Throws `BadRecord`.
  explicit OwnFields(const Reader& list) {
    for (const std::string_view entry : list.elements(1, most_fields)) {
      entries_.emplace_back(Reader(entry).text(name_field, longest_name), entry);
    }
  }

  /// A field without a value stays as it is. Returns a sentence for each value that the object could not take.
  template <typename Object>
  std::vector<std::string> apply(Object& object) const {
    std::vector<std::string> problems;
    for (const auto& entry : entries_) {
      std::string problem = "this map-server was built without its line in conf/mesh_fields.txt";
      List::each(object, [&](const char* name, const auto& current, auto assign) {
        if (entry.first != name) return;
        std::remove_const_t<std::remove_reference_t<decltype(current)>> value{};
        std::uint32_t field = first_element;
        try {
          PlainValue::read(value, Reader(entry.second), field);
          assign(object, value);
          problem.clear();
        } catch (const BadRecord& error) {
          problem = error.what();
        }
      });
      if (!problem.empty()) problems.push_back("Did not carry the field " + entry.first + ": " + problem);
    }
    return problems;
  }

 private:
  static constexpr std::uint32_t name_field = 1;
  static constexpr std::uint32_t first_element = 2;
  /// mesh-ctl has the same two limits.
  static constexpr std::size_t most_fields = 200;
  static constexpr std::size_t longest_name = 64;
  /// Leaves a session most of its room for `@` variables.
  static constexpr std::size_t most_bytes = 2048;

  /// Names and their encoded values.
  std::vector<std::pair<std::string, std::string>> entries_;
};

}  // namespace mesh

// No reference can name a bit-field, so each field comes with a function that assigns it.
#define MESH_VISIT_FIELD(path)                                                 \
  visit(#path, object.path, [](auto& target, const auto& value) {              \
    if constexpr (std::is_array_v<std::remove_reference_t<decltype(value)>>) { \
      std::memcpy(target.path, value, sizeof value);                           \
    } else {                                                                   \
      target.path = value;                                                     \
    }                                                                          \
  });
#define MESH_ADD_FIELD_SIZE(path) total += sizeof(decltype(std::declval<Object>().path));

/// `fields` is a macro that applies its argument to the path of each field.
#define MESH_FIELD_LIST(Name, fields)                                                       \
  struct Name {                                                                             \
    template <typename Object, typename Visit>                                              \
    static void each([[maybe_unused]] const Object& object, [[maybe_unused]] Visit visit) { \
      fields(MESH_VISIT_FIELD);                                                             \
    }                                                                                       \
    template <typename Object>                                                              \
    static constexpr std::size_t size() {                                                   \
      std::size_t total = 0;                                                                \
      fields(MESH_ADD_FIELD_SIZE);                                                          \
      return total;                                                                         \
    }                                                                                       \
  }
