// The few test macros that the extension's tests need. main.cpp runs every `TEST`.
#pragma once

#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace check {

inline std::vector<std::pair<const char*, void (*)()>> tests;

/// Not a `std::exception`, so that the code under test cannot catch it.
struct Failure {
  std::string text;
};

inline void that(bool condition, const char* text, const char* file, int line) {
  if (!condition) throw Failure{std::string(file) + ":" + std::to_string(line) + ": " + text};
}

template <typename Action>
bool throws(Action action) {
  try {
    action();
  } catch (const std::runtime_error&) {
    return true;
  }
  return false;
}

}  // namespace check

#define TEST(name)                                                                      \
  static void name();                                                                   \
  static const bool name##_is_listed = (check::tests.emplace_back(#name, &name), true); \
  static void name()

#define CHECK(...) check::that(static_cast<bool>(__VA_ARGS__), #__VA_ARGS__, __FILE__, __LINE__)
#define CHECK_THROWS(...) check::that(check::throws([&] { __VA_ARGS__; }), "throws " #__VA_ARGS__, __FILE__, __LINE__)
