#include <custom/mesh/rathena/extension.hpp>
#include <custom/mesh/rathena/atcommand_access.hpp>
