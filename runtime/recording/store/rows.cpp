// Converts a handled event to a row of a recording, and computes its chained
// checksum, which covers the row's columns and the previous checksum. It omits
// `wall`, the wall-clock time, so that two recordings of the same simulation
// have equal checksums.

#include "runtime/recording/store/rows.hpp"

#include "actors/observation/event_sink.hpp"
#include "runtime/recording/format/row_digest.hpp"

#include <cmath>

namespace caps {

namespace {

/// Recordings store NaN as NULL.
std::optional<double> unless_nan(const std::optional<double>& x) {
  return x && std::isnan(*x) ? std::nullopt : x;
}

} // namespace

uint64_t chain(const event_row& event, uint64_t before) {
  row_digest digest{before};
  digest.add(event.sequence, event.time, event.kind, int64_t{event.source},
             int64_t{event.destination}, event.message, event.step,
             event.version, event.staleness, event.bytes, event.digest,
             event.state, event.node_step, event.loss, event.norm, event.cause,
             event.sent);
  return digest.result();
}

event_row row_of(const event_end& event, int64_t wall) {
  const auto& origin = event.origin;
  const auto& stamp = origin.stamp;
  // A cause of 0 means that no earlier event sent this message.
  auto if_caused = [&](int64_t value) {
    return origin.cause != 0 ? std::optional{value} : std::nullopt;
  };
  return {.sequence = event.ticket.sequence,
          .time = event.ticket.time,
          .wall = wall,
          .kind = std::string{origin.kind},
          .source = stamp.source,
          .destination = event.node,
          .message = signed_bits(stamp.sequence),
          .step = stamp.step,
          .version = signed_bits(stamp.version),
          .staleness = event.staleness,
          .bytes = signed_bits(origin.bytes),
          .digest = signed_bits(event.digest.value_or(origin.digest)),
          .state = event.state.transform(signed_bits),
          .node_step = event.node_step,
          .loss = unless_nan(event.loss),
          .norm = unless_nan(event.norm),
          .cause = if_caused(origin.cause),
          .sent = if_caused(origin.sent)};
}

} // namespace caps
