#include "runtime/recording/store/observed_row.hpp"

#include <cmath>

namespace caps {

namespace {

/// Recordings store NaN as NULL.
std::optional<double> unless_nan(const std::optional<double>& x) {
  return x && std::isnan(*x) ? std::nullopt : x;
}

} // namespace

event_row row_of(const event_end& x, int64_t wall) {
  const auto& origin = x.origin;
  const auto& stamp = origin.stamp;
  auto if_caused = [&](int64_t value) {
    return origin.cause != 0 ? std::optional{value} : std::nullopt;
  };
  return {.sequence = x.ticket.sequence,
          .time = x.ticket.time,
          .wall = wall,
          .kind = std::string{origin.kind},
          .source = stamp.source,
          .destination = x.node,
          .message = signed_bits(stamp.sequence),
          .step = stamp.step,
          .version = signed_bits(stamp.version),
          .staleness = x.staleness,
          .bytes = signed_bits(origin.bytes),
          .digest = signed_bits(x.digest.value_or(origin.digest)),
          .state
          = x.state ? std::optional{signed_bits(*x.state)} : std::nullopt,
          .node_step = x.node_step,
          .loss = unless_nan(x.loss),
          .norm = unless_nan(x.norm),
          .cause = if_caused(origin.cause),
          .sent = if_caused(origin.sent)};
}

} // namespace caps
