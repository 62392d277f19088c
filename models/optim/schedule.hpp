#pragma once

#include "messages/base/options.hpp"
#include "messages/base/registry.hpp"

#include <functional>
#include <string>
#include <vector>

namespace caps {

/// Time unit of a learning rate schedule.
enum class schedule_unit : uint8_t {
  /// Passes over the node's training data.
  epoch,
  /// Cycles of K local steps in which every edge exchanges once.
  round,
  /// Mini-batch updates.
  step,
  /// Hundredths of `training.duration`.
  percent,
};

/// The length of a run in `schedule_unit::percent`.
inline constexpr int64_t percent_per_run = 100;

/// Linear warm-up from `start` to `multiplier` times the base rate over
/// `length` units. The schedule then starts at position 0, with the final
/// warm-up rate as its base. `start` = 1 gives the gradual warm-up of Goyal et
/// al. 2017 as implemented for PyTorch; `multiplier` = 1 gives the usual
/// warm-up from near zero.
struct warm_up {
  int64_t length = 0;
  double start = 1;
  double multiplier = 1;
};

/// The position that a run must reach for a schedule option to take full
/// effect. Planning warns if the run is shorter.
struct schedule_milestone {
  std::string option;
  int64_t position = 0;
};

/// A learning rate schedule: a pure function of training progress.
class schedule {
public:
  /// Returns the factor on the base rate after `position` completed units.
  using curve = std::function<double(int64_t position)>;
  /// A `curve` that also gets the `span`: the run's units after the warm-up.
  using run_curve = std::function<double(int64_t position, int64_t span)>;

  schedule(schedule_unit unit, warm_up start, curve rest,
           std::vector<schedule_milestone> goals = {})
    : unit_(unit), start_(start), rest_(std::move(rest)),
      goals_(std::move(goals)) {}

  /// Makes a schedule that spans the run, whose length `for_run_of` supplies.
  static schedule spanning_run(schedule_unit unit, warm_up start,
                               run_curve rest,
                               std::vector<schedule_milestone> goals);

  /// Whether the schedule still needs `for_run_of`. Until then, it assumes an
  /// endless run.
  bool spans_run() const noexcept { return unfitted_ != nullptr; }

  /// Returns the schedule for a run of `length` units, including the warm-up.
  /// @pre `spans_run()`
  schedule for_run_of(int64_t length) const;

  schedule_unit unit() const noexcept { return unit_; }

  const std::vector<schedule_milestone>& goals() const noexcept {
    return goals_;
  }

  /// Whether it spans the run, or decays over a `length` that should do so.
  bool needs_length() const;

  /// Returns the learning rate after `position` completed units. The position
  /// is 0 during the first unit.
  /// @pre position >= 0
  double rate(double base_rate, int64_t position) const;

  /// See `scheduled_rate::may_amplify`. No built-in schedule restarts.
  bool may_amplify() const noexcept { return may_amplify_; }
  void may_amplify(bool value) noexcept { may_amplify_ = value; }

  /// Declares what the schedule sets besides its rate, such as the momentum or
  /// the rates of other parameter groups. Only `agrees_with` reads that text.
  void
  describe_other_values(std::function<std::string(int64_t position)> text) {
    other_values_ = std::move(text);
  }

  /// Whether this schedule at `position` sets the same rate and other values as
  /// `other` at `other_position`.
  bool agrees_with(int64_t position, const schedule& other,
                   int64_t other_position) const;

private:
  schedule_unit unit_;
  warm_up start_;
  curve rest_;
  run_curve unfitted_;
  std::vector<schedule_milestone> goals_;
  bool may_amplify_ = false;
  std::function<std::string(int64_t)> other_values_
    = [](int64_t) { return std::string{}; };
};

using schedule_factory = factory<schedule>;

/// The built-in schedules. All have the options unit, warmup, warmup_start and
/// warmup_multiplier. With t the position after warm-up and r the factor on the
/// base rate:
///
///     constant      r = 1
///     step          r = gamma^floor(t / step_size)
///     exponential   r = gamma^t
///     cosine        r = end + (1 - end) (1 + cos(pi t / length)) / 2
///     polynomial    r = end + (1 - end) (1 - t / length)^power
///
/// Cosine and polynomial stay at `end` for t >= `length`. By default, `length`
/// is the rest of the run after the warm-up, and `step_size` a third of that.
registry<schedule_factory> built_in_schedules();

} // namespace caps
