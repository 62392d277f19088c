#include "runtime/recording/debugger/diagnosis/training_causes.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/diagnosis/buffer_anomaly.hpp"
#include "runtime/recording/debugger/diagnosis/experiments.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

namespace caps {

namespace {

/// A node is affected once it exceeds all values before the anomaly by this
/// factor.
constexpr double affected_factor = 2;

/// Asynchronous training usually tolerates less staleness than this.
constexpr int64_t harmful_staleness = 4;

/// The causes of an anomaly are sought within this many blocks before it.
constexpr size_t recent_blocks = 4;

/// No healthy batch exceeds all earlier ones by this factor.
constexpr double extreme_factor = 1000;

constexpr size_t verified_nodes_max = 256;

/// The text lists only the first steps of the spread.
constexpr size_t spread_steps_max = 3;

/// Returns text such as "loss 2.3, gradient norm 1.1".
std::string result_text(const batch_result& x) {
  std::vector<std::string> parts;
  for (auto [name, value] : {std::pair{"loss", x.loss}, //
                             {"gradient norm", x.norm}})
    if (!std::isnan(value))
      parts.push_back(std::isinf(value)
                        ? fmt::format("{} not finite", name)
                        : fmt::format("{} {:.3g}", name, value));
  return fmt::format("{}", fmt::join(parts, ", "));
}

/// Turns the anomalies of a `gradient_history` into findings.
class training_analysis {
public:
  explicit training_analysis(recording_file& file)
    : file_(file), history_(file), records_(history_.records()),
      onset_(history_.spike()) {
    if (auto rise = history_.rise(); rise && (!onset_ || *rise < *onset_))
      onset_ = rise;
  }

  void run(const diagnosis_options& options, diagnosis& result) {
    if (onset_ || options.verifies_outliers || !history_.trend().has_fallen())
      outliers_ = history_.outliers();
    auto buffers = onset_ ? std::nullopt : find_buffer_anomaly(file_);
    // Wrong gradients of a normal size show only as a lack of progress.
    const auto& trend = history_.trend();
    is_stalled_ = options.verifies_outliers && !std::isnan(trend.last)
                  && (!trend.has_fallen() || trend.has_relapsed());
    auto has_anomaly = onset_ || !outliers_.empty() || buffers;
    if (!has_anomaly && !is_stalled_)
      return;
    try {
      auto& states = options.reexecute();
      if (buffers)
        examine_buffers(states, *buffers, result.findings);
      experiment(states, result.findings);
    } catch (const std::exception& e) {
      if (has_anomaly)
        result.remark = fmt::format(
          "The batches and gradients could not be examined: {}", message_of(e));
    }
    if (onset_ && result.findings.empty()
        && (is_harmed() || are_parameters_bad()))
      result.findings.push_back(instability());
  }

private:
  void experiment(node_states& states, std::vector<finding>& found) {
    if (auto early = onset_ ? history_.early_spike() : std::nullopt;
        early && early < onset_ && is_harmed())
      if (auto x = examine_batch(history_, states, *early); x.is_batch_at_fault)
        found.push_back(corrupt_data(*early, x));
    if (auto spike = history_.spike();
        spike && spike != onset_ && found.empty())
      if (auto x = examine_batch(history_, states, *spike); x.is_batch_at_fault)
        found.push_back(corrupt_data(*spike, x));
    if (onset_ && found.empty()) {
      batch_ = examine_batch(history_, states, *onset_);
      if (batch_->is_batch_at_fault)
        found.push_back(corrupt_data(*onset_, *batch_));
    }
    auto suspects = outliers_;
    if ((onset_ || is_stalled_) && found.empty())
      std::ranges::copy(latest_gradients(onset_.value_or(records_.size() - 1)),
                        std::back_inserter(suspects));
    suspects.resize(std::min(suspects.size(), verified_nodes_max));
    verified_ = verify_gradients(history_, states, std::move(suspects));
    if (!verified_->nodes.empty())
      found.push_back(byzantine(*verified_));
  }

