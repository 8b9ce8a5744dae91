// Keeps pages of memory compressed until they are first read or written. Their addresses and contents stay the same.
#pragma once

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <memory>
#include <vector>

namespace mesh {

/// A packed page is mapped beyond the end of an empty file, so an access raises SIGBUS, whose handler unpacks it.
/// SIGSEGV is left to crashes. The process must have one thread, and must not pass such memory to a system call.
class PackedPages {
 public:
  /// Each single page can split a mapping twice, and Linux allows 65,530 mappings. That is enough for 2,400 arrays.
  static constexpr std::size_t single_page_limit = 12;

  /// Packs the whole pages of an array in which neighbours are mostly equal. Any other array stays as it is.
  static void add(void* start, std::size_t count, std::size_t item_size) {
    std::size_t size = count * item_size;
    if (std::align(page_size_, page_size_, start, size) == nullptr) return;
    const Array array{static_cast<Byte*>(start), size / page_size_, item_size, offsets_.size()};
    const std::size_t before = packed_.size();
    for (std::size_t page = 0; page < array.pages; ++page) pack(array.start + page * page_size_, item_size);
    if (packed_.size() - before > size / 2 || !release(array)) {
      packed_.resize(before);
      offsets_.resize(array.first_offset);
      return;
    }
    if (arrays_.empty()) install();
    arrays_.push_back(array);
  }

  /// For an action that installs another handler of SIGBUS, and touches no packed page. That handler gets the real
  /// faults.
  template <typename Action>
  static void keep_handler_during(Action action) {
    if (arrays_.empty()) return action();
    sigaction(SIGBUS, &earlier_, nullptr);
    action();
    install();
  }

 private:
  using Byte = std::uint8_t;
  static constexpr std::size_t unpacked = SIZE_MAX;

  struct Array {
    Byte* start;
    std::size_t pages, item_size, first_offset;
    std::size_t faults = 0;
  };

  /// The first item, and then pairs: how many bytes equal those of the item before, and the next byte.
  static void pack(const Byte* page, std::size_t item_size) {
    offsets_.push_back(packed_.size());
    packed_.insert(packed_.end(), page, page + item_size);
    for (const Byte *next = page + item_size, *last = page + page_size_ - 1; next <= last;) {
      const Byte* end = std::mismatch(next, next + std::min<std::ptrdiff_t>(last - next, 255), next - item_size).first;
      packed_.push_back(static_cast<Byte>(end - next));
      packed_.push_back(*end);
      next = end + 1;
    }
  }

  static void unpack(const Byte* packed, std::size_t item_size, Byte* page) {
    Byte* next = std::copy_n(packed, item_size, page);
    for (packed += item_size; next < page + page_size_; packed += 2) {
      for (const Byte* end = next + packed[0]; next < end; ++next) *next = *(next - item_size);
      *next++ = packed[1];
    }
  }

  /// The seal keeps everybody from giving the file a content.
  static bool release(const Array& array) {
    const int file = memfd_create("packed", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (file < 0) return false;
    const bool is_released = fcntl(file, F_ADD_SEALS, F_SEAL_GROW) == 0 && remap(array, 0, array.pages, 0, file);
    close(file);
    return is_released;
  }

  static bool remap(const Array& array, std::size_t first, std::size_t end, int flags, int file) {
    return mmap(array.start + first * page_size_, (end - first) * page_size_, PROT_READ | PROT_WRITE,
                MAP_FIXED | MAP_PRIVATE | flags, file, 0) != MAP_FAILED;
  }

  static void install() {
    struct sigaction action{};
    action.sa_sigaction = &on_signal;
    action.sa_flags = SA_SIGINFO;
    sigaction(SIGBUS, &action, &earlier_);
  }

  static void on_signal(int, siginfo_t* details, void*) {
    const bool is_fault = details->si_code > 0;
    if (is_fault && unpack_around(static_cast<const Byte*>(details->si_addr))) return;
    // A real fault happens again when its instruction runs again.
    sigaction(SIGBUS, &earlier_, nullptr);
    if (!is_fault) raise(SIGBUS);
  }

  static bool unpack_around(const Byte* address) {
    for (Array& array : arrays_) {
      if (address < array.start || address >= array.start + array.pages * page_size_) continue;
      const std::size_t page = static_cast<std::size_t>(address - array.start) / page_size_;
      if (offsets_[array.first_offset + page] == unpacked) return false;
      return ++array.faults <= single_page_limit ? unpack(array, page, page + 1) : unpack(array, 0, array.pages);
    }
    return false;
  }

  /// Pages that were unpacked before may have changed.
  static bool unpack(const Array& array, std::size_t page, std::size_t end) {
    std::size_t* offsets = &offsets_[array.first_offset];
    for (; page < end; ++page) {
      const auto stop = static_cast<std::size_t>(std::find(offsets + page, offsets + end, unpacked) - offsets);
      if (page < stop && !remap(array, page, stop, MAP_ANONYMOUS | MAP_POPULATE, -1)) return false;
      for (; page < stop; ++page) {
        unpack(&packed_[offsets[page]], array.item_size, array.start + page * page_size_);
        offsets[page] = unpacked;
      }
    }
    return true;
  }

  static inline const std::size_t page_size_ = static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
  static inline std::vector<Array> arrays_;
  /// Where each page begins in `packed_`.
  static inline std::vector<std::size_t> offsets_;
  static inline std::vector<Byte> packed_;
  static inline struct sigaction earlier_{};
};

}  // namespace mesh
