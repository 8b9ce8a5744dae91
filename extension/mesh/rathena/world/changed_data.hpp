// What a GM's reload needs from the module that keeps the changes of flags, drops and items.
#pragma once

namespace mesh {

class ChangedData {
 public:
  enum class Database { battle, items, monsters };

  /// Whether rAthena's own reload of the database would apply or undo a change.
  virtual bool affects_reload_of(Database database) const = 0;

 protected:
  ~ChangedData() = default;
};

}  // namespace mesh
