// HierFAVG (Liu et al., ICC 2020, algorithm 1): `fedavg` on two levels. Each
// site aggregator, a node without data, runs `site_rounds` (kappa_2) rounds of
// FedAvg with its own clients, which take kappa_1 local steps in each, as set
// by `local_steps` or `local_epochs`. The server then averages the sites'
// models, weighted by the samples of their clients.
//
// In a round, the server exchanges two models with each site, and a site
// 2 kappa_2 with each of its clients.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/groups/clients/client_group.hpp"
#include "actors/protocols/groups/clients/client_model.hpp"
#include "actors/protocols/presets/role_protocol.hpp"
#include "models/optim/update.hpp"

#include <ATen/TensorOperators.h>

namespace caps {

namespace {

/// The result of a round, from a client to its site or a site to the server.
struct tier_upload {
  /// The received parameters minus the trained ones, [P].
  at::Tensor delta;
};
CAPS_MESSAGE(tier_upload, delta)

/// Starts a round one tier below. The `client_group` adds the model.
struct tier_broadcast {
  using reply = tier_upload;
};
CAPS_NAMED_MESSAGE(tier_broadcast, "broadcast")

/// What a node keeps from a broadcast until its upload.
struct tier_round {
  /// The received parameters, [P].
  at::Tensor start;
};
CAPS_MESSAGE(tier_round, start)

struct hierarchical_protocol : federated_protocol {
  hierarchical_protocol()
    : federated_protocol("hierarchical_fedavg", {.hierarchical = true}) {
    defaults().sites = 2;
    defaults().site_rounds = 2;
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return averaging_objective();
  }

  bool has_on_demand_clients() const override { return true; }
  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }
};

/// The bottom tier: trains from its site's model and uploads the change.
class hierarchical_client final : public role {
public:
  hierarchical_client(node_context& node, const federated_protocol& method)
    : role(node, method.name()), model_(*this, method.group_options()) {
    on<tier_broadcast>(&hierarchical_client::receive);
    declare<&hierarchical_client::begin_training>("train");
    declare<&hierarchical_client::upload>();
  }

private:
  void receive(const incoming<tier_broadcast>& broadcast) {
    model_.begin_round(broadcast, &hierarchical_client::begin_training);
  }

  void begin_training() {
    train(model_.local_steps(),
          {&hierarchical_client::upload, tier_round{weights()}});
  }

  void upload(const batch_totals& batches, const tier_round& kept) {
    model_.upload(tier_upload{kept.start - weights()}, batches);
  }

  client_model model_;
};

/// The middle tier, which is a server to its clients and a client to the
/// server.
class hierarchical_site final : public role {
public:
  hierarchical_site(node_context& node, const federated_protocol& method)
    : role(node, method.name()), options_(method.group_options()),
      model_(*this, method.group_options()),
      clients_(*this, method.group_options()) {
    on<tier_broadcast>(&hierarchical_site::receive);
    declare<&hierarchical_site::begin, &hierarchical_site::average,
            &hierarchical_site::upload>();
    state("rounds", rounds_);
    state("batches", batches_);
  }

private:
  void receive(const incoming<tier_broadcast>& broadcast) {
    // A new round of the server supersedes an unfinished one.
    clients_.cancel();
    model_.begin_round(broadcast, &hierarchical_site::begin);
  }

  void begin() {
    rounds_ = 0;
    batches_ = {};
    call_clients({weights()});
  }

  void call_clients(const tier_round& kept) {
    auto sampled = options_.concurrency > 0
                     ? clients_.sample(options_.concurrency)
                     : clients_.available();
    if (sampled.empty()) // the other sites must not wait
      after({}, {&hierarchical_site::upload, kept});
    else
      clients_.gather(sampled, tier_broadcast{},
                      {&hierarchical_site::average, kept},
                      options_.round_end());
  }

  void average(const gathered<tier_upload>& uploads, const tier_round& kept) {
    if (uploads.received.empty())
      return upload(kept);
    // One FedAvg round within the site.
    set_weights(weights()
                - clients_.mean(uploads.received, &tier_upload::delta));
    clients_.average_buffers(uploads.received);
    batches_ += uploads.batches;
    // Only every `site_rounds` rounds does the total change go to the server,
    // which saves traffic between sites.
    if (++rounds_ < options_.site_rounds)
      call_clients(kept);
    else
      upload(kept);
  }

  void upload(const tier_round& kept) {
    if (rounds_ == 0) // no client has answered, so decline the round
      model_.reply(no_fields{});
    else
      model_.upload(tier_upload{kept.start - weights()}, batches_);
  }

  const federated_options& options_;
  client_model model_;
  client_group clients_;
  /// Progress within the server's round.
  int64_t rounds_ = 0;
  batch_totals batches_;
};

/// The top tier: applies the outer optimizer to the mean change of the sites.
class hierarchical_server final : public role {
public:
  hierarchical_server(node_context& node, const federated_protocol& method)
    : role(node, method.name()), sites_(*this, method.group_options()),
      outer_(node.make_outer_optimizer(method.group_options().outer)) {
    declare<&hierarchical_server::average>();
    declared_state().add_optimizer("outer", *outer_, {.retained = true});
  }

  void start() override {
    sites_.gather(sites_.available(), tier_broadcast{},
                  &hierarchical_server::average);
  }

private:
  void average(const gathered<tier_upload>& uploads) {
    if (!uploads.received.empty()) {
      update(*outer_, node().parameters().weights(),
             sites_.mean(uploads.received, &tier_upload::delta));
      sites_.average_buffers(uploads.received);
      if (!finish_step())
        return;
    } else if (!uploads.declined.empty()) { // pause until a client is back
      return sites_.gather({}, tier_broadcast{}, &hierarchical_server::average);
    }
    start();
  }

  client_group sites_;
  std::unique_ptr<optimizer> outer_;
};

} // namespace

std::unique_ptr<protocol_factory> hierarchical_fedavg() {
  return make_protocol<hierarchical_protocol, hierarchical_client,
                       hierarchical_server, hierarchical_site>();
}

} // namespace caps
