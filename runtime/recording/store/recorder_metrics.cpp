// The part of `recorder` that records metrics and log notes.

#include "runtime/recording/store/recorder.hpp"

#include "actors/node/node_context.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <utility>

namespace caps {

namespace {

int64_t nanoseconds(double seconds) {
  return std::llround(seconds * 1e9);
}

} // namespace

void recorder::put(const std::string& name, std::optional<double> value,
                   node_id node, double seconds, std::optional<int64_t> epoch,
                   std::optional<int64_t> step) {
  if (value)
    put_metric({0, nanoseconds(seconds), node, epoch, step, name, value});
}

bool recorder::is_copied(const metric_row& x) const {
  return copied_ ? copied_->contains({x.name, x.node, x.epoch, x.step})
                 : in_copied_prefix_;
}

void recorder::put_metric(metric_row x) {
  {
    std::lock_guard lock{mutex_};
    if (is_copied(x))
      return;
    x.sequence = begun_;
  }
  auto bytes = sizeof x + x.name.size();
  push(std::move(x), bytes);
}

void recorder::notify(const run_event& event) {
  match(
    event, [&](const run_resumed&) { in_copied_prefix_ = false; },
    [&](const metrics_row& x) { record_row(x); },
    [&](const edge_row& x) { record_edge(x); },
    [&](const link_report& x) { links_.take(x); },
    [&](const round_row& x) { record_round(x); },
    [&](const view_row& x) { record_view(x); },
    [&](const node_event& x) { record_note(x, false); },
    [&](const node_loss& x) { record_note(x.report, true); },
    [&](const node_failure& x) { record_note(x.report, true); },
    [&](const node_metrics& x) { record_metrics(x); },
    [&](const run_end& x) { close(&x); });
}

void recorder::record_row(const metrics_row& x) {
  row_seconds_ = x.time;
  auto add = [&](const char* name, std::optional<double> value) {
    put(name, value, x.node, x.time, x.epoch, x.step);
  };
  add("train_loss", x.train.loss);
  add("train_acc", x.train.accuracy);
  add("train_samples", static_cast<double>(x.train_samples));
  add("val_loss", x.validation.loss);
  add("val_acc", x.validation.accuracy);
  add("test_loss", x.test.loss);
  add("test_acc", x.test.accuracy);
  add("consensus_distance", x.consensus_distance);
  add("mean_model_test_acc", x.mean_model_accuracy);
  add("lr", x.learning_rate);
  add("bytes_sent", static_cast<double>(x.bytes_sent));
  add("messages_sent", static_cast<double>(x.messages_sent));
}

void recorder::record_edge(const edge_row& x) {
  auto add = [&](const char* name, std::optional<double> value) {
    put(fmt::format("edge.{}.{}", name, x.to), value, x.from, row_seconds_,
        x.epoch, std::nullopt);
  };
  add("distance", x.distance);
  add("bytes_sent", static_cast<double>(x.bytes_sent));
  add("messages_sent", static_cast<double>(x.messages_sent));
  add("missed", static_cast<double>(x.missed));
  auto [sent, received] = links_.of(x.from, x.to);
  if (sent) {
    add("waiting", static_cast<double>(sent->waiting));
    add("replaced", static_cast<double>(sent->replaced));
    add("retransmissions", static_cast<double>(sent->retransmissions));
  }
  if (received) {
    add("latency_median", received->latency_median);
    add("latency_p99", received->latency_p99);
  }
}

void recorder::record_round(const round_row& x) {
  put("consensus_distance", x.consensus_distance, no_node, x.time, std::nullopt,
      x.step);
}

void recorder::record_view(const view_row& x) {
  put("members", static_cast<double>(x.live_nodes.size()), no_node,
      to_seconds(x.time), std::nullopt, x.from_step);
  if (!wants_events())
    return;
  note_row view_note{0, x.time.count(), no_node, false,
                     fmt::format("view {} from step {}: nodes {}; {}", x.number,
                                 x.from_step, fmt::join(x.live_nodes, " "),
                                 x.cause)};
  {
    std::lock_guard lock{mutex_};
    if (in_copied_prefix_)
      return;
    view_note.sequence = begun_;
  }
  auto bytes = sizeof view_note + view_note.text.size();
  push(std::move(view_note), bytes);
}

void recorder::record_note(const node_event& x, bool failure) {
  // If events are recorded, the node has already attached the note to its
  // event.
  if (!wants_events())
    push(note_row{0, x.time, x.stamp.source, failure, x.text},
         sizeof(note_row) + x.text.size());
}

void recorder::record_metrics(const node_metrics& x) {
  for (const auto& y : x.values) {
    auto name = y.name;
    if (!y.of.empty())
      name += "." + y.of;
    auto in_histogram
      = std::ranges::any_of(x.values, [&](const metric_value& z) {
          return z.name == y.name && z.at != 0;
        });
    if (in_histogram)
      name += fmt::format(".{}", y.at);
    put_metric(
      {0, x.time, x.stamp.source, x.epoch, x.stamp.step, name, y.value});
  }
}

} // namespace caps
