// Puts a closure in front of a plain function pointer.
#pragma once

#include <array>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <utility>

namespace mesh {

template <typename Function>
class Hook;

template <typename Result, typename... Arguments>
class Hook<Result (*)(Arguments...)> {
 public:
  using Function = Result (*)(Arguments...);
  using Wrapper = std::function<Result(Function original, Arguments...)>;

  /// Returns a function that calls `wrapper` with `original` and its own arguments. The result may be wrapped again.
  static Function wrap(Function original, Wrapper wrapper);

  /// Returns a function that calls `closure`. Each lambda expression can be bound once, for the life of the process.
  template <typename Closure>
  static Function bind(Closure closure) {
    static const Closure* bound = nullptr;
    if (bound != nullptr) fail("a closure was bound twice");
    bound = new Closure(std::move(closure));
    return [](Arguments... arguments) -> Result { return (*bound)(arguments...); };
  }

 private:
  static constexpr std::size_t capacity = 576;

  [[noreturn]] static void fail(const char* reason) {
    std::fprintf(stderr, "athena-mesh: %s\n", reason);
    std::abort();
  }

  template <std::size_t index>
  static Result call(Arguments... arguments) {
    return slots_[index].second(slots_[index].first, arguments...);
  }

  template <std::size_t... indexes>
  static Function entry(std::size_t index, std::index_sequence<indexes...>) {
    static constexpr Function entries[] = {&call<indexes>...};
    return entries[index];
  }

  static inline std::array<std::pair<Function, Wrapper>, capacity> slots_;
  static inline std::size_t used_ = 0;
};

// Not inline, so that `extern template` spares a unit the entries.
template <typename Result, typename... Arguments>
auto Hook<Result (*)(Arguments...)>::wrap(Function original, Wrapper wrapper) -> Function {
  if (used_ == capacity) fail("too many wrapped functions; raise Hook::capacity");
  slots_[used_] = {original, std::move(wrapper)};
  return entry(used_++, std::make_index_sequence<capacity>());
}

}  // namespace mesh
