// CaPS, convergence-aware parameter skipping: a compressor that omits the
// elements that have not changed. By default, it sends an element only if that
// changes the weight in bfloat16, and keeps the rest for later. Other options
// give the rule of the published program CaPS-Learn, which skips whole layers
// by an adaptive threshold. `caps_factory::describe` explains each option.

#include "models/compression/caps_skipping.hpp"

#include "models/compression/change_detection.hpp"
#include "models/compression/parts.hpp"
#include "models/compression/value_format.hpp"
#include "models/kernels/fused_pass.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/clone.h>
#include <ATen/ops/empty_like.h>
#include <ATen/ops/zeros.h>
#include <ATen/ops/zeros_like.h>

#include <fmt/format.h>

#include "models/tensor/memory_traffic.hpp"
#include <algorithm>
#include <utility>

namespace caps {

namespace {

struct caps_options {
  std::string detection = "all";
  /// Decimal digits to compare; negative for the precision of `values`.
  double round_factor = -1;
  double sample = 0.05;
  int64_t block = 1;
  std::string metric = "loss";
  skip_threshold_options threshold{.unchange_rate = 100, .adjust_rate = 0};
  value_format values{"bfloat16"};
  bool error_feedback = true;

  rounding_digits digits() const {
    return round_factor < 0 ? rounding_digits{} : round_factor;
  }

  /// Whether whole layers or blocks, called regions, are skipped as a unit.
  /// Otherwise each element is tested by itself, which needs no threshold.
  bool has_regions() const { return block != 1; }
};

/// Decides which ranges of a vector have changed enough to be sent. It also
/// adapts the skip threshold and the sampled elements as training proceeds.
class region_selector {
public:
  region_selector(const caps_options& options, const parameter_layout& layout,
                  random_stream& stream)
    : options_(options), numel_(layout.numel()),
      threshold_(options.threshold.unchange_rate) {
    if (!options.has_regions())
      return;
    regions_ = change_regions(layout, options.block);
    if (options.detection != "all")
      samples_ = random_samples(regions_, options.sample, stream);
  }

  std::optional<double> threshold() const noexcept {
    return options_.has_regions() ? std::optional{threshold_} : std::nullopt;
  }

  void observe(double loss, double accuracy) {
    if (adjusts_at(options_.threshold, observed_))
      adjust();
    metric_sum_ += options_.metric == "loss" ? loss : accuracy;
    ++observed_;
  }

  /// Selects by comparing `now`, rounded to `precision`, with `before`.
  std::vector<element_range> select(const at::Tensor& now,
                                    const at::Tensor& before,
                                    wire_precision precision) {
    auto digits = options_.digits();
    // Charge simulated time for reading both vectors, or only their samples.
    count_passes(2 * (samples_.empty() ? 1 : options_.sample), now);
    if (!options_.has_regions())
      return changed_ranges(now, before, digits, precision);
    // Score each region by its unchanged elements, or estimate that from a
    // sample.
    auto unchanged
      = samples_.empty()
          ? unchanged_percent(now, before, regions_, digits, precision)
          : unchanged_percent(now, before, samples_, digits, precision);
    // Count the changes of all elements, so that `adjust` can pick the most
    // active ones as the next sample.
    if (options_.detection == "history") {
      if (!changes_.defined())
        changes_ = at::zeros({numel_}, now.options().dtype(at::kInt));
      // Both vectors are read again, and the counts are read and written.
      count_passes(4, now);
      count_changes(now, before, digits, changes_, precision);
    }
    return below_threshold(unchanged);
  }

