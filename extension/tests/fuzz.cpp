// The libFuzzer target `extension` of bootstrap/fuzz.
#include "fuzz_input.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::parse({reinterpret_cast<const char*>(data), size});
  return 0;
}
