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

  void add(const tensor_payload& payload) noexcept {
    result_ += wire_size(payload);
  }

  template <class T>
  void add_other(T& x) {
    result_ += caf::detail::serialized_size(system_, x);
  }

  size_t result() const noexcept { return result_; }

private:
  caf::actor_system& system_;
  size_t result_ = 0;
};

/// Returns the serialized size of `message` in bytes. A node counts it as its
/// traffic, even if the message is only passed by reference within a process.
template <class Message>
size_t message_size(caf::actor_system& system, const Message& message) {
  size_inspector inspector{system};
  inspector(const_cast<Message&>(message));
  return inspector.result();
}

} // namespace caps
