// Finds the cause of an anomaly by experiment: for each suspect, the diagnosis
// runs a fork, which repeats the run without that suspect. A fork's verdict is,
// from worst to best, `abnormal`, `no_better`, `slow` (stable, but learns
// little) or `healthy`. A suspect is confirmed only if it alone helps and has
// no `doubt`.
//
// An "own" protocol or task is the user's code. A "single model" trains on the
// nodes' batches without any protocol, which is possible if
// `can_drop_protocol`.

#include "runtime/recording/debugger/diagnosis/cause_search.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// A sample's excess is the factor by which it exceeds the limit for normal
/// samples. Samples whose excesses are this factor apart are separate suspects.
constexpr double sample_gap = 10;

/// More extreme samples than this are likely the worst of a larger group.
constexpr size_t isolated_samples_max = 16;

/// Learning rates up to this multiple of the optimizer's default are usual.
constexpr double usual_rate_factor = 10;

/// Lowering the learning rate also hides a wrongly scaled model or loss. So the
/// rate is named as the cause only if it exceeds the usual rates by
/// `high_rate_factor`. `extreme_rate_factor` applies instead if the highest
/// usual rate fails too, or if the task is the user's code.
constexpr double high_rate_factor = 5;
constexpr double extreme_rate_factor = 20;

/// A cause must matter more than a change of the learning rate by this factor.
/// The wide margin is for the user's code. Correct gossip on a ring, for
/// example, tolerates only a third of the rate that a single model does.
constexpr double rate_margin = 1.5;
constexpr double wide_rate_margin = 3;

/// A run that cannot bear this staleness is barely stable anyway.
constexpr int64_t usual_staleness = 3;

/// Standardized features have a median magnitude well below this.
constexpr double usual_data_scale = 4;

/// A node whose inputs are this many times as large as those of every other
/// node has missed a preprocessing step, such as dividing pixels by 255.
constexpr double unscaled_input_ratio = 20;

std::string listed_set(const char* noun, const std::set<int64_t>& ids) {
  return listed(noun, std::vector(ids.begin(), ids.end()));
}

/// Implements `search_causes`.
class cause_search {
public:
  cause_search(run_forks& forks, fork_judge& judge, const cause_evidence& known)
    : forks_(forks), judge_(judge), known_(known), suspects_(forks.suspects()) {
  }

  cause_candidates run() {
    // If the loss fell, and the run is no better without the extreme samples,
    // then it has recovered from them.
    if (!known_.samples.empty() && try_samples() == fork_verdict::no_better
        && known_.history.trend().has_fallen())
      return {.has_recovered = true};
    try_attacks();
    try_settings(area::faults);
    if (found_.empty() && !known_.has_anomaly)
      return {};
    // Continue even if a suspect has helped, because a cause must be the only
    // one that does.
    try_settings(area::protocol);
    try_settings(area::training);
    if (suspects_.can_drop_protocol) {
      try_staleness();
      try_protocol();
    }
    try_rate();
    if (found_.empty() && suspects_.can_drop_protocol)
      try_built_in_protocol();
    // Challenge a sole candidate. The checks cost further forks, so stop at the
    // first doubt.
    if (found_.size() == 1)
      for (auto check :
           {&cause_search::doubt_of_context, &cause_search::doubt_of_area,
            &cause_search::doubt_of_margin})
        if (found_[0].doubt.empty())
          found_[0].doubt = (this->*check)(found_[0]);
    return {std::move(found_)};
  }

private:
  using area = suspect_setting::area;

  // -- suspects ---------------------------------------------------------------

  void add(cause_candidate candidate, fork_verdict verdict) {
    if (verdict == fork_verdict::slow)
      candidate.doubt = "that fork may learn too little to reach the fault";
    if (verdict >= fork_verdict::slow)
      found_.push_back(std::move(candidate));
  }

