// Finds the first abnormal gradient or change of the weights in a recorded run,
// and searches for its cause. This is the main part of `diagnose`. A position
// is an index into the gradients of all nodes, and a block is about one step of
// all active nodes. A fork simulates the run again without one suspect; a
// finding stays an observation unless a fork confirms it.

#include "runtime/recording/debugger/diagnosis/training_causes.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/diagnosis/buffer_anomaly.hpp"
#include "runtime/recording/debugger/diagnosis/cause_search.hpp"
#include "runtime/recording/debugger/diagnosis/gradient_verification.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

namespace caps {

namespace {

/// The causes of an anomaly are sought within this many blocks before it.
constexpr size_t recent_blocks = 4;

constexpr size_t verified_nodes_max = 256;

/// A run with fewer blocks than this is too short to count as stalled.
constexpr size_t learning_blocks = 20;

/// The text lists only the first steps of the spread.
constexpr size_t spread_steps_max = 3;

/// Returns text such as "loss 2.3, gradient norm 1.1".
std::string result_text(const batch_result& measured) {
  std::vector<std::string> parts;
  for (auto [name, value] : {std::pair{"loss", measured.loss}, //
                             {"gradient norm", measured.norm}})
    if (!std::isnan(value))
      parts.push_back(std::isinf(value)
                        ? fmt::format("{} not finite", name)
                        : fmt::format("{} {:.3g}", name, value));
  return fmt::format("{}", fmt::join(parts, ", "));
}

/// Adds what the forks suggest to an observation.
void add_candidates(const cause_candidates& candidates, finding& to) {
  std::vector<std::string> names;
  for (const auto& candidate : candidates.all) {
    names.push_back(candidate.name);
    if (!candidate.doubt.empty())
      to.evidence.push_back(
        fmt::format("Not shown to be the cause: {}, because {}.",
                    candidate.name, candidate.doubt));
  }
  if (names.size() > 1)
    to.advice = fmt::format(
      "Several changes help, so the forks single out none. Check {}.",
      fmt::join(names, "; and "));
  else
    to.advice = fmt::format("Check {}the model, the loss, the labels, the "
                            "scale of the data and optimizer.lr.",
                            names.empty() ? "" : names.front() + ", but also ");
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
    // First look for anomalies in the recording alone, which is cheap.
    if (onset_ || options.verifies_outliers || !history_.trend().has_fallen())
      outliers_ = history_.outliers();
    auto buffers = onset_ ? std::nullopt : find_buffer_anomaly(file_);
    // Some faults show only as a lack of progress. `verifies_outliers` is off
    // only in the automatic diagnosis at the end of a run that has not
    // diverged.
    const auto& trend = history_.trend();
    is_doubtful_ = options.verifies_outliers && !std::isnan(trend.last)
                   && (!trend.has_fallen() || trend.has_relapsed()
                       || status_ == "diverged" || status_ == "degraded");
    auto has_anomaly = onset_ || !outliers_.empty() || buffers;
    if (!has_anomaly && !is_doubtful_)
      return;
    // Note the symptom before re-executing, so that there is a finding even if
    // re-execution is refused or runs out of time.
    if (is_stalled() || (onset_ && is_harmed()))
      symptom_ = abnormal_training();
    try {
      investigate(options.reexecute(), buffers);
    } catch (const std::exception& e) {
      if (has_anomaly || symptom_)
        result.remark
          = fmt::format("Not all causes were tried: {}", message_of(e));
    }
    report(result.findings);
  }

private:
  /// Re-executes the suspect gradients, and then tests each suspect with a
  /// fork.
  void investigate(node_states& states,
                   const std::optional<buffer_anomaly>& buffers) {
    auto forks = states.forks();
    if (buffers
        && (buffer_jump_ = find_buffer_jump(history_, states, *buffers)))
      onset_ = buffer_jump_->position;
    examine_gradients(states, *forks);
    if (!attack_ && !onset_ && !is_doubtful_)
      return;
    fork_judge judge{
      *forks,
      history_,
      {onset_, buffer_jump_ ? buffer_jump_->limit : 0, is_ruined()},
      fork_log_};
    auto control = judge.run_control(is_simulated());
    if (control.jump && (onset_ || is_setback(*control.jump)))
      symptom_ = abnormal_weights(*control.jump, is_simulated());
    candidates_ = search_causes(*forks, judge, evidence_with(control));
    // The run fails even without the extreme samples, so describe that failure.
    if (!judge.samples_aside().empty()) {
      auto jump = judge.find_jump();
      symptom_ = jump ? abnormal_weights(*jump, /*is_recorded=*/false)
                      : abnormal_training();
    }
    if (const auto* attack = candidate(cause_kind::byzantine);
        attack_ && attack != nullptr
        && !attack->change.corrected_nodes.contains(*attack_->node)) {
      attack_.reset(); // it shows a harmless attacker
      attack_ = find_attack(states, attack->change.corrected_nodes);
    }
  }

