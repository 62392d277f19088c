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

/// Each Byzantine node gets a fork of its own if there are at most this many.
constexpr size_t separated_attackers_max = 16;

/// Samples whose excesses are this factor apart are separate suspects.
constexpr double sample_gap = 10;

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

std::string listed_set(const char* noun, const std::set<int64_t>& ids) {
  return listed(noun, std::vector(ids.begin(), ids.end()));
}

/// Removes and returns the most extreme samples, down to the first gap.
std::set<int64_t> take_worst(sample_excesses& samples) {
  std::multimap<double, int64_t, std::greater<>> ranked;
  for (auto [sample, excess] : samples)
    ranked.emplace(excess, sample);
  std::set<int64_t> result;
  for (double previous = 0; auto [excess, sample] : ranked) {
    if (previous > sample_gap * excess)
      break;
    previous = excess;
    result.insert(sample);
    samples.erase(sample);
  }
  return result;
}

/// Returns the attackers that do harm alone, if correcting them is enough, and
/// otherwise all.
std::set<int64_t> harmful_attackers(fork_judge& judge,
                                    const std::set<int64_t>& all) {
  if (all.size() == 1 || all.size() > separated_attackers_max)
    return all;
  std::set<int64_t> harmful;
  for (auto node : all) {
    auto others = all;
    others.erase(node);
    if (!judge.is_healthy(fmt::format("in which only node {} attacks", node),
                          {.corrected_nodes = others}, fork_goal::none))
      harmful.insert(node);
  }
  auto is_enough = !harmful.empty() && harmful != all
                   && judge.is_healthy(
                     "with correct gradients on " + listed_set("node", harmful),
                     {.corrected_nodes = harmful}, fork_goal::none);
  return is_enough ? harmful : all;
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
    std::string advice;
    std::string label;
    intervention remedy;
    /// Follows the summary: what the fork cannot tell from this suspect.
    std::string alternative{};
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
      return test_suspects(judge, states, *forks, suspects);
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
    if (!suspects.attackers.empty())
      return test_attacks(judge, suspects.attackers, result);
    find_update_cause(
      judge, {suspects, control, history_.concurrency(), stalest_message()},
      result);
  }

  // -- samples and gradients --------------------------------------------------

  std::vector<suspect> examine_gradients(node_states& states,
                                         run_forks& forks) {
    std::vector<suspect> result;
    try {
      if (auto samples = onset_ ? find_samples(states, forks) : std::nullopt)
        result.push_back(*samples);
      if (auto attack = find_attack(states, forks.suspects().attackers))
        result.push_back(*attack);
    } catch (const input_error& e) {
      fork_log_.push_back(
        fmt::format("Not tried: single batches ({}).", e.what()));
    }
    return result;
  }

  /// Verifies only `attackers`: a replay computes what the other nodes did.
  std::optional<suspect> find_attack(node_states& states,
                                     const std::set<int64_t>& attackers) {
    auto positions = outliers_;
    if (onset_ || is_stalled_)
      std::ranges::copy(latest_gradients(onset_.value_or(records_.size() - 1)),
                        std::back_inserter(positions));
    std::erase_if(positions, [&](size_t i) {
      return !attackers.contains(records_[i].node);
    });
    positions.resize(std::min(positions.size(), verified_nodes_max));
    auto wrong = verify_gradients(history_, states, positions);
    if (wrong.nodes.empty())
      return std::nullopt;
    return byzantine(wrong, attackers);
  }

  /// Returns the first abnormal gradients, the largest one before them, and the
  /// one that exceeds all earlier ones most.
  std::set<size_t> suspect_batches() const {
    size_t largest = 0, largest_before = 0, steepest = *onset_;
    double growth_max = 0;
    for (size_t i = 0; i < records_.size(); ++i) {
      auto growth = records_[i].norm / records_[largest].norm;
      if (std::isfinite(growth) && growth > growth_max) {
        growth_max = growth;
        steepest = i;
      }
      largest = growth > 1 ? i : largest;
      largest_before = i < *onset_ ? largest : largest_before;
    }
    return {largest_before, steepest, *onset_,
            history_.spike().value_or(*onset_),
            history_.early_spike().value_or(*onset_)};
  }

  /// Returns the first suspect batch with one of their most extreme samples.
  std::optional<suspect> find_samples(node_states& states, run_forks& forks) {
    std::map<size_t, std::vector<int64_t>> batches;
    sample_excesses extreme;
    for (auto i : suspect_batches()) {
      batches[i] = states.gradient_of(records_[i].event)->samples();
      extreme.merge(forks.extreme_samples(records_[i].node, batches[i]));
    }
    auto worst = take_worst(extreme);
    for (auto& [i, samples] : batches) {
      std::erase_if(samples, [&](int64_t x) { return !worst.contains(x); });
      if (!samples.empty())
        return corrupt_data(i, *states.gradient_of(records_[i].event), samples);
    }
    return std::nullopt;
  }

  static bool helps(fork_judge& judge, const suspect& x) {
    return judge.is_healthy(x.label, x.remedy, fork_goal::none);
  }

  /// Tries each suspect alone, and then both together.
  void test_suspects(fork_judge& judge, node_states& states, run_forks& forks,
                     std::vector<suspect>& suspects) {
    auto confirm = [&](size_t i) {
      found_[i] = suspects[i].observed;
      found_[i].cause = suspects[i].cause;
      found_[i].summary = suspects[i].summary + suspects[i].alternative;
      found_[i].advice = suspects[i].advice;
    };
    for (size_t i = 0; i < suspects.size(); ++i)
      if (suspects[i].cause == cause_kind::data
            ? test_samples(judge, forks, suspects[i])
            : test_attackers(judge, states, suspects[i]))
        return confirm(i);
    auto both = suspects.front();
    both.label += " and " + suspects.back().label;
    both.remedy.corrected_nodes = suspects.back().remedy.corrected_nodes;
    if (suspects.size() > 1 && helps(judge, both)) {
      confirm(0);
      confirm(1);
    } else {
      fork_log_.emplace_back("Not tried: the settings and the protocol.");
    }
  }

  /// Adds other extreme samples to `data`, the worst first, until a fork is
  /// healthy. Returns whether one is.
  static bool test_samples(fork_judge& judge, run_forks& forks, suspect& data) {
    if (helps(judge, data))
      return true;
    auto& dropped = data.remedy.dropped_samples;
    for (auto rest = forks.all_extreme_samples(); !rest.empty();) {
      auto known = dropped.size();
      dropped.merge(take_worst(rest));
      if (dropped.size() == known)
        continue;
      data.label = "without " + listed_set("sample", dropped);
      data.summary = fmt::format(
        "The cause is {} extreme training samples, such as sample {} in the "
        "batch of node {} at step {}.",
        dropped.size(), data.observed.samples.front(), *data.observed.node,
        *data.observed.step);
      if (helps(judge, data))
        return true;
    }
    return false;
  }

  /// Returns whether `attack` is a cause, and narrows it to the harmful nodes.
  bool test_attackers(fork_judge& judge, node_states& states, suspect& attack) {
    if (!helps(judge, attack))
      return false;
    auto harmful = harmful_attackers(judge, attack.remedy.corrected_nodes);
    if (harmful == attack.remedy.corrected_nodes)
      return true;
    auto narrowed = find_attack(states, harmful);
    attack = narrowed.value_or(attack);
    return narrowed.has_value();
  }

  /// For attacks that no recomputed gradient has shown.
  void test_attacks(fork_judge& judge, const std::set<int64_t>& attackers,
                    finding& result) {
    if (judge.is_healthy("with correct gradients",
                         {.corrected_nodes = attackers}, fork_goal::none)) {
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
    auto text = gradient.describe(samples.front());
    if (!text.empty())
      result.evidence.push_back(fmt::format(
        "The largest values of sample {} are: {}.", samples.front(), text));
    result.advice
      = "There may be another fault; diagnose a run without such samples.";
    add_first_message(result);
    add_spread(position, result);
    return {
      result,
      cause_kind::data,
      fmt::format("The cause is {}.", name),
      text.empty()
        ? "Inspect the data. If it is valid, check the model and the loss."
        : "Repair or remove the data.",
      "without " + listed("sample", samples),
      {.dropped_samples = {samples.begin(), samples.end()}},
      text.empty()
        ? " Either the data is corrupt, or the task's code fails on it."
        : ""};
  }

  suspect byzantine(const verification& wrong,
                    const std::set<int64_t>& attackers) {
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
      = "There may be another fault; diagnose a run without the attack.";
    add_first_message(result);
    add_spread(wrong.position, result);
    return {result,
            cause_kind::byzantine,
            fmt::format("The cause is Byzantine {}: {}",
                        listed("node", wrong.nodes), fact),
            "Exclude the node, or choose a robust protocol.aggregation.",
            "with correct gradients",
            {.corrected_nodes = attackers}};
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
