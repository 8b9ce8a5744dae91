// The values of the fields that a fork has added to an object. mesh-ctl lists these fields, each with its meaning.
#pragma once

#include <algorithm>
#include <array>
#include <bitset>
#include <cstring>
#include <map>

#include "../base/codec.hpp"
#include "../base/fingerprint.hpp"

namespace mesh {

/// What the numbers in a field stand for. For a field that holds structs, the list of their members takes this place.
namespace meaning {
struct Number {};
struct Value : Number {};
/// A time on rAthena's clock, which begins elsewhere on each host.
struct Tick : Number {};
struct Unit : Number {};
struct Timer : Number {};
}  // namespace meaning

/// What this process must know to write or read such numbers.
struct FieldTranslation {
  std::int64_t tick = 0;
  /// Unix time minus the tick.
  std::int64_t tick_offset = 0;
  /// Whether an id names the same unit in every process.
  bool (*is_lasting_unit)(std::int64_t id) = nullptr;
  /// The ids of the timers that were started again, by their earlier ones.
  std::map<std::int64_t, std::int32_t> timers;
  /// Only a believed writer may fill a `char` array without ending the text.
  bool is_believed = false;
};

/// `List::each(visit)` calls `MESH_FIELD` for each field.
template <typename List>
class OwnFields;

/// Numbers, texts, structs, and arrays and containers of them. Each element of an array has a field of its own, so a
/// later build may widen the type or the array.
template <typename Meaning>
class FieldValue {
 public:
  template <typename T>
  static void write(const T& value, Writer& out, std::uint32_t& field, const FieldTranslation& here) {
    if constexpr (std::is_array_v<T> || IsArray<T>::value) {
      for (const auto& element : value) write(element, out, field, here);
    } else if constexpr (std::is_enum_v<T>) {
      write(static_cast<std::underlying_type_t<T>>(value), out, field, here);
    } else if constexpr (std::is_floating_point_v<T>) {
      const double wide = value;
      char bytes[sizeof wide];
      std::memcpy(bytes, &wide, sizeof wide);
      out.element(field++, {bytes, sizeof bytes});
    } else if constexpr (std::is_integral_v<T> && std::is_same_v<Meaning, meaning::Tick>) {
      out.message(field++, encode_tick(value, here));
    } else if constexpr (std::is_integral_v<T>) {
      out.integer(field++, static_cast<std::int64_t>(value));
    } else if constexpr (std::is_same_v<T, std::string>) {
      out.element(field++, value);
    } else if constexpr (IsBitset<T>::value) {
      out.element(field++, value.to_string());
    } else if constexpr (IsTuple<T>::value) {
      each_part(value, [&](auto codec, const auto& part) { codec.write(part, out, field, here); });
    } else if constexpr (IsContainer<T>::value) {
      Writer list;
      for (const auto& element : value) {
        Writer entry;
        std::uint32_t first = 1;
        write<typename T::value_type>(element, entry, first, here);
        list.message(1, entry);
      }
      out.message(field++, list);
    } else {
      static_assert(std::is_class_v<T> && !std::is_base_of_v<meaning::Number, Meaning>,
                    "a field of the fork has another type now: run `mesh-ctl rathena write DIR --extension`");
      out.message(field++, OwnFields<Meaning>::encode(value, here));
    }
  }

