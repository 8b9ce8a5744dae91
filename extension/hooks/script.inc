#include <custom/mesh/rathena/script_access.hpp>
