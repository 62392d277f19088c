// Decides whether a run is "ok", "degraded" or "diverged", and collects its
// warnings. It inspects each event on its way to the other outputs, and adds
// its verdict to `run_end`. "Degraded" means that the run finished, but its
// result is in doubt, for example because a node was lost that the scenario
// did not plan to lose. A view lists the live nodes after a change of
// membership.

#include "runtime/reporting/outputs/status_tracker.hpp"

#include "actors/node/messaging/message_projection.hpp"
#include "actors/node/model/initial_weights.hpp"
#include "actors/node/node_config.hpp"
#include "actors/node/payload_tensor.hpp"
#include "messages/base/checked_arithmetic.hpp"
#include "messages/base/options.hpp"
#include "models/kernels/norms.hpp"
#include "runtime/reporting/outputs/weight_files.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

namespace caps {

namespace {

/// Bounds the summary of a large run with many faults.
constexpr size_t listed_warnings_max = 100;

// Peers have failed to agree if their final consensus distance exceeds both
// bounds below. Neither needs earlier measurements, which a run may not have.

/// Relative to the norm of the initial weights, which is also about the
/// distance between independently initialized models.
constexpr double consensus_growth_max = 5;

/// Relative to the norm of the final weights, which may be legitimately large.
constexpr double consensus_fraction_max = 0.1;

/// A run can end before an exploding loss overflows. This bound is relative to
/// a node's first test loss, or to 1 if that is smaller.
constexpr double loss_growth_max = 1000;

} // namespace

void status_tracker::warn(std::string text) {
  record(event_severity::warning, std::move(text));
}

void status_tracker::warn_unless_reached(double seconds, std::string text) {
  timed_warnings_.emplace(seconds, std::move(text));
}

void status_tracker::record(event_severity severity, std::string text) {
  if (severity == event_severity::info)
    return;
  // The warning that degrades the run is listed even beyond the limit, because
  // it explains the status.
  auto changes_status
    = severity == event_severity::degraded && !std::exchange(degraded_, true);
  if (std::ranges::contains(warnings_, text))
    return;
  if (changes_status || warnings_.size() < listed_warnings_max)
    warnings_.push_back(std::move(text));
  else
    ++omitted_warnings_;
}

std::optional<std::string> status_tracker::consensus_warning() const {
  if (!std::isfinite(consensus_distance_)
      || consensus_distance_ <= consensus_fraction_max * final_norm_)
    return std::nullopt;
  auto weights = initial_weights{}.of(training_, /*id=*/0).weights;
  auto initial = caps::norm(weights, {0, weights.numel()});
  // Weights may start at zero.
  if (consensus_distance_ <= consensus_growth_max * std::max(1.0, initial))
    return std::nullopt;
  return fmt::format(
    "the consensus distance grew to {:.4g} (norm of the initial weights: "
    "{:.3g}): the nodes do not agree on a model",
    consensus_distance_, initial);
}

std::optional<std::string> status_tracker::loss_warning() const {
  if (!divergence_.empty())
    return std::nullopt;
  auto excluded = excluded_nodes();
  for (const auto& [node, losses] : test_losses_)
    if (auto [first, last] = losses;
        last > loss_growth_max * std::max(1.0, std::abs(first))
        && !std::ranges::binary_search(excluded, node))
      return fmt::format("the test loss grew from {:.4g} to {:.4g} on node {}: "
                         "training is diverging",
                         first, last, node);
  return std::nullopt;
}

std::optional<std::string> status_tracker::parts_warning() const {
  for (const auto& [name, node] : untrained_at_) {
    if (!trained_at_.contains(name))
      continue;
    if (node == no_node)
      return fmt::format(
        "'{}' is untrained in the joined model, because only "
        "node {} has trained it, which does not own it; correct "
        "Task.parts",
        name, trained_at_.at(name));
    return fmt::format(
      "the scores describe partly untrained models: node {} has trained '{}', "
      "but node {} has its initial value; declare the owners with Task.parts, "
      "or make such tensors personal with model.tensors",
      trained_at_.at(name), name, node);
  }
  return std::nullopt;
}

std::optional<std::string> status_tracker::progress_warning() const {
  auto is_untrained = model_step_ == uint64_t{0};
  if (is_untrained && !stop_reason_.empty())
    return fmt::format(
      "the run stopped early before its first step or round was complete, so "
      "the result is untrained; {}",
      stop_reason_ == "epsilon"
        ? "raise privacy.max_epsilon or the noise, or use fewer local steps"
        : "check the " + stop_reason_ + " that stopped it");
  if (!plan_.facts.has_model || !training_.times.has_duration()
      || !stop_reason_.empty())
    return std::nullopt;
  // If clients go offline, a long time without a round is no sign of a
  // deadlock.
  auto expects_pauses = static_cast<bool>(training_.availability);
  if (is_untrained || !stepped_at_)
    return fmt::format(
      "the run ended before its first step or round was complete, so the "
      "result is untrained; increase training.duration{}",
      expects_pauses ? ", or check that clients stay online for a whole round"
                     : "");
  auto is_hit = [&](const auto& entry) {
    return faults_.has_hit(entry.first, bounded_duration(time_));
  };
  if (*stepped_at_ < time_ / 2 && !expects_pauses && lost_.empty()
      && std::ranges::none_of(is_evaluated_, is_hit))
    return fmt::format(
      "no step or round was completed after {:.4g} s of {:.4g} s; the nodes "
      "may be deadlocked or cut off from each other",
      *stepped_at_, time_);
  return std::nullopt;
}

std::vector<node_id> status_tracker::excluded_nodes() const {
  auto result = lost_;
  // If losing a node ends the run, there is a failure but no `node_loss`. Such
  // a node can be recognized by its missing final model.
  for (auto [node, is_evaluated] : is_evaluated_)
    if ((members_ && !members_->contains(node))
        || (is_evaluated && !finished_.contains(node)))
      result.insert(node);
  return {result.begin(), result.end()};
}

/// The nodes know only their own waits, so the faults that may have caused a
/// deadlock are added here.
std::string status_tracker::deadlock_advice() const {
  constexpr auto guide = "See \"Surviving a lost node\" in roles.md.";
  if (!view_cause_.empty())
    return fmt::format("The membership has changed before ({}). Override "
                       "enter_view(), and there continue with the nodes that "
                       "are available. {}",
                       view_cause_, guide);
  if (!lost_.empty())
    return fmt::format("Node {} has crashed before. Override lose(), and there "
                       "continue without that node or call finish(). A C++ "
                       "role that holds no request learns of a crash only if "
                       "it watches the node with expect(). {}",
                       *lost_.begin(), guide);
  return "Check that every request gets its reply(), that each handler starts "
         "the node's next operation, and that each node, also a server, counts "
         "its steps with finish_step().";
}

run_end status_tracker::assess(run_end end) const {
  // A launched program has no model here, and no handlers.
  if (end.text.starts_with("the run is deadlocked") && training_.model)
    end.text += "\n" + deadlock_advice();
  if (end.code == exit_code::success && !divergence_.empty())
    end = {exit_code::diverged, divergence_};
  if (end.code == exit_code::success && weight_files_ != nullptr)
    if (auto text = weight_files_->describe_missing_result())
      end = {exit_code::lost, *text};
  end.degraded = degraded_;
  end.warnings = warnings_;
  end.excluded_nodes = excluded_nodes();
  // These findings put the result in doubt, so they degrade the run and are
  // listed first.
  for (const auto& text :
       {loss_warning(), consensus_warning(),
        end.code == exit_code::success ? parts_warning() : std::nullopt})
    if (text) {
      end.degraded = true;
      end.warnings.insert(end.warnings.begin(), *text);
    }
  // A lost node also causes timeouts, but it degrades the run and has its own
  // warning.
  if (!late_edge_.empty() && !end.degraded)
    end.warnings.push_back(late_edge_);
  if (auto first = timed_warnings_.upper_bound(time_);
      first != timed_warnings_.end() && end.code == exit_code::success)
    end.warnings.push_back(first->second);
  if (weight_files_ != nullptr)
    for (auto& text : weight_files_->warnings(end.code))
      end.warnings.push_back(std::move(text));
  if (watches_field_sizes_ && end.code == exit_code::success)
    for (const auto& name : training_.projection->unused_entries())
      end.warnings.push_back(fmt::format(
        "target: the entry '{}' of field_sizes matched nothing that the nodes "
        "sent; if it is misspelled, the projected traffic may be wrong",
        name));
  if (auto text = progress_warning(); text && end.code == exit_code::success)
    end.warnings.push_back(*text);
  if (omitted_warnings_ > 0)
    end.warnings.push_back(
      fmt::format("{} more warnings are in log.txt", omitted_warnings_));
  return end;
}

void status_tracker::notify(const run_event& event) {
  auto assessed = [&](node_event line, bool is_planned) {
    if (is_planned)
      line.severity = event_severity::info;
    record(line.severity, line.text);
    return line;
  };
  if (auto line = std::get_if<node_event>(&event)) {
    observers::notify(assessed(
      *line, line->absent != no_node
               && faults_.explains_silence(line->stamp.source, line->absent,
                                           planned_faults::time{line->time})));
  } else if (auto loss = std::get_if<node_loss>(&event)) {
    auto node = loss->report.stamp.source;
    lost_.insert(node);
    observers::notify(node_loss{assessed(
      loss->report,
      faults_.has_hit(node, planned_faults::time{loss->report.time}))});
  } else if (auto end = std::get_if<run_end>(&event)) {
    observers::notify(assess(*end));
  } else {
    inspect(event);
    observers::notify(event);
  }
}

void status_tracker::inspect(const run_event& event) {
  match(
    event,
    [&](const metrics_row& row) {
      time_ = std::max(time_, row.time);
      is_evaluated_[row.node] = row.is_scored();
      check_row(row);
      // If a server holds the result, only its steps count.
      if ((plan_.result.are_personal
           || row.node == plan_.result.server.value_or(row.node))
          && row.step > std::exchange(steps_[row.node], row.step))
        stepped_at_ = std::max(row.time, stepped_at_.value_or(0));
    },
    [&](const view_row& view) {
      members_.emplace(view.live_nodes.begin(), view.live_nodes.end());
      if (view.number > 0)
        view_cause_ = view.cause;
      if (view.after_failure)
        record(event_severity::degraded,
               fmt::format("view {}: {}", view.number, view.cause));
    },
    [&](const stopping_report& report) {
      stop_reason_ = report.reason;
      if (report.reason.empty() && !report.best)
        warn("stopping.metric had no effect: no evaluation reported it");
    },
    [&](const edge_row& x) { check_edge(x); },
    [&](const evaluation_report& report) {
      if (report.final) {
        finished_.insert(report.stamp.source);
        check_training(report);
        // `version` is the step that produced the model.
        if (!plan_.result.is_joined() || report.stamp.source == no_node)
          model_step_ = std::max(report.stamp.version, model_step_.value_or(0));
        auto weights = to_tensor(report.weights);
        final_norm_
          = std::max(final_norm_, caps::norm(weights, {0, weights.numel()}));
      }
    });
}

void status_tracker::check_row(const metrics_row& row) {
  auto check = [&](const char* split, std::optional<double> loss) {
    if (divergence_.empty() && loss && !std::isfinite(*loss))
      divergence_
        = fmt::format("node {0} diverged: its {1} loss is {2} at step {3}",
                      row.node, split, to_text(*loss), row.step);
  };
  check("validation", row.validation.get(loss_metric));
  check("test", row.test.get(loss_metric));
  if (auto loss = row.mean_model.get(loss_metric);
      divergence_.empty() && loss && !std::isfinite(*loss))
    divergence_ = fmt::format("the mean model diverged: its test loss is {} at "
                              "step {}",
                              to_text(*loss), row.step);
  if (auto loss = row.test.get(loss_metric)) {
    auto& [first, last]
      = test_losses_.try_emplace(row.node, *loss, *loss).first->second;
    last = *loss;
  }
  consensus_distance_ = row.consensus_distance.value_or(consensus_distance_);
}

/// Notes which parameters a final model has trained, if the protocol can let
/// peers train different ones.
void status_tracker::check_training(const evaluation_report& last) {
  const auto& model = training_.describe_model();
  if (!model.has_executors || !training_.servers.empty()
      || !training_.protocol->runs_functions() || last.stamp.version == 0)
    return;
  auto node = last.stamp.source;
  auto weights = to_tensor(last.weights).cpu();
  auto now = parameter_views(*model.layout, weights);
  auto initial
    = parameter_views(*model.layout, model.start.weights.to(weights.options()));
  for (size_t i = 0; i < now.size(); ++i) {
    const auto& name = model.layout->entries()[i].name;
    if (!now[i].equal(initial[i]))
      trained_at_.try_emplace(name, node);
    else if (model.parts.empty() || node == no_node)
      untrained_at_.try_emplace(name, node);
  }
}

void status_tracker::check_edge(const edge_row& row) {
  // Occasional timeouts are normal. Warn only if the receiver missed at least
  // three messages, and more than three quarters of all.
  if (late_edge_.empty() && row.missed >= 3
      && 4 * row.missed > 3 * row.messages_sent
      && !faults_.explains_silence(row.to, row.from, bounded_duration(time_)))
    late_edge_ = fmt::format(
      "node {} stopped waiting for {} of {} messages from node {}; if that "
      "node is slow, increase communication.timeout",
      row.to, row.missed, row.messages_sent, row.from);
}

} // namespace caps
