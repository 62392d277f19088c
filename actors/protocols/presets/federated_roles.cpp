// The server and the client that run a `federated_algorithm`. They sample, wait
// and keep state, and call the algorithm for each step of a round. "Private"
// means client-level differential privacy, under which the server's role sees
// one noised mean instead of the uploads.

#include "actors/protocols/core/handler_scope.hpp"
#include "actors/protocols/groups/clients/round_fields.hpp"
#include "actors/protocols/groups/dynamic_groups.hpp"
#include "actors/protocols/presets/federated_algorithm.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

/// The field of a broadcast that counts how often the set of clients has
/// changed, which resets the state declared with `reset_on_view_change`. Absent
/// for 0.
constexpr const char* resets_field = "state.resets";

/// Runs the server's side of a `federated_algorithm`. A synchronous round is
/// one `gather` of all sampled clients. If it brings no upload, the server
/// samples again. An asynchronous algorithm has one `gather` per client, and
/// keeps a fixed number of them pending.
class server_role final : public dynamic_role, private federated_server {
public:
  server_role(node_context& node, const federated_algorithm& algorithm)
    : dynamic_role(node, algorithm.name()),
      federated_server(node, algorithm.server_state()), algorithm_(algorithm),
      options_(algorithm.common_options()),
      is_asynchronous_(algorithm.traits().asynchronous),
      optimizer_(node.make_outer_optimizer(options_.outer)),
      clients_(*this, options_) {
    on("receive", &server_role::receive);
    on("proceed", &server_role::proceed);
    on("end_pause", [this] {
      is_paused_ = false;
      proceed();
    });
    declared_state().add("training", training_);
    if (node.availability() != nullptr)
      declared_state().add("is_paused", is_paused_);
    declared_state().add_visited(
      "server", [this](state_visitor& visitor) { visit_retained(visitor); },
      {.retained = true});
    declared_state().show([this](state_inspector& inspector) {
      federated_server::state().visit_state(inspector);
      visit_nested(inspector, "outer", *optimizer_);
    });
  }

  void start() override {
    federated_server::state().initialize(node().parameters());
    has_changed_ = has_changed_ || is_late_joiner(); // clients may be new
    proceed();
  }

  void enter_view(const edge_changes&) override {
    has_changed_ = true;
    after({}, "proceed");
  }

  /// Returning false, here and in `regain`, leaves the reporting to
  /// `clients_`, which degrades or fails a run that has lost a client.
  bool lose(node_id, const std::string&, error_code) override {
    has_changed_ = true;
    return false;
  }

  bool regain(node_id) override {
    has_changed_ = true;
    after({}, "proceed");
    return false;
  }

  void add_metrics(std::vector<metric_value>& metrics) override {
    if (clients_.is_private()) // the group counts
      return;
    auto uploads = static_cast<double>(aggregated_);
    metrics.push_back({"uploads", "", 0, uploads});
    if (!is_asynchronous_ || options_.max_staleness >= 0)
      metrics.push_back({"late_clients", "", 0, static_cast<double>(late_)});
    if (is_asynchronous_ && uploads > 0)
      metrics.push_back({"mean_staleness", "", 0,
                         static_cast<double>(staleness_sum_) / uploads});
  }

private:
  caps::optimizer& optimizer() const override { return *optimizer_; }

  at::Tensor mean(const std::vector<at::Tensor>& values) const override {
    std::vector<node_id> senders;
    for (const auto& upload : uploads_)
      senders.push_back(upload.id);
    return clients_.mean(senders, values, std::to_string(means_++));
  }