  /// Adds `update` to `unsent`, and selects by the effect of that sum on the
  /// weights.
  std::vector<element_range> select(const at::Tensor& unsent,
                                    const gradient_to_send& update) {
    auto digits = options_.digits();
    // If the update is already applied, the weights without it lie in the
    // opposite direction.
    auto rate = update.effect == update_effect::applied ? -update.learning_rate
                                                        : update.learning_rate;
    if (digits && options_.has_regions() && options_.detection == "all") {
      // This fuses the general case below into one loop. It is charged like
      // `select`, for reading two vectors.
      count_passes(2, unsent);
      return below_threshold(add_unsent(unsent, update.values, update.weights,
                                        rate, regions_, digits));
    }
    unsent.add_(update.values);
    // The effect on the weights is unknown, so only zeros count as unchanged.
    // For single elements, test the new update instead of the residual. A
    // leftover rounding error then waits for the element's next nonzero update.
    // Otherwise each row of an embedding would be sent several times.
    if (!digits && update.effect == update_effect::unknown)
      return select(options_.has_regions() ? unsent : update.values,
                    at::zeros_like(unsent), wire_precision::exact);
    // Compare the weights with and without the accumulated update.
    auto stepped = at::empty_like(unsent);
    fused_pass(into(stepped), from(update.weights, unsent),
               [c = coefficient{-rate}](auto w, auto r) { return w + c * r; });
    auto precision
      = digits ? wire_precision::exact : options_.values.precision();
    return select(stepped, at_precision(update.weights, precision), precision);
  }

  void visit_state(state_visitor& visitor) {
    visit_value(visitor, "threshold", threshold_);
    visit_list(visitor, "samples", samples_, {},
               [&](const std::string& index, std::vector<int64_t>& indices) {
                 visitor.integers(index, indices);
               });
    visit_value(visitor, "changes", changes_);
    visit_value(visitor, "observed", observed_);
    visit_value(visitor, "metric_sum", metric_sum_);
    visit_value(visitor, "metrics", metrics_);
  }

private:
  std::vector<element_range>
  below_threshold(const std::vector<double>& unchanged) const {
    return chosen_ranges(regions_, regions_to_send(unchanged, threshold_));
  }

  /// Ends an interval of `scheduling_freq` observations: records its mean
  /// metric, moves the threshold, and reselects the sample for "history"
  /// detection.
  void adjust() {
    const auto& threshold = options_.threshold;
    metrics_.push_back(metric_sum_
                       / static_cast<double>(threshold.scheduling_freq));
    metric_sum_ = 0;
    if (metrics_.size() > static_cast<size_t>(threshold.history_length))
      metrics_.erase(metrics_.begin());
    if (threshold.adjust_rate > 0)
      threshold_ = next_threshold(threshold, threshold_, metrics_);
    if (changes_.defined())
      samples_ = most_changed_samples(changes_, regions_, options_.sample);
  }

  caps_options options_;
  std::vector<element_range> regions_;
  int64_t numel_;
  double threshold_;
  /// The tested elements of each region; empty if all are tested.
  element_samples samples_;
  /// How often each element changed.
  at::Tensor changes_;
  int64_t observed_ = 0;
  /// Sum of the metric since the last adjustment.
  double metric_sum_ = 0;
  std::vector<double> metrics_;
};

/// Sends the ranges that a `region_selector` picks; see `caps_skipping`.
class caps_compressor final : public stream_compressor {
public:
  caps_compressor(const caps_options& options, const parameter_layout& layout,
                  random_stream& stream)
    : selector_(options, layout, stream), format_(options.values),
      keeps_residual_(options.error_feedback) {
    for (const auto& entry : layout.entries())
      layers_.push_back(
        {{entry.offset, entry.numel}, &mutable_record().layers[entry.name]});
    mutable_record().threshold = selector_.threshold();
  }

  void start(const at::Tensor& weights) override {
    copy_ = at::clone(weights);
    if (!keeps_residual_)
      previous_ = at::clone(weights);
  }

  const at::Tensor& copy() const override { return copy_; }

