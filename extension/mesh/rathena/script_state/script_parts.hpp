// What other modules use of `Scripts`. Each includes only the parts that it needs.
#pragma once

#include "../access/context.hpp"

namespace mesh {

class GlobalVariables;
class Instances;
class LinkedFiles;
class NpcDirectory;
class ScopedVariables;
class WaitingScripts;

class ScriptParts : public Module {
 public:
  virtual const Instances& instances() const = 0;
  virtual const LinkedFiles& linked_files() const = 0;
  virtual NpcDirectory& directory() = 0;
  virtual const std::uint64_t& loaded_world() const = 0;
  virtual GlobalVariables& globals() = 0;
  virtual ScopedVariables& variables() = 0;
  virtual WaitingScripts& waiting() = 0;
  /// Whether the node has checked the restored state, or the record that would say so is missing.
  virtual bool may_be_from_volunteer() const = 0;
  /// Whether the earlier map-server has recorded battlegrounds. Early releases did not.
  virtual bool has_kept_battles() const = 0;
  /// Call before changing an NPC outside a script.
  virtual void touch(npc_data& npc) = 0;
};

}  // namespace mesh
