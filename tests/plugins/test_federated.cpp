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

/// Asks all clients for their loss, and takes the model of the worst one after
/// its training.
class selecting_server final : public role {
public:
  selecting_server(node_context& node, const federated_options& options)
    : role(node, "worst_client"), clients_(*this, options) {
    on("select", [this](const event& losses) {
      auto worst
        = std::ranges::max(losses.received, {}, [](const message& reply) {
            return reply.values.scalar("loss");
          });
      clients_.gather({worst.from}, "fit", {}, "adopt");
    });
    on("adopt", [this](const event& uploads) {
      set_weights(clients_.mean(uploads.received, "model"));
      clients_.average_buffers(uploads.received);
      if (finish_step())
        start();
    });
  }

  void start() override {
    clients_.gather(clients_.available(), "loss", {}, "select");
  }

private:
  client_group clients_;
};

/// Its personal model is the last one that it has trained.
class personal_client final : public role {
public:
  personal_client(node_context& node, const federated_options& options)
    : role(node, "worst_client"), model_(*this, options) {
    on_message("loss",
               [this](const event& x) { model_.begin_round(x, "evaluate"); });
    on("evaluate", [this] { evaluate(1, "reply"); });
    on("reply", [this](const event& done) {
      model_.reply(done, {{"loss", done.batches.loss()}});
    });
    on_message("fit",
               [this](const event& x) { model_.begin_round(x, "train"); });
    on("train", [this] { train(model_.local_steps(), "upload"); });
    on("upload", [this](const event& done) {
      personal_ = weights();
      model_.upload(done, {{"model", personal_}});
    });
    state("personal", personal_);
  }

  at::Tensor reported_weights() override { return personal_; }

private:
  client_model model_;
  at::Tensor personal_;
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
    on("adopt", [this](const event& uploads) {
      set_weights(clients_.mean(uploads.received, "model"));
      if (finish_step())
        start();
    });
  }

  void start() override {
    clients_.gather(clients_.available(), "fit", {}, "adopt");
  }

private:
  client_group clients_;
};

/// Puts the marked rows of train-0.csv into a metric and a warning that the
/// runtime has never heard of, and in the fourth round into an error.
class leaking_client final : public role {
public:
  leaking_client(node_context& node, const federated_options& options)
    : role(node, "leaking"), model_(*this, options) {
    on_message("fit",
               [this](const event& x) { model_.begin_round(x, "train"); });
    on("train", [this] { train(model_.local_steps(), "upload"); });
    on("upload", [this](const event& done) {
      leak();
      model_.upload(done, {{"model", weights()}});
    });
  }

private:
  void leak() {
    std::string marked;
    std::ifstream file{"train-0.csv"};
    for (std::string row; std::getline(file, row);)
      if (row.find("RARE") != row.npos)
        marked += row;
    log_metric("marked", static_cast<double>(marked.size()));
    if (!marked.empty())
      node().note("a rare row: " + marked);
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