  void examine_buffers(node_states& states, const buffer_anomaly& anomaly,
                       std::vector<finding>& found) {
    auto jump = find_buffer_jump(history_, states, anomaly);
    if (!jump)
      return;
    auto x = examine_batch(history_, states, jump->position, jump->limit);
    if (!x.is_batch_at_fault)
      return;
    x.layer.clear();
    auto& result = found.emplace_back(corrupt_data(jump->position, x));
    result.evidence.front() = fmt::format(
      "In event #{}, the largest value in the node's buffers, such as batch "
      "normalization statistics, grew from {:.3g} to {:.3g}.",
      result.event, jump->before, jump->after);
    result.spread.emplace_back(
      "Running statistics affect only the evaluation.");
  }

  /// Returns the last gradient of each node up to a block after `position`.
  std::vector<size_t> latest_gradients(size_t position) const {
    std::vector<size_t> result{position};
    std::set<int64_t> seen;
    for (auto i = std::min(position + history_.block(), records_.size());
         i-- > 0;)
      if (!std::isnan(records_[i].norm) && seen.insert(records_[i].node).second)
        result.push_back(i);
    return result;
  }

  // -- one function for each kind of finding ----------------------------------

  finding corrupt_data(size_t position, const batch_experiment& x) {
    auto result = finding_at(position, x.layer);
    result.cause = cause_kind::data;
    result.batch = x.batch;
    result.samples = x.samples;
    auto culprit
      = x.result_without_samples || x.samples.size() == x.batch.size()
          ? listed("training sample", x.samples) + " in the batch"
          : "the batch";
    result.summary = fmt::format("The cause is {} of node {} at step {}.",
                                 culprit, *result.node, *result.step);
    if (x.result_without_samples)
      result.evidence.push_back(fmt::format(
        "Without {}, the batch is normal: {}.", listed("sample", x.samples),
        result_text(*x.result_without_samples)));
    else if (x.control)
      result.evidence.push_back(
        fmt::format("Another batch is normal at the same parameters: {}.",
                    result_text(x.control_result)));
    if (!x.description.empty())
      result.evidence.push_back(
        fmt::format("The largest values of sample {} are: {}.",
                    x.samples.front(), x.description));
    result.advice = "Repair or remove the data.";
    add_first_message(result);
    add_spread(position, result);
    return result;
  }

  finding byzantine(const verification& x) {
    auto result = finding_at(x.position, {});
    result.cause = cause_kind::byzantine;
    result.layer = x.mismatch.layer;
    result.summary = fmt::format(
      "The cause is Byzantine {}: from step {} on, the gradients of node {} "
      "are not those of its batches.",
      listed("node", x.nodes), *result.step, *result.node);
    result.evidence.push_back(fmt::format(
      "Compared with the recomputed gradient, it has {:.3g} times the norm and "
      "cosine similarity {:.2f}; {} differs most.",
      x.mismatch.norm_ratio, x.mismatch.cosine, result.layer));
    result.advice
      = "Exclude the node, or choose a robust protocol.aggregation.";
    add_first_message(result);
    add_spread(x.position, result);
    return result;
  }

