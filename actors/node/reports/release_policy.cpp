// Decides which information may leave a node in reports, logs and recordings.
// `release` returns what may leave in place of its argument. Two things
// restrict a node: differential privacy ([privacy], which sets `mode_`), and a
// guarded host, which has joined without --trust. Withheld text goes to the
// standard error of the node's process.
//
// `disclosure::trace` stands for recorded events and snapshots, and
// `participation` for counters that show in which rounds a client trained.

#include "actors/node/reports/release_policy.hpp"

#include "actors/node/privacy_config.hpp"
#include "actors/observation/metric_columns.hpp"
#include "messages/base/line_wrap.hpp"
#include "models/nets/net.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <limits>
#include <mutex>
#include <set>
#include <string_view>

namespace caps {

namespace {

/// Protocol metrics that are safe because they derive from noised values.
constexpr std::array<std::string_view, 1> noised_metrics{"clip_norm"};

/// Protocol metrics that count only messages and time. They reveal when a
/// client took part.
constexpr auto participation_metrics = std::to_array<std::string_view>(
  {"bytes_saved", "dropouts", "late_clients", "pairs_averaged", "pairs_refused",
   "stall_seconds", "state_transfer_seconds", "uploads", "waiting_seconds"});

/// Prints withheld text to this process's standard error. Skips recent
/// duplicates, which other nodes and replays would cause.
void tell_data_owner(const std::string& line) {
  constexpr size_t remembered_max = 1000;
  static std::mutex mutex;
  static std::set<std::string> told;
  std::lock_guard lock{mutex};
  if (told.size() == remembered_max)
    told.clear();
  if (told.insert(line).second)
    std::fputs(wrapped(line + '\n').c_str(), stderr);
}

std::string placeholder(node_id node, const std::string& kind,
                        std::string_view where) {
  return fmt::format("node {}: {}; {}", node, kind, where);
}

} // namespace

release_policy::release_policy(privacy_mode mode, bool is_simulated)
  : mode_(mode), is_simulated_(is_simulated) {}

release_policy release_policy::on_guarded_host() const {
  auto result = *this;
  result.is_guarded_ = true;
  return result;
}

release_policy release_policy::of_node(bool has_data) const {
  auto result = *this;
  result.has_data_ = has_data;
  return result;
}

bool release_policy::allows(disclosure what) const noexcept {
  if (is_guarded_
      && (what == disclosure::text || what == disclosure::preprocessing))
    return false;
  if (!mode_)
    return true;
  // Under DP-SGD, a node's whole state follows from noised gradients.
  auto has_noised_state = mode_ == privacy_mode::gradients;
  // A server that adds the noise itself sees the uploads without it.
  auto sees_raw_values = has_data_ || mode_ == privacy_mode::server;
  switch (what) {
    case disclosure::preprocessing: // see `check_fitted_preprocessing`
      return true;
    case disclosure::diagnostics:
    case disclosure::text:
      return !sees_raw_values;
    case disclosure::model:
      return has_noised_state || !has_data_;
    case disclosure::trace: // the seed of a simulation reveals as much
      return has_noised_state || is_simulated_;
    case disclosure::participation: // amplification needs a secret sample
      return mode_ != privacy_mode::server || is_simulated_;
    default:
      return false;
  }
}

bool release_policy::releases(const column_declaration& column) const noexcept {
  switch (column.release) {
    case column_release::participation:
      return allows(disclosure::participation);
    case column_release::schedule:
      return allows(disclosure::participation) || !has_data_;
    default:
      return false;
  }
}

gradient_summary release_policy::release(gradient_summary batch,
                                         int64_t batch_size) const {
  if (allows(disclosure::batch_statistics))
    return batch;
  return {.samples = batch_size};
}

message_stamp release_policy::release(message_stamp stamp) const {
  if (allows(disclosure::participation))
    return stamp;
  return {.source = stamp.source, .step = has_data_ ? 0 : stamp.step};
}

evaluation_report release_policy::release(evaluation_report report) const {
  if (!mode_)
    return report;
  // Copy the allowed fields to an empty report, so that a new field is withheld
  // by default.
  evaluation_report result;
  result.train_loss = result.train_accuracy = result.learning_rate
    = std::numeric_limits<double>::quiet_NaN();
  auto keep = [&](auto... fields) {
    ((result.*fields = std::move(report.*fields)), ...);
  };
  using all = evaluation_report;
  result.stamp = release(report.stamp);
  if (!has_data_) // the step of a server's model
    result.stamp.version = report.stamp.version;
  keep(&all::final, &all::crashed, &all::privacy_events, &all::is_budget_spent);
  if (allows(disclosure::participation) || !has_data_)
    keep(&all::position, &all::time);
  if (allows(disclosure::participation))
    keep(&all::edges, &all::batches, &all::compute_time);
  if (allows(disclosure::model))
    keep(&all::weights, &all::buffers);
  // The columns of metrics.csv follow their declarations.
  auto keep_column = [&](const column_declaration& column, auto... fields) {
    if (releases(column))
      keep(fields...);
  };
  keep_column(csv_columns::train, &all::train_loss, &all::train_accuracy);
  keep_column(csv_columns::learning_rate, &all::learning_rate);
  keep_column(csv_columns::train_samples, &all::train_samples);
  keep_column(csv_columns::bytes_sent, &all::bytes_sent);
  keep_column(csv_columns::messages_sent, &all::messages_sent);
  for (auto& entry : report.columns)
    if (auto column = parse_metric_column(entry.name);
        column && releases(*column->declaration))
      result.columns.push_back(std::move(entry));
  return result;
}

std::vector<metric_value>
release_policy::release(std::vector<metric_value> metrics) const {
  if (allows(disclosure::diagnostics))
    return metrics;
  std::erase_if(metrics, [this](const metric_value& metric) {
    if (!has_data_ && std::ranges::contains(noised_metrics, metric.name))
      return false;
    if (std::ranges::contains(participation_metrics, metric.name))
      return !allows(disclosure::participation);
    tell_data_owner(fmt::format(
      "note: [privacy] withholds the protocol metric '{}'", metric.name));
    return true;
  });
  return metrics;
}

std::optional<std::string>
release_policy::release(node_id node, event_severity severity,
                        const std::string& text) const {
  if (allows(disclosure::text))
    return text;
  auto result = withhold(
    node, severity == event_severity::info ? "note" : "warning", text);
  // The status of a run must not be "ok" after a fault.
  if (allows(disclosure::diagnostics) || severity == event_severity::degraded)
    return result;
  return std::nullopt;
}

std::string release_policy::release(node_id node, error_code failure,
                                    const std::string& text) const {
  if (allows(disclosure::text))
    return text;
  // A simulation protects nobody, so its user gets the error in full. Its files
  // still withhold the text, which may quote a sample.
  if (is_simulated_ && failure != error_code::node_crashed) {
    tell_data_owner("error: " + text);
    return placeholder(node, to_string(failure), withheld_by_privacy);
  }
  return withhold(node, to_string(failure), text);
}

std::string release_policy::withhold(node_id node, const std::string& kind,
                                     const std::string& text) const {
  tell_data_owner(fmt::format("{}: {}", kind, text));
  return placeholder(node, kind,
                     is_guarded_ ? withheld_text : withheld_by_privacy);
}

} // namespace caps
