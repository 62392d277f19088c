#include "actors/protocols/federated/hierarchical_fedavg.hpp"

#include "actors/protocols/groups/clients/client_group.hpp"
#include "actors/protocols/groups/clients/client_model.hpp"
#include "actors/protocols/groups/clients/federated_factory.hpp"
#include "models/optim/update.hpp"

#include <ATen/TensorOperators.h>

namespace caps {

namespace {

constexpr const char* hierarchical_name = "hierarchical_fedavg";

class hierarchical_client final : public role {
public:
  hierarchical_client(node_context& node, const federated_options& options)
    : role(node, hierarchical_name), model_(*this, options) {
    on_message("broadcast", [this](const event& request) {
      model_.begin_round(request, "train");
    });
    on("train", [this] {
      train(model_.local_steps(), {"upload", {{"start", weights()}}});
    });
    on("upload", [this](const event& done) {
      model_.upload(done, {{"delta", done.kept["start"] - weights()}});
    });
  }

private:
  client_model model_;
};

class hierarchical_site final : public role {
public:
  hierarchical_site(node_context& node, const federated_options& options)
    : role(node, hierarchical_name), options_(options), model_(*this, options),
      clients_(*this, options) {
    on_message("broadcast", [this](const event& request) {
      clients_.cancel();
      model_.begin_round(request, "begin");
    });
    on("begin", [this] {
      rounds_ = 0;
      batches_ = {};
      call_clients({{"start", weights()}});
    });
    on("average", &hierarchical_site::average);
    state("rounds", rounds_);
    state("batches", batches_);
  }

private:
  void call_clients(named_values kept) {
    auto sampled = options_.concurrency > 0
                     ? clients_.sample(options_.concurrency)
                     : clients_.available();
    continuation then{"average", std::move(kept)};
    if (sampled.empty()) // the other sites must not wait
      after({}, std::move(then));
    else
      clients_.gather(sampled, "broadcast", {}, std::move(then),
                      options_.round_end());
  }

  void average(const event& uploads) {
    if (!uploads.received.empty()) {
      set_weights(weights() - clients_.mean(uploads.received, "delta"));
      clients_.average_buffers(uploads.received);
      batches_ += uploads.batches;
    }
    if (!uploads.received.empty() && ++rounds_ < options_.site_rounds)
      return call_clients(uploads.kept);
    if (rounds_ == 0) // no client has answered
      return model_.reply(uploads, {});
    auto done = uploads;
    done.batches = batches_;
    model_.upload(done, {{"delta", uploads.kept["start"] - weights()}});
  }

  const federated_options& options_;
  client_model model_;
  client_group clients_;
  /// Progress within the server's round.
  int64_t rounds_ = 0;
  batch_totals batches_;
};

class hierarchical_server final : public role {
public:
  hierarchical_server(node_context& node, const federated_options& options)
    : role(node, hierarchical_name), sites_(*this, options),
      outer_(node.make_outer_optimizer(options.outer)) {
    on("average", &hierarchical_server::average);
    declared_state().add_visited("outer",
                                 [this](state_visitor& visitor) {
                                   visit_state_except_lr(visitor, *outer_);
                                 },
                                 {.retained = true});
  }

  void start() override {
    sites_.gather(sites_.available(), "broadcast", {}, "average");
  }

private:
  void average(const event& replies) {
    auto uploads = replies.received;
    std::erase_if(uploads, [](const message& x) { return x.values.empty(); });
    if (!uploads.empty()) {
      update(*outer_, node().parameters().weights(),
             sites_.mean(uploads, "delta"));
      sites_.average_buffers(uploads);
      if (!finish_step())
        return;
    } else if (!replies.received.empty()) { // pause until a client is back
      return sites_.gather({}, "broadcast", {}, "average");
    }
    start();
  }

  client_group sites_;
  std::unique_ptr<optimizer> outer_;
};

class hierarchical_factory final : public federated_factory {
public:
  hierarchical_factory() : federated_factory(hierarchical_name) {
    defaults().sites = 2;
    defaults().site_rounds = 2;
  }

  federated_traits traits() const override { return {.hierarchical = true}; }

  std::unique_ptr<protocol> make(node_context& node) const override {
    if (tier_of(node) == tier::client)
      return std::make_unique<hierarchical_client>(node, common_options());
    if (tier_of(node) == tier::site)
      return std::make_unique<hierarchical_site>(node, common_options());
    return std::make_unique<hierarchical_server>(node, common_options());
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return averaging_objective();
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }
};

} // namespace

std::unique_ptr<protocol_factory> hierarchical_fedavg() {
  return std::make_unique<hierarchical_factory>();
}

} // namespace caps
