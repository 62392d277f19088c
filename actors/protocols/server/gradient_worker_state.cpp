// Snapshot support for `gradient_worker`.

#include "actors/protocols/server/gradient_worker.hpp"

#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <string_view>

namespace caps {

void visit_value(state_visitor& visitor, std::string_view name,
                 gradient_ready& x) {
  visitor.enter(name);
  visit_value(visitor, "loss", x.loss);
  visit_value(visitor, "correct", x.correct);
  visit_value(visitor, "samples", x.samples);
  visitor.leave();
}

void visit_value(state_visitor& visitor, std::string_view name,
                 pending_push& x) {
  visitor.enter(name);
  visit_value(visitor, "told", x.told);
  visit_value(visitor, "values", x.values);
  visit_value(visitor, "since", x.since);
  visit_value(visitor, "sent", x.sent);
  visitor.leave();
}

bool gradient_worker::visit_state(state_visitor& visitor) {
  visit_nested(visitor, "deadline", deadline_);
  for (auto& x : sources_) {
    visitor.enter(fmt::format("server {}", x.server));
    visit_value(visitor, "version", x.version);
    visit_value(visitor, "weights", x.weights);
    visit_value(visitor, "answered", x.answered);
    x.reply_timeout.visit_state(visitor);
    if (x.compression) {
      visit_nested(visitor, "reduction", *x.compression);
      context_.visit_serialized(visitor, "reduced", x.reduced);
    }
    visit_value(visitor, "ahead", x.ahead);
    visitor.leave();
  }
  visit_value(visitor, "pushed", pushed_);
  visit_value(visitor, "waiting", waiting_);
  visit_value(visitor, "since", since_);
  visit_value(visitor, "silences", timeouts_);
  visit_value(visitor, "waited", waited_);
  return true;
}

} // namespace caps
