// Latency, bandwidth and fault rates of one direction of an edge, from the
// scenario's [link] table. This file declares and checks the options;
// `link_traffic` applies them to messages.

#include "actors/links/link_model.hpp"

#include "actors/network/bandwidth.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/time_trace.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

/// Rejects implausible times and keeps their sums from overflowing.
constexpr std::chrono::seconds time_max = std::chrono::hours{24};

void check_time(const char* name, link_model::duration time) {
  if (time > time_max)
    throw input_error(
      fmt::format("{} is {}; the maximum is one day", name, to_text(time)));
}

/// Like `bandwidth_text`, but without rounding, so that a saved scenario
/// repeats its run.
std::string exact_bandwidth_text(double bytes_per_second) {
  auto rounded = bandwidth_text(bytes_per_second);
  return parse_bandwidth(rounded) == bytes_per_second
           ? rounded
           : to_text(bytes_per_second) + "B/s";
}

} // namespace

bool link_model::ideal() const noexcept {
  return latency.count() == 0 && jitter.count() == 0 && bandwidth == 0
         && drop == 0 && duplicate == 0 && reorder == 0 && trace.empty();
}

void link_model::describe(option_visitor& visitor) {
  visitor.time("latency", latency,
               "mean time from sending a message to its delivery");
  visitor.time("jitter", jitter,
               "random variation of the latency of each message; see "
               "distribution. Messages may then arrive out of order");
  visitor.choice("distribution", distribution, {"gaussian", "uniform"},
                 "distribution of the latency. gaussian: jitter is the "
                 "standard deviation. uniform: from latency - jitter to "
                 "latency + jitter. Negative latencies become 0");
  auto rate = exact_bandwidth_text(bandwidth > 0 ? bandwidth : unlimited);
  visitor.text("bandwidth", rate,
               "bandwidth of each edge on its own, such as \"20Mbit/s\". For a "
               "limit that all edges of a host share, use network.uplink");
  bandwidth = parse_bandwidth(rate) == unlimited ? 0 : parse_bandwidth(rate);
  visitor.real("message_loss", drop, between(0, 1),
               "probability that a whole message is dropped. The protocol must "
               "cope with this fault, whereas TCP repairs network.packet_loss. "
               "State transfers to joining nodes are exempt");
  visitor.real("duplicate", duplicate, between(0, 1),
               "probability that a message arrives twice");
  visitor.real("reorder", reorder, between(0, 1),
               "probability that a message is held back by reorder_delay, so "
               "that later messages can overtake it");
  visitor.time("reorder_delay", reorder_delay,
               "extra delay of a reordered message");
  visitor.file(
    "trace", trace,
    "file of message latencies in seconds, one per line, that replaces latency "
    "and jitter. It repeats after its last line. Edges that share the file set "
    "in [link] start at different lines");
  if (jitter.count() == 0)
    visitor.mark_ineffective("distribution", "there is no jitter");
  if (reorder == 0)
    visitor.mark_conflicting("reorder_delay",
                             "reorder is 0, so no message is held back");
}

void link_model::check() const {
  check_time("latency", latency);
  check_time("jitter", jitter);
  check_time("reorder_delay", reorder_delay);
  if (!trace.empty() && (latency.count() != 0 || jitter.count() != 0))
    throw input_error(fmt::format(
      "trace = \"{}\" replaces latency and jitter, but latency is "
      "{} and jitter {}; set both to 0s, or set trace = \"\" beside them",
      trace, to_text(latency), to_text(jitter)));
  if (reorder > 0 && reorder_delay.count() == 0)
    throw input_error(fmt::format("reorder is {}, but reorder_delay is 0s, so "
                                  "no message would be held back",
                                  to_text(reorder)));
}

void link_model::read_trace() {
  if (!trace.empty())
    trace_latencies
      = std::make_shared<const std::vector<duration>>(read_times(trace));
}

} // namespace caps
