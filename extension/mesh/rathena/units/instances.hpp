// The modules that share instances.
#pragma once

#include "../instances/instance_crossings.hpp"
#include "../instances/shared_instances.hpp"
#include "../modules.hpp"

namespace mesh {

void Modules::add_instances() {
  add<SharedInstances>(In::world, *scripts_);
  add<InstanceCrossings>(In::world);
}

}  // namespace mesh
