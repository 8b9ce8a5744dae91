#include "../mesh/pure/process/zero_pages.hpp"

#include <vector>

#include "check.hpp"

TEST(only_anonymous_pages_of_zeros_are_released) {
  const auto page = static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
  const int file = memfd_create("text", 0);
  CHECK(write(file, "text", 4) == 4);
  auto* copy = static_cast<char*>(mmap(nullptr, page, PROT_READ | PROT_WRITE, MAP_PRIVATE, file, 0));
  auto* bytes = static_cast<char*>(mmap(nullptr, 3 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
  memset(copy, 0, page);
  memset(bytes, 0, 3 * page);
  bytes[2 * page - 1] = 7;
  mesh::release_zero_pages();
  std::vector<unsigned char> resident(3);
  CHECK(mincore(bytes, 3 * page, resident.data()) == 0);
  for (unsigned char& flags : resident) flags &= 1;
  CHECK((resident == std::vector<unsigned char>{0, 1, 0}) && bytes[2 * page - 1] == 7 && copy[0] == 0);
  munmap(bytes, 3 * page);
  munmap(copy, page);
  close(file);
}
