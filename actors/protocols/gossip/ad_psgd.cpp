#include "actors/protocols/gossip/ad_psgd.hpp"

#include "actors/protocols/core/buffer_fields.hpp"
#include "actors/protocols/core/role.hpp"
#include "actors/protocols/groups/neighbors/neighbor_settings.hpp"
#include "models/rules/averaging.hpp"

#include <array>
#include <map>
#include <utility>
#include <vector>

namespace caps {

namespace {

class ad_psgd_peer final : public role {
public:
  ad_psgd_peer(node_context& node, int64_t attempts,
               const replica_options& compression)
    : role(node, "ad_psgd"), attempts_(attempts) {
    std::vector<field_spec> fields;
    for (auto example = model(); const auto& [name, value] : example.fields())
      fields.push_back(field_like(name, value));
    if (compression.compressor != nullptr) {
      requests_ = std::make_unique<replica_codec>(node, compression);
      answers_ = std::make_unique<replica_codec>(node, compression);
      state("requests", *requests_);
      state("answers", *answers_);
    }
    on_message("pair_request", &ad_psgd_peer::receive_request,
               {fields, requests_.get()});
    declare_message("pair_answer", {fields, answers_.get()});
    on("receive_answer", &ad_psgd_peer::receive_answer);
    on("receive_gradient", &ad_psgd_peer::receive_gradient);
    announce_end();
    state("has_gradient", has_gradient_);
    state("is_asking", is_asking_);
    state("tries", tries_);
    state("averaged", averaged_);
    state("refused", refused_);
    declared_state().add_visited("queue", [this](state_visitor& visitor) {
      visit_map(visitor, "from", queue_, [&](queued_request& queued) {
        visit_nested(visitor, "id", queued.id);
        visit_nested(visitor, "model", queued.model);
      });
    });
  }

  void start() override {
    tries_ = 0;
    gradient("receive_gradient");
    ask();
  }

  void add_metrics(std::vector<metric_value>& metrics) override {
    metrics.push_back(
      {"pairs_averaged", "", 0, static_cast<double>(averaged_)});
    metrics.push_back({"pairs_refused", "", 0, static_cast<double>(refused_)});
  }

private:
  struct queued_request {
    request_id id;
    named_values model;
  };

  /// The fields that a pair averages.
  named_values model() const {
    named_values result{{"weights", weights()}};
    if (node().averages_buffers())
      result.set({buffers_field, node().parameters().buffers().read()});
    return result;
  }

  /// Calls `merge(buffer, tensor)` for each field of the other node's model.
  template <class F>
  void merge_model(const named_values& theirs, F merge) {
    auto& own = node().parameters();
    merge(own.weights(), theirs["weights"]);
    if (node().averages_buffers())
      merge(own.buffers(), theirs[buffers_field]);
    ++averaged_;
  }

  /// With a compressor, both nodes know only replicas r of each other. They
  /// move by gamma (r_theirs - r_own) / 2, which preserves their mean, as in
  /// CHOCO-SGD (Koloskova et al. 2019).
  /// @param sent has sent this node's half of the exchange
  void merge_replicas(node_id peer, named_values theirs,
                      const replica_codec& sent) {
    auto own = sent.replica_at(peer, "weights");
    if (!own.defined()) // a view has reset the edge
      return;
    theirs.set({"weights", weights().add(theirs["weights"].sub(own),
                                         sent.step_size(peer, "weights"))});
    merge_model(theirs, move_halfway);
  }

  static void move_halfway(flat_buffer& own, const at::Tensor& other) {
    own.renew([&](const at::Tensor& next) {
      average_uniformly(own.read(), std::array{other}, next);
    });
  }

  // -- the requester ----------------------------------------------------------

  /// Asks a random neighbor, if any is available.
  void ask() {
    std::vector<node_id> chosen;
    for (auto id : node().out_neighbors())
      if (peers().is_available(id))
        chosen.push_back(id);
    if (!chosen.empty())
      chosen = {chosen[node().stream().below(chosen.size())]};
    is_asking_ = true;
    ++tries_;
    gather(chosen, "pair_request", model(), "receive_answer");
  }

