// Protocols for the tests of the federated plugin interface.

#include "runtime/scenario/plugin/plugin.hpp"

#include <fstream>

namespace {

using namespace caps;

/// FedAvg whose clients upload their model and a scalar, and whose server does
/// without an optimizer. Makes the mistake that its option names.
class model_averaging final : public federated_algorithm {
public:
  model_averaging() : federated_algorithm("model_averaging") {}

  void options(option_visitor& visitor) override {
    visitor.text("mistake", mistake_, "the mistake to make");
  }

  std::vector<state_field> client_state() const override {
    return {{.name = "rounds",
             .start = initial::scalar,
             .per_neighbor = mistake_ == "per_neighbor"}};
  }

  named_values broadcast(const federated_server& server) const override {
    return {{mistake_ == "no_weights" ? "model" : "weights", server.weights()}};
  }

  void local_step(federated_client& client) const override {
    if (mistake_ == "in_place")
      client.received()["weights"].mul_(2);
    if (mistake_ != "no_optimizer")
      client.optimizer_step(client.gradient());
  }

  named_values upload(federated_client& client) const override {
    auto rounds = client.state().scalar("rounds") + 1;
    client.state().set("rounds", rounds);
    auto is_short = mistake_ == "upload_shape" && client.round() == 1;
    return {{"model", client.weights().slice(0, is_short ? 1 : 0)},
            {mistake_ == "header" ? "@steps" : "rounds", rounds}};
  }

  void aggregate(federated_server& server) const override {
    auto rounds = server.mean("rounds").item<double>();
    if (std::llround(rounds) != server.round() + 1)
      throw error("a client has missed a round");
    server.set_weights(
      server.mean(mistake_ == "unknown_field" ? "delta" : "model"));
  }

private:
  std::string mistake_;
};

struct loss_reply {
  /// Of the global model on one mini-batch.
  double loss = 0;
};
CAPS_MESSAGE(loss_reply, loss)

struct loss_request {
  using reply = loss_reply;
};
CAPS_NAMED_MESSAGE(loss_request, "loss")

struct fit_reply {
  /// The trained parameters, [P].
  at::Tensor model;
};
CAPS_MESSAGE(fit_reply, model)

struct fit_request {
  using reply = fit_reply;
};
CAPS_NAMED_MESSAGE(fit_request, "fit")

/// Asks all clients for their loss, and takes the model of the worst one after
/// its training.
class selecting_server final : public role {
public:
  selecting_server(node_context& node, const federated_options& options)
    : role(node, "worst_client"), clients_(*this, options) {
    declare<&selecting_server::select, &selecting_server::adopt>();
  }

  void start() override {
    clients_.gather(clients_.available(), loss_request{},
                    &selecting_server::select);
  }

private:
  void select(const gathered<loss_reply>& losses) {
    auto worst
      = std::ranges::max(losses.received, {},
                         [](const incoming<loss_reply>& x) { return x->loss; });
    clients_.gather({worst.from}, fit_request{}, &selecting_server::adopt);
  }

  void adopt(const gathered<fit_reply>& uploads) {
    set_weights(clients_.mean(uploads.received, &fit_reply::model));
    clients_.average_buffers(uploads.received);
    if (finish_step())
      start();
  }

  client_group clients_;
};

/// Its personal model is the last one that it has trained.
class personal_client final : public role {
public:
  personal_client(node_context& node, const federated_options& options)
    : role(node, "worst_client"), model_(*this, options) {
    on<loss_request>(&personal_client::measure);
    declare<&personal_client::begin_evaluation>("evaluate");
    declare<&personal_client::report_loss>("reply");
    on<fit_request>(&personal_client::fit);
    declare<&personal_client::begin_training>("train");
    declare<&personal_client::upload>();
    state("personal", personal_);
    state("personal_buffers", personal_buffers_);
  }

  at::Tensor reported_weights() override { return personal_; }
  at::Tensor reported_buffers() override { return personal_buffers_; }

private:
  void measure(const incoming<loss_request>& asked) {
    model_.begin_round(asked, &personal_client::begin_evaluation);
  }

  void begin_evaluation() { evaluate(1, &personal_client::report_loss); }

  void report_loss(const batch_totals& batches) {
    model_.reply(loss_reply{batches.loss()});
  }

  void fit(const incoming<fit_request>& asked) {
    model_.begin_round(asked, &personal_client::begin_training);
  }

  void begin_training() {
    train(model_.local_steps(), &personal_client::upload);
  }

  void upload(const batch_totals& batches) {
    personal_ = weights();
    personal_buffers_ = buffers().clone();
    model_.upload(fit_reply{weights()}, batches);
  }

  client_model model_;
  at::Tensor personal_;
  at::Tensor personal_buffers_;
};

class worst_client final : public federated_factory {
public:
  worst_client() : federated_factory("worst_client") {}

  federated_traits traits() const override {
    return {.uses_server_optimizer = false, .personal_models = true};
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    if (tier_of(node) == tier::client)
      return std::make_unique<personal_client>(node, common_options());
    return std::make_unique<selecting_server>(node, common_options());
  }
};

class averaging_server final : public role {
public:
  averaging_server(node_context& node, const federated_options& options)
    : role(node, "leaking"), clients_(*this, options) {
    declare<&averaging_server::adopt>();
  }

  void start() override {
    clients_.gather(clients_.available(), fit_request{},
                    &averaging_server::adopt);
  }

private:
  void adopt(const gathered<fit_reply>& uploads) {
    set_weights(clients_.mean(uploads.received, &fit_reply::model));
    if (finish_step())
      start();
  }

  client_group clients_;
};

/// Puts the marked rows of train-0.csv into a metric and a warning that the
/// runtime has never heard of, and in the fourth round into an error.
class leaking_client final : public role {
public:
  leaking_client(node_context& node, const federated_options& options)
    : role(node, "leaking"), model_(*this, options) {
    on<fit_request>(&leaking_client::fit);
    declare<&leaking_client::begin_training>("train");
    declare<&leaking_client::upload>();
  }

private:
  void fit(const incoming<fit_request>& asked) {
    model_.begin_round(asked, &leaking_client::begin_training);
  }

  void begin_training() {
    train(model_.local_steps(), &leaking_client::upload);
  }

  void upload(const batch_totals& batches) {
    leak();
    model_.upload(fit_reply{weights()}, batches);
  }

  void leak() {
    std::string marked;
    std::ifstream file{"train-0.csv"};
    for (std::string row; std::getline(file, row);)
      if (row.find("RARE") != row.npos)
        marked += row;
    log_metric("marked", static_cast<double>(marked.size()));
    if (!marked.empty())
      node().warn("a rare row: " + marked);
    if (node().round() == 3)
      throw error("the rare rows: " + marked);
  }

  client_model model_;
};

class leaking final : public federated_factory {
public:
  leaking() : federated_factory("leaking") {}

  federated_traits traits() const override {
    return {.uses_server_optimizer = false};
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    if (tier_of(node) == tier::client)
      return std::make_unique<leaking_client>(node, common_options());
    return std::make_unique<averaging_server>(node, common_options());
  }
};

void add_protocols(plugin_registrar& to) {
  to.protocols.add({"model_averaging", "FedAvg that uploads models",
                    [] { return std::make_unique<model_averaging>(); }});
  to.protocols.add({"leaking", "FedAvg whose clients report their data",
                    [] { return std::make_unique<leaking>(); }});
  to.protocols.add({"worst_client", "client selection with personal models",
                    [] { return std::make_unique<worst_client>(); }});
}

} // namespace

CAPS_PLUGIN(add_protocols)