  void observe(double loss, double accuracy) override {
    selector_.observe(loss, accuracy);
    mutable_record().threshold = selector_.threshold();
  }

private:
  compressed_vector compress_gradient(const gradient_to_send& update,
                                      random_stream&) override {
    if (!keeps_residual_)
      return drop_frozen(update);
    if (!unsent_.defined())
      unsent_ = at::zeros_like(update.values);
    auto sent = counted(selector_.select(unsent_, update));
    auto result = pack_parts(unsent_, sent, format_);
    // Subtract what the receiver will decode, so that the residual keeps both
    // the skipped elements and the rounding errors.
    add_decompressed(result, -1, unsent_);
    return result;
  }

  at::Tensor* residual() override {
    return keeps_residual_ ? &unsent_ : nullptr;
  }

  /// Sends a gradient without the regions whose parameters have stopped
  /// changing, as CaPS-Learn does. That program compares the parameters after
  /// the backward pass, so its decision applies to the next gradient. `copy_`
  /// and `previous_` therefore hold the weights of the two preceding calls.
  compressed_vector drop_frozen(const gradient_to_send& update) {
    auto active = previous_.defined()
                    ? selector_.select(copy_, previous_, wire_precision::exact)
                    : std::vector{element_range{0, update.values.numel()}};
    previous_ = std::exchange(copy_, at::clone(update.weights));
    return pack_parts(update.values, counted(active), format_);
  }

  compressed_vector compress_parameters(const at::Tensor& weights,
                                        random_stream&) override {
    auto sent = counted(selector_.select(
      weights, keeps_residual_ ? copy_ : previous_, format_.precision()));
    auto result = pack_parts(weights, sent, format_);
    // Mirror the receiver, so that small changes add up until they are sent.
    place_decompressed(result, copy_);
    if (!keeps_residual_)
      previous_ = at_precision(weights, format_.precision());
    return result;
  }

  /// Adds the ranges to the per-layer skip statistics, and returns them.
  std::vector<element_range> counted(std::vector<element_range> sent) {
    // Layers and ranges both ascend, so one sweep suffices. Count each layer as
    // skipped, then subtract its overlap with the sent ranges.
    auto next = sent.begin();
    for (const auto& [whole, record] : layers_) {
      auto end = whole.offset + whole.numel;
      record->elements += whole.numel;
      record->skipped += whole.numel;
      for (; next != sent.end() && next->offset < end; ++next) {
        auto last = next->offset + next->numel;
        record->skipped
          -= std::min(end, last) - std::max(whole.offset, next->offset);
        if (last > end)
          break; // the range extends into the next layer
      }
    }
    return sent;
  }

  struct layer {
    element_range whole;
    compression_stats::layer* record;
  };

  void visit_own_state(state_visitor& visitor) override {
    visit_nested(visitor, "selector", selector_);
    visit_value(visitor, "unsent", unsent_);
    visit_value(visitor, "copy", copy_);
    visit_value(visitor, "previous", previous_);
  }