  cause_evidence evidence_with(const fork_result& control) const {
    cause_evidence result{.history = history_,
                          .control = control,
                          .has_anomaly = onset_ || symptom_};
    if (samples_)
      result.samples.insert(samples_->samples.begin(), samples_->samples.end());
    if (auto message = stalest_message())
      result.staleness = message->staleness.value_or(0);
    return result;
  }

  const cause_candidate* candidate(cause_kind kind) const {
    auto i = std::ranges::find(candidates_.all, kind, &cause_candidate::cause);
    return i == candidates_.all.end() ? nullptr : &*i;
  }

  // -- conclusions ------------------------------------------------------------

  void report(std::vector<finding>& to) {
    auto main = take_main_observation();
    if (!main)
      return;
    auto& result = to.emplace_back(*main);
    std::ranges::copy(fork_log_, std::back_inserter(result.evidence));
    if (const auto* cause = candidates_.confirmed()) {
      attribute(*cause, result);
    } else if (candidates_.has_recovered) {
      result.summary
        = fmt::format("The run recovered. Observed: {}.", main->summary);
    } else {
      result.summary
        = fmt::format("No cause was confirmed. Observed: {}.", main->summary);
      add_candidates(candidates_, result);
    }
    // A handler may only have received a wrong value, so it is never a cause.
    if (result.cause == cause_kind::protocol && !main->handler.empty()) {
      main->evidence = {
        "The fault may be in that handler, or in an earlier one of any node."};
      main->spread.clear();
    } else {
      main.reset();
    }
    for (const auto& other : {main, samples_, attack_})
      if (other)
        to.emplace_back(*other).summary
          = fmt::format("Observed: {}.", other->summary);
  }

  /// Returns the observation that the results of the forks belong to.
  std::optional<finding> take_main_observation() {
    if (candidates_.has_recovered || candidate(cause_kind::data) != nullptr)
      return std::exchange(samples_, {});
    if (attack_ && candidate(cause_kind::byzantine) != nullptr)
      return std::exchange(attack_, {});
    if (symptom_)
      return symptom_;
    // Without clear harm, an anomaly that no change removes may be noise.
    if (!candidates_.all.empty())
      return abnormal_training();
    return std::exchange(samples_ ? samples_ : attack_, {});
  }

  /// Turns an observation into a cause. It keeps its node only if that node is
  /// at fault.
  void attribute(const cause_candidate& cause, finding& observation) const {
    auto name = cause.name;
    auto is_attacker
      = observation.node
        && cause.change.corrected_nodes.contains(*observation.node);
    if (cause.cause == cause_kind::data)
      name += cause.change.dropped_samples.size() == observation.samples.size()
                ? " " + batch_place(observation)
                : ", such as " + listed("sample", observation.samples) + " "
                    + batch_place(observation);
    else if (is_attacker)
      name += ": " + observation.summary;
    else
      observation.node.reset();
    if (cause.cause == cause_kind::staleness)
      observation.message = stalest_message();
    observation.cause = cause.cause;
    observation.summary = fmt::format("The cause is {}.", name);
    observation.advice = cause.advice;
    observation.handler.clear();
  }

