// Runs every test and prints one line for each, which .ci/report.py counts.
#include <cstdio>

#include "check.hpp"

int main() {
  int status = 0;
  for (const auto& [name, test] : check::tests) {
    try {
      test();
      std::printf("passed: %s\n", name);
    } catch (const check::Failure& failure) {
      std::printf("failed: %s: %s\n", name, failure.text.c_str());
      status = 1;
    } catch (const std::exception& error) {
      std::printf("failed: %s: %s\n", name, error.what());
      status = 1;
    }
  }
  return status;
}
