#include <custom/mesh/rathena/atcommand_access.hpp>