  /// Aggregates if the round is complete, and samples clients if any are due.
  void proceed() {
    if (is_round_complete()) {
      aggregate();
      if (!finish_step())
        return;
    }
    // A synchronous round must end before the next begins. An asynchronous
    // server replaces each client as soon as it has answered.
    if (!is_asynchronous_ && (training_ > 0 || is_paused_))
      return;
    auto wanted = options_.concurrency > 0 ? options_.concurrency : clients();
    auto sampled = clients_.sample(wanted - training_);
    auto has_trace = node().availability() != nullptr;
    // A private round counts even if all clients are lost, and has one reply.
    if (!sampled.empty() || (clients_.is_private() && !has_trace))
      call_clients(sampled);
    // If too few clients are online, sample again when that may have changed.
    auto lacks_clients = is_asynchronous_ ? training_ < wanted : training_ == 0;
    if (has_trace && lacks_clients && !std::exchange(is_paused_, true))
      clients_.gather({}, "broadcast", {}, "end_pause");
  }

  void call_clients(const std::vector<node_id>& sampled) {
    auto values = make_broadcast();
    training_ += clients_.is_private() ? 1 : std::ssize(sampled);
    if (!is_asynchronous_)
      clients_.gather(sampled, "broadcast", values, "receive",
                      options_.round_end());
    else
      for (auto client : sampled)
        clients_.gather({client}, "broadcast", values, "receive");
  }

  named_values make_broadcast() {
    named_values result;
    federated_node::call(algorithm_.name(), "broadcast", [&] {
      result = algorithm_.broadcast(*this);
      require_like(result["weights"], dynamic_role::weights(),
                   "message field 'weights'");
      require_own_fields(result);
      check_like_first(result, broadcast_fields_);
    });
    if (resets_ > 0)
      result.set({resets_field, static_cast<double>(resets_)});
    return result;
  }

  void receive(const event& replies) {
    training_ -= std::ssize(replies.received) + std::ssize(replies.missing);
    late_ += count_late(replies, peers());
    for (const auto& upload : replies.received) {
      attributed(algorithm_.name(), "upload", [&] {
        check_like_first(own_fields(upload.values), upload_fields_);
      });
      // With a robust rule, keep only each client's newest upload. A fast
      // attacker could otherwise hold the majority of a buffer.
      if (!options_.aggregation.is_mean())
        std::erase_if(buffered_, [&](const message& earlier) {
          return earlier.from == upload.from;
        });
      buffered_.push_back(upload);
    }
    proceed();
  }

  bool is_round_complete() const {
    auto count = std::ssize(buffered_);
    if (count == 0 || !is_asynchronous_ || count >= options_.buffer_size)
      return count > 0;
    // With a robust rule, the buffer has at most one upload per client. It is
    // therefore also complete once it has as many uploads as there are live
    // clients online.
    int64_t live = 0;
    return !options_.aggregation.is_mean()
           && std::ranges::none_of(
             node().in_neighbors(), [&](const auto& client) {
               return clients_.is_online(client.id)
                      && peers().is_available(client.id) && ++live > count;
             });
  }

  void aggregate() {
    // The order of arrival must not affect the rounding.
    std::ranges::stable_sort(buffered_, {}, &message::from);
    for (const auto& upload : buffered_) {
      uploads_.push_back(
        {.id = upload.from,
         .weight = clients_.weight(upload.from),
         .steps = clients_.is_private() ? 0 : upload.values.count("@steps"),
         .staleness = round() - static_cast<int64_t>(upload.version),
         .message = own_fields(upload.values)});
      ++aggregated_;
      staleness_sum_ += uploads_.back().staleness;
      guard_.watch(upload.values);
    }
    federated_node::call(algorithm_.name(), "aggregate", [&] {
      handler_scope scope{node(), "aggregate"};
      algorithm_.aggregate(*this);
    });
    require_options_used();
    clients_.average_buffers(std::exchange(buffered_, {}));
    uploads_.clear();
    // The set of clients has changed, so reset the state that depends on it.
    // The clients do the same when a broadcast shows them the new count.
    if (std::exchange(has_changed_, false)) {
      ++resets_;
      federated_server::state().enter_view(node().parameters());
    }
  }

