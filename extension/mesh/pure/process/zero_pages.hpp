// Returns pages that hold only zeros to the kernel. They read as zeros again, and take memory only when written.
#pragma once

#include <sys/mman.h>
#include <unistd.h>

#include <cstdio>
#include <cstring>

namespace mesh {

/// A page may hold gaps between allocations, which a sanitizer forbids to read.
[[gnu::no_sanitize_address]] inline bool has_only_zeros(const long* word, const long* end) {
  while (word < end && *word == 0) ++word;
  return word == end;
}

/// In the heap and the other private memory that has no file. The process must have one thread.
inline void release_zero_pages() {
  // Larger mappings are reserved addresses, such as a sanitizer's, and would take too long to read.
  constexpr unsigned long size_limit = 1UL << 30;
  const auto page = static_cast<unsigned long>(sysconf(_SC_PAGESIZE));
  FILE* mappings = fopen("/proc/self/maps", "r");
  if (mappings == nullptr) return;
  unsigned long start = 0, end = 0;
  char access[5];
  // Frees nothing meanwhile, which could shrink the heap.
  while (fscanf(mappings, "%lx-%lx %4s %*s %*s %*u%*[ ]", &start, &end, access) == 3) {
    char name[8] = "";
    [[maybe_unused]] const int count = fscanf(mappings, "%7[^\n]%*[^\n]", name);
    const bool is_anonymous = name[0] == '\0' || strcmp(name, "[heap]") == 0;
    if (!is_anonymous || strcmp(access, "rw-p") != 0 || end - start > size_limit) continue;
    for (; start < end; start += page) {
      long* words = reinterpret_cast<long*>(start);
      if (has_only_zeros(words, words + page / sizeof(long))) madvise(words, page, MADV_DONTNEED);
    }
  }
  fclose(mappings);
}

}  // namespace mesh
