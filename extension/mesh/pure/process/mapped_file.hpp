// Reads a file without the heap, which a crash may have damaged.
#pragma once

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <string_view>

namespace mesh {

/// The mapping lasts until the process ends. Empty if the file cannot be read.
inline std::string_view map_file(const char* path) {
  const int file = open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return {};
  const off_t size = lseek(file, 0, SEEK_END);
  const void* bytes = size > 0 ? mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file, 0) : MAP_FAILED;
  close(file);
  return bytes != MAP_FAILED ? std::string_view(static_cast<const char*>(bytes), size) : std::string_view();
}

}  // namespace mesh
