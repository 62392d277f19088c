#pragma once

#include "messages/fwd.hpp"
#include "messages/message_checks.hpp"
#include "messages/type_ids.hpp"
#include "messages/types.hpp"

#include <caf/message.hpp>
#include <caf/meta/load_callback.hpp>
#include <caf/meta/type_name.hpp>

#include <cstdint>

namespace caps {

/// Starts an exchange in `async` mode. A node sends at most one request per
/// neighbor and step, so `stamp.step` identifies the exchange.
struct exchange_request {
  message_stamp stamp;
  /// The protocol's message. The receiver replaces its stamp with `stamp`.
  caf::message content;
};

/// Completes an exchange in `async` mode.
struct exchange_reply {
  message_stamp stamp;
  /// The request's `stamp.step`.
  int64_t request_step = 0;
  /// The protocol's message. The receiver replaces its stamp with `stamp`.
  caf::message content;
};

/// The source has finished training and answers no further requests.
struct exchange_closed {
  message_stamp stamp;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, exchange_request& x) {
  auto check = [&x] { return check_nested(x.content); };
  return f(caf::meta::type_name("exchange_request"), x.stamp, x.content,
           caf::meta::load_callback(check));
}

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, exchange_reply& x) {
  auto check = [&x] { return check_nested(x.content); };
  return f(caf::meta::type_name("exchange_reply"), x.stamp, x.request_step,
           x.content, caf::meta::load_callback(check));
}

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, exchange_closed& x) {
  return f(caf::meta::type_name("exchange_closed"), x.stamp);
}

} // namespace caps
