// A node's lifecycle phase, and the failure that ended it, if any. `conclude`
// ends training, but leaves the final reports to the end of the current event,
// so that they count its messages. After `crash`, the caller sends them itself.
// `disclosures_.release` replaces an error text that must not leave the node,
// as under [privacy].

#include "actors/node/node_status.hpp"

#include "messages/base/errors.hpp"
#include "messages/call_site.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

namespace caps {

void node_status::conclude() noexcept {
  if (is_finished())
    return;
  phase_ = phase::finished;
  ends_ = true;
}

void node_status::set_failure(error_code code, const std::string& text) {
  failure_ = node_failed{
    {}, static_cast<uint8_t>(code), disclosures_.release(id_, code, text)};
  if (events_.is_traced())
    events_.note(/*failure=*/true, failure_->text);
}

void node_status::fail(error_code code, const std::string& text) {
  if (is_finished())
    return;
  set_failure(code, text);
  conclude();
}

void node_status::fail(const std::exception& problem) {
  fail(error_code_of(problem), failure_text(message_of(problem)));
}

std::string node_status::failure_text(const std::string& cause) const {
  fixed_text origin;
  if (const auto& site = current_call_site(); !site.plugin.empty()) {
    origin << " (plugin " << site.plugin;
    if (!site.event.empty())
      append_event_name(origin << ", ", site);
    origin << ")";
  }
  return fmt::format("node {} at step {}: {}{}", id_, training_.step() + 1,
                     cause, origin.view());
}

void node_status::fail_in_report(const std::string& text, error_code code) {
  conclude();
  if (!failure_)
    set_failure(code, text);
}

void node_status::fail_late(const std::exception& problem,
                            const std::string& prefix) {
  fail_in_report(failure_text(prefix + message_of(problem)),
                 error_code_of(problem));
}

void node_status::crash(const std::string& text) {
  set_failure(error_code::node_crashed, text);
  phase_ = phase::finished;
}

std::string node_status::divergence_text(const std::string& cause) const {
  return fmt::format("node {} diverged: its {}", id_, cause);
}

void node_status::visit_state(state_visitor& visitor) {
  visit_value(visitor, "phase", phase_);
}

} // namespace caps
