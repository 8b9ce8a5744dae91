// Moves the heap that a process has added into huge pages.
#pragma once

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>

namespace mesh {

/// rAthena looks at every player in sight for each step, and players lie 200 kB apart. In a crowd, the processor then
/// spends much of its time on finding their pages.
class HugeHeap {
 public:
  /// Takes a few milliseconds for one page. Linux before 6.1 refuses, and so may a host without a free huge page.
  void extend() {
    const std::uintptr_t end = heap_end() / page * page;
    next_ = std::max(start_, std::min(next_, end));
    if (next_ >= end) return;
    madvise(reinterpret_cast<void*>(next_), page, collapse);
    next_ += page;
  }

 private:
  static constexpr std::uintptr_t page = 2 << 20;
  /// `MADV_COLLAPSE`, which older headers lack.
  static constexpr int collapse = 25;

  static std::uintptr_t heap_end() { return reinterpret_cast<std::uintptr_t>(sbrk(0)); }

  /// The heap below is shared with the template.
  const std::uintptr_t start_ = (heap_end() + page - 1) / page * page;
  std::uintptr_t next_ = 0;
};

}  // namespace mesh
