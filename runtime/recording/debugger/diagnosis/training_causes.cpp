#include "runtime/recording/debugger/diagnosis/training_causes.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/diagnosis/buffer_anomaly.hpp"
#include "runtime/recording/debugger/diagnosis/gradient_verification.hpp"
#include "runtime/recording/debugger/diagnosis/update_causes.hpp"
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
      onset_(history_.onset()) {
    auto end
      = nlohmann::json::parse(file.meta("ended").value_or(""), nullptr, false);
    if (end.is_object() && end["status"].is_string())
      status_ = end["status"];
  }

  void run(const diagnosis_options& options, diagnosis& result) {
    if (records_.empty())
      return;
    if (onset_ || options.verifies_outliers || !history_.trend().has_fallen())
      outliers_ = history_.outliers();
    auto buffers = onset_ ? std::nullopt : find_buffer_anomaly(file_);
    // Wrong gradients of a normal size show only as a lack of progress.
    const auto& trend = history_.trend();
    is_stalled_ = options.verifies_outliers && !std::isnan(trend.last)
                  && (!trend.has_fallen() || trend.has_relapsed()
                      || status_ == "diverged");
    auto has_anomaly = onset_ || !outliers_.empty() || buffers;
    if (!has_anomaly && !is_stalled_)
      return;
    if (onset_ && is_harmed())
      found_ = {abnormal_gradient()};
    try {
      investigate(options.reexecute(), buffers);
    } catch (const std::exception& e) {
      if (has_anomaly || !found_.empty())
        result.remark
          = fmt::format("Not all causes were tried: {}", message_of(e));
    }
    for (auto& each : found_) {
      std::ranges::copy(fork_log_, std::back_inserter(each.evidence));
      result.findings.push_back(std::move(each));
    }
  }