  /// Drops further extreme samples, the worst first, until the anomaly is gone.
  fork_verdict try_samples() {
    auto dropped = known_.samples;
    auto label = [&] { return "without " + listed_set("sample", dropped); };
    auto verdict = judge_.test(label(), {.dropped_samples = dropped});
    auto rest = verdict == fork_verdict::abnormal ? forks_.all_extreme_samples()
                                                  : sample_excesses{};
    while (verdict == fork_verdict::abnormal && !rest.empty()) {
      auto tried = dropped.size();
      dropped.merge(take_worst(rest));
      if (dropped.size() > tried)
        verdict = judge_.test(label(), {.dropped_samples = dropped});
    }
    // The samples are not the whole explanation. Exclude them from all further
    // forks, where they would mask the effect of another suspect.
    if (verdict == fork_verdict::abnormal)
      judge_.set_aside(dropped);
    if (verdict >= fork_verdict::slow)
      found_.push_back(
        {{area::training, cause_kind::data,
          listed_set("training sample", dropped), label(),
          doubt_of_samples(dropped)},
         {.dropped_samples = dropped},
         "Repair or remove these samples, unless they are valid and only "
         "unusual."});
    return verdict;
  }

  /// Returns why samples whose removal helps may still be valid, or "".
  std::string doubt_of_samples(const std::set<int64_t>& samples) const {
    if (suspects_.has_own_task)
      return "no fork tells corrupt data from code that fails on valid data";
    // Removing a node's data lowers the loss of any run with non-IID data.
    if (auto node = forks_.node_dominated_by(samples);
        node && forks_.relative_input_scale(*node) < unscaled_input_ratio)
      return fmt::format(
        "they are most of the shard of node {}, whose data may "
        "only differ from that of the other nodes",
        *node);
    return {};
  }

  /// Removes all Byzantine faults. If that helps, restores them one by one, so
  /// that harmless attackers are not named.
  void try_attacks() {
    auto label = [](const std::set<int64_t>& nodes) {
      return "with correct gradients on " + listed_set("node", nodes);
    };
    auto harmful = suspects_.attackers();
    if (harmful.empty()
        || !judge_.helps(label(harmful), {.corrected_nodes = harmful}))
      return;
    for (const auto& attack : suspects_.attacks) {
      auto rest = harmful;
      std::erase_if(rest, [&](int64_t x) { return attack.contains(x); });
      if (!rest.empty() && judge_.helps(label(rest), {.corrected_nodes = rest}))
        harmful = rest;
    }
    found_.push_back(
      {{area::faults, cause_kind::byzantine,
        listed_set("Byzantine node", harmful), label(harmful)},
       {.corrected_nodes = harmful},
       "Exclude the node, or choose a robust protocol.aggregation."});
  }

  void try_settings(area part) {
    for (size_t i = 0; i < suspects_.settings.size(); ++i)
      if (const auto& setting = suspects_.settings[i]; setting.part == part)
        add({setting,
             {.dropped_settings = {i}},
             fmt::format("Run {}.", setting.remedy)},
            judge_.test(setting.remedy, {.dropped_settings = {i}}));
  }

  /// Compares two single models that differ only in the age of their gradients.
  void try_staleness() {
    if (known_.staleness == 0 || sequential() < fork_verdict::slow)
      return;
    // A server's mean staleness is the number of other active workers.
    auto delay
      = std::min(known_.staleness, static_cast<int64_t>(concurrency()) - 1);
    auto is_harmful = suspects_.has_server
                      && judge_.test(fmt::format("{} and a staleness of {}",
                                                 sequential_label, delay),
                                     single(1, static_cast<size_t>(delay)))
                           == fork_verdict::abnormal;
    // A fixed delay imitates only a parameter server with even staleness. In
    // other runs, a healthy delayed model does not rule staleness out.
    auto is_modeled = suspects_.has_server && !suspects_.has_rounds
                      && known_.staleness <= 2 * delay;
    if (!is_harmful && (is_modeled || !found_.empty()))
      return;
    cause_candidate candidate{
      {area::protocol, cause_kind::staleness,
       fmt::format("staleness of up to {} steps", known_.staleness),
       sequential_label},
      single(1),
      "Bound the staleness, or lower optimizer.lr and optimizer.momentum, "
      "which amplify it."};
    if (!is_harmful)
      candidate.doubt = "no fork separates it from the rest of the protocol";
    else if (delay <= usual_staleness)
      candidate.doubt
        = "so little staleness harms only a run whose steps are too large";
    add(std::move(candidate), sequential());
  }

