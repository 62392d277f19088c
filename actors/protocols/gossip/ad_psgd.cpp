// Asynchronous decentralized parallel SGD (AD-PSGD: Lian, Zhang, Zhang and
// Liu, ICML 2018). There is no round barrier. When a node starts a gradient
// computation, it requests a pairwise average from a random neighbor:
//
//     w_i, w_j = (w_i + w_j)/2
//
// The neighbor averages immediately, even while it computes a gradient. The
// requester then applies its gradient, which was computed on the parameters
// from before the average.
//
// Averages are atomic: a node's parameters do not change between its request
// and the reply. The protocol is deadlock-free on any graph (the paper
// requires a bipartite one): a waiting node queues requests from lower ids and
// rejects those from higher ids, which may then try another neighbor.
//
// With a compressor, each node knows only a replica of the other's model, built
// from compressed differences.
//
// Cost per node and step: about one parameter vector in each direction.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/core/role.hpp"
#include "actors/protocols/groups/neighbors/neighbor_settings.hpp"
#include "actors/protocols/presets/role_protocol.hpp"
#include "models/rules/averaging.hpp"

#include <array>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace caps {

namespace {

/// The mean of both models; with a compressor, the responder's own model.
struct pair_answer {
  /// The parameters, [P].
  at::Tensor weights;
  model_buffers buffers;
};
CAPS_MESSAGE(pair_answer, weights, buffers)

/// Asks a neighbor to average its model with this one.
struct pair_request {
  using reply = pair_answer;

  /// The parameters, [P]. Unset on arrival while the codec recovers from a lost
  /// message.
  std::optional<at::Tensor> weights;
  model_buffers buffers;
};
CAPS_MESSAGE(pair_request, weights, buffers)

/// Declines a `pair_request`.
struct pair_refusal {};
CAPS_MESSAGE(pair_refusal)

struct ad_psgd_protocol : peer_protocol {
  ad_psgd_protocol()
    : peer_protocol("ad_psgd", {.asynchronous = true, .sends_buffers = true}) {}

  void options(option_visitor& visitor) override {
    visitor.integer(
      "attempts", attempts, {.min = 1, .max = 100},
      "maximum number of averaging requests that a node makes per step; if the "
      "chosen neighbor is busy and refuses, the node draws a neighbor again, "
      "and after the last attempt it steps without that average");
    compression.describe(visitor);
  }

  /// After a network partition, a new membership view ends the wait for a
  /// dropped request or answer long before a retransmission would. Returning
  /// false makes that view reset the edges that have dropped messages.
  bool tolerates_drops() const override { return false; }

  round_cost cost(const node_setting& node) const override {
    // On average, a node sends one request and one reply per step.
    if (node.out_neighbors.empty())
      return {};
    return {.steps = 1, .messages = 2, .vectors = 2};
  }

  memory_cost memory(const node_setting& node) const override {
    // In model-sized vectors, at the peak and in a snapshot. A gradient is
    // computed on a version that averaging has since replaced.
    return compression.with_replicas({3, 4}, node, /*fields=*/2);
  }

  void validate(const node_setting& node) const override {
    require_undirected(node, name());
    check_compression(replicas(), node, name());
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{.favors_fast_nodes = true};
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

  replica_options replicas() const {
    auto result = compression.per_edge_options();
    result.delivers = replica_options::delivery::replica;
    return result;
  }

  neighbor_compression compression;
  int64_t attempts = 1;
};

/// A node plays two parts at once: it requests an average in each of its steps,
/// and responds to its neighbors' requests at any time.
class ad_psgd_peer final : public role {
public:
  ad_psgd_peer(node_context& node, const ad_psgd_protocol& method)
    : role(node, method.name()), attempts_(method.attempts) {
    if (auto compression = method.replicas();
        compression.compressor != nullptr) {
      requests_ = std::make_unique<replica_codec>(node, compression);
      answers_ = std::make_unique<replica_codec>(node, compression);
      state("requests", *requests_);
      state("answers", *answers_);
    }
    on<pair_request>(
      &ad_psgd_peer::receive_request,
      {.fields = model_fields<pair_request>(), .codec = requests_.get()});
    declare_message<pair_answer>(
      {.fields = model_fields<pair_answer>(), .codec = answers_.get()});
    declare<&ad_psgd_peer::receive_answer, &ad_psgd_peer::receive_gradient,
            &ad_psgd_peer::end_step>();
    announce_end();
    state("has_gradient", has_gradient_);
    state("is_asking", is_asking_);
    state("tries", tries_);
    state("averaged", averaged_);
    state("refused", refused_);
    declared_state().add_visited("queue", [this](state_visitor& visitor) {
      visit_map(visitor, "from", queue_, [&](queued_request& queued) {
        visit_nested(visitor, "id", queued.id);
        auto values = to_fields(queued.model);
        visit_nested(visitor, "model", values);
        queued.model = from_fields<pair_request>(values);
      });
    });
  }

