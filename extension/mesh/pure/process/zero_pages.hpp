// Returns pages that hold only zeros to the kernel. They read as zeros again, and take memory only when written.
#pragma once

#include <sys/mman.h>
#include <unistd.h>

#include <cstring>
#include <memory>

namespace mesh {

/// For memory from the heap. Pages that the range shares with others stay.
inline void release_zero_pages(void* start, std::size_t size) {
  const auto page = static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
  while (std::align(page, page, start, size) != nullptr) {
    char* bytes = static_cast<char*>(start);
    if (bytes[0] == 0 && memcmp(bytes, bytes + 1, page - 1) == 0) madvise(bytes, page, MADV_DONTNEED);
    start = bytes + page;
    size -= page;
  }
}

}  // namespace mesh
