// Fits the simulated network to the message delays of a recorded run, for
// `calibrate`. A parameter's value is in seconds, or in seconds per byte for a
// rate, so 0 means no delay or an unlimited capacity.

#include "runtime/experiments/calibration/network_fit.hpp"

#include "actors/network/tcp_model.hpp"
#include "messages/base/checked_arithmetic.hpp"
#include "runtime/experiments/calibration/nelder_mead.hpp"
#include "runtime/experiments/calibration/traffic_replay.hpp"

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

using parameter_list = std::vector<network_parameter>;

/// Indices of the parameters that all hosts share.
enum shared_parameter : size_t {
  uplink,
  downlink,
  latency,
  per_message,
  per_synchronization,
  per_byte
};

/// The host costs: the time that a host itself spends on its messages.
const std::vector<size_t> host_parameters{per_message, per_synchronization,
                                          per_byte};

/// The search for hosts that differ takes time quadratic in this number.
constexpr size_t searched_hosts_max = 32;

/// Differences in the error below this are rounding.
constexpr double error_resolution = 1e-3;

/// A fit with a smaller error needs no further host cost.
constexpr double host_cost_error_min = 5e-3;

void set_parameter(network_description& network,
                   const network_parameter& parameter) {
  if (parameter.key == network_key::message_overhead) {
    network.costs.per_message = bounded_duration(parameter.value);
  } else if (parameter.key == network_key::sync_overhead) {
    network.costs.per_synchronization = bounded_duration(parameter.value);
  } else if (parameter.key == network_key::host_rate) {
    network.costs.rate = parameter.value > 0 ? 1 / parameter.value : unlimited;
  } else if (parameter.key == network_key::latency) {
    if (parameter.status
        != fit_status::given) // otherwise a matrix may override it
      network.paths.front().latency = bounded_duration(parameter.value);
  } else {
    for (size_t i = 0; i < network.hosts.size(); ++i) {
      auto& link = network.hosts[i].link;
      if (parameter.host.value_or(i) == i)
        (parameter.key == network_key::uplink ? link.up : link.down).capacity
          = parameter.value > 0 ? 1 / parameter.value : unlimited;
    }
  }
}

/// A point of the search, with its `traffic_replay::error`.
struct candidate {
  parameter_list parameters;
  double error = 0;
  /// The relative difference in `error` that counts as noise.
  double tolerance = 0;

  bool fits_as_well_as(const candidate& other) const {
    return error <= (1 + tolerance) * other.error + error_resolution;
  }

  /// The test for adding a parameter. Any extra parameter lowers the error a
  /// little by fitting noise, so only a large improvement counts.
  bool fits_far_better_than(const candidate& other) const {
    return error < std::min(0.7 * other.error, other.error - 0.04)
           || error < 0.3 * other.error - error_resolution;
  }
};

void keep_better(candidate& best, candidate other) {
  if (other.error < best.error)
    best = std::move(other);
}

/// Implements `fit_network`. It starts with the simplest network and adds a
/// parameter only if the recorded delays are then explained far better.
class network_fitter {
public:
  network_fitter(const recorded_traffic& traffic,
                 const network_description& network, uint64_t seed)
    : traffic_(traffic), network_(network), replay_(traffic, network, seed) {
    double seconds = 0, bytes = 0;
    for (const auto& message : traffic.messages) {
      auto delay = std::max(
        1e-6,
        std::chrono::duration<double>(message.arrived - message.sent).count());
      shortest_delay_ = std::min(shortest_delay_, delay);
      seconds += delay;
      bytes += packetize(message.request.bytes).wire_bytes;
    }
    seconds_per_byte_ = seconds / bytes;
    mean_delay_ = seconds / static_cast<double>(traffic.messages.size());
  }

