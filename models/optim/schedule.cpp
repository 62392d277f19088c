// The built-in learning rate schedules and their warm-up. A schedule is a pure
// function of the position, the number of completed units (epochs, rounds,
// steps or percent of the run). Its `goals` are the positions that a run must
// reach for each option to take full effect; planning warns if a run is
// shorter.

#include "models/optim/schedule.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numbers>

namespace caps {

namespace {

constexpr auto endless = std::numeric_limits<int64_t>::max();

schedule::curve with_span(const schedule::run_curve& curve, int64_t span) {
  return [curve, span](int64_t position) { return curve(position, span); };
}

} // namespace

bool schedule::agrees_with(int64_t position, const schedule& other,
                           int64_t other_position) const {
  return rate(1, position) == other.rate(1, other_position)
         && other_values_(position) == other.other_values_(other_position);
}

schedule schedule::spanning_run(schedule_unit unit, warm_up start,
                                run_curve rest,
                                std::vector<schedule_milestone> goals) {
  schedule result{unit, start, with_span(rest, endless), std::move(goals)};
  result.unfitted_ = std::move(rest);
  return result;
}

schedule schedule::for_run_of(int64_t length) const {
  auto span = std::max<int64_t>(1, length - start_.length);
  return {unit_, start_, with_span(unfitted_, span), goals_};
}

bool schedule::needs_length() const {
  return spans_run()
         || std::ranges::contains(goals_, std::string_view{"length"},
                                  &schedule_milestone::option);
}

double schedule::rate(double base_rate, int64_t position) const {
  if (position >= start_.length)
    return base_rate * start_.multiplier * rest_(position - start_.length);
  auto share
    = static_cast<double>(position) / static_cast<double>(start_.length);
  return base_rate
         * (start_.start + (start_.multiplier - start_.start) * share);
}

namespace {

constexpr std::string_view unit_names[] = {"epoch", "round", "step", "percent"};

schedule_unit unit_named(std::string_view name) {
  for (size_t i = 0; i < std::size(unit_names); ++i)
    if (unit_names[i] == name)
      return static_cast<schedule_unit>(i);
  throw input_error("unknown schedule unit: " + std::string{name});
}

/// Handles the unit and warm-up options of all built-in schedules.
class schedule_factory_base : public schedule_factory {
public:
  void describe(option_visitor& visitor) final {
    describe_curve(visitor);
    visitor.choice("unit", unit_,
                   {std::begin(unit_names), std::end(unit_names)},
                   "unit in which the schedule counts progress. The default "
                   "becomes step if training.steps is set. It becomes percent, "
                   "a hundredth of the duration, if training.duration is set");
    visitor.integer("warmup", start_.length, at_least(0),
                    "length of the linear warm-up, in schedule units. The "
                    "schedule itself starts after it; 0: no warm-up");
    visitor.real(
      "warmup_start", start_.start, between(-1, 1),
      "factor on the learning rate at the start of the warm-up. A negative "
      "value selects 1/warmup, or 1 if warmup_multiplier is above 1");
    visitor.real("warmup_multiplier", start_.multiplier, {.min = 1},
                 "factor on the learning rate at the end of the warm-up. It "
                 "also applies to the rest of the schedule");
    if (start_.length == 0) {
      visitor.mark_ineffective("warmup_start", "warmup is 0");
      visitor.mark_ineffective("warmup_multiplier", "warmup is 0");
    } else if (auto start = resolved(); start.start == start.multiplier) {
      visitor.mark_ineffective(
        "warmup", "the warm-up starts and ends at the same rate; set "
                  "warmup_start below 1 or warmup_multiplier above 1");
    }
    if (start_.length == 0 && is_constant())
      visitor.mark_ineffective("unit", "the learning rate is constant");
  }

  schedule make() const final {
    std::vector<schedule_milestone> goals;
    if (start_.length > 0)
      goals.push_back({"warmup", start_.length});
    if (spans_run()) {
      // The first unit has the full rate, so a decay shows only in the second.
      goals.push_back({"kind", start_.length + 2});
      return schedule::spanning_run(unit_named(unit_), resolved(), make_curve(),
                                    std::move(goals));
    }
    if (auto goal = curve_milestone(); !goal.option.empty())
      goals.push_back({goal.option, start_.length + goal.position});
    return {unit_named(unit_), resolved(), with_span(make_curve(), endless),
            std::move(goals)};
  }

private:
  /// Returns the warm-up with defaults resolved.
  warm_up resolved() const {
    if (start_.length == 0)
      return {}; // the multiplier applies only with a warm-up
    auto result = start_;
    if (result.start < 0)
      result.start
        = result.multiplier > 1 ? 1 : 1 / static_cast<double>(result.length);
    return result;
  }