  void start() override {
    // The gradient and the average run concurrently, which hides the latency.
    tries_ = 0;
    gradient(&ad_psgd_peer::receive_gradient);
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
    pair_request model;
  };

  /// The shapes in a request or an answer.
  template <class M>
  std::vector<field_spec> model_fields() const {
    std::vector fields{field_like(&M::weights, weights())};
    fields.front().is_optional = false; // a codec's repair skips this check
    if (node().averages_buffers())
      fields.push_back(field_like(&M::buffers, buffers()));
    return fields;
  }

  model_buffers own_buffers() const {
    return {node().averages_buffers() ? buffers() : at::Tensor{}};
  }

  /// Calls `merge(buffer, tensor)` for each part of the other node's model.
  template <class F>
  void merge_model(const at::Tensor& their_weights,
                   const model_buffers& their_buffers, F merge) {
    auto& own = node().parameters();
    merge(own.weights(), their_weights);
    if (node().averages_buffers())
      merge(own.buffers(), their_buffers.value);
    ++averaged_;
  }

  /// Averages with a neighbor under compression. Each node knows only an
  /// approximate replica r of the other's model. Both move by gamma (r_theirs -
  /// r_own) / 2, which preserves their mean, as in CHOCO-SGD (Koloskova et al.
  /// 2019). Gamma is the option `consensus_step_size`.
  /// @param sent the codec that encoded this node's half of the exchange
  void merge_replicas(node_id peer, const at::Tensor& their_weights,
                      const model_buffers& their_buffers,
                      const replica_codec& sent) {
    auto field = field_name(&pair_answer::weights); // the same in a request
    auto own = sent.replica_at(peer, field);
    if (!own.defined()) // a membership change has restarted the edge
      return;
    auto target
      = weights().add(their_weights.sub(own), sent.step_size(peer, field));
    merge_model(target, their_buffers, move_halfway);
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
    gather(chosen, pair_request{weights(), own_buffers()},
           &ad_psgd_peer::receive_answer);
  }

  void receive_answer(const gathered<pair_answer>& answers) {
    auto is_refused = !answers.missing.empty() || !answers.declined.empty();
    if (is_refused)
      ++refused_;
    // Without compression, the answer is already the mean. This node can adopt
    // it, because its parameters have not changed since the request.
    for (const auto& theirs : answers.received) { // at most one
      if (requests_)
        merge_replicas(theirs.from, theirs->weights, theirs->buffers,
                       *requests_);
      else
        merge_model(theirs->weights, theirs->buffers,
                    std::mem_fn(&flat_buffer::adopt));
    }
    // The parameters may change again, so serve the requests that had to wait.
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
    // Wait for the answer too, because adopting it would overwrite this step.
    if (is_asking_ || !std::exchange(has_gradient_, false))
      return;
    optimizer_step();
    // Let the other nodes that are due now step first, as they would on a link
    // with any latency. A task's optimizer steps then also overlap. Their
    // requests are treated as if this node had already sent its next one.
    is_asking_ = true;
    after({}, &ad_psgd_peer::end_step);
  }

  void end_step() {
    is_asking_ = false;
    if (finish_step())
      start();
  }

  // -- the responder ----------------------------------------------------------

  void receive_request(const incoming<pair_request>& asked) {
    // While its own request is pending, a node must not change its parameters.
    // It lets only lower ids wait, so waiting nodes can never form a cycle.
    if (!asked->weights || (is_asking_ && asked.from > node().id()))
      reply(asked, pair_refusal{});
    else if (is_asking_)
      queue_[asked.from] = {asked.request, asked.content};
    else
      answer(asked.request, asked.content);
  }

  void answer(const request_id& id, const pair_request& theirs) {
    // Without compression, average first and reply with the mean. With it,
    // reply first, so that both nodes average the same two replicas.
    if (!answers_)
      merge_model(theirs.weights.value(), theirs.buffers, move_halfway);
    reply(id, pair_answer{weights(), own_buffers()});
    if (answers_)
      merge_replicas(id.from, theirs.weights.value(), theirs.buffers,
                     *answers_);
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

} // namespace

std::unique_ptr<protocol_factory> ad_psgd() {
  return make_protocol<ad_psgd_protocol, ad_psgd_peer>();
}

} // namespace caps
