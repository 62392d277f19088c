// Describes the work of a thread, so that a signal handler can say where a
// plugin crashed. A `call_scope` notes the node, event and function while it
// exists. The handler then formats them with `fixed_text`, which needs no heap,
// and runs on an alternate stack in case the thread's own has overflowed.

#include "messages/call_site.hpp"

#include <atomic>
#include <charconv>
#include <csignal>
#include <iterator>
#include <memory>
#include <new>
#include <utility>

namespace caps {

namespace {

thread_local call_site thread_call_site;

std::atomic<bool> omits_event_numbers{false};

/// Provides an alternate signal stack, unless the thread has one already.
class alternate_signal_stack {
public:
  alternate_signal_stack() noexcept {
    constexpr size_t bytes = size_t{256} << 10;
    stack_t stack{};
    if (sigaltstack(nullptr, &stack) != 0 || stack.ss_flags != SS_DISABLE)
      return;
    memory_.reset(new (std::nothrow) char[bytes]);
    stack.ss_sp = memory_.get();
    stack.ss_size = bytes;
    stack.ss_flags = 0;
    if (memory_)
      sigaltstack(&stack, nullptr);
  }

  ~alternate_signal_stack() {
    stack_t stack{};
    stack.ss_flags = SS_DISABLE;
    if (memory_)
      sigaltstack(&stack, nullptr);
  }

private:
  std::unique_ptr<char[]> memory_;
};

} // namespace

const call_site& current_call_site() noexcept {
  return thread_call_site;
}

call_scope::call_scope(const call_site& site) noexcept
  : outer_(std::exchange(thread_call_site, site)) {
  thread_local alternate_signal_stack for_this_thread;
  thread_call_site.stack = __builtin_frame_address(0);
}

call_scope::call_scope(std::string_view function) noexcept
  : call_scope(thread_call_site) {
  thread_call_site.function = function;
}

call_scope::~call_scope() {
  thread_call_site = outer_;
}

fixed_text& fixed_text::operator<<(std::string_view text) noexcept {
  size_ += text.copy(data_ + size_, sizeof data_ - size_);
  return *this;
}

fixed_text& fixed_text::number(int64_t value, int base) noexcept {
  auto written = std::to_chars(data_ + size_, std::end(data_), value, base);
  if (written.ec == std::errc{})
    size_ = static_cast<size_t>(written.ptr - data_);
  return *this;
}

void append_event_name(fixed_text& text, const call_site& site) noexcept {
  text << "event ";
  if (site.sequence > 0 && !omits_event_numbers)
    text.number(site.sequence) << ", ";
  text << "'" << site.event << "'";
  if (site.sender != no_node && site.sender != site.node)
    (text << " from node ").number(site.sender);
}

void omit_event_numbers() noexcept {
  omits_event_numbers = true;
}

} // namespace caps
