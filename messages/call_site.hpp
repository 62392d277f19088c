#pragma once

#include "messages/node_id.hpp"

#include <cstdint>
#include <string_view>

namespace caps {

/// Describes the work of a thread, so that a signal handler can say where a
/// plugin crashed. Parts that do not apply are empty.
struct call_site {
  node_id node = no_node;
  /// The node's current step, counted from 1.
  int64_t step = 0;
  /// The kind of the event, and the sender if it is a message.
  std::string_view event{};
  node_id sender = no_node;
  /// The event's number in this process's recording; 0 if it is not recorded.
  int64_t sequence = 0;
  /// The file name of the plugin that provides the node's protocol.
  std::string_view plugin{};
  /// The innermost handler or callback.
  std::string_view function{};
  /// An address on the thread's stack, above the frames of `function`.
  const void* stack = nullptr;
};

/// Returns the site of the calling thread. Async-signal-safe.
const call_site& current_call_site() noexcept;

/// Sets the thread's `call_site` until it is destroyed. The strings must
/// outlive it. Also gives the thread an alternate signal stack, without which
/// no signal handler could run after a stack overflow.
class call_scope {
public:
  explicit call_scope(const call_site& site) noexcept;

  /// Changes only `call_site::function`.
  explicit call_scope(std::string_view function) noexcept;

  ~call_scope();

  call_scope(const call_scope&) = delete;
  call_scope& operator=(const call_scope&) = delete;

private:
  call_site outer_;
};

/// Text of up to 2,000 characters that needs no heap, which a crash may have
/// corrupted. Longer text is truncated. Async-signal-safe.
class fixed_text {
public:
  fixed_text& operator<<(std::string_view text) noexcept;
  fixed_text& number(int64_t value, int base = 10) noexcept;

  std::string_view view() const noexcept { return {data_, size_}; }

private:
  char data_[2000]{};
  size_t size_ = 0;
};

/// Appends the event of `site`, such as "event 57, 'token' from node 2".
void append_event_name(fixed_text& text, const call_site& site) noexcept;

/// Leaves the number out of all later event names. A node process calls this,
/// because merging its recording part numbers the events anew.
void omit_event_numbers() noexcept;

} // namespace caps
