// What reloads need from the module that keeps the changes of flags, drops and items.
#pragma once

#include <functional>

#include "../../pure/reloads/database_order.hpp"

namespace mesh {

class ChangedData {
 public:
  /// Calls `load`, and then leaves the changes as a map-server has them that starts with the new files.
  virtual void around_load(Database database, const std::function<void()>& load) = 0;

  /// Whether rAthena's own reload of the database would apply or undo a change.
  virtual bool affects_reload_of(Database database) const = 0;

 protected:
  ~ChangedData() = default;
};

}  // namespace mesh
