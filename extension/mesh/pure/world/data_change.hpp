// One change of the battle configuration, the monster database or the item database, as `WorldChanges` holds it.
#pragma once

#include <charconv>
#include <map>
#include <optional>

#include "../base/codec.hpp"
#include "../base/text.hpp"

namespace mesh {

/// What a change concerns. A later change of the same subject replaces it.
struct DataSubject {
  /// `rates` are the flags with which the monster database was last loaded.
  enum class Kind { flag, rates, drop, item, item_script };

  Kind kind = Kind::rates;
  /// A monster and an item, or an item and one of its properties or scripts.
  std::uint32_t first = 0;
  std::uint32_t second = 0;
  std::string flag = {};

  static DataSubject of_flag(std::string_view name) { return {Kind::flag, 0, 0, lower_case(name)}; }
  static std::string prefix_of(Kind kind) { return prefixes[static_cast<int>(kind)]; }

  std::string name() const {
    const bool has_numbers = kind != Kind::flag && kind != Kind::rates;
    return prefix_of(kind) + (has_numbers ? std::to_string(first) + ' ' + std::to_string(second) : flag);
  }

  /// Nothing for a name of another kind.
  static std::optional<DataSubject> parse(std::string_view name) {
    for (const Kind kind : {Kind::flag, Kind::rates, Kind::drop, Kind::item, Kind::item_script}) {
      if (!begins_with(name, prefix_of(kind))) continue;
      const std::string_view rest = name.substr(prefix_of(kind).size());
      DataSubject subject = kind == Kind::flag ? of_flag(rest) : DataSubject{kind};
      const char* const end = rest.data() + rest.size();
      const char* const gap = std::from_chars(rest.data(), end, subject.first).ptr;
      if (gap != end) std::from_chars(gap + 1, end, subject.second);
      if (subject.name() == name) return subject;
    }
    return std::nullopt;
  }

 private:
  static constexpr const char* prefixes[] = {"flag ", "rates", "drop ", "item ", "script "};
};

struct DataChange {
  static constexpr std::size_t longest_script = 50000;
  static constexpr std::size_t most_flags = 2000;

  /// Of a flag or an item's property. For a drop, the rate, or 0 if it is only removed.
  std::int32_t value = 0;
  /// The configured value that play has replaced. The change ends if the configuration has another.
  std::optional<std::int32_t> configured = {};
  /// The monster's own drop of this item is gone.
  bool removes = false;
  bool is_steal_protected = false;
  std::int32_t option_group = 0;
  /// The order in which a monster's drops were added.
  std::uint32_t position = 0;
  std::string script = {};
  /// For `rates`: the encoded changes, by name.
  std::map<std::string, std::string> flags = {};

  /// Never empty.
  std::string encoded() const {
    Writer fields;
    fields.flag(1, true).integer(2, value).flag(3, configured.has_value()).integer(4, configured.value_or(0));
    fields.flag(5, removes).flag(6, is_steal_protected).integer(7, option_group).number(8, position).text(9, script);
    for (const auto& [name, change] : flags) fields.message(10, Writer().text(1, name).text(2, change));
    return fields.bytes();
  }

  /// Throws `BadRecord`.
  static DataChange decode(std::string_view bytes) {
    const Reader fields(bytes);
    DataChange change{fields.integer<std::int32_t>(2)};
    if (fields.flag(3)) change.configured = fields.integer<std::int32_t>(4);
    change.removes = fields.flag(5);
    change.is_steal_protected = fields.flag(6);
    change.option_group = fields.integer<std::int32_t>(7);
    change.position = fields.number<std::uint32_t>(8);
    change.script = fields.text(9, longest_script);
    for (const Reader& entry : fields.messages(10, most_flags)) change.flags[entry.text(1, 200)] = entry.bytes(2);
    return change;
  }
};

}  // namespace mesh