private:
  /// An observation about the inputs of training, and the fork without it.
  struct suspect {
    finding observed;
    cause_kind cause;
    std::string summary;
    std::string label;
    intervention remedy;
  };

  void investigate(node_states& states,
                   const std::optional<buffer_anomaly>& buffers) {
    auto forks = states.forks();
    if (buffers
        && (buffer_jump_ = find_buffer_jump(history_, states, *buffers)))
      onset_ = buffer_jump_->position;
    auto suspects = examine_gradients(states, *forks);
    if (suspects.empty() && !onset_ && !is_stalled_)
      return;
    if (!suspects.empty())
      found_.clear();
    for (const auto& each : suspects)
      found_.push_back(each.observed);
    fork_judge judge{*forks, history_, onset_,
                     buffer_jump_ ? buffer_jump_->limit : 0, fork_log_};
    auto control = judge.run_control(is_simulated());
    // Any other remedy might only hide what remains of a suspect.
    if (!suspects.empty())
      return test_suspects(judge, *forks, suspects);
    if (control.jump && (onset_ || is_setback(*control.jump)))
      found_ = {abnormal_weights(*control.jump)};
    if (!found_.empty())
      return test_updates(judge, forks->suspects(), control, found_.front());
    if (!onset_)
      return;
    // Without clear harm, an anomaly that has no cause may be noise.
    auto mild = abnormal_gradient();
    test_updates(judge, forks->suspects(), control, mild);
    if (mild.cause != cause_kind::unknown)
      found_ = {mild};
  }

  void test_updates(fork_judge& judge, const run_suspects& suspects,
                    const fork_result& control, finding& result) {
    if (suspects.has_attacks)
      return test_attacks(judge, result);
    find_update_cause(
      judge, {suspects, control, history_.concurrency(), stalest_message()},
      result);
  }

  // -- samples and gradients --------------------------------------------------

  std::vector<suspect> examine_gradients(node_states& states,
                                         run_forks& forks) {
    std::vector<suspect> result;
    auto positions = outliers_;
    if (onset_ || is_stalled_)
      std::ranges::copy(latest_gradients(onset_.value_or(records_.size() - 1)),
                        std::back_inserter(positions));
    positions.resize(std::min(positions.size(), verified_nodes_max));
    if (!forks.suspects().has_attacks) // a replay computes what the nodes did
      positions.clear();
    try {
      if (auto samples = onset_ ? find_samples(states, forks) : std::nullopt)
        result.push_back(*samples);
      if (auto wrong = verify_gradients(history_, states, positions);
          !wrong.nodes.empty())
        result.push_back(byzantine(wrong));
    } catch (const input_error& e) {
      fork_log_.push_back(
        fmt::format("Not tried: single batches ({}).", e.what()));
    }
    return result;
  }

  /// Searches the first abnormal batches, and the largest gradient before them.
  std::optional<suspect> find_samples(node_states& states, run_forks& forks) {
    size_t largest = 0;
    for (size_t i = 0; i < *onset_; ++i)
      largest = records_[i].norm > records_[largest].norm ? i : largest;
    for (auto position :
         std::set{largest, *onset_, history_.spike().value_or(*onset_),
                  history_.early_spike().value_or(*onset_)}) {
      auto gradient = states.gradient_of(records_[position].event);
      auto samples
        = forks.extreme_samples(records_[position].node, gradient->samples());
      if (!samples.empty())
        return corrupt_data(position, *gradient, samples);
    }
    return std::nullopt;
  }

  /// Tries each suspect alone, and then both together.
  void test_suspects(fork_judge& judge, run_forks& forks,
                     std::vector<suspect>& suspects) {
    auto confirm = [&](size_t i) {
      found_[i].cause = suspects[i].cause;
      found_[i].summary = suspects[i].summary;
    };
    auto helps = [&](const suspect& x) {
      return judge.is_healthy(x.label, x.remedy, fork_goal::none);
    };
    for (size_t i = 0; i < suspects.size(); ++i)
      if (helps(suspects[i])
          || (add_further_samples(forks, suspects[i]) && helps(suspects[i])))
        return confirm(i);
    auto both = suspects.front();
    both.label += " and " + suspects.back().label;
    both.remedy.has_correct_gradients = true;
    if (suspects.size() > 1 && helps(both)) {
      confirm(0);
      confirm(1);
    } else {
      fork_log_.emplace_back("Not tried: the settings and the protocol.");
    }
  }

  /// Returns whether the training set has more samples like those of `data`.
  static bool add_further_samples(run_forks& forks, suspect& data) {
    auto& dropped = data.remedy.dropped_samples;
    auto known = dropped.size();
    if (known > 0)
      dropped.merge(forks.all_extreme_samples());
    if (dropped.size() == known)
      return false;
    data.label
      = "without "
        + listed("sample", std::vector(dropped.begin(), dropped.end()));
    data.summary
      = fmt::format("The cause is {} extreme training samples, first in the "
                    "batch of node {} at step {}.",
                    dropped.size(), *data.observed.node, *data.observed.step);
    return true;
  }

  /// For attacks that no recomputed gradient has shown.
  void test_attacks(fork_judge& judge, finding& result) {
    if (judge.is_healthy("with correct gradients",
                         {.has_correct_gradients = true}, fork_goal::none)) {
      result.cause = cause_kind::byzantine;
      result.summary = "The cause is the scenario's Byzantine faults.";
    } else {
      fork_log_.emplace_back("Not tried: the settings and the protocol.");
    }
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

  suspect corrupt_data(size_t position, const replayed_gradient& gradient,
                       const std::vector<int64_t>& samples) {
    auto result = finding_at(position, buffer_jump_ ? "" : gradient.layer());
    result.batch = gradient.samples();
    result.samples = samples;
    auto name = fmt::format("{} in the batch of node {} at step {}",
                            listed("training sample", samples), *result.node,
                            *result.step);
    result.summary = fmt::format(
      "Observed, but not shown to be the cause: extreme {}.", name);
    if (buffer_jump_)
      result.evidence.front() = fmt::format(
        "In event #{}, the largest value in the node's buffers, such as batch "
        "normalization statistics, grew from {:.3g} to {:.3g}.",
        records_[*onset_].event, buffer_jump_->before, buffer_jump_->after);
    if (auto text = gradient.describe(samples.front()); !text.empty())
      result.evidence.push_back(fmt::format(
        "The largest values of sample {} are: {}.", samples.front(), text));
    result.advice = "Repair or remove the data.";
    add_first_message(result);
    add_spread(position, result);
    return {result,
            cause_kind::data,
            fmt::format("The cause is {}.", name),
            "without " + listed("sample", samples),
            {.dropped_samples = {samples.begin(), samples.end()}}};
  }

  suspect byzantine(const verification& wrong) {
    auto result = finding_at(wrong.position, {});
    result.layer = wrong.mismatch.layer;
    auto fact = fmt::format(
      "from step {} on, the gradients of node {} are not those of its batches.",
      *result.step, *result.node);
    result.summary = "Observed, but not shown to be the cause: " + fact;
    result.evidence.push_back(fmt::format(
      "Compared with the recomputed gradient, it has {:.3g} times the norm and "
      "cosine similarity {:.2f}; {} differs most.",
      wrong.mismatch.norm_ratio, wrong.mismatch.cosine, result.layer));
    result.advice
      = "Exclude the node, or choose a robust protocol.aggregation.";
    add_first_message(result);
    add_spread(wrong.position, result);
    return {result,
            cause_kind::byzantine,
            fmt::format("The cause is Byzantine {}: {}",
                        listed("node", wrong.nodes), fact),
            "with correct gradients",
            {.has_correct_gradients = true}};
  }

  finding abnormal_gradient() const {
    auto result = finding_at(*onset_, {});
    result.summary = fmt::format("No cause was confirmed. The gradients became "
                                 "abnormal on node {} at step {}.",
                                 *result.node, *result.step);
    add_spread(*onset_, result);
    return result;
  }

  /// Points to the jump, unless an abnormal gradient has led to it.
  finding abnormal_weights(const weight_jump& jump) const {
    auto result = onset_ ? abnormal_gradient()
                         : finding{.summary = {}, .event = file_.last()};
    auto place
      = fmt::format("{} of node {} at step {}",
                    jump.handler.empty() ? "the optimizer step"
                                         : "handler '" + jump.handler + "'",
                    jump.node, jump.step);
    result.evidence.push_back(
      fmt::format("{} the first abnormal change of the weights, in {}: they "
                  "move by {:.3g}, "
                  "and their norm goes from {:.3g} to {:.3g}.",
                  is_simulated() ? fmt::format("Event #{} is", jump.event)
                                 : "A simulation has",
                  place, jump.change, jump.norm_before, jump.norm_after));
    if (auto spike = history_.spike(); spike && *spike < jump.position)
      return result;
    std::ranges::reverse(result.evidence);
    result.summary = fmt::format(
      "No cause was confirmed. The weights changed abnormally in {}.", place);
    result.event = is_simulated() ? jump.event : result.event;
    result.node = jump.node;
    result.step = jump.step;
    result.handler = jump.handler;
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

  bool is_simulated() const { return file_.meta("clock") != "real"; }

  /// Whether a jump matters although no gradient is abnormal. The first steps
  /// of a run that is too short to learn may be large.
  bool is_setback(const weight_jump& jump) const {
    return status_ == "diverged" || jump.change > jump.norm_before / 2;
  }

  std::optional<event_row> first_event(const std::string& clauses) const {
    query rows{file_, fmt::format("SELECT {} FROM event WHERE kind != "
                                  "'acknowledgment' AND {} LIMIT 1",
                                  event_columns, clauses)};
    return rows.next() ? std::optional{event_of(rows)} : std::nullopt;
  }

  /// Searches before the onset. A server may discard a stale message, so only
  /// applied ones count there. Synchronous peers may be one step apart.
  std::optional<event_row> stalest_message() const {
    auto end = onset_.value_or(records_.size() - 1);
    auto begin = end - std::min(end, recent_blocks * history_.block());
    return first_event(fmt::format(
      "sequence BETWEEN {} AND {} AND staleness > 1 AND (state IS NOT NULL OR "
      "destination IN (SELECT id FROM node WHERE role = 'peer')) ORDER BY "
      "staleness DESC, sequence",
      records_[begin].event, records_[end].event));
  }

  /// Whether the results suffered. Medians cannot tell, because the losses of a
  /// converged model vary by orders of magnitude between batches.
  bool is_harmed() const {
    auto normal = history_.normal_before(*onset_);
    return status_ != "ok"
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
  /// How the run ended; empty if it was killed.
  std::string status_;
  std::optional<buffer_jump> buffer_jump_;
  /// What is known so far; the time limit may end the search at any point.
  std::vector<finding> found_;
  std::vector<std::string> fork_log_;
};

} // namespace

void add_training_causes(recording_file& file, const diagnosis_options& options,
                         diagnosis& result) {
  training_analysis{file}.run(options, result);
}

} // namespace caps
