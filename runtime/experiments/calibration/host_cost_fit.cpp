// Fits the host costs (the time that hosts spend on communication and
// compression) to a table of measured round times, for `calibrate TABLE.csv`.
// It minimizes the relative errors of simulated rounds by the Gauss-Newton
// method.

#include "runtime/experiments/calibration/host_cost_fit.hpp"

#include "actors/network/bandwidth.hpp"
#include "messages/base/checked_arithmetic.hpp"
#include "runtime/engine/planning/compute_plan.hpp"
#include "runtime/engine/planning/run_length.hpp"
#include "runtime/reporting/timing/timing_run.hpp"
#include "runtime/scenario/overrides.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <valarray>

namespace caps {

namespace {

/// One value for each row of the table.
using row_values = std::valarray<double>;

/// One unknown of the fit.
struct fitted_cost {
  /// The name of the key in [network].
  std::string key;
  /// The value at which this cost alone would take a row's whole time. It sets
  /// the width of the finite differences.
  double scale = 0;
  /// Seconds, or seconds per byte for a rate. Round times are about linear in
  /// these units.
  double value = 0;

  std::string text() const {
    if (key == "sync_overhead")
      return to_text(
        std::chrono::round<std::chrono::microseconds>(bounded_duration(value)));
    return bandwidth_text(value > 0 ? 1 / value : unlimited);
  }
};

using cost_list = std::vector<fitted_cost>;

std::string compression_key(const scenario& run) {
  auto name = charged_compressor(run);
  return name.empty() ? name : "compression_rates." + name;
}

/// Lists the costs that the user has not given, each with its smallest scale
/// over the rows.
cost_list costs_to_fit(const std::vector<measured_round>& rows,
                       const std::vector<std::string>& known) {
  auto given = assigned_values(known);
  cost_list result;
  auto add = [&](const std::string& key, double scale) {
    if (key.empty() || given.contains("network." + key))
      return;
    if (auto listed = std::ranges::find(result, key, &fitted_cost::key);
        listed != result.end())
      listed->scale = std::min(listed->scale, scale);
    else
      result.push_back({key, scale});
  };
  for (const auto& [plan, seconds, line] : rows) {
    // If the run simulates a large model ([target]), its size sets the costs.
    const auto& target = plan.training.target;
    auto bytes = 4
                 * static_cast<double>(target ? target->layout.numel()
                                              : plan.facts.parameters);
    if (!given.contains("network.host_profile")) {
      add("sync_overhead", seconds);
      add("host_rate", seconds / bytes);
    }
    add(compression_key(plan.scenario), std::min(seconds / bytes, 1e-6));
  }
  return result;
}

/// Returns the simulated seconds per round with `costs`.
double round_seconds(const run_plan& original, const cost_list& costs,
                     const run_settings& settings) {
  if (original.training.times.has_duration())
    throw input_error("training.duration: calibrate times a fixed number of "
                      "rounds; remove this key from the table's scenarios");
  auto changed = original.scenario;
  auto& options = changed.network.costs;
  for (const auto& cost : costs)
    if (cost.key == "sync_overhead")
      options.sync_overhead = parse_duration(cost.text());
    else if (cost.key == "host_rate")
      options.rate = cost.text();
    else if (cost.key == compression_key(changed))
      options.compression_rates = fmt::format(
        "{{{} = '{}'}}", charged_compressor(changed), cost.text());
  auto plan = with_speeds_of(original, changed);
  // The difference between a longer and a shorter run cancels the time that
  // starting and ending take.
  auto period = period_of(plan);
  auto seconds = time_run(plan, 5 * period, settings).seconds
                 - time_run(plan, 3 * period, settings).seconds;
  auto rounds
    = plan.facts.rounds ? 2 : 2 * period / plan.facts.outline.local_steps;
  return seconds / static_cast<double>(rounds);
}

double dot_of(const row_values& x, const row_values& y) {
  return (x * y).sum();
}

/// Throws if the table cannot tell a cost from the earlier costs: its effect on
/// the rows is, within 5 %, a linear combination of theirs.
void require_independent(const cost_list& costs,
                         std::vector<row_values> slopes) {
  for (size_t i = 0; i < slopes.size(); ++i) {
    auto& own = slopes[i];
    auto before = dot_of(own, own);
    // Gram-Schmidt: remove the part that the earlier costs can explain.
    for (size_t k = 0; k < i; ++k)
      own -= dot_of(own, slopes[k]) / dot_of(slopes[k], slopes[k]) * slopes[k];
    if (dot_of(own, own) <= 0.05 * 0.05 * before)
      throw input_error(fmt::format(
        "the table does not determine network.{0}; add rows with other model "
        "sizes or compressors, or pass --set network.{0}=VALUE",
        costs[i].key));
  }
}

/// Solves the linearized problem by coordinate descent, keeping all costs at 0
/// or above. `slopes[i]` is the derivative of `errors` by cost i.
cost_list least_squares_step(cost_list costs,
                             const std::vector<row_values>& slopes,
                             row_values errors) {
  for (int sweep = 0; sweep < 10'000; ++sweep)
    for (size_t i = 0; i < costs.size(); ++i)
      if (auto square = dot_of(slopes[i], slopes[i]); square > 0) {
        auto step
          = std::max(-costs[i].value, -dot_of(errors, slopes[i]) / square);
        costs[i].value += step;
        errors += step * slopes[i];
      }
  return costs;
}

} // namespace

host_cost_fit fit_host_costs(const std::vector<measured_round>& rows,
                             const std::vector<std::string>& known,
                             const run_settings& settings) {
  auto errors_with = [&](const cost_list& costs) {
    row_values result(rows.size());
    for (size_t i = 0; i < rows.size(); ++i)
      result[i]
        = round_seconds(rows[i].plan, costs, settings) / rows[i].seconds - 1;
    return result;
  };
  auto costs = costs_to_fit(rows, known);
  auto errors = errors_with(costs);
  // Each iteration estimates the derivatives by finite differences. The first
  // are wide, because computation can hide a small cost.
  for (auto width : {1.0, 0.3, 0.1, 0.03, 0.01}) {
    std::vector<row_values> slopes;
    for (size_t i = 0; i < costs.size(); ++i) {
      auto varied = costs;
      auto step = width * costs[i].scale;
      varied[i].value += step;
      slopes.emplace_back((errors_with(varied) - errors) / step);
    }
    if (width == 1)
      require_independent(costs, slopes);
    // Round times are only roughly linear in the costs, so keep a step only if
    // simulating it gives no larger error.
    auto next = least_squares_step(costs, slopes, errors);
    if (auto next_errors = errors_with(next);
        dot_of(next_errors, next_errors) <= dot_of(errors, errors)) {
      costs = next;
      errors = next_errors;
    }
  }
  host_cost_fit result;
  for (const auto& cost : costs)
    result.values.emplace_back(cost.key, cost.text());
  for (size_t i = 0; i < rows.size(); ++i)
    result.predicted_seconds.push_back((1 + errors[i]) * rows[i].seconds);
  return result;
}

} // namespace caps
