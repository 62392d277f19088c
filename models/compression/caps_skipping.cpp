#include "models/compression/caps_skipping.hpp"

#include "models/compression/change_detection.hpp"
#include "models/compression/parts.hpp"
#include "models/compression/value_format.hpp"
#include "models/kernels/fused_pass.hpp"
#include "models/kernels/nearest_half.hpp"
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
  /// Decimal digits to compare; negative for exact comparison.
  double round_factor = 4;
  double sample = 0.05;
  int64_t block = 0;
  std::string metric = "loss";
  skip_threshold_options threshold;
  value_format values;
  bool error_feedback = true;

  rounding_digits digits() const {
    return round_factor < 0 ? rounding_digits{} : round_factor;
  }

  wire_precision precision() const {
    return values.rounds() ? wire_precision::half : wire_precision::exact;
  }
};

/// Selects the regions to send.
class region_selector {
public:
  region_selector(const caps_options& options, const parameter_layout& layout,
                  random_stream& stream)
    : options_(options), parts_(change_regions(layout, options.block)),
      numel_(layout.numel()), threshold_(options.threshold.unchange_rate) {
    if (options.detection != "all")
      samples_ = random_samples(parts_, options.sample, stream);
  }

  const std::vector<element_range>& parts() const noexcept { return parts_; }

  double threshold() const noexcept { return threshold_; }

  void observe(double loss, double accuracy) {
    if (adjusts_at(options_.threshold, observed_))
      adjust();
    metric_sum_ += options_.metric == "loss" ? loss : accuracy;
    ++observed_;
  }

  /// Selects by comparing two parameter versions.
  std::vector<bool> select(const at::Tensor& now, const at::Tensor& before) {
    return select(now, before, options_.precision());
  }

  /// The same, with `now` rounded as `precision` specifies.
  std::vector<bool> select(const at::Tensor& now, const at::Tensor& before,
                           wire_precision precision) {
    auto digits = options_.digits();
    count_passes(2 * (samples_.empty() ? 1 : options_.sample), now);
    auto unchanged
      = samples_.empty()
          ? unchanged_percent(now, before, parts_, digits, precision)
          : unchanged_percent(now, before, samples_, digits, precision);
    if (options_.detection == "history") {
      if (!changes_.defined())
        changes_ = at::zeros({numel_}, now.options().dtype(at::kInt));
      count_passes(4, now);
      count_changes(now, before, digits, changes_, precision);
    }
    return regions_to_send(unchanged, threshold_);
  }

  /// Adds the new gradient to `unsent` and selects by the effect of a step
  /// along the sum.
  std::vector<bool> select(const at::Tensor& unsent, const unsent_step& step) {
    auto unchanged = add_unsent(unsent, step, parts_, options_.digits());
    if (options_.detection == "all") {
      count_passes(2, unsent);
      return regions_to_send(unchanged, threshold_);
    }
    auto after = at::empty_like(unsent);
    fused_pass(into(after), from(step.weights, unsent),
               [c = coefficient{-step.learning_rate}](auto w, auto r) {
                 return w + c * r;
               });
    return select(after, step.weights, wire_precision::exact);
  }

  void visit_state(state_visitor& visitor) {
    visit_value(visitor, "threshold", threshold_);
    visit_list(visitor, "samples", samples_, {},
               [&](const std::string& index, std::vector<int64_t>& x) {
                 visitor.integers(index, x);
               });
    visit_value(visitor, "changes", changes_);
    visit_value(visitor, "observed", observed_);
    visit_value(visitor, "metric_sum", metric_sum_);
    visit_value(visitor, "metrics", metrics_);
  }

private:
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
      samples_ = most_changed_samples(changes_, parts_, options_.sample);
  }

  caps_options options_;
  std::vector<element_range> parts_;
  int64_t numel_;
  double threshold_;
  element_samples samples_;
  /// How often each element changed.
  at::Tensor changes_;
  int64_t observed_ = 0;
  /// Since the last adjustment.
  double metric_sum_ = 0;
  std::vector<double> metrics_;
};

class caps_compressor final : public stream_compressor {
public:
  caps_compressor(const caps_options& options, const parameter_layout& layout,
                  random_stream& stream)
    : selector_(options, layout, stream), format_(options.values),
      residual_(options.error_feedback) {
    for (const auto& entry : layout.entries())
      layers_.push_back(
        {{entry.offset, entry.numel}, &mutable_record().layers[entry.name]});
    mutable_record().threshold = selector_.threshold();
  }

  void start(const at::Tensor& weights) override {
    copy_ = at::clone(weights);
    if (!residual_)
      previous_ = at::clone(weights);
  }

  const at::Tensor& copy() const override { return copy_; }

  void observe(double loss, double accuracy) override {
    selector_.observe(loss, accuracy);
    mutable_record().threshold = selector_.threshold();
  }

private:
  compressed_vector compress_gradient(const gradient_to_send& x,
                                      random_stream&) override {
    if (!residual_)
      return drop_frozen(x);
    if (!unsent_.defined())
      unsent_ = at::zeros_like(x.values);
    auto sent = counted(
      selector_.select(unsent_, {x.values, x.weights, x.learning_rate}));
    auto result = pack_parts(unsent_, sent, format_);
    add_decompressed(result, -1, unsent_);
    return result;
  }

