// Detects anomalies in the losses and gradient norms of a run or a fork, for
// the diagnosis. The records are the gradients of all nodes in event order, and
// a position is an index into them. A block is about one step of all active
// nodes. A "spike" is one extreme gradient, and a "rise" a lasting increase of
// the median loss. Pairs of factors are for the loss and the norm.

#include "runtime/recording/debugger/diagnosis/gradient_history.hpp"

#include "runtime/recording/format/query.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <map>
#include <set>

namespace caps {

namespace {

constexpr double not_known = std::numeric_limits<double>::quiet_NaN();
constexpr double not_finite = std::numeric_limits<double>::infinity();

/// A spike exceeds all earlier values by these factors, in a harmed run and in
/// one that recovered.
constexpr batch_result spike_factors{10, 10};
constexpr batch_result harmless_spike_factors{20, 100};

/// A burst exceeds the initial values by both of these factors. It can kill a
/// network's activations, after which the loss stays at its initial level.
constexpr batch_result burst_factors{2, 10};

/// The maximum of fewer values than this is too noisy to bound the normal ones.
constexpr size_t early_records = 24;

/// A median loss is elevated if it exceeds the normal one by this factor.
constexpr double elevation = 1.5;

/// A median loss of this multiple of the initial one is abnormal even if the
/// run recovers. Clients with skewed data begin their rounds below it.
constexpr double explosion = 5;

/// A run is harmed if it loses this fraction of its reduction in loss.
constexpr double lost_progress_max = 0.6;

/// An outlier's norms exceed the median of all nodes by this factor, in this
/// many consecutive steps.
constexpr double outlier_factor = 1.8;
constexpr size_t outlier_steps = 6;

/// The consequences of a spike show within this many steps of its node.
constexpr size_t aftermath_steps = 5;

/// Returns a quantile of the values that are not NaN, or NaN.
double lower_quantile(std::vector<double> values, double share) {
  std::erase_if(values, [](double x) { return std::isnan(x); });
  if (values.empty())
    return not_known;
  auto result
    = values.begin()
      + static_cast<ptrdiff_t>(share * static_cast<double>(values.size() - 1));
  std::ranges::nth_element(values, result);
  return *result;
}

double lower_median(std::vector<double> values) {
  return lower_quantile(std::move(values), 0.5);
}

batch_result larger_of(const batch_result& x, const batch_result& y) {
  return {std::fmax(std::abs(x.loss), std::abs(y.loss)),
          std::fmax(x.norm, y.norm)};
}

std::vector<gradient_record> read_gradients(recording_file& file) {
  std::set<int64_t> rejected;
  for (query notes{file, "SELECT sequence, text FROM note"}; notes.next();)
    if (reports_rejected_gradient(notes.text(1)))
      rejected.insert(notes.integer(0).value_or(0));
  std::vector<gradient_record> result;
  auto has_norms = false;
  query rows{file,
             "SELECT loss, norm, sequence, cause, destination, step + 1 "
             "FROM event WHERE kind = 'gradient_ready' ORDER BY sequence"};
  while (rows.next()) {
    auto number = [&](int column) { return rows.integer(column).value_or(0); };
    gradient_record record{
      {rows.real(0).value_or(not_known), rows.real(1).value_or(not_known)},
      number(2),
      number(3),
      number(4),
      number(5)};
    has_norms = has_norms || !std::isnan(record.norm);
    if (rejected.contains(record.event))
      record.loss = record.norm = not_finite;
    else if (has_norms && std::isnan(record.norm) && !std::isnan(record.loss))
      record.norm = not_finite; // SQLite stores NaN as NULL
    else if (record.loss == 0 && record.norm > 0)
      record.loss = not_known; // not reported
    result.push_back(record);
  }
  return result;
}

} // namespace

bool reports_rejected_gradient(std::string_view note) {
  return note.find(": its training loss is ") != note.npos
         || note.find(": its gradient is not finite") != note.npos;
}

double excess_over(const batch_result& measured,
                   const batch_result& reference) {
  auto ratio = [](double value, double normal) {
    if (std::isinf(value))
      return not_finite;
    return normal > 0 && value > 0 ? value / normal : 0;
  };
  return std::max({ratio(measured.loss, reference.loss),
                   ratio(measured.norm, reference.norm),
                   ratio(measured.buffers, reference.buffers)});
}

gradient_history::gradient_history(recording_file& file)
  : gradient_history(read_gradients(file)) {}

gradient_history::gradient_history(std::vector<gradient_record> records)
  : records_(std::move(records)) {
  // Gradients that began before the first one ended used the initial weights.
  while (initial_ < records_.size()
         && (initial_ == 0 || records_[initial_].cause < records_[0].event))
    ++initial_;
  block_ = std::max<size_t>(initial_, 8);
  window_ = std::max(2 * block_, records_.size() / 10);
  find_trend();
  rise_ = find_rise();
  // The threshold for a spike depends on the outcome of the run; see `spike`.
  spike_ = find_spike(spike_factors);
  auto is_harmed = rise_ || !trend_.has_fallen()
                   || find_spike({not_finite, not_finite}).has_value();
  if (!is_harmed && spike_)
    spike_ = find_spike(harmless_spike_factors);
  if (!spike_ && !trend_.has_fallen())
    spike_ = find_burst();
}

std::vector<double> gradient_history::values(double batch_result::* field,
                                             size_t begin, size_t end) const {
  std::vector<double> result;
  for (auto i = begin; i < std::min(end, records_.size()); ++i)
    result.push_back(records_[i].*field);
  return result;
}

double gradient_history::median(double batch_result::* field, size_t begin,
                                size_t end) const {
  return lower_median(values(field, begin, end));
}

bool gradient_history::has_mean_risen() const {
  std::array<double, 4> means{}, counts{};
  for (size_t i = 0; i < records_.size(); ++i)
    if (auto quarter = 4 * i / records_.size(); !std::isnan(records_[i].loss))
      means[quarter] += (records_[i].loss - means[quarter]) / ++counts[quarter];
  return !(means.back() <= elevation * std::ranges::min(means));
}

double gradient_history::early_noise(double batch_result::* field) const {
  // Differences remove the trend, even that of an explosion.
  std::vector<double> changes;
  for (size_t i = 1; i < std::min(early_records, records_.size()); ++i)
    changes.push_back(std::log(records_[i].*field / records_[i - 1].*field));
  auto drift = lower_median(changes);
  for (auto& change : changes)
    change = std::abs(change - drift);
  auto deviation = lower_median(std::move(changes));
  // 1.4826 turns a median absolute deviation into a standard deviation, and a
  // difference of two values has twice the variance of one.
  return std::isfinite(deviation) ? 1.4826 * deviation / std::sqrt(2.0) : 0;
}

batch_result gradient_history::normal_before(size_t position) const {
  batch_result result{std::abs(median(&batch_result::loss, 0, initial_)),
                      median(&batch_result::norm, 0, initial_)};
  for (size_t i = 0; position >= initial_ && i < position; ++i)
    result = larger_of(result, records_[i]);
  return result;
}

std::optional<size_t> gradient_history::find_spike(batch_result factors,
                                                   bool allows_noise) const {
  auto normal = normal_before(0);
  // At first there are few values to compare with, so tolerate four standard
  // deviations of their noise.
  batch_result noise{
    normal.loss * std::exp(4 * early_noise(&batch_result::loss)),
    normal.norm * std::exp(4 * early_noise(&batch_result::norm))};
  for (size_t i = 0; i < records_.size(); ++i) {
    if (i == initial_)
      normal = normal_before(i);
    batch_result limit{normal.loss * factors.loss, normal.norm * factors.norm};
    if (allows_noise && i < std::max(early_records, initial_))
      limit = larger_of(limit, noise);
    auto is_spike = excess_over(records_[i], limit) > 1;
    if (is_spike && !(allows_noise && is_isolated(i, normal)))
      return i;
    // An ignored spike must not raise the threshold for later ones.
    if (!is_spike && i >= initial_)
      normal = larger_of(normal, records_[i]);
  }
  return std::nullopt;
}

bool gradient_history::is_isolated(size_t position,
                                   const batch_result& normal) const {
  std::vector<double> excesses;
  for (auto i = position + 1;
       i < records_.size() && excesses.size() < aftermath_steps; ++i)
    if (records_[i].node == records_[position].node)
      excesses.push_back(excess_over(records_[i], normal));
  return excess_over(records_[position], normal) < extreme_factor
         && lower_quantile(std::move(excesses), 0.75) <= affected_factor;
}

std::optional<size_t> gradient_history::early_spike() const {
  return find_spike(harmless_spike_factors, /*allows_noise=*/false);
}

std::optional<size_t> gradient_history::find_burst() const {
  auto initial = normal_before(0);
  auto noise = std::exp(4 * early_noise(&batch_result::loss));
  for (auto i = initial_; i < records_.size(); ++i)
    if (records_[i].loss > initial.loss * std::max(burst_factors.loss, noise)
        && records_[i].norm > initial.norm * burst_factors.norm)
      return i;
  return std::nullopt;
}

void gradient_history::find_trend() {
  auto size = records_.size();
  trend_.initial = trend_.best = median(&batch_result::loss, 0, initial_);
  // In a short run, the last window must not reach back to the start.
  auto last
    = values(&batch_result::loss, size - std::min(window_, size / 2), size);
  trend_.last = lower_median(last);
  trend_.last_high = lower_quantile(std::move(last), 0.75);
  for (size_t i = 0; i + window_ <= size; i += window_)
    if (auto level = median(&batch_result::loss, i, i + window_);
        level < trend_.best) {
      trend_.best = level;
      best_window_ = i;
    }
}

std::optional<size_t> gradient_history::find_rise() const {
  const auto& [initial, best, last, last_high] = trend_;
  auto size = records_.size();
  auto level
    = [&](size_t i) { return median(&batch_result::loss, i, i + block_); };
  auto first_above = [&](size_t i, double limit) {
    while (i < size && !(level(i) > limit))
      i += block_;
    return i;
  };
  // The initial loss is the median of few values.
  auto noise = std::exp(3 * early_noise(&batch_result::loss)
                        / std::sqrt(static_cast<double>(initial_)));
  auto has_regressed = best * std::max(elevation, noise) < last
                       && last - best > lost_progress_max * (initial - best);
  auto has_exploded = first_above(initial_, initial * explosion * noise) < size;
  if (!(best > 0) || (trend_.has_fallen() && !has_regressed && !has_exploded))
    return std::nullopt;
  // Find the first block that is well above the initial loss or, if the run
  // only lost its progress, halfway between the best and the final loss.
  auto begin = first_above(initial_, initial * std::max(elevation, noise));
  if (begin >= size && has_regressed)
    begin = first_above(best_window_, (best + last) / 2);
  if (begin >= size)
    return std::nullopt;
  // Go back to the last block with a normal loss.
  auto limit = elevation * (best_window_ < begin ? best : initial);
  while (begin >= block_ && level(begin - block_) > limit)
    begin -= block_;
  while (begin + 1 < size && !(records_[begin].loss > limit))
    ++begin;
  return begin;
}

std::vector<size_t> gradient_history::outliers() const {
  struct series {
    std::vector<size_t> positions;
    std::vector<double> ratios;
  };
  // Divide each norm by the median of its block, to remove the common trend.
  std::map<int64_t, series> nodes;
  double level = 0;
  for (size_t i = 0; i < records_.size(); ++i) {
    if (i % block_ == 0)
      level = median(&batch_result::norm, i, i + block_);
    auto& own = nodes[records_[i].node];
    own.positions.push_back(i);
    own.ratios.push_back(records_[i].norm / level);
  }
  // An outlier stays above both the other nodes and its own recent level.
  std::vector<size_t> result;
  for (const auto& [node, own] : nodes)
    for (size_t i = 0; i + outlier_steps <= own.ratios.size(); ++i) {
      auto first = own.ratios.begin() + static_cast<ptrdiff_t>(i);
      auto stays_above = [&](double limit) {
        return std::all_of(first, first + outlier_steps,
                           [&](double x) { return x > limit; });
      };
      auto earlier = static_cast<ptrdiff_t>(std::min(i, outlier_steps));
      if (stays_above(outlier_factor)
          && (i == 0
              || stays_above(outlier_factor
                             * lower_median({first - earlier, first})))) {
        result.push_back(own.positions[i]);
        break;
      }
    }
  std::ranges::sort(result);
  return result;
}

} // namespace caps
