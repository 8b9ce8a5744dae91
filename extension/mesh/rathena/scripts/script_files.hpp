// Reads and loads script text as rAthena does.
#pragma once

#include <sys/mman.h>
#include <unistd.h>

#include <cstdio>

#include "../../pure/base/codec.hpp"
#include "../../pure/base/scoped_value.hpp"
#include "../access/adapter.hpp"
#include "../access/opened_files.hpp"

namespace mesh {

/// The text that rAthena's parser sees, or nothing. Pandas replaces these C functions with ones that convert the
/// character set, in a single read and into at most four bytes for each byte.
inline std::string read_script_file(const std::string& path) {
  const ScopedValue plain_files(replace_file, nullptr);
  FILE* file = fopen(path.c_str(), "rb");
  if (file == nullptr) return {};
  fseek(file, 0, SEEK_END);
  const std::size_t room = 4 * static_cast<std::size_t>(std::clamp<long>(ftell(file), 0, INT32_MAX)) + 1;
  fseek(file, 0, SEEK_SET);
  const std::unique_ptr<char[]> buffer(new char[room + 1]);
  const std::size_t size = fread(buffer.get(), 1, room, file);
  fclose(file);
  return {buffer.get(), size};
}

/// rAthena parses only files. Throws `BadRecord`.
inline void load_script_text(const std::string& text) {
  const int file = memfd_create("script", MFD_CLOEXEC);
  require(file >= 0, "the process cannot create a file in memory");
  const bool is_written = write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  if (is_written) npc_parsesrcfile(("/proc/self/fd/" + std::to_string(file)).c_str());
  close(file);
  require(is_written, "the process cannot write a file in memory");
}

}  // namespace mesh