  void receive_answer(const event& result) {
    const auto& answers = result.received;
    auto is_refused = !result.missing.empty()
                      || (!answers.empty() && answers.front().values.empty());
    if (is_refused)
      ++refused_;
    else if (!answers.empty() && requests_)
      merge_replicas(answers.front().from, answers.front().values, *requests_);
    else if (!answers.empty())
      merge_model(answers.front().values, std::mem_fn(&flat_buffer::adopt));
    is_asking_ = false;
    for (const auto& [from, queued] : std::exchange(queue_, {}))
      if (peers().is_reachable(from))
        answer(queued.id, queued.model);
    if (is_refused && tries_ < attempts_)
      ask();
    step_if_ready();
  }

  void receive_gradient() {
    has_gradient_ = true;
    step_if_ready();
  }

  void step_if_ready() {
    if (is_asking_ || !std::exchange(has_gradient_, false))
      return;
    optimizer_step(last_gradient());
    if (finish_step())
      start();
  }

  // -- the responder ----------------------------------------------------------

  void receive_request(const event& asked) {
    // A request has no values while its replica is being repaired.
    if (asked.values.empty() || (is_asking_ && asked.from > node().id()))
      reply(asked.request, {}, "pair_refusal");
    else if (is_asking_)
      queue_[asked.from] = {asked.request, asked.values};
    else
      answer(asked.request, asked.values);
  }

  void answer(const request_id& id, const named_values& theirs) {
    if (!answers_)
      merge_model(theirs, move_halfway);
    reply(id, model(), "pair_answer");
    if (answers_)
      merge_replicas(id.from, theirs, *answers_);
  }

  int64_t attempts_;
  /// Null without a compressor. Requests and answers may overtake each other,
  /// so each has its own replicas.
  std::unique_ptr<replica_codec> requests_;
  std::unique_ptr<replica_codec> answers_;
  bool has_gradient_ = false;
  bool is_asking_ = false;
  /// Requests in this step.
  int64_t tries_ = 0;
  int64_t averaged_ = 0;
  int64_t refused_ = 0;
  /// Requests that wait until this node's own has completed.
  std::map<node_id, queued_request> queue_;
};

class ad_psgd_factory final : public protocol_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integer("attempts", attempts_, {.min = 1, .max = 100},
                    "maximum averaging requests per step; a node retries when "
                    "the chosen neighbor is busy");
    compression_.describe(visitor);
  }

  used_settings uses(const exchange_plan&) const override {
    return {.mixing = false, .communication = false, .buffers = true};
  }

  std::vector<communication_mode> modes() const override {
    return {communication_mode::async};
  }

  /// After a partition, a view ends the wait for a dropped request or answer
  /// long before a retransmission would.
  bool tolerates_drops() const override { return false; }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<ad_psgd_peer>(node, attempts_, replicas());
  }

  round_cost cost(const node_setting& node) const override {
    // On average, a node sends one request and one reply per step.
    if (node.out_neighbors.empty())
      return {};
    return {.steps = 1, .messages = 2, .vectors = 2};
  }

  memory_cost memory(const node_setting& node) const override {
    // A gradient is computed on a version that averaging has since replaced.
    return compression_.with_replicas({3, 4}, node, 2);
  }

  void check(const node_setting& node) const override {
    if (node.directed)
      throw input_error(
        "ad_psgd requires an undirected topology, but this one is directed");
    check_compression(replicas(), node, "ad_psgd");
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{.favors_fast_nodes = true};
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }

  std::optional<compressor_traits> compression_traits() const override {
    return compression_.compressor.traits();
  }

private:
  replica_options replicas() const {
    auto result = compression_.per_edge_options();
    result.delivers = replica_options::delivery::replica;
    return result;
  }

  neighbor_compression compression_;
  int64_t attempts_ = 1;
};

} // namespace

std::unique_ptr<protocol_factory> ad_psgd() {
  return std::make_unique<ad_psgd_factory>();
}

} // namespace caps