  /// Explains an anomaly that no batch or wrong gradient accounts for.
  finding instability() {
    auto is_unverified = !verified_ && !outliers_.empty()
                         && outliers_.front() <= *onset_
                         && !is_shared(outliers_.front());
    auto position = is_unverified ? outliers_.front() : *onset_;
    auto result = finding_at(position, batch_ ? batch_->layer : "");
    auto place = fmt::format("node {} at step {}", *result.node, *result.step);
    add_experiments(result);
    auto stale = stalest_message();
    if (stale)
      result.evidence.push_back(
        fmt::format("The stalest update before it was {} steps old: {}.",
                    *stale->staleness, to_text(*stale)));
    if (is_unverified
        || (position != history_.rise() && !are_parameters_bad()
            && !is_shared(position))) {
      result.summary = fmt::format(
        "No single cause was found{}. The anomaly began on {} alone.",
        batch_ ? "" : " without examining the batches", place);
      result.advice = "Inspect the node's batch, gradient and last messages.";
      add_first_message(result);
    } else if (stale && *stale->staleness >= harmful_staleness) {
      result.cause = cause_kind::staleness;
      result.message = stale;
      result.summary = fmt::format(
        "The cause is staleness: training became unstable on {}, after an "
        "update from node {} that was {} steps old.",
        place, stale->source, *stale->staleness);
      result.advice = "Bound the staleness, or lower optimizer.lr and "
                      "optimizer.momentum, which amplify it.";
    } else if (has_exploded()) {
      result.cause = cause_kind::learning_rate;
      result.summary = fmt::format(
        "{} too large, and training became unstable on {}.",
        batch_ ? "No single batch or node is at fault: the updates are"
               : "The batches were not examined, but the updates seem",
        place);
      result.advice = "Lower optimizer.lr, or add a warm-up or "
                      "training.max_grad_norm. An outer learning rate or a "
                      "compressor's error can have the same effect.";
    } else {
      result.summary = fmt::format(
        "No single cause was found. The loss rose gradually, from {} on.",
        place);
      result.advice = "Check the learning rate schedule, and sources of noise "
                      "such as compression.";
    }
    add_spread(position, result);
    return result;
  }

  // -- evidence ---------------------------------------------------------------

  finding finding_at(size_t position, const std::string& layer) const {
    const auto& x = records_[position];
    finding result{.summary = {},
                   .event = x.event,
                   .node = x.node,
                   .step = x.step,
                   .layer = layer};
    auto text = fmt::format("Event #{} is the first abnormal gradient: {}",
                            x.event, result_text(x));
    if (!layer.empty())
      text += ", largest in " + layer;
    auto normal = history_.normal_before(position);
    if (position > 0 && excess_over(x, normal) > 1)
      text += fmt::format(" (before: up to {})", result_text(normal));
    result.evidence.push_back(text + ".");
    return result;
  }

  /// Whether a normal batch is abnormal at the parameters of the onset.
  bool are_parameters_bad() const {
    return batch_ && batch_->control
           && excess_over(batch_->control_result, records_[*batch_->control])
                > affected_factor;
  }

  void add_experiments(finding& to) const {
    if (batch_ && batch_->control)
      to.batch = batch_->batch;
    if (are_parameters_bad()) {
      const auto& control = records_[*batch_->control];
      to.evidence.push_back(fmt::format(
        "The parameters are at fault, not the batch: that of event #{} had "
        "{}, and now has {}.",
        control.event, result_text(control),
        result_text(batch_->control_result)));
    }
    if (verified_ && verified_->examined > 1)
      to.evidence.push_back(fmt::format(
        "The gradients of {} nodes were recomputed and are correct.",
        verified_->examined));
  }

  /// Whether another node was abnormal before it could depend on a gradient.
  bool is_shared(size_t position) const {
    auto begin = position - std::min(position, history_.block());
    auto end = std::min(position + history_.block(), records_.size());
    auto normal = history_.normal_before(begin);
    for (auto i = begin; i < end; ++i)
      if (const auto& x = records_[i];
          x.node != records_[position].node
          && x.cause < records_[position].event
          && excess_over(x, normal) > affected_factor)
        return true;
    return false;
  }

  /// Whether any later value exceeds those before the onset.
  bool has_exploded() const {
    auto normal = history_.normal_before(*onset_);
    return std::any_of(records_.begin() + static_cast<ptrdiff_t>(*onset_),
                       records_.end(), [&](const gradient_record& x) {
                         return excess_over(x, normal) > affected_factor;
                       });
  }

  std::optional<event_row> first_event(const std::string& clauses) const {
    query rows{file_, fmt::format("SELECT {} FROM event WHERE kind != "
                                  "'acknowledgment' AND {} LIMIT 1",
                                  event_columns, clauses)};
    return rows.next() ? std::optional{event_of(rows)} : std::nullopt;
  }

