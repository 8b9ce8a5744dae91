// Lets the extension replace the content of a file that rAthena opens. rAthena's script loader has no other hook.
#pragma once

#include <cstdio>

namespace mesh {

/// Returns the file that rAthena is to read instead, or null. Only the thread that sets it is affected.
inline thread_local FILE* (*replace_file)(const char* path) = nullptr;
/// The same for a configuration file, which rAthena opens as text.
inline thread_local FILE* (*replace_settings)(const char* path) = nullptr;

}  // namespace mesh