  bool feeds_back_errors() const override { return residual_; }

  /// The rule of CaPS-Learn. It compares parameters after the backward pass, so
  /// a decision applies to the next gradient.
  compressed_vector drop_frozen(const gradient_to_send& x) {
    auto active = previous_.defined()
                    ? selector_.select(copy_, previous_, wire_precision::exact)
                    : std::vector<bool>(selector_.parts().size(), true);
    previous_ = std::exchange(copy_, at::clone(x.weights));
    return pack_parts(x.values, counted(active), format_);
  }

  compressed_vector compress_parameters(const at::Tensor& weights,
                                        random_stream&) override {
    auto sent
      = counted(selector_.select(weights, residual_ ? copy_ : previous_));
    auto result = pack_parts(weights, sent, format_);
    place_decompressed(result, copy_);
    if (!residual_)
      save_previous(weights);
    return result;
  }

  /// Saves the weights for comparison in the next step.
  void save_previous(const at::Tensor& weights) {
    if (format_.rounds())
      fused_pass(into(previous_), from(weights),
                 [](auto w) { return nearest_half(w); });
    else
      previous_.copy_(weights);
  }

  /// Updates the per-layer skip statistics and returns the ranges to send.
  std::vector<element_range> counted(const std::vector<bool>& sent) {
    auto result = chosen_ranges(selector_.parts(), sent);
    auto next = result.begin();
    for (const auto& [whole, record] : layers_) {
      auto end = whole.offset + whole.numel;
      record->elements += whole.numel;
      record->skipped += whole.numel;
      for (; next != result.end() && next->offset < end; ++next) {
        auto last = next->offset + next->numel;
        record->skipped
          -= std::min(end, last) - std::max(whole.offset, next->offset);
        if (last > end)
          break; // the range extends into the next layer
      }
    }
    return result;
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
  bool residual_;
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
    auto& x = options_;
    visitor.choice("detection", x.detection, {"all", "random", "history"},
                   "elements to compare: all, a random sample, or the most "
                   "frequently changed (history)");
    visitor.real("round_factor", x.round_factor, between(-1, 15),
                 "decimal digits to round to before comparing (3.3: multiples "
                 "of 0.0005); negative: exact comparison");
    visitor.real("sample", x.sample, {.min = 0, .max = 1, .min_open = true},
                 "fraction of each layer or block to sample");
    visitor.integer(
      "block", x.block, at_least(0),
      "elements per block that is sent or skipped as a unit; 0: whole layers");
    visitor.real("unchange_rate", x.threshold.unchange_rate, between(0, 100),
                 "initial skip threshold: a layer or block is skipped if at "
                 "least this percentage is unchanged");
    visitor.real("adjust_rate", x.threshold.adjust_rate, between(0, 100),
                 "threshold change per adjustment, in percentage points; 0: "
                 "fixed threshold");
    visitor.real("lower_bound", x.threshold.lower_bound, between(0, 100),
                 "minimum skip threshold");
    visitor.real("max_bound", x.threshold.max_bound, between(0, 100),
                 "maximum skip threshold");
    visitor.integer("scheduling_freq", x.threshold.scheduling_freq, at_least(1),
                    "messages between threshold adjustments");
    visitor.integer("history_length", x.threshold.history_length, at_least(1),
                    "number of recent metric values to check; the threshold "
                    "falls if none increased, and rises otherwise");
    visitor.choice(
      "metric", x.metric, {"loss", "accuracy"},
      "training metric that drives adjustments, averaged over each interval");
    x.values.describe(visitor);
    visitor.boolean("error_feedback", x.error_feedback,
                    "error feedback: send skipped values later; otherwise drop "
                    "them, as published");
    if (x.detection == "all")
      visitor.mark_ineffective("sample", "detection is \"all\"");
    if (x.threshold.adjust_rate != 0)
      return;
    for (auto name : {"lower_bound", "max_bound", "history_length", "metric"})
      visitor.mark_ineffective(name, "adjust_rate is 0");
    if (x.detection != "history") // it also redraws the sample
      visitor.mark_ineffective("scheduling_freq", "adjust_rate is 0");
  }

  std::unique_ptr<stream_compressor>
  make(const parameter_layout& layout, random_stream& stream) const override {
    return std::make_unique<caps_compressor>(options_, layout, stream);
  }

  bool only_skips_ranges() const override { return !options_.values.rounds(); }

  void check() const override {
    const auto& x = options_.threshold;
    caps::check(x);
    if (x.adjust_rate > 0
        && !between(x.lower_bound, x.max_bound).contains(x.unchange_rate))
      throw input_error(
        fmt::format("caps: unchange_rate {} lies outside lower_bound {} to "
                    "max_bound {}; widen the bounds or set adjust_rate = 0",
                    x.unchange_rate, x.lower_bound, x.max_bound));
  }

  compressor_traits traits() const override { return {.needs_loss = true}; }

private:
  caps_options options_;
};

} // namespace

std::unique_ptr<stream_compressor_factory> caps_skipping() {
  return std::make_unique<caps_factory>();
}

} // namespace caps