  void require_options_used() {
    if (round() == 0 && !used_optimizer_
        && !(optimizer_->is_plain() && learning_rate() == 1))
      throw error(fmt::format(
        "protocol '{}' did not call optimizer_step in aggregate, so it would "
        "ignore protocol.outer and its options; call it, or remove these keys",
        algorithm_.name()));
    if (std::exchange(means_, 0) == 0 && !options_.aggregation.is_mean())
      throw error(fmt::format("protocol '{}' did not call mean in aggregate, "
                              "so it would ignore protocol.aggregation",
                              algorithm_.name()));
  }

  /// Visits the state that a node keeps if it is evicted from the membership
  /// and rejoins. A crash loses this state too.
  void visit_retained(state_visitor& visitor) {
    visit_nested(visitor, "state", federated_server::state());
    visitor.enter("outer");
    visit_state_except_lr(visitor, *optimizer_);
    visitor.leave();
    visit_value(visitor, "has_changed", has_changed_);
    visit_value(visitor, "resets", resets_);
    visit_value(visitor, "aggregated", aggregated_);
    visit_value(visitor, "staleness_sum", staleness_sum_);
    visit_value(visitor, "late", late_);
    visit_list(visitor, "buffered", buffered_, {},
               [&](const std::string& index, message& upload) {
                 visitor.enter(index);
                 visit_value(visitor, "from", upload.from);
                 visit_value(visitor, "round", upload.version);
                 visit_nested(visitor, "values", upload.values);
                 visitor.leave();
               });
  }

  const federated_algorithm& algorithm_;
  const federated_options& options_;
  bool is_asynchronous_;
  std::unique_ptr<caps::optimizer> optimizer_;
  /// Mutable because `mean` stores the center for centered clipping.
  mutable dynamic_client_group clients_;
  /// Clients that owe an upload.
  int64_t training_ = 0;
  /// Whether the server waits for more clients to come online.
  bool is_paused_ = false;
  std::vector<message> buffered_;
  std::optional<std::vector<field_spec>> broadcast_fields_;
  std::optional<std::vector<field_spec>> upload_fields_;
  /// Calls of `mean` in this round.
  mutable int64_t means_ = 0;
  /// Whether a client was lost, has returned or has joined in this round.
  bool has_changed_ = false;
  /// The number of rounds with such a change; see `resets_field`.
  int64_t resets_ = 0;
  /// Totals for the metrics.
  int64_t aggregated_ = 0;
  int64_t staleness_sum_ = 0;
  int64_t late_ = 0;
};

/// Runs a client's side of a `federated_algorithm`. The client keeps a copy of
/// its state from before each round, until the next broadcast says whether the
/// server used the upload. The states of server and clients therefore stay
/// consistent after late uploads.
class client_role final : public dynamic_role, private federated_client {
public:
  client_role(node_context& node, const federated_algorithm& algorithm)
    : dynamic_role(node, algorithm.name()),
      federated_client(node, algorithm.client_state()), algorithm_(algorithm),
      model_(*this, algorithm.common_options()),
      state_before_(federated_client::state()) {
    on_message("broadcast", [this](const event& request) {
      model_.begin_round(request, "train");
    });
    on("train", &client_role::begin_training);
    on("local_step", &client_role::local_step);
    on("upload", &client_role::upload);
    declared_state().add_visited(
      "round", [this](state_visitor& visitor) { visit_round(visitor); },
      {.undone_with_round = false});
    if (!state_before_.entries().empty())
      declared_state().add_visited(
        "client", [this](state_visitor& visitor) { visit_retained(visitor); },
        {.retained = true, .undone_with_round = false});
    declared_state().show([this](state_inspector& inspector) {
      federated_client::state().visit_state(inspector);
    });
  }

private:
  caps::optimizer& optimizer() const override { return node().optimizer(); }

  double learning_rate() const override {
    return is_uploading_ ? mean_rate_ : optimizer().learning_rate();
  }

