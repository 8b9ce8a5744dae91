// A step of `ScriptCalls::install` that another unit compiles.
#pragma once

namespace mesh {

class Forwarding;

void install_special_commands(Forwarding& forwarding);

}  // namespace mesh
