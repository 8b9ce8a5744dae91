// The variables that a script uses, or that a shard has locked.
#pragma once

#include <algorithm>
#include <map>

#include "../base/codec.hpp"
#include "../base/text.hpp"

namespace mesh {

/// A name is the key of a shared value without an index, so it stands for a whole array. A name that ends in `*` stands
/// for all names with that beginning.
class VariableSet {
 public:
  static constexpr std::size_t most_names = 256;
  static constexpr std::size_t longest_name = 200;

  /// Each name, and whether it is written.
  const std::map<std::string, bool>& names() const { return names_; }
  bool empty() const { return names_.empty(); }
  bool has_writes() const {
    return std::any_of(names_.begin(), names_.end(), [](const auto& entry) { return entry.second; });
  }

  bool has_reads() const {
    return std::any_of(names_.begin(), names_.end(), [](const auto& entry) { return !entry.second; });
  }

  void add(const std::string& name, bool is_written) {
    const auto [entry, is_new] = names_.try_emplace(name, is_written);
    entry->second |= is_written;
    patterns_ += is_new && is_pattern(name);
  }

  void add(const VariableSet& other) {
    for (const auto& [name, is_written] : other.names_) add(name, is_written);
  }

  void remove(const std::string& name) { patterns_ -= names_.erase(name) > 0 && is_pattern(name); }

  /// Whether the set allows this use.
  bool covers(const std::string& name, bool is_written) const {
    return any_including(name, [is_written](bool own) { return own || !is_written; });
  }

  bool covers(const VariableSet& other) const {
    return std::all_of(other.names_.begin(), other.names_.end(),
                       [this](auto& use) { return covers(use.first, use.second); });
  }

  /// Whether both use the same variable, and at least one of them writes it.
  bool conflicts(const std::string& name, bool is_written) const {
    if (any_including(name, [is_written](bool own) { return own || is_written; })) return true;
    if (!is_pattern(name)) return false;
    const std::string start = name.substr(0, name.size() - 1);
    for (auto at = names_.lower_bound(start); at != names_.end() && begins_with(at->first, start); ++at) {
      if (at->second || is_written) return true;
    }
    return false;
  }

  bool conflicts(const VariableSet& other) const {
    if (other.names_.size() > names_.size()) return other.conflicts(*this);
    return std::any_of(other.names_.begin(), other.names_.end(),
                       [this](auto& use) { return conflicts(use.first, use.second); });
  }

  /// A set with too many names stands for all variables.
  VariableSet within_limit() const {
    if (names_.size() <= most_names) return *this;
    VariableSet all;
    for (const char* pattern : {"$*", ".*"}) all.add(pattern, true);
    return all;
  }

  /// Field 1 lists the names that are only read, and field 2 the others.
  std::string encoded() const {
    Writer value;
    for (const auto& [name, is_written] : names_) value.element(is_written ? 2 : 1, name);
    return value.bytes();
  }

  /// Throws `BadRecord`.
  static VariableSet decode(const Reader& value) {
    VariableSet set;
    for (const std::uint32_t field : {1, 2}) {
      for (const std::string_view name : value.elements(field, most_names)) {
        require(name.size() <= longest_name && name.find_first_of("$.") == 0, "a lock names no variable");
        set.add(std::string(name), field == 2);
      }
    }
    return set;
  }

  static bool is_pattern(const std::string& name) { return !name.empty() && name.back() == '*'; }

  /// The name for the key of a shared value.
  static std::string name_of(const std::string& key) {
    const std::size_t owner_end = key.rfind('\t');
    return key.substr(0, key.find('[', owner_end != std::string::npos ? owner_end : 0));
  }

 private:
  template <typename Test>
  bool any_including(const std::string& name, Test test) const {
    const auto has = [&](const std::string& candidate) {
      const auto found = names_.find(candidate);
      return found != names_.end() && test(found->second);
    };
    if (has(name)) return true;
    for (std::size_t length = 1; patterns_ > 0 && length <= name.size(); ++length) {
      if (has(name.substr(0, length) + '*')) return true;
    }
    return false;
  }

  std::map<std::string, bool> names_;
  std::size_t patterns_ = 0;
};

}  // namespace mesh
