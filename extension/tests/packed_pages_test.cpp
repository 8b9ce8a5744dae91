#include "../mesh/pure/process/packed_pages.hpp"

#include <sys/wait.h>

#include <random>

#include "check.hpp"

using mesh::PackedPages;

namespace {

const auto page = static_cast<std::size_t>(sysconf(_SC_PAGESIZE));

/// Begins and ends inside a page, and has runs of equal items.
struct Array {
  static constexpr std::size_t pages = 64;
  std::uint8_t* memory = static_cast<std::uint8_t*>(
      mmap(nullptr, pages* page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
  std::vector<std::uint8_t> expected = std::vector<std::uint8_t>(pages * page);

  Array(unsigned seed, std::size_t item_size, unsigned mean_run) {
    std::mt19937 random(seed);
    for (std::size_t index = item_size; index < expected.size(); ++index) {
      expected[index] = random() % (mean_run * item_size) == 0 ? random() : expected[index - item_size];
    }
    std::copy(expected.begin(), expected.end(), memory);
    PackedPages::add(memory + 56, (expected.size() - 100) / item_size, item_size);
  }

  std::size_t resident_pages() const {
    std::vector<unsigned char> resident(pages);
    CHECK(mincore(memory, pages * page, resident.data()) == 0);
    return std::count_if(resident.begin(), resident.end(), [](unsigned char flags) { return flags & 1; });
  }

  void change(std::size_t index) { static_cast<volatile std::uint8_t*>(memory)[index] = expected[index] ^= 0x55; }
  bool is_intact() const { return std::equal(expected.begin(), expected.end(), memory); }
};

/// The exit status, which is 1 after a failed check. Packed pages last as long as their process.
template <typename Action>
int status_of_child(Action action) {
  fflush(nullptr);
  const pid_t child = fork();
  if (child == 0) {
    try {
      action();
    } catch (const check::Failure& failure) {
      fprintf(stderr, "%s\n", failure.text.c_str());
      _exit(1);
    }
    _exit(0);
  }
  int status = 0;
  CHECK(child > 0 && waitpid(child, &status, 0) == child && WIFEXITED(status));
  return WEXITSTATUS(status);
}

}  // namespace

TEST(packed_pages_keep_their_contents_and_changes) {
  for (unsigned seed = 0; seed < 12; ++seed) {
    const int status = status_of_child([seed] {
      Array array(seed, 1 + seed % 4, seed % 3 == 0 ? 2000 : 20);
      CHECK(array.resident_pages() == 2);
      std::mt19937 random(seed);
      for (unsigned count = 0; count < 3 * seed; ++count) array.change(random() % array.expected.size());
      CHECK(array.is_intact());
    });
    check::that(status == 0, ("seed " + std::to_string(seed)).c_str(), __FILE__, __LINE__);
  }
}

TEST(pages_are_unpacked_singly_until_their_array_is_busy) {
  CHECK(status_of_child([] {
          Array array(1, 2, 20), other(2, 2, 20);
          for (std::size_t count = 1; count <= PackedPages::single_page_limit; ++count) {
            array.change(2 * count * page);
            CHECK(array.resident_pages() == 2 + count);
          }
          array.change(page);
          CHECK(array.resident_pages() == Array::pages && other.resident_pages() == 2);
          CHECK(array.is_intact() && other.is_intact());
        }) == 0);
}

TEST(a_fork_unpacks_and_changes_only_its_own_pages) {
  CHECK(status_of_child([] {
          Array array(1, 2, 20);
          CHECK(status_of_child([&] { array.change(5 * page), CHECK(array.is_intact()); }) == 0);
          CHECK(array.resident_pages() == 2 && array.is_intact());
        }) == 0);
}

TEST(an_array_that_packs_badly_stays_as_it_is) {
  CHECK(status_of_child([] {
          const Array noise(1, 2, 1), runs(2, 2, 20);
          CHECK(noise.resident_pages() == Array::pages && runs.resident_pages() == 2);
          CHECK(noise.is_intact() && runs.is_intact());
        }) == 0);
}

TEST(a_later_crash_handler_gets_only_real_bus_errors) {
  for (const bool is_sent : {false, true}) {
    CHECK(status_of_child([is_sent] {
            static volatile std::sig_atomic_t status = 1;
            const Array array(1, 2, 20);
            PackedPages::keep_handler_during([] { signal(SIGBUS, [](int) { _exit(status); }); });
            CHECK(array.is_intact());
            status = 42;
            if (is_sent) return void(raise(SIGBUS));
            *static_cast<volatile char*>(mmap(nullptr, page, PROT_WRITE, MAP_PRIVATE, memfd_create("empty", 0), 0)) = 1;
          }) == 42);
  }
}
