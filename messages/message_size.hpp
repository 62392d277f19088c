#pragma once

#include "messages/field_inspector.hpp"

#include <caf/detail/serialized_size.hpp>
#include <caf/fwd.hpp>

#include <cstddef>

namespace caps {

/// Computes the serialized size of a message, with the same result as CAF's
/// size inspector.
class size_inspector : public field_inspector<size_inspector> {
public:
  explicit size_inspector(caf::actor_system& system) : system_(system) {}

  template <class Integer>
  void add(const Integer&) noexcept {
    result_ += sizeof(Integer);
  }

  void add(const tensor_payload& x) noexcept { result_ += wire_size(x); }

  template <class T>
  void add_other(T& x) {
    result_ += caf::detail::serialized_size(system_, x);
  }

  size_t result() const noexcept { return result_; }

private:
  caf::actor_system& system_;
  size_t result_ = 0;
};

/// Returns the serialized size of `x` in bytes.
template <class Message>
size_t message_size(caf::actor_system& system, const Message& x) {
  size_inspector f{system};
  f(const_cast<Message&>(x));
  return f.result();
}

} // namespace caps