  /// `value` is new. Throws `BadRecord` if what was written does not fit.
  template <typename T>
  static void read(T& value, const Reader& in, std::uint32_t& field, const FieldTranslation& here) {
    if constexpr (std::is_array_v<T> || IsArray<T>::value) {
      for (auto& element : value) read(element, in, field, here);
      if constexpr (std::is_same_v<std::remove_extent_t<T>, char>) {
        const bool is_whole = here.is_believed && !in.has(field);
        require(is_whole || std::memchr(value, 0, sizeof value) != nullptr, "the text has no end");
      }
    } else if constexpr (std::is_enum_v<T>) {
      std::underlying_type_t<T> number{};
      read(number, in, field, here);
      value = static_cast<T>(number);
    } else if constexpr (std::is_floating_point_v<T>) {
      double wide = 0;
      const std::string_view bytes = in.bytes(field++);
      require(bytes.empty() || bytes.size() == sizeof wide, "the fraction has the wrong size");
      if (!bytes.empty()) std::memcpy(&wide, bytes.data(), sizeof wide);
      value = static_cast<T>(wide);
    } else if constexpr (std::is_integral_v<T> && std::is_same_v<Meaning, meaning::Tick>) {
      value = decode_tick<T>(in.message(field++), here);
    } else if constexpr (std::is_integral_v<T>) {
      using Stored = std::conditional_t<sizeof(T) == sizeof(std::int64_t), std::int64_t, T>;
      value = static_cast<T>(translated(in.integer<Stored>(field++), here));
    } else if constexpr (std::is_same_v<T, std::string>) {
      value = in.bytes(field++);
    } else if constexpr (IsBitset<T>::value) {
      const std::string_view digits = in.bytes(field++);
      require(digits.size() <= value.size() && digits.find_first_not_of("01") == digits.npos, "the bits do not fit");
      value = T(std::string(digits));
    } else if constexpr (IsTuple<T>::value) {
      each_part(value, [&](auto codec, auto& part) { codec.read(part, in, field, here); });
    } else if constexpr (IsContainer<T>::value) {
      for (const std::string_view entry : in.message(field++).elements(1, SIZE_MAX)) {
        typename Assignable<typename T::value_type>::Type element{};
        std::uint32_t first = 1;
        read(element, Reader(entry), first, here);
        value.insert(value.end(), std::move(element));
      }
    } else {
      // A later build may have fewer members.
      OwnFields<Meaning>(in.message(field++)).apply(value, here);
    }
  }

  template <typename T>
  static void add_signs(const T& value, Fingerprint& signs) {
    if constexpr (std::is_trivially_copyable_v<T>) {
      signs.add_bytes(&value, sizeof value);
    } else if constexpr (std::is_same_v<T, std::string>) {
      signs.add_text(value);
    } else if constexpr (IsContainer<T>::value) {
      signs.add(value.size());
    }
  }

 private:
  // clang-format off
  template <typename T> struct IsArray : std::false_type {};
  template <typename T, std::size_t size> struct IsArray<std::array<T, size>> : std::true_type {};
  template <typename T> struct IsBitset : std::false_type {};
  template <std::size_t size> struct IsBitset<std::bitset<size>> : std::true_type {};
  template <typename T> struct IsTuple : std::false_type {};
  template <typename... Parts> struct IsTuple<std::pair<Parts...>> : std::true_type {};
  template <typename... Parts> struct IsTuple<std::tuple<Parts...>> : std::true_type {};
  template <typename T, typename = void> struct IsContainer : std::false_type {};
  template <typename T> struct IsContainer<T, std::void_t<typename T::allocator_type>> : std::true_type {};
  template <typename T> struct Assignable { using Type = T; };
  template <typename Key, typename T> struct Assignable<std::pair<const Key, T>> { using Type = std::pair<Key, T>; };
  // clang-format on

  /// The meaning is that of the last part. The others, such as the key of a map, are plain values.
  template <std::size_t index = 0, typename Tuple, typename Visit>
  static void each_part(Tuple& tuple, Visit visit) {
    if constexpr (index + 1 == std::tuple_size_v<Tuple>) {
      visit(FieldValue(), std::get<index>(tuple));
    } else {
      visit(FieldValue<meaning::Value>(), std::get<index>(tuple));
      each_part<index + 1>(tuple, visit);
    }
  }

  enum TickField : std::uint32_t { unix_time = 1, is_endless };

  /// 0 and -1 stand for "never" and "forever".
  template <typename T>
  static Writer encode_tick(T value, const FieldTranslation& here) {
    if (value == 0 || value == static_cast<T>(-1)) return Writer().flag(is_endless, value != 0);
    auto tick = static_cast<std::uint64_t>(value);
    if constexpr (sizeof(T) < sizeof tick) {
      // Such a field has lost the upper bits.
      tick = here.tick + static_cast<std::int32_t>(tick - here.tick);
    }
    return Writer().integer(unix_time, static_cast<std::int64_t>(tick + here.tick_offset));
  }

  template <typename T>
  static T decode_tick(const Reader& value, const FieldTranslation& here) {
    if (!value.has(unix_time)) return static_cast<T>(value.flag(is_endless) ? -1 : 0);
    const auto tick =
        static_cast<std::int64_t>(static_cast<std::uint64_t>(value.integer(unix_time)) - here.tick_offset);
    // The time may lie before this host's start.
    return static_cast<T>(tick > 0 || (tick < -1 && std::is_signed_v<T>) ? tick : 1);
  }