  network_fit fit(const parameter_list& start, bool per_host) const {
    // Fit the latency and the capacities that all hosts share.
    auto best = fit_links(scan(start, {uplink, downlink}), host_parameters);
    // Add host costs and hosts with their own links. This needs aligned clocks,
    // because an offset looks like a message overhead or a slow host.
    if (traffic_.has_aligned_clocks()) {
      add_host_costs(best, start);
      while (per_host && add_host(best)) {}
    }
    // Drop the parameters that have become unnecessary, and rate the others.
    simplify(best);
    network_fit result{best.parameters};
    for (size_t i = 0; i < best.parameters.size(); ++i)
      if (best.parameters[i].status != fit_status::given)
        assess(best, result.parameters, i);
    result.error = evaluate(result.parameters).error;
    // If all messages have one size, latency can stand in for capacity. Then,
    // or with unaligned clocks, no value may be reported as fitted.
    result.is_confounded
      = !traffic_.has_different_sizes()
        && start[latency].status != fit_status::given
        && (replay_.is_random() || best.error > error_resolution);
    auto is_reliable = !result.is_confounded && traffic_.has_aligned_clocks();
    for (auto& parameter : result.parameters)
      if (!is_reliable && parameter.status == fit_status::fitted)
        parameter.status = fit_status::undetermined;
    return result;
  }

private:
  using indices = std::vector<size_t>;

  candidate evaluate(parameter_list parameters) const {
    auto network = network_;
    for (const auto& parameter : parameters)
      set_parameter(network, parameter);
    auto error = replay_.error(std::move(network));
    return {std::move(parameters), error, replay_.is_random() ? 0.06 : 0.03};
  }

  /// Returns `all` with the parameters at the indices `which` set to `value`,
  /// except for those that the user gave.
  static parameter_list with(parameter_list all, const indices& which,
                             double value) {
    for (auto i : which)
      if (all[i].status != fit_status::given)
        all[i].value = value;
    return all;
  }

  /// Returns the best point of a coarse grid over the latency and one common
  /// value of the parameters `which`, as a start for the local search. The
  /// latency is a fraction of the shortest delay. The other value falls
  /// geometrically from twice its observed scale, over three orders of
  /// magnitude.
  candidate scan(const parameter_list& start, const indices& which) const {
    auto highest = start[which.front()].is_rate() ? 2 * seconds_per_byte_
                                                  : 2 * shortest_delay_;
    auto best = evaluate(start);
    for (auto fraction : {0.05, 0.5, 0.95}) {
      auto base = with(start, {latency}, fraction * shortest_delay_);
      for (int i = 0; i < 16; ++i)
        keep_better(best,
                    evaluate(with(base, which, highest * std::pow(0.6, i))));
    }
    return best;
  }

  /// Returns the largest value to try. If the message sizes do not determine
  /// the latency, it is limited to the delay of the fastest message.
  double upper_bound(size_t parameter) const {
    if (parameter != latency || traffic_.has_different_sizes())
      return unlimited;
    std::chrono::duration<double> slack = traffic_.clock_uncertainty;
    return shortest_delay_ + slack.count();
  }

  /// Optimizes the parameters that are neither given nor `fixed`.
  /// @param is_symmetric whether the downlink follows the uplink
  candidate optimize(const parameter_list& start, const indices& fixed,
                     bool is_symmetric = false) const {
    // Size the first simplex by each value, or by the recording's scale if the
    // value is near 0.
    indices free;
    std::vector<double> position, steps;
    for (size_t i = 0; i < start.size(); ++i) {
      const auto& parameter = start[i];
      if (parameter.status == fit_status::given
          || std::ranges::contains(fixed, i))
        continue;
      free.push_back(i);
      position.push_back(parameter.value);
      auto typical
        = parameter.is_rate() ? seconds_per_byte_ / 20 : shortest_delay_;
      steps.push_back(0.25 * std::max(parameter.value, typical / 4));
    }
    // Nelder-Mead knows no bounds, so map its points into the valid range.
    auto at = [&](const std::vector<double>& values) {
      auto all = start;
      for (size_t k = 0; k < free.size(); ++k)
        all[free[k]].value
          = std::min(std::abs(values[k]), upper_bound(free[k]));
      if (is_symmetric)
        all[downlink].value = all[uplink].value;
      return evaluate(std::move(all));
    };
    auto error = [&](const std::vector<double>& x) { return at(x).error; };
    return at(nelder_mead(error, position, steps).position);
  }