  region_selector selector_;
  value_format format_;
  bool keeps_residual_;
  std::vector<layer> layers_;
  /// Accumulated unsent gradient.
  at::Tensor unsent_;
  /// The receiver's parameters as of the last message.
  at::Tensor copy_;
  /// Without a residual: the baseline of the next comparison.
  at::Tensor previous_;
};

class caps_factory final : public stream_compressor_factory {
public:
  void describe(option_visitor& visitor) override {
    auto& settings = options_;
    visitor.choice("detection", settings.detection,
                   {"all", "random", "history"},
                   "which elements of a layer or block are tested for a "
                   "change. all: every element. random: a fixed random sample. "
                   "history: the elements that have changed most often");
    visitor.real(
      "round_factor", settings.round_factor, between(-1, 15),
      "an element counts as unchanged if it is equal after rounding to this "
      "many decimal digits. Fractions are allowed: 3.3 rounds to multiples of "
      "0.0005. A negative value rounds to `precision` instead");
    visitor.real("sample", settings.sample,
                 {.min = 0, .max = 1, .min_open = true},
                 "fraction of each layer or block that is tested if detection "
                 "is random or history");
    visitor.integer(
      "block", settings.block, at_least(0),
      "elements per block that is sent or skipped as a unit; 0: whole layers");
    visitor.real("unchange_rate", settings.threshold.unchange_rate,
                 between(0, 100),
                 "initial skip threshold: a layer or block is skipped if at "
                 "least this percentage is unchanged");
    visitor.real("adjust_rate", settings.threshold.adjust_rate, between(0, 100),
                 "threshold change per adjustment, in percentage points; 0: "
                 "fixed threshold");
    visitor.real(
      "lower_bound", settings.threshold.lower_bound, between(0, 100),
      "lowest value to which the skip threshold is adjusted, in percent");
    visitor.real(
      "max_bound", settings.threshold.max_bound, between(0, 100),
      "highest value to which the skip threshold is adjusted, in percent");
    visitor.integer("scheduling_freq", settings.threshold.scheduling_freq,
                    at_least(1), "messages between threshold adjustments");
    visitor.integer("history_length", settings.threshold.history_length,
                    at_least(1),
                    "number of recent values of `metric` that an adjustment "
                    "considers. If they never increase, the threshold falls, "
                    "so more is skipped. Otherwise it rises");
    visitor.choice(
      "metric", settings.metric, {"loss", "accuracy"},
      "training metric that drives adjustments, averaged over each interval");
    settings.values.describe(visitor);
    visitor.boolean("error_feedback", settings.error_feedback,
                    "keep skipped values and send them later. If false, they "
                    "are dropped, as in the published CaPS-Learn");
    // Mark the options that the chosen settings make ineffective, so that a
    // user who sets one is told.
    if (!settings.has_regions()) {
      for (auto name : {"detection", "sample", "unchange_rate", "adjust_rate",
                        "lower_bound", "max_bound", "scheduling_freq",
                        "history_length", "metric"})
        visitor.mark_ineffective(
          name, "block is 1; set block = 0 to skip whole layers");
      return;
    }
    if (settings.detection == "all")
      visitor.mark_ineffective("sample", "detection is \"all\"");
    if (settings.threshold.adjust_rate != 0)
      return;
    for (auto name : {"lower_bound", "max_bound", "history_length", "metric"})
      visitor.mark_ineffective(name, "adjust_rate is 0");
    if (settings.detection != "history") // it also redraws the sample
      visitor.mark_ineffective("scheduling_freq", "adjust_rate is 0");
  }

  std::unique_ptr<stream_compressor>
  make(const parameter_layout& layout, random_stream& stream) const override {
    return std::make_unique<caps_compressor>(options_, layout, stream);
  }

  bool only_skips_ranges() const override { return true; }

  void check() const override {
    const auto& threshold = options_.threshold;
    if (threshold.lower_bound > threshold.max_bound)
      throw input_error(
        fmt::format("caps: lower_bound {} is above max_bound {}",
                    threshold.lower_bound, threshold.max_bound));
    if (!options_.has_regions() && !options_.error_feedback)
      throw input_error(
        "caps: error_feedback = false would freeze each element that is "
        "unchanged once; remove it, or set block = 0 for the published rule");
    if (options_.has_regions() && threshold.adjust_rate > 0
        && !between(threshold.lower_bound, threshold.max_bound)
              .contains(threshold.unchange_rate))
      throw input_error(fmt::format(
        "caps: unchange_rate {} lies outside lower_bound {} to "
        "max_bound {}; widen the bounds or set adjust_rate = 0",
        threshold.unchange_rate, threshold.lower_bound, threshold.max_bound));
  }

  compressor_traits traits() const override {
    return {.needs_loss = true,
            .needs_accuracy = options_.metric == "accuracy",
            .assumes_sgd
            = options_.error_feedback && options_.digits().has_value()};
  }

private:
  caps_options options_;
};

} // namespace

std::unique_ptr<stream_compressor_factory> caps_skipping() {
  return std::make_unique<caps_factory>();
}

} // namespace caps
