// Lets the extension replace the content of a file that rAthena opens. rAthena's script loader has no other hook.
#pragma once

#include <cstdio>
#include <utility>

namespace mesh {

/// Returns the file that rAthena is to read instead, or null. Only the thread that sets it is affected.
inline thread_local FILE* (*replace_file)(const char* path) = nullptr;

/// While it exists, files are read as they are.
class PlainFiles {
 public:
  PlainFiles() : replace_(std::exchange(replace_file, nullptr)) {}
  PlainFiles(const PlainFiles&) = delete;
  PlainFiles& operator=(const PlainFiles&) = delete;
  ~PlainFiles() { replace_file = replace_; }

 private:
  FILE* (*replace_)(const char*);
};

}  // namespace mesh
