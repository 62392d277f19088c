#include "actors/protocols/server/ringmaster_asgd.hpp"

#include "actors/protocols/groups/servers/worker_group.hpp"
#include "actors/protocols/presets/gradient_worker.hpp"
#include "actors/protocols/presets/server_factory.hpp"

namespace caps {

namespace {

class ringmaster_server final : public role {
public:
  ringmaster_server(node_context& node, const parameter_server_options& serving,
                    int64_t threshold)
    : role(node, "ringmaster_asgd"), threshold_(threshold),
      workers_(*this, serving, "apply") {
    on("apply", &ringmaster_server::apply);
    state("discarded", discarded_);
  }

  void add_metrics(std::vector<metric_value>& metrics) override {
    for (auto [worker, count] : discarded_)
      metrics.push_back({"discarded_gradients", std::to_string(worker), 0,
                         static_cast<double>(count)});
  }

private:
  void apply(const event& push) {
    auto delay = step() - static_cast<int64_t>(push.version);
    if (delay < threshold_)
      workers_.update(node().optimizer(),
                      workers_.weighted(push.from, push["gradient"]));
    else
      ++discarded_[push.from];
    workers_.reply(push.from);
  }

  int64_t threshold_;
  worker_group workers_;
  /// Counts by worker.
  std::map<int64_t, int64_t> discarded_;
};

class ringmaster_factory final : public server_factory {
public:
  ringmaster_factory()
    : server_factory(
        {.min_workers = 1, .asynchronous = true, .shared_steps = true}) {}

  void describe(option_visitor& visitor) override {
    visitor.integer("delay_threshold", threshold_, at_least(1),
                    "threshold R: the server discards a gradient if it has "
                    "made at least R updates since the worker's last pull");
    serving.describe(visitor);
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    if (node.role() == node_role::parameter_server)
      return std::make_unique<ringmaster_server>(node, serving, threshold_);
    return std::make_unique<gradient_worker>(node, "ringmaster_asgd", serving);
  }

  void check(const node_setting& node) const override {
    caps::check(serving, node, "ringmaster_asgd");
  }

  std::optional<objective_traits>
  objective(const node_setting& node) const override {
    objective_traits result{.weighting = serving.weighting,
                            .favors_fast_nodes = true};
    if (node.nodes - serving.servers > threshold_)
      result.non_iid_bias
        = "the server may always discard the same workers; set "
          "protocol.delay_threshold to at least their number";
    return result;
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }

private:
  int64_t threshold_ = 8;
};

} // namespace

std::unique_ptr<protocol_factory> ringmaster_asgd() {
  return std::make_unique<ringmaster_factory>();
}

} // namespace caps
