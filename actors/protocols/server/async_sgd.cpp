#include "actors/protocols/server/async_sgd.hpp"

#include "actors/protocols/server/gradient_worker.hpp"
#include "actors/protocols/server/parameter_server.hpp"
#include "models/rules/delay_compensation.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/empty_like.h>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>

namespace caps {

namespace {

struct async_options {
  parameter_server_options serving{
    .servers = 1, .min_workers = 1, .asynchronous = true};
  /// Steps a worker may be ahead of the slowest; infinite for no bound.
  double max_staleness = std::numeric_limits<double>::infinity();
  std::string staleness_rate = "constant";
  /// lambda of the delay compensation.
  double compensation = 0;
};

/// How often each value occurred.
using histogram = std::map<int64_t, int64_t>;

class async_server final : public parameter_server {
public:
  async_server(node_context& node, const async_options& options)
    : parameter_server(node, options.serving), options_(options),
      records_(clients().size()) {}

  std::vector<metric_value> metrics() override {
    auto result = parameter_server::metrics();
    auto add = [&](const char* name, size_t i, const histogram& counts) {
      for (auto [at, count] : counts)
        result.push_back({name, std::to_string(clients()[i].from.id()), at,
                          static_cast<double>(count)});
    };
    for (size_t i = 0; i < records_.size(); ++i) {
      add("staleness", i, records_[i].staleness);
      add("steps_ahead", i, records_[i].ahead);
    }
    return result;
  }

  bool visit_state(state_visitor& visitor) override {
    parameter_server::visit_state(visitor);
    for (size_t i = 0; i < records_.size(); ++i) {
      auto& x = records_[i];
      visitor.enter(fmt::format("account {}", clients()[i].from.id()));
      visit_value(visitor, "pulled", x.pulled);
      visit_value(visitor, "version", x.version);
      visit_value(visitor, "held", x.held);
      visit_value(visitor, "staleness", x.staleness);
      visit_value(visitor, "ahead", x.ahead);
      visitor.leave();
    }
    return true;
  }

private:
  /// Server-side state of one worker.
  struct worker_record {
    /// Parameters last sent to the worker, for delay compensation. Holding this
    /// reference keeps that version immutable.
    at::Tensor pulled;
    uint64_t version = 0;
    /// The worker is blocked by the staleness bound.
    bool held = false;
    histogram staleness;
    histogram ahead;
  };

  void on_gradient_from(client& from, const gradient& x,
                        at::Tensor values) override {
    auto& own = record_for(from);
    auto staleness = context().step() - static_cast<int64_t>(x.stamp.version);
    ++own.staleness[staleness];
    ++own.ahead[x.stamp.step - std::min(slowest(), x.stamp.step)];
    if (!apply(from, x, staleness, values))
      return;
    from.done = x.stamp.step + 1 >= steps_per_worker();
    own.held = true;
    release();
    finish_if_workers_done();
  }

  void answered(client& to) override {
    auto& own = record_for(to);
    own.held = false;
    own.version = static_cast<uint64_t>(context().step());
    if (options_.compensation > 0)
      own.pulled = weights_seen_by(to);
  }

  /// A deferred reply to the lost worker is still sent, in case it returns.
  void on_worker_lost(client&) override {
    release();
    finish_if_workers_done();
  }

  worker_record& record_for(const client& x) {
    return records_[static_cast<size_t>(&x - clients().data())];
  }

  bool apply(const client& from, const gradient& x, int64_t staleness,
             const at::Tensor& values) {
    auto slow_down = options_.staleness_rate == "inverse" && staleness > 1;
    return update(weighted(from, compensated(record_for(from), x, values)),
                  slow_down ? 1 / static_cast<double>(staleness) : 1);
  }

  at::Tensor compensated(const worker_record& from, const gradient& x,
                         const at::Tensor& values) {
    // A worker that received two replies may have used the other version.
    if (options_.compensation == 0 || from.version != x.stamp.version
        || !from.pulled.defined())
      return values;
    auto& corrected = context().parameters().gradient();
    corrected.renew([&](const at::Tensor& next) {
      compensate_delay(values, context().parameters().weights().read(),
                       from.pulled, options_.compensation, next);
    });
    return corrected.read();
  }

  /// Returns the number of steps completed by the slowest active worker.
  int64_t slowest() const {
    auto result = steps_per_worker();
    for (const auto& x : clients())
      if (!x.lost && !x.done)
        result = std::min(result, x.next_step());
    return result;
  }

  /// Replies to all blocked workers that are within the staleness bound.
  void release() {
    auto limit = static_cast<double>(slowest()) + options_.max_staleness;
    for (auto& x : clients())
      if (record_for(x).held
          && (x.done || static_cast<double>(x.newest_step + 1) <= limit))
        send_parameters(x);
  }

  async_options options_;
  std::vector<worker_record> records_;
};

class async_sgd_factory final : public protocol_factory {
public:
  void describe(option_visitor& visitor) override {
    options_.serving.describe(visitor);
    visitor.real("max_staleness", options_.max_staleness,
                 {.min = 0, .max = std::numeric_limits<double>::infinity()},
                 "maximum steps a worker may be ahead of the slowest one "
                 "(stale synchronous parallel); inf: unbounded");
    visitor.choice("staleness_rate", options_.staleness_rate,
                   {"constant", "inverse"},
                   "learning rate for stale gradients: constant, or divided by "
                   "the staleness (inverse)");
    visitor.real("compensation", options_.compensation, non_negative(),
                 "lambda of DC-ASGD delay compensation, g + lambda g g (w - "
                 "w_old); 0 disables it");
    if (options_.max_staleness == 0)
      visitor.mark_ineffective("shared_steps", "max_staleness is 0");
  }

  server_requirements servers() const override {
    return options_.serving.demand();
  }

  bool needs_whole_tensors() const override {
    return options_.serving.needs_whole_tensors();
  }

  used_settings uses(const exchange_plan&) const override {
    return used_with_servers();
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    if (node.role() == node_role::parameter_server)
      return std::make_unique<async_server>(node, options_);
    return std::make_unique<gradient_worker>(node, options_.serving);
  }

  void check(const node_setting& node) const override {
    caps::check(options_.serving, node, "async_sgd");
    auto bound = options_.max_staleness;
    if (std::isfinite(bound) && bound != std::floor(bound))
      throw input_error(fmt::format(
        "async_sgd: max_staleness must be an integer or inf, but is {}",
        to_text(bound)));
  }

  round_cost cost(const node_setting& node) const override {
    return parameter_server_cost(options_.serving, node);
  }

  memory_cost memory(const node_setting& node) const override {
    return parameter_server_memory(options_.serving, node);
  }

private:
  async_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> async_sgd() {
  return std::make_unique<async_sgd_factory>();
}

} // namespace caps