  /// Adds the user's protocol as a candidate if a single model trains well. It
  /// is added beside other candidates, which may only have triggered a bug in
  /// it.
  void try_protocol() {
    if (!suspects_.has_own_protocol || synchronous() < fork_verdict::slow)
      return;
    cause_candidate candidate{
      {area::protocol, cause_kind::protocol, "the protocol", sequential_label},
      single(1),
      "Check its update rule and the values that it sends."};
    if (sequential() < fork_verdict::slow)
      candidate.doubt
        = "a single model is stable only with the mean gradient of all nodes";
    else if (found_.empty() && helps_without_extras())
      candidate.doubt = "it works without the faults and options of this run";
    else if (run_at(1 / wide_rate_margin) >= fork_verdict::slow
             && !is_stable_at(wide_rate_margin, candidate))
      candidate.doubt
        = "a correct protocol may also need a lower learning rate";
    add(std::move(candidate), synchronous());
  }

  /// The last resort if nothing else helps. It gives a hint, but never a cause.
  void try_built_in_protocol() {
    add({{area::protocol,
          cause_kind::protocol,
          "the choice of protocol",
          {},
          "a built-in protocol may only need smaller steps or other options"}},
        synchronous());
  }

  /// Caps an unusually high learning rate, first at the highest usual rate and
  /// then at the optimizer's default.
  void try_rate() {
    auto rate = known_.control.rate_max;
    auto usual = usual_rate_factor * suspects_.default_rate;
    if (!(usual > 0) || rate < 1.01 * usual)
      return;
    for (auto limit : {usual, suspects_.default_rate}) {
      cause_candidate candidate{
        {area::training, cause_kind::learning_rate,
         fmt::format("the learning rate, which reaches {:.3g}", rate),
         fmt::format("with a learning rate of at most {:.3g}", limit)},
        {.rate_max = limit},
        fmt::format("Keep it at or below {:.3g}.", limit)};
      auto factor = limit == usual && !suspects_.has_own_task
                      ? high_rate_factor
                      : extreme_rate_factor;
      if (rate < factor * usual)
        candidate.doubt
          = "a lower rate also hides faults of the model, the loss and "
            "the data";
      if (auto verdict = judge_.test(candidate.remedy, candidate.change);
          verdict >= fork_verdict::slow)
        return add(std::move(candidate), verdict);
    }
  }

  // -- checks of the only candidate; each returns its doubt, or "" ------------

  /// Looks for suspects that no fork can remove.
  std::string doubt_of_context(const cause_candidate& candidate) {
    if (suspects_.has_own_protocol && !suspects_.can_drop_protocol)
      return "it may only trigger a bug in the protocol, which no fork of this "
             "run can replace";
    if (suspects_.has_own_task && is_sudden())
      return "a value became non-finite without growing first, as in "
             "numerically unstable code";
    if (judge_.samples_aside().size() > isolated_samples_max)
      return "many samples are extreme, and others like them may remain";
    if (candidate.cause == cause_kind::data
        || candidate.cause == cause_kind::byzantine)
      return {};
    if (auto scale = forks_.data_scale(); scale > usual_data_scale)
      return fmt::format(
        "the data is not standardized (a feature's median magnitude is {:.3g})",
        scale);
    return {};
  }

