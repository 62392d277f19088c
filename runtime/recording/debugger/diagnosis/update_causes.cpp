#include "runtime/recording/debugger/diagnosis/update_causes.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

// A lower learning rate hides almost any fault, and undoing large updates hides
// a high rate. A healthy fork of either kind therefore counts only after
// training without the protocol has shown on which side the fault is.

namespace caps {

namespace {

/// Up to this multiple of its default, the learning rate is never blamed: no
/// fork can tell it from a wrong scale of the data, the model or the loss.
constexpr double usual_rate_factor = 10;

class update_search {
public:
  update_search(fork_judge& judge, const update_evidence& known,
                finding& result)
    : judge_(judge), known_(known), suspects_(known.suspects), result_(result) {
  }

  void run() {
    // The changes of a recorded fork would overwrite all others.
    if (has(area::changes)) {
      if (!blame_settings(area::changes))
        not_tried("other settings, because they changed during the run");
      return;
    }
    if (blame_settings(area::protocol) || blame_settings(area::optimizer)
        || blame_settings(area::faults))
      return;
    if (!suspects_.can_drop_protocol)
      return not_tried("the protocol and the learning rate, because the task "
                       "has its own step or personal parameters");
    if (!judge_.is_healthy_without_protocol(known_.concurrency))
      return blame_rate();
    // Averaging over many nodes may be all that made that fork stable.
    if (known_.concurrency == 1 || judge_.is_healthy_without_protocol(1))
      return blame_protocol();
    if (!suspects_.has_own_protocol && !known_.stalest)
      blame_rate();
  }

private:
  using area = suspect_setting::area;

  bool has(area part) const {
    return std::ranges::count(suspects_.settings, part, &suspect_setting::part)
           > 0;
  }

  void not_tried(const std::string& what) {
    result_.evidence.push_back(fmt::format("Not tried: {}.", what));
  }

  void blame(cause_kind cause, const std::string& name, std::string advice) {
    result_.cause = cause;
    result_.summary = fmt::format("The cause is {}.", name);
    result_.advice = std::move(advice);
  }

  /// At the edge of stability, any change may help by chance.
  bool is_chance() {
    if (!judge_.is_healthy("with a 1% higher learning rate, as a placebo,",
                           {.rate_factor = 1.01}, fork_goal::catches_up))
      return false;
    result_.advice = "Any change may help by chance; compare several seeds.";
    return true;
  }

  /// Returns whether the search is over.
  bool blame_settings(area part) {
    std::vector<std::string> names;
    const suspect_setting* first = nullptr;
    for (size_t i = 0; i < suspects_.settings.size(); ++i)
      if (const auto& setting = suspects_.settings[i];
          setting.part == part
          && judge_.is_healthy(setting.remedy, {.dropped_setting = i},
                               fork_goal::catches_up)) {
        first = first != nullptr ? first : &setting;
        names.push_back(setting.name);
      }
    if (first == nullptr)
      return false;
    if (part == area::faults && suspects_.has_own_protocol) {
      result_.advice = "Check how the protocol handles missing messages.";
      return true; // the fault may only have triggered a bug
    }
    if (part != area::changes && is_chance())
      return true;
    if (part == area::optimizer && is_rate_unusual() && healthy_rate())
      names.push_back(fmt::format("the learning rate of {:.3g}", rate()));
    auto name = fmt::format("{}", fmt::join(names, " together with "));
    // The default of an option may only switch off the code with the bug.
    if (part == area::protocol && suspects_.has_own_protocol
        && first->cause != cause_kind::compression)
      blame(cause_kind::protocol,
            fmt::format("in the protocol: {}, or the code that uses it", name),
            fmt::format("Check that code, or run {}.", first->remedy));
    else
      blame(first->cause, name, fmt::format("Run {}.", first->remedy));
    return true;
  }

  double rate() const { return known_.control.rate_max; }

  bool is_rate_unusual() const {
    return rate() > 1.01 * usual_rate_factor * suspects_.default_rate;
  }

  /// Returns the first of a few falling limits that gives a healthy fork.
  std::optional<double> healthy_rate() {
    auto usual = suspects_.default_rate;
    for (auto limit : {usual_rate_factor * usual, usual, usual / 10})
      if (limit < rate() / 1.5
          && judge_.is_healthy(
            fmt::format("with a learning rate of at most {:.3g}", limit),
            {.rate_max = limit}, fork_goal::catches_up))
        return limit;
    return std::nullopt;
  }

  void blame_rate() {
    result_.advice = "Check the model, the loss, the labels and the scale of "
                     "the data.";
    auto limit = healthy_rate();
    if (!limit) {
      // The run may be too short to learn at any rate.
      if (is_rate_unusual())
        result_.advice.insert(
          0, fmt::format(
               "The learning rate reaches {:.3g}; try a lower optimizer.lr. ",
               rate()));
      return;
    }
    // If a usual rate fails too, only an extreme one is clearly at fault.
    auto highest_usual = usual_rate_factor * suspects_.default_rate;
    auto is_extreme = rate() >= usual_rate_factor * highest_usual;
    if (*limit >= (is_extreme ? suspects_.default_rate : highest_usual)
        && !is_sudden())
      blame(cause_kind::learning_rate,
            fmt::format("the learning rate, which reaches {:.3g}", rate()),
            fmt::format("Keep it at or below {:.3g}.", *limit));
    else
      result_.advice.insert(0,
                            "A lower rate helps, but may only hide a fault. ");
  }

  /// Whether a non-finite value came without any growth before it, as from the
  /// logarithm of zero.
  bool is_sudden() const {
    const auto& gradients = known_.control.gradients;
    auto onset = gradient_history{gradients}.onset();
    return onset && !known_.control.jump && std::isinf(gradients[*onset].norm);
  }

  void blame_protocol() {
    const auto& stalest = known_.stalest;
    result_.advice = "Check the protocol's options, the topology and how the "
                     "data is partitioned.";
    if (suspects_.has_own_protocol)
      return blame_own_protocol();
    if (!stalest)
      return;
    result_.message = stalest;
    auto name = fmt::format("staleness of up to {} steps (from node {})",
                            *stalest->staleness, stalest->source);
    if (is_rate_unusual() && healthy_rate())
      name += fmt::format(" together with the learning rate of {:.3g}", rate());
    blame(cause_kind::staleness, name,
          "Bound the staleness, or lower optimizer.lr and optimizer.momentum, "
          "which amplify it.");
  }

  void blame_own_protocol() {
    const auto& jump = known_.control.jump;
    if (jump && !jump->handler.empty()
        && judge_.is_healthy("without the abnormal changes of the weights",
                             {.jumps = intervention::jump_action::undo},
                             fork_goal::catches_up))
      blame(cause_kind::protocol,
            fmt::format("the protocol's update in handler '{}' of node {} at "
                        "step {}, or a value sent to it",
                        jump->handler, jump->node, jump->step),
            "Check that handler, and the values that it receives.");
    else if (known_.stalest)
      not_tried("the same protocol without stale updates");
    else
      blame(cause_kind::protocol, "in the protocol",
            "Check its update rule and the values that it sends.");
  }

  fork_judge& judge_;
  const update_evidence& known_;
  const run_suspects& suspects_;
  finding& result_;
};

} // namespace

void find_update_cause(fork_judge& judge, const update_evidence& known,
                       finding& result) {
  update_search{judge, known, result}.run();
}

} // namespace caps
