#include "../mesh/pure/process/zero_pages.hpp"

#include <vector>

#include "check.hpp"

TEST(only_whole_pages_of_zeros_are_released) {
  const auto page = static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
  auto* bytes = static_cast<char*>(mmap(nullptr, 5 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
  memset(bytes, 0, 5 * page);
  bytes[3 * page - 1] = 7;
  mesh::release_zero_pages(bytes + 1, 5 * page - 2);
  std::vector<unsigned char> resident(5);
  CHECK(mincore(bytes, 5 * page, resident.data()) == 0);
  for (unsigned char& flags : resident) flags &= 1;
  CHECK((resident == std::vector<unsigned char>{1, 0, 1, 0, 1}) && bytes[3 * page - 1] == 7);
  munmap(bytes, 5 * page);
}