  static std::string batch_place(const finding& observation) {
    return fmt::format("in the batch of node {} at step {}", *observation.node,
                       *observation.step);
  }

  // -- samples and gradients --------------------------------------------------

  void examine_gradients(node_states& states, run_forks& forks) {
    try {
      if (onset_)
        samples_ = find_samples(states, forks);
      attack_ = find_attack(states, forks.suspects().attackers());
    } catch (const input_error& e) {
      fork_log_.push_back(
        fmt::format("Not tried: single batches ({}).", e.what()));
    }
  }

  /// Looks for gradients that do not match their batches. Only `attackers` can
  /// have such gradients, because the replay itself computes those of the
  /// others.
  std::optional<finding> find_attack(node_states& states,
                                     const std::set<int64_t>& attackers) {
    auto positions = outliers_;
    if (onset_ || is_doubtful_)
      std::ranges::copy(latest_gradients(onset_.value_or(records_.size() - 1)),
                        std::back_inserter(positions));
    std::erase_if(positions, [&](size_t i) {
      return !attackers.contains(records_[i].node);
    });
    positions.resize(std::min(positions.size(), verified_nodes_max));
    auto wrong = verify_gradients(history_, states, positions);
    if (wrong.nodes.empty())
      return std::nullopt;
    return wrong_gradients(wrong);
  }

  /// Returns the positions of the batches most likely to hold a corrupt sample:
  /// the first abnormal gradients, the largest gradient before them, and the
  /// gradient that exceeds all earlier ones by the highest factor.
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

  /// Screens the samples of all suspect batches, and reports the first batch
  /// that holds one of the most extreme samples.
  std::optional<finding> find_samples(node_states& states, run_forks& forks) {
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
        return extreme_samples(i, *states.gradient_of(records_[i].event),
                               samples);
    }
    return std::nullopt;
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

  // -- observations, whose summaries are clauses until they are reported ------

  finding extreme_samples(size_t position, const replayed_gradient& gradient,
                          const std::vector<int64_t>& samples) {
    auto result = finding_at(position, buffer_jump_ ? "" : gradient.layer());
    result.batch = gradient.samples();
    result.samples = samples;
    result.summary
      = fmt::format("extreme results for {} {}",
                    listed("training sample", samples), batch_place(result));
    if (buffer_jump_)
      result.evidence.front() = fmt::format(
        "In event #{}, the largest value in the node's buffers, such as batch "
        "normalization statistics, grew from {:.3g} to {:.3g}.",
        records_[*onset_].event, buffer_jump_->before, buffer_jump_->after);
    auto text = gradient.describe(samples.front());
    if (!text.empty())
      result.evidence.push_back(fmt::format(
        "The largest values of sample {} are: {}.", samples.front(), text));
    add_first_message(result);
    add_spread(position, result);
    return result;
  }

  finding wrong_gradients(const verification& wrong) {
    auto result = finding_at(wrong.position, {});
    result.layer = wrong.mismatch.layer;
    result.summary = fmt::format(
      "from step {} on, the gradients of node {} are not those of its batches",
      *result.step, *result.node);
    result.evidence.push_back(fmt::format(
      "Compared with the recomputed gradient, it has {:.3g} times the norm and "
      "cosine similarity {:.2f}; {} differs most.",
      wrong.mismatch.norm_ratio, wrong.mismatch.cosine, result.layer));
    add_first_message(result);
    add_spread(wrong.position, result);
    return result;
  }