  /// Optimizes with restarts. The error does not depend on a link that is no
  /// bottleneck, so each restart first tries distant values.
  candidate refine(candidate best, const indices& fixed) const {
    best = optimize(best.parameters, fixed);
    for (int restart = 0; restart < 3; ++restart) {
      auto before = best.error;
      for (size_t i = 0; i < best.parameters.size(); ++i)
        if (const auto all = best.parameters; all[i].is_capacity())
          for (auto factor : {0.25, 0.5, 1.5, 2.0, 3.0, 4.0})
            keep_better(best, evaluate(with(all, {i}, factor * all[i].value)));
      best = optimize(best.parameters, fixed);
      if (best.error > 0.95 * before - error_resolution)
        break;
    }
    return best;
  }

  /// Returns the host costs that are 0. Callers keep them fixed, so that the
  /// optimizer cannot bring back a cost that was rejected.
  static indices unused_in(const candidate& current) {
    auto result = host_parameters;
    std::erase_if(result,
                  [&](size_t i) { return current.parameters[i].value > 0; });
    return result;
  }

  /// Optimizes with equal capacities, unless one of them is given.
  candidate optimize_symmetric(const candidate& start, indices fixed) const {
    auto is_symmetric
      = start.parameters[uplink].status != fit_status::given
        && start.parameters[downlink].status != fit_status::given;
    if (is_symmetric)
      fixed.push_back(downlink);
    return optimize(start.parameters, fixed, is_symmetric);
  }

  /// Assumes symmetric links unless the recording contradicts it.
  candidate fit_links(const candidate& start, const indices& fixed) const {
    auto symmetric = optimize_symmetric(start, fixed);
    auto asymmetric = refine(symmetric, fixed);
    return asymmetric.fits_far_better_than(symmetric) ? asymmetric : symmetric;
  }

  /// Fits with the host cost `which`, besides those that `best` has.
  candidate with_host_cost(const candidate& best, parameter_list start,
                           size_t which) const {
    auto fixed = unused_in(best);
    std::erase(fixed, which);
    for (auto i : host_parameters)
      start[i] = best.parameters[i];
    // The links of `best` may have absorbed this cost, so search again from
    // several starting points, and not only from `best`.
    auto result = scan(start, {which});
    auto scale = which == per_byte      ? seconds_per_byte_ / 2
                 : which == per_message ? shortest_delay_
                                        : 2 * mean_delay_;
    for (auto fraction : {0.2, 0.6}) {
      auto guess = with(start, {which}, fraction * scale);
      keep_better(result,
                  optimize_symmetric(scan(guess, {uplink, downlink}), fixed));
    }
    if (result.error < 0.9 * best.error)
      result = fit_links(result, fixed);
    keep_better(result, optimize(best.parameters, fixed));
    return result;
  }

  /// Adds host costs one by one while the fit improves, and updates `best`
  /// whenever it has become far better. The search continues after a modest
  /// improvement, because two costs may pass that test only together.
  void add_host_costs(candidate& best, const parameter_list& start) const {
    for (auto last = best; last.error >= host_cost_error_min;) {
      auto next = last;
      for (auto i : unused_in(last))
        if (start[i].status != fit_status::given)
          keep_better(next, with_host_cost(last, start, i));
      if (last.fits_as_well_as(next))
        return;
      last = next;
      if (last.fits_far_better_than(best))
        best = last;
    }
  }

  /// Returns the best of a few faster and slower links for each host that has
  /// the shared capacities.
  /// @param reference the seconds per byte that the candidates are multiples of
  candidate vary_hosts(const parameter_list& start, double reference) const {
    candidate result{start, unlimited};
    auto up = start.size(), down = up + 1;
    for (size_t host = 0; host < network_.hosts.size(); ++host) {
      if (std::ranges::contains(start, std::optional{host},
                                &network_parameter::host))
        continue;
      auto all = start;
      for (auto shared : {uplink, downlink}) {
        all.push_back(start[shared]);
        all.back().host = host;
      }
      for (auto factor : {0.3, 1.7, 3.5})
        for (const auto& which :
             {indices{up}, indices{down}, indices{up, down}})
          keep_better(result, evaluate(with(all, which, factor * reference)));
    }
    return result;
  }