  /// A unit that this process knows by another id, or not at all, is gone. So is a timer that was not running.
  static std::int64_t translated(std::int64_t number, const FieldTranslation& here) {
    if (std::is_same_v<Meaning, meaning::Value> || number <= 0) return number;
    if (std::is_same_v<Meaning, meaning::Unit>) return here.is_lasting_unit(number) ? number : 0;
    const auto restarted = here.timers.find(number);
    return restarted != here.timers.end() ? restarted->second : -1;
  }
};

template <typename List>
class OwnFields {
 public:
  /// Leaves a session most of its room for `@` variables.
  static constexpr std::size_t most_bytes = 16000;

  /// Leaves out the fields that exceed `most_bytes`, and names one of them in `omitted`.
  template <typename Object>
  static Writer encode(const Object& object, const FieldTranslation& here, const char** omitted = nullptr) {
    Writer list;
    each(object, [&](const char* name, auto codec, const auto& value, auto) {
      Writer entry;
      std::uint32_t field = first_element;
      codec.write(value, entry.text(name_field, name), field, here);
      // A struct inside a field is written whole.
      if (omitted != nullptr && list.size() + entry.size() > most_bytes) {
        *omitted = name;
      } else {
        list.message(1, entry);
      }
    });
    return list;
  }

  /// Much cheaper than `encode`, because only its size stands for a container.
  template <typename Object>
  static void add_signs(const Object& object, Fingerprint& signs) {
    each(object, [&](const char*, auto codec, const auto& value, auto) { codec.add_signs(value, signs); });
  }

  OwnFields() = default;

  /// Throws `BadRecord`.
  explicit OwnFields(const Reader& list) {
    for (const std::string_view entry : list.elements(1, most_bytes)) {
      entries_.emplace(Reader(entry).text(name_field, most_bytes), entry);
    }
  }

  /// A field without a value stays as it is, and so does one for which `is_wanted(name, present value)` is false.
  /// Returns a sentence for each value that the object could not take.
  template <typename Object, typename Filter>
  std::vector<std::string> apply(Object& object, const FieldTranslation& here, Filter is_wanted) const {
    std::vector<std::string> problems;
    each(object, [&](const char* name, auto codec, const auto& present, auto assign) {
      const auto entry = entries_.find(name);
      if (entry == entries_.end() || !is_wanted(name, present)) return;
      std::remove_const_t<std::remove_reference_t<decltype(present)>> value{};
      std::uint32_t field = first_element;
      try {
        codec.read(value, Reader(entry->second), field, here);
        assign(object, value);
      } catch (const BadRecord& error) {
        problems.push_back("Did not carry the field " + entry->first + ": " + error.what());
      }
    });
    return problems;
  }

  template <typename Object>
  std::vector<std::string> apply(Object& object, const FieldTranslation& here) const {
    return apply(object, here, [](const char*, const auto&) { return true; });
  }

 private:
  static constexpr std::uint32_t name_field = 1;
  static constexpr std::uint32_t first_element = 2;

  /// Skips a field that this build lacks, such as one behind an `#ifdef`.
  template <typename Object, typename Visit>
  static void each(const Object& object, Visit visit) {
    List::each([&](const char* name, auto codec, auto look, auto assign) {
      const auto see = [&](const auto& value) { visit(name, codec, value, assign); };
      if constexpr (std::is_invocable_v<decltype(look), const Object&, decltype(see)>) look(object, see);
    });
  }

  /// The encoded values, by name.
  std::map<std::string, std::string, std::less<>> entries_;
};

template <typename T>
void move_value(T& target, T& value) {
  if constexpr (std::is_array_v<T>) {
    for (std::size_t index = 0; index < std::extent_v<T>; ++index) move_value(target[index], value[index]);
  } else {
    target = std::move(value);
  }
}

}  // namespace mesh

// No reference can name a bit-field, so each field comes with functions that read and assign it.
#define MESH_FIELD(path, Meaning)                                                                   \
  visit(                                                                                            \
      #path, mesh::FieldValue<Meaning>(),                                                           \
      [](const auto& object, auto see) -> std::void_t<decltype(object.path)> { see(object.path); }, \
      [](auto& object, auto& value) {                                                               \
        if constexpr (std::is_array_v<std::remove_reference_t<decltype(value)>>) {                  \
          mesh::move_value(object.path, value);                                                     \
        } else {                                                                                    \
          object.path = std::move(value);                                                           \
        }                                                                                           \
      })