  /// Checks the candidate against a single model without the protocol. A fault
  /// of the data or the optimizer must harm that model too. With any other
  /// fault, that model must be stable.
  std::string doubt_of_area(const cause_candidate& candidate) {
    if (!suspects_.can_drop_protocol)
      return {};
    if (candidate.part != area::training)
      return synchronous() == fork_verdict::abnormal
               ? "training also fails without the protocol"
               : "";
    return synchronous() >= fork_verdict::slow
               && sequential() >= fork_verdict::slow
             ? "it does no harm without the protocol"
             : "";
  }

  /// Checks that the result survives a small change of the learning rate. At
  /// the edge of stability, any change may help by chance.
  std::string doubt_of_margin(const cause_candidate& candidate) {
    if (candidate.change.rate_max)
      return {};
    const auto& history = known_.history;
    auto is_stalled = !history.onset() && !history.trend().has_fallen();
    if (run_at(is_stalled ? wide_rate_margin : 1 / rate_margin)
        == fork_verdict::healthy)
      return "a small change of the learning rate helps too";
    if (!is_stable_at(suspects_.has_own_task ? wide_rate_margin : rate_margin,
                      candidate))
      return "even without it, the run is barely stable";
    return {};
  }

  /// Whether the first spike is already non-finite, although the weights before
  /// it were finite.
  bool is_sudden() const {
    auto spike = known_.history.spike();
    const auto& jump = known_.control.jump;
    return spike && std::isinf(known_.history.records()[*spike].norm)
           && !(jump && jump->position <= *spike
                && !std::isfinite(jump->change));
  }

  // -- forks ------------------------------------------------------------------

  static constexpr auto sequential_label
    = "with sequential training in place of the protocol";

  size_t concurrency() const { return known_.history.concurrency(); }

  /// Describes a single model that averages `group` gradients per update, and
  /// applies each update `delay` updates late.
  intervention single(size_t group, size_t delay = 0) const {
    return {.single = single_training{concurrency(), group, delay}};
  }

  /// Judges a single model that averages one gradient per node in each update.
  fork_verdict synchronous() {
    if (!synchronous_)
      synchronous_
        = judge_.test("with synchronous training in place of the protocol",
                      single(concurrency()));
    return *synchronous_;
  }

  /// Judges a single model that applies each gradient at once.
  fork_verdict sequential() {
    if (!sequential_)
      sequential_ = judge_.test(sequential_label, single(1));
    return *sequential_;
  }

  /// Whether the protocol works once all faults and unusual protocol settings
  /// are removed together, as they are for a single model. If two of them each
  /// do the harm, removing one at a time shows nothing.
  bool helps_without_extras() {
    intervention change{.corrected_nodes = suspects_.attackers()};
    for (size_t i = 0; i < suspects_.settings.size(); ++i)
      if (suspects_.settings[i].part != area::training)
        change.dropped_settings.insert(i);
    return change.dropped_settings.size() + suspects_.attacks.size() > 1
           && judge_.helps("with no faults and the protocol's defaults",
                           change);
  }

  fork_verdict run_at(double factor) {
    return judge_.test(
      fmt::format("with {:.2g} times the learning rate", factor),
      {.rate_factor = factor});
  }

  bool is_stable_at(double factor, cause_candidate candidate) {
    candidate.change.rate_factor = factor;
    return judge_.test(fmt::format("{}, at {:.2g} times the learning rate,",
                                   candidate.remedy, factor),
                       candidate.change)
           != fork_verdict::abnormal;
  }

  run_forks& forks_;
  fork_judge& judge_;
  const cause_evidence& known_;
  const run_suspects& suspects_;
  std::vector<cause_candidate> found_;
  std::optional<fork_verdict> synchronous_;
  std::optional<fork_verdict> sequential_;
};

} // namespace

cause_candidates search_causes(run_forks& forks, fork_judge& judge,
                               const cause_evidence& known) {
  return cause_search{forks, judge, known}.run();
}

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

} // namespace caps