  /// Points to the first abnormal gradient, or else to the final loss.
  finding abnormal_training() const {
    if (!onset_) {
      auto text
        = fmt::format("The median training loss went from {:.3g} to {:.3g}.",
                      history_.trend().initial, history_.trend().last);
      return {.summary = "the training loss stays high",
              .event = file_.last(),
              .evidence = {text}};
    }
    auto result = finding_at(*onset_, {});
    result.summary
      = fmt::format("the gradients became abnormal on node {} at step {}",
                    *result.node, *result.step);
    add_spread(*onset_, result);
    return result;
  }

  /// Points to the jump, unless an abnormal gradient has led to it.
  /// @param is_recorded whether the jump's fork has the events of the run
  finding abnormal_weights(const weight_jump& jump, bool is_recorded) const {
    auto result = abnormal_training();
    auto place
      = fmt::format("{} of node {} at step {}",
                    jump.handler.empty() ? "the optimizer step"
                                         : "handler '" + jump.handler + "'",
                    jump.node, jump.step);
    result.evidence.push_back(fmt::format(
      "{} the first abnormal change of the weights, in {}: they "
      "move by {:.3g}, and their norm goes from {:.3g} to {:.3g}.",
      is_recorded ? fmt::format("Event #{} is", jump.event) : "A fork has",
      place, jump.change, jump.norm_before, jump.norm_after));
    if (auto spike = history_.spike(); spike && *spike < jump.position)
      return result;
    std::ranges::reverse(result.evidence);
    result.summary = fmt::format("the weights changed abnormally in {}", place);
    result.event = is_recorded ? jump.event : result.event;
    result.node = jump.node;
    result.step = jump.step;
    result.handler = jump.handler;
    return result;
  }

  // -- evidence ---------------------------------------------------------------

  finding finding_at(size_t position, const std::string& layer) const {
    const auto& record = records_[position];
    finding result{.summary = {},
                   .event = record.event,
                   .node = record.node,
                   .step = record.step,
                   .layer = layer};
    auto text = fmt::format("Event #{} is the first abnormal gradient: {}",
                            record.event, result_text(record));
    if (!layer.empty())
      text += ", largest in " + layer;
    auto normal = history_.normal_before(position);
    if (position > 0 && excess_over(record, normal) > 1)
      text += fmt::format(" (before: up to {})", result_text(normal));
    result.evidence.push_back(text + ".");
    return result;
  }

  bool is_simulated() const { return file_.meta("clock") != "real"; }

  bool is_stalled() const {
    return is_doubtful_ && !history_.trend().has_fallen()
           && records_.size() >= learning_blocks * history_.block();
  }

  bool is_ruined() const {
    return buffer_jump_ || (onset_ && status_ == "diverged")
           || std::ranges::any_of(
             records_, [](const auto& x) { return std::isinf(x.norm); });
  }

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

  /// Returns the stalest message shortly before the anomaly. A server may
  /// discard a stale message, so only the messages that it applied count. A
  /// staleness of 1 is ignored, because synchronous peers may be one step
  /// apart.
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

  /// Describes at which steps the other nodes' gradients became abnormal.
  void add_spread(size_t position, finding& to) const {
    auto normal = history_.normal_before(position);
    std::set<int64_t> affected{*to.node};
    std::map<int64_t, std::vector<int64_t>> by_step;
    for (auto i = position; i < records_.size(); ++i)
      if (const auto& record = records_[i];
          excess_over(record, normal) > affected_factor
          && affected.insert(record.node).second)
        by_step[record.step].push_back(record.node);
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
  /// Whether the run is examined even without an anomaly.
  bool is_doubtful_ = false;
  /// How the run ended; empty if it was killed.
  std::string status_;
  std::optional<buffer_jump> buffer_jump_;
  /// What is known so far; the time limit may end the search at any point.
  std::optional<finding> symptom_;
  std::optional<finding> samples_;
  std::optional<finding> attack_;
  cause_candidates candidates_;
  std::vector<std::string> fork_log_;
};

} // namespace

void add_training_causes(recording_file& file, const diagnosis_options& options,
                         diagnosis& result) {
  training_analysis{file}.run(options, result);
}

} // namespace caps