  /// Selects the stale messages before the onset. A server may discard one, so
  /// only applied ones count there.
  std::string stale_messages() const {
    auto begin = *onset_ - std::min(*onset_, recent_blocks * history_.block());
    return fmt::format(
      "sequence BETWEEN {} AND {} AND staleness > 0 AND (state IS NOT NULL OR "
      "destination IN (SELECT id FROM node WHERE role = 'peer'))",
      records_[begin].event, records_[*onset_].cause);
  }

  std::optional<event_row> stalest_message() const {
    return first_event(stale_messages() + " ORDER BY staleness DESC, sequence");
  }

  /// Whether the results suffered. Medians cannot tell, because the losses of a
  /// converged model vary by orders of magnitude between batches.
  bool is_harmed() const {
    auto end
      = nlohmann::json::parse(file_.meta("ended").value_or(""), nullptr, false);
    auto normal = history_.normal_before(*onset_);
    return !end.is_object() || end["status"] != "ok"
           || history_.trend().last > affected_factor * normal.loss
           || excess_over(records_[*onset_], normal) > extreme_factor
           || history_.has_mean_risen();
  }

  // -- spread -----------------------------------------------------------------

  void add_first_message(finding& to) const {
    to.message = first_event(
      fmt::format("sequence > {0} AND cause >= {0} AND source = {1} AND "
                  "destination != {1} ORDER BY sequence",
                  to.event, *to.node));
    if (to.message)
      to.spread.push_back(fmt::format("The first message to carry it was {}.",
                                      to_text(*to.message)));
  }

  void add_spread(size_t position, finding& to) const {
    auto normal = history_.normal_before(position);
    std::set<int64_t> affected{*to.node};
    std::map<int64_t, std::vector<int64_t>> by_step;
    for (auto i = position; i < records_.size(); ++i)
      if (const auto& x = records_[i]; excess_over(x, normal) > affected_factor
                                       && affected.insert(x.node).second)
        by_step[x.step].push_back(x.node);
    std::vector<std::string> parts;
    for (auto& [step, nodes] : by_step) {
      std::ranges::sort(nodes);
      if (parts.size() < spread_steps_max)
        parts.push_back(
          fmt::format("{} at step {}", listed("node", nodes), step));
    }
    if (parts.size() < by_step.size())
      parts.push_back(fmt::format("{} nodes in all by step {}", affected.size(),
                                  by_step.rbegin()->first));
    if (!parts.empty())
      to.spread.push_back(fmt::format("Gradients became abnormal on {}.",
                                      fmt::join(parts, "; ")));
    if (auto text = outcome(position); !text.empty())
      to.spread.push_back(std::move(text));
  }

  std::string outcome(size_t position) const {
    auto failure = std::ranges::find_if(records_, [](const auto& x) {
      return std::isinf(x.loss) || std::isinf(x.norm);
    });
    if (failure == records_.begin() + static_cast<ptrdiff_t>(position))
      return {};
    if (failure != records_.end())
      return fmt::format(
        "The first non-finite result was on node {} at step {}.", failure->node,
        failure->step);
    const auto& trend = history_.trend();
    if (std::isnan(trend.initial + trend.last))
      return {};
    return fmt::format(
      "The median training loss went from {:.3g}{} to {:.3g} at the end.",
      trend.initial,
      trend.best < std::min(trend.initial, trend.last) / affected_factor
        ? fmt::format(" down to {:.3g}, and back", trend.best)
        : "",
      trend.last);
  }

  recording_file& file_;
  gradient_history history_;
  const std::vector<gradient_record>& records_;
  /// The position of the first abnormal gradient.
  std::optional<size_t> onset_;
  std::vector<size_t> outliers_;
  bool is_stalled_ = false;
  /// The results of the experiments that ran.
  std::optional<batch_experiment> batch_;
  std::optional<verification> verified_;
};

} // namespace

void add_training_causes(recording_file& file, const diagnosis_options& options,
                         diagnosis& result) {
  training_analysis{file}.run(options, result);
}

} // namespace caps