  void observe(const gradient_ready&) override {
    // In this form, the mean of equal rates is exact.
    auto rate = node().optimizer_settings().learning_rate();
    mean_rate_ += (rate - mean_rate_) / static_cast<double>(++gradients_);
  }

  void begin_training(const event& broadcast) {
    received_ = broadcast.values;
    auto resets
      = received_.contains(resets_field) ? received_.count(resets_field) : 0;
    received_.erase(resets_field);
    // Match the server's state: undo a round that it did not use, and follow
    // its resets.
    auto& own = federated_client::state();
    if (!model_.was_accepted())
      own = state_before_;
    if (std::exchange(resets_, resets) != resets)
      own.enter_view(node().parameters());
    own.initialize(node().parameters());
    state_before_ = own;
    steps_ = gradients_ = 0;
    mean_rate_ = 0;
    train(model_.local_steps(), "upload",
          declared_correction() ? "" : "local_step");
  }

  /// The role has a copy of its state anyway, so `model_` need not make one.
  void lose_round() override {
    federated_client::state() = state_before_;
    received_ = {};
  }

  std::optional<step_correction> declared_correction() const {
    return attributed(algorithm_.name(), "correction",
                      [&] { return algorithm_.correction(*this); });
  }

  step_correction correction() const override {
    return declared_correction().value();
  }

  void local_step() {
    guard_.watch(received_);
    federated_node::call(algorithm_.name(), "local_step",
                         [&] { algorithm_.local_step(*this); });
    // Momentum, weight decay or Adam would otherwise be ignored silently.
    if (steps_++ == 0 && !used_optimizer_ && !optimizer().is_plain())
      throw error(fmt::format(
        "protocol '{}' did not call optimizer_step in local_step, so it would "
        "ignore [optimizer] except for lr; call it, or use plain SGD",
        algorithm_.name()));
  }

  void upload(const event& done) {
    if (!finish_step())
      return;
    steps_ = done.batches.steps;
    named_values values;
    guard_.watch(received_);
    is_uploading_ = true;
    federated_node::call(algorithm_.name(), "upload",
                         [&] { values = algorithm_.upload(*this); });
    is_uploading_ = false;
    received_ = {};
    model_.upload(done, std::move(values));
  }

  void visit_round(state_visitor& visitor) {
    auto is_training = !received_.empty();
    visit_value(visitor, "is_training", is_training);
    if (!is_training)
      return;
    visit_value(visitor, "steps", steps_);
    visit_value(visitor, "gradients", gradients_);
    visit_value(visitor, "mean_rate", mean_rate_);
    // Most snapshots are taken as a round begins, when the node's parameters
    // are still the received ones and need no second copy.
    auto is_unchanged
      = received_.contains("weights")
        && received_["weights"].is_same(dynamic_role::weights());
    visit_value(visitor, "is_unchanged", is_unchanged);
    if (is_unchanged)
      received_.set({"weights", at::Tensor{}});
    visit_nested(visitor, "received", received_);
    if (is_unchanged)
      received_.set({"weights", dynamic_role::weights()});
  }

  void visit_retained(state_visitor& visitor) {
    visit_value(visitor, "resets", resets_);
    visit_nested(visitor, "state", federated_client::state());
    visit_nested(visitor, "state_before", state_before_);
  }

  const federated_algorithm& algorithm_;
  dynamic_client_model model_;
  /// The state when the last round began, and the server's resets until then.
  state_table state_before_;
  int64_t resets_ = 0;
  /// The round's steps so far, and the mean of their learning rates.
  int64_t gradients_ = 0;
  double mean_rate_ = 0;
  bool is_uploading_ = false;
};

} // namespace

std::unique_ptr<protocol> federated_algorithm::make(node_context& node) const {
  if (node.role() == node_role::parameter_server)
    return attributed(name(), "server_state", [&] {
      return std::make_unique<server_role>(node, *this);
    });
  return attributed(name(), "client_state",
                    [&] { return std::make_unique<client_role>(node, *this); });
}

} // namespace caps
