// Announces a handler to the thread's `handler_observer`, if there is one.

#include "actors/protocols/core/handler_scope.hpp"

#include <utility>

namespace caps {

namespace {

thread_local handler_observer* current_handler_observer = nullptr;

} // namespace

handler_observer::handler_observer() noexcept
  : outer_(std::exchange(current_handler_observer, this)) {}

handler_observer::~handler_observer() {
  current_handler_observer = outer_;
}

handler_scope::handler_scope(node_context& node, std::string_view handler)
  : node_(node) {
  if (current_handler_observer != nullptr)
    current_handler_observer->enter(node, handler);
}

handler_scope::~handler_scope() {
  if (current_handler_observer != nullptr)
    current_handler_observer->leave(node_);
}

} // namespace caps