  /// Gives one more host its own capacities, if that fits far better.
  bool add_host(candidate& best) const {
    if (network_.hosts.size() > searched_hosts_max
        || best.error < error_resolution)
      return false;
    const auto& all = best.parameters;
    auto [faster, slower] = std::minmax(all[uplink].value, all[downlink].value);
    auto result = vary_hosts(all, slower);
    // A slow host may have lowered one of the shared capacities.
    if (faster < slower) {
      auto varied = vary_hosts(with(all, {uplink, downlink}, faster), slower);
      keep_better(result, optimize(varied.parameters, unused_in(best)));
    }
    if (best.fits_as_well_as(result))
      return false;
    result = refine(result, unused_in(best));
    if (!result.fits_far_better_than(best))
      return false;
    best = result;
    return true;
  }

  /// Removes the parameters that the fit does not need.
  void simplify(candidate& best) const {
    auto accept = [&](candidate simpler) {
      if (simpler.fits_as_well_as(best))
        best = std::move(simpler);
    };
    // Try without each capacity of a single host, and then without each host
    // cost. Going backward keeps the remaining indices valid.
    for (auto i = std::ssize(best.parameters) - 1; i > std::ptrdiff_t{per_byte};
         --i) {
      auto all = best.parameters;
      all.erase(all.begin() + i);
      accept(evaluate(all));
    }
    for (auto i : host_parameters)
      accept(evaluate(with(best.parameters, {i}, 0)));
    // Try unlimited links and no latency. The usual tolerance for noise could
    // discard a real limit, so here the error must not grow.
    auto accept_unless_worse = [&](candidate simpler) {
      if (simpler.error <= best.error + error_resolution / 10)
        best = std::move(simpler);
    };
    auto fixed = unused_in(best);
    fixed.insert(fixed.end(), {uplink, downlink});
    if (!replay_.is_random())
      accept_unless_worse(
        optimize(with(best.parameters, {uplink, downlink}, 0), fixed));
    accept_unless_worse(evaluate(with(best.parameters, {latency}, 0)));
  }

  /// Sets the status of `result[i]`. If an unlimited link fits as well as the
  /// fitted capacity, the recording gives only a lower bound, which is then
  /// stored.
  void assess(const candidate& best, parameter_list& result, size_t i) const {
    const auto& parameter = best.parameters[i];
    if (parameter.is_rate() && parameter.value == 0)
      return;
    if (parameter.is_capacity()
        && evaluate(with(best.parameters, {i}, 0)).fits_as_well_as(best)) {
      result[i].value = lowest_capacity(best, i);
      result[i].status = fit_status::lower_bound;
    } else if (is_determined(best, i)) {
      result[i].status = fit_status::fitted;
    }
  }

  /// Whether the other parameters cannot make up for a change of this one.
  bool is_determined(const candidate& best, size_t i) const {
    const auto& parameter = best.parameters[i];
    auto change
      = std::max(0.2 * parameter.value, parameter.is_rate() ? 0 : 0.5e-3);
    auto fixed = unused_in(best);
    fixed.push_back(i);
    for (auto other : {parameter.value - change, parameter.value + change})
      if (other >= 0
          && optimize(with(best.parameters, {i}, other), fixed)
               .fits_as_well_as(best))
        return false;
    return true;
  }

  /// Returns the lowest capacity, as seconds per byte, that fits as well as
  /// `best`. Bisects on a logarithmic scale, since the bounds may be far apart.
  double lowest_capacity(const candidate& best, size_t i) const {
    auto fits = best.parameters[i].value;
    auto too_slow = 8 * std::max(seconds_per_byte_, fits);
    for (int step = 0; step < 14; ++step) {
      auto middle = std::sqrt(fits * too_slow);
      auto tried = evaluate(with(best.parameters, {i}, middle));
      (tried.fits_as_well_as(best) ? fits : too_slow) = middle;
    }
    return fits;
  }

  const recorded_traffic& traffic_;
  const network_description& network_;
  traffic_replay replay_;
  /// The scales of the search.
  double shortest_delay_ = unlimited;
  double mean_delay_ = 0;
  double seconds_per_byte_ = 0;
};

} // namespace

network_fit fit_network(const recorded_traffic& traffic,
                        const network_description& network,
                        std::vector<network_parameter> start, bool per_host,
                        uint64_t seed) {
  if (std::ranges::none_of(traffic.messages, &recorded_message::is_scored))
    return {std::move(start)};
  return network_fitter{traffic, network, seed}.fit(start, per_host);
}

} // namespace caps
