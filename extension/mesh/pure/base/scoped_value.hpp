// Gives a variable another value until the end of a scope.
#pragma once

#include <utility>

namespace mesh {

template <typename Value>
class ScopedValue {
 public:
  template <typename Other>
  ScopedValue(Value& variable, Other value) : variable_(variable), outer_(std::exchange(variable, value)) {}
  ScopedValue(const ScopedValue&) = delete;
  ScopedValue& operator=(const ScopedValue&) = delete;
  ~ScopedValue() { variable_ = outer_; }

 private:
  Value& variable_;
  Value outer_;
};

}  // namespace mesh
