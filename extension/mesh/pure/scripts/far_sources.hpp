// Finds the NPCs on other shards' maps that this shard's script lines need, and changes script text to load them.
#pragma once

#include <cstdio>
#include <functional>
#include <map>
#include <set>

#include "npc_index.hpp"

namespace mesh {

/// A duplicate needs its source, and a spawn line the NPC of its event.
class FarSources {
 public:
  /// `is_far` tells whether another shard has a map. The index must outlive this object.
  FarSources(const NpcIndex& index, std::function<bool(const std::string&)> is_far)
      : index_(index), is_far_(std::move(is_far)) {
    for (std::size_t number = 0; number < index.size(); ++number) {
      const NpcDefinition& user = *index.at(number);
      if (user.source.empty() || is_elsewhere(user)) continue;
      need(source_of(user), user.file);
      if (far_portal_of(user) != nullptr) files_[user.file].has_portals = true;
    }
    for (const SpawnEvent& spawn : index.spawn_events()) {
      if (!is_far_(spawn.map)) need(index.find(spawn.npc), spawn.file);
    }
  }

  /// The scripts and shops of a file that are to be loaded without a map.
  const std::set<std::string>& guests_in(std::uint32_t file) const { return of(file).guests; }

  /// Those of earlier files that the lines of this file need.
  const std::set<std::string>& earlier_guests_of(std::uint32_t file) const { return of(file).earlier_guests; }

  bool changes(std::uint32_t file) const { return of(file).has_portals || !of(file).guests.empty(); }

  /// The file's text with `-` as the place of each guest. A portal cannot exist without a map, so its duplicates become
  /// portals themselves. Lines keep their numbers.
  std::string rewritten(std::uint32_t file, std::string_view text) const {
    // A fork may convert the character set while it reads, so the positions and names of `index_` may not fit the text.
    NpcIndex own;
    own.add_file(file, text);
    std::string result;
    std::size_t done = 0;
    for (std::size_t number = 0; number < own.size(); ++number) {
      const NpcDefinition& line = *own.at(number);
      const NpcDefinition* known = counterpart(line);
      if (known == nullptr) continue;
      if (const NpcDefinition* portal = far_portal_of(*known)) {
        result.append(text.substr(done, line.start - done));
        result.append(as_portal(text.substr(line.start, line.length), *portal));
        done = line.start + line.length;
      } else if (guests_in(file).count(known->name) > 0) {
        result.append(text.substr(done, line.start - 1 - line.place.size() - done)).append("-");
        done = line.start - 1;
      }
    }
    return result.append(text.substr(done));
  }

 private:
  struct File {
    std::set<std::string> guests;
    std::set<std::string> earlier_guests;
    bool has_portals = false;
  };

  const File& of(std::uint32_t file) const {
    static const File unchanged{};
    const auto found = files_.find(file);
    return found != files_.end() ? found->second : unchanged;
  }

  bool is_elsewhere(const NpcDefinition& npc) const { return !npc.map.empty() && is_far_(npc.map); }

  const NpcDefinition* source_of(const NpcDefinition& definition) const {
    const NpcDefinition* source = index_.find(definition.source);
    return source != nullptr && source < &definition ? source : nullptr;
  }

  /// The definition in `index_` for one that was read from the file's own bytes.
  const NpcDefinition* counterpart(const NpcDefinition& line) const {
    const NpcDefinition* named = index_.find(line.name);
    if (named != nullptr) return named->file == line.file && named->place == line.place ? named : nullptr;
    for (std::size_t number = 0; number < index_.size(); ++number) {
      if (index_.at(number)->file == line.file && index_.at(number)->place == line.place) return index_.at(number);
    }
    return nullptr;
  }

  void need(const NpcDefinition* npc, std::uint32_t file) {
    for (; npc != nullptr && is_elsewhere(*npc) && index_.original_of(*npc).can_copy; npc = source_of(*npc)) {
      files_[npc->file].guests.insert(npc->name);
      if (npc->file < file) files_[file].earlier_guests.insert(npc->name);
    }
  }

  /// The original of this shard's duplicate, if that is a portal and the duplicate's source is on another shard.
  const NpcDefinition* far_portal_of(const NpcDefinition& definition) const {
    const NpcDefinition* source = definition.source.empty() ? nullptr : source_of(definition);
    if (source == nullptr || definition.map.empty() || is_elsewhere(definition) || !is_elsewhere(*source)) {
      return nullptr;
    }
    const NpcDefinition& original = index_.original_of(definition);
    return original.portal.empty() ? nullptr : &original;
  }

  /// `duplicate` has the fields "duplicate(source)", the name and the size.
  static std::string as_portal(std::string_view duplicate, const NpcDefinition& original) {
    const std::size_t name = duplicate.find('\t', duplicate.find(')'));
    const std::size_t size = duplicate.find('\t', duplicate.find_first_not_of('\t', name));
    short width = 0;
    short height = 0;
    if (size == std::string_view::npos ||
        std::sscanf(std::string(duplicate.substr(size)).c_str(), "%6hd,%6hd", &width, &height) != 2) {
      return std::string(duplicate);
    }
    const std::size_t separator = original.portal.find('\t');
    return original.portal.substr(0, separator).append(duplicate.substr(name, size + 1 - name)) +
           std::to_string(width) + "," + std::to_string(height) + "," + original.portal.substr(separator + 1);
  }

  const NpcIndex& index_;
  std::function<bool(const std::string&)> is_far_;
  std::map<std::uint32_t, File> files_;
};

}  // namespace mesh