  virtual bool is_constant() const { return false; }
  /// Whether the curve depends on the length of the run.
  virtual bool spans_run() const { return false; }
  virtual void describe_curve(option_visitor&) {}
  virtual schedule::run_curve make_curve() const = 0;
  /// The curve's milestone, counted from the end of the warm-up; `option` is
  /// empty if there is none.
  virtual schedule_milestone curve_milestone() const { return {}; }

  std::string unit_ = "epoch";
  warm_up start_{.length = 0, .start = -1, .multiplier = 1};
};

class constant_factory : public schedule_factory_base {
  bool is_constant() const override { return true; }

  schedule::run_curve make_curve() const override {
    return [](int64_t, int64_t) { return 1.0; };
  }
};

class step_factory : public schedule_factory_base {
  void describe_curve(option_visitor& visitor) override {
    visitor.integer("step_size", step_size_, at_least(0),
                    "number of schedule units between two decays; 0: a third "
                    "of the run after the warm-up");
    visitor.real("gamma", gamma_, positive(),
                 "factor by which each decay multiplies the learning rate");
  }

  schedule::run_curve make_curve() const override {
    return [step_size = step_size_, gamma = gamma_](int64_t t, int64_t span) {
      auto interval = step_size > 0 ? step_size : (span - 1) / 3 + 1;
      return std::pow(gamma, static_cast<double>(t / interval));
    };
  }

  schedule_milestone curve_milestone() const override {
    return {"step_size", step_size_ + 1}; // the first decayed unit
  }

  bool spans_run() const override { return step_size_ == 0; }

  int64_t step_size_ = 0;
  double gamma_ = 0.1;
};

class exponential_factory : public schedule_factory_base {
  void describe_curve(option_visitor& visitor) override {
    visitor.real("gamma", gamma_, positive(),
                 "factor by which the learning rate is multiplied after each "
                 "schedule unit");
  }

  schedule::run_curve make_curve() const override {
    return [gamma = gamma_](int64_t t, int64_t) {
      return std::pow(gamma, static_cast<double>(t));
    };
  }

  double gamma_ = 0.95;
};

/// Anneals from the base rate to a fraction of it over a given length.
class annealing_factory : public schedule_factory_base {
protected:
  void describe_curve(option_visitor& visitor) override {
    visitor.integer("length", length_, at_least(0),
                    "length of the decay after the warm-up, in schedule units; "
                    "0: the rest of the run");
    visitor.real("end", end_, between(0, 1),
                 "final learning rate as a fraction of the base rate");
  }

  /// Returns a curve that falls from 1 to `end_` and stays there.
  /// @param shape maps the progress, from 0 to 1, to a value from 1 to 0
  template <class Shape>
  schedule::run_curve anneal(Shape shape) const {
    return [given = length_, end = end_, shape](int64_t t, int64_t span) {
      auto length = given > 0 ? given : span;
      if (t >= length)
        return end;
      auto progress = static_cast<double>(t) / static_cast<double>(length);
      return end + (1 - end) * shape(progress);
    };
  }

private:
  schedule_milestone curve_milestone() const override {
    return {"length", length_};
  }

  bool spans_run() const override { return length_ == 0; }

  int64_t length_ = 0;
  double end_ = 0;
};

class cosine_factory : public annealing_factory {
  schedule::run_curve make_curve() const override {
    return anneal(
      [](double x) { return (1 + std::cos(std::numbers::pi * x)) / 2; });
  }
};

class polynomial_factory : public annealing_factory {
  void describe_curve(option_visitor& visitor) override {
    annealing_factory::describe_curve(visitor);
    visitor.real(
      "power", power_, positive(),
      "exponent of the decay (1 - t/length)^power; 1 gives linear decay");
  }

  schedule::run_curve make_curve() const override {
    return anneal(
      [power = power_](double x) { return std::pow(1 - x, power); });
  }

  double power_ = 2;
};

template <class Factory>
std::unique_ptr<schedule_factory> make_schedule_factory() {
  return std::make_unique<Factory>();
}

} // namespace

registry<schedule_factory> built_in_schedules() {
  registry<schedule_factory> result{"schedule"};
  result.add({"constant", "constant learning rate",
              make_schedule_factory<constant_factory>});
  result.add({"step", "decays by gamma at fixed intervals, as StepLR",
              make_schedule_factory<step_factory>});
  result.add({"exponential", "decays by gamma every unit, as ExponentialLR",
              make_schedule_factory<exponential_factory>});
  result.add({"cosine", "cosine annealing (Loshchilov and Hutter 2017)",
              make_schedule_factory<cosine_factory>});
  result.add({"polynomial", "polynomial decay, as used with LARS",
              make_schedule_factory<polynomial_factory>});
  return result;
}

} // namespace caps
