#include "tests/models/support/simulation.hpp"

#include "models/kernels/device/device.hpp"
#include "models/optim/adam.hpp"
#include "models/optim/lars.hpp"
#include "models/optim/sgd.hpp"
#include "models/rules/averaging.hpp"
#include "models/rules/c_admm.hpp"
#include "models/rules/gossip.hpp"
#include "models/rules/isvr.hpp"
#include "models/rules/pdmm_sgd.hpp"

#include <ATen/ops/empty.h>
#include <ATen/ops/zeros_like.h>

#include <algorithm>
#include <cstdlib>
#include <stdexcept>

namespace caps::test {

at::Device simulated_device() {
  static const auto result = [] {
    const auto* name = std::getenv("CAPS_TEST_DEVICE");
    return find_device(name == nullptr ? "cpu" : name);
  }();
  return result;
}

at::Tensor to_tensor(const vector& values) {
  auto result = at::empty({static_cast<int64_t>(values.size())}, at::kDouble);
  std::copy(values.begin(), values.end(), result.data_ptr<double>());
  return result.to(simulated_device());
}

vector to_vector(const at::Tensor& x) {
  auto here = x.cpu();
  return {here.data_ptr<double>(), here.data_ptr<double>() + here.numel()};
}

std::unique_ptr<optimizer> make_optimizer(const reference& ref) {
  const auto& h = ref.hyper;
  if (ref.runs("lars"))
    return std::make_unique<lars>(lars_options{.learning_rate = h.learning_rate,
                                               .momentum = h.momentum,
                                               .weight_decay = h.weight_decay,
                                               .trust_coefficient = h.trust},
                                  *ref.layout);
  if (ref.runs("adam") || h.inner == "adamw")
    return std::make_unique<adam>(
      adam_options{.learning_rate = h.learning_rate,
                   .beta1 = h.beta1,
                   .beta2 = h.beta2,
                   .eps = h.eps,
                   .weight_decay = h.weight_decay,
                   .amsgrad = h.amsgrad,
                   .decoupled_decay = ref.runs("adamw") || h.inner == "adamw"},
      *ref.layout);
  return std::make_unique<sgd>(sgd_options{.learning_rate = h.learning_rate,
                                           .momentum = h.momentum,
                                           .dampening = h.dampening,
                                           .weight_decay = h.weight_decay,
                                           .nesterov = h.nesterov},
                               *ref.layout);
}

void compute_gradient(const least_squares& loss, const at::Tensor& weights,
                      at::Tensor& gradient) {
  auto w = to_vector(weights);
  vector g(w.size());
  for (size_t r = 0; r < loss.a.size(); ++r) {
    auto residual = -loss.b[r];
    for (size_t i = 0; i < loss.a[r].size(); ++i)
      residual += loss.a[r][i] * w[i];
    for (size_t i = 0; i < loss.a[r].size(); ++i)
      g[i] += residual * loss.a[r][i];
  }
  gradient.copy_(to_tensor(g));
}

namespace {

/// The values that a node sends to a neighbor.
struct message {
  at::Tensor parameters;
  at::Tensor dual;

  message copy() const { return {parameters.clone(), dual.clone()}; }
};

struct node {
  at::Tensor weights;
  at::Tensor gradient;
  std::unique_ptr<optimizer> local;
  at::Tensor multiplier;
  std::vector<int64_t> neighbors;
  // One element per neighbor:
  std::vector<message> received;
  std::vector<message> prepared;
  std::vector<at::Tensor> averages;
  /// Index of the next neighbor, for files with an interval.
  size_t turn = 0;

  size_t slot_of(int64_t neighbor) const {
    auto i = std::find(neighbors.begin(), neighbors.end(), neighbor);
    if (i == neighbors.end())
      throw std::runtime_error("exchange between nodes that are not neighbors");
    return static_cast<size_t>(i - neighbors.begin());
  }

  std::vector<at::Tensor> received_parameters() const {
    std::vector<at::Tensor> result;
    for (const auto& x : received)
      result.push_back(x.parameters);
    return result;
  }
};

bool is_optimizer(const reference& ref) {
  return ref.runs("lars") || ref.runs("adam") || ref.runs("sgd");
}

node make_node(const reference& ref, size_t i) {
  node result;
  result.weights = to_tensor(ref.start[i]);
  result.gradient = at::zeros_like(result.weights);
  result.multiplier = at::zeros_like(result.weights);
  result.local = make_optimizer(ref);
  result.neighbors = ref.neighbors[i];
  message initial{result.weights, at::zeros_like(result.weights)};
  for (size_t j = 0; j < result.neighbors.size(); ++j) {
    result.received.push_back(initial.copy());
    result.prepared.push_back(initial.copy());
    result.averages.push_back(result.weights.clone());
  }
  return result;
}

/// Steps with one of the four rules that have a dual per edge.
template <class Sign, class Rule>
void dual_step_of(node& self, int64_t id, Sign sign, Rule rule) {
  std::vector<dual_edge> edges;
  for (size_t j = 0; j < self.neighbors.size(); ++j)
    edges.push_back({.sign = sign(id, self.neighbors[j]),
                     .received = self.received[j].dual,
                     .average = self.averages[j],
                     .parameters = self.received[j].parameters,
                     .prepared = self.prepared[j].dual});
  rule(edges);
  for (auto& x : self.prepared)
    x.parameters = self.weights.clone();
}

void local_step(const reference& ref, node& self, int64_t id) {
  auto& w = self.weights;
  const auto& g = self.gradient;
  const auto& h = ref.hyper;
  auto received = self.received_parameters();
  auto pdmm = pdmm_sgd_options{.mu = h.mu, .eta = h.eta, .rho = h.rho};
  auto isvr = isvr_options{
    .piw = h.piw, .steps_per_round = ref.round, .use_gcoef = h.use_gcoef};
  if (is_optimizer(ref)) {
    self.local->step(w, g, w);
  } else if (ref.runs("dsgd")) {
    self.local->step(w, g, w);
    average_uniformly(w, received, w);
    for (auto& y : self.prepared)
      y.parameters = w.clone();
  } else if (ref.runs("gossip_sgd")) {
    self.local->step(w, g, w);
    std::vector<at::Tensor> sent;
    for (auto& y : self.prepared)
      sent.push_back(y.parameters);
    gossip(w, received, sent, w);
  } else if (ref.runs("c_admm")) {
    c_admm({.rho = h.rho, .mu = h.mu}, w, g, received, self.multiplier, w);
    for (auto& y : self.prepared)
      y.parameters = w.clone();
  } else if (ref.runs("pdmm_sgd")) {
    dual_step_of(self, id, pdmm_sgd_sign, [&](const auto& edges) {
      pdmm_sgd(pdmm, 1 / h.mu, *ref.layout, {w, g, edges, w});
    });
  } else if (ref.runs("admm_sgd")) {
    dual_step_of(self, id, pdmm_sgd_sign, [&](const auto& edges) {
      pdmm_sgd(pdmm, 1 / h.mu, *ref.layout,
               {w, g, edges, w, /*averaging=*/true});
    });
  } else if (ref.runs("pdmm_isvr")) {
    dual_step_of(self, id, isvr_sign, [&](const auto& edges) {
      pdmm_isvr(isvr, h.learning_rate, {w, g, edges, w});
    });
  } else if (ref.runs("admm_isvr")) {
    dual_step_of(self, id, isvr_sign, [&](const auto& edges) {
      pdmm_isvr(isvr, h.learning_rate, {w, g, edges, w, /*averaging=*/true});
    });
  } else {
    throw std::runtime_error(ref.name + ": unknown protocol " + ref.protocol);
  }
}

void exchange_messages(std::vector<node>& nodes, int64_t i, int64_t j) {
  auto& a = nodes.at(static_cast<size_t>(i));
  auto& b = nodes.at(static_cast<size_t>(j));
  auto at_a = a.slot_of(j);
  auto at_b = b.slot_of(i);
  a.received[at_a] = b.prepared[at_b].copy();
  b.received[at_b] = a.prepared[at_a].copy();
}

void exchange_all(const reference& ref, std::vector<node>& nodes,
                  int64_t step) {
  for (auto [i, j, c] : ref.initiates)
    if (step % ref.round == c)
      exchange_messages(nodes, i, j);
  if (ref.interval == 0 || (step + 1) % ref.interval != 0)
    return;
  for (size_t i = 0; i < nodes.size(); ++i) {
    auto& self = nodes[i];
    exchange_messages(nodes, static_cast<int64_t>(i),
                      self.neighbors[self.turn]);
    self.turn = (self.turn + 1) % self.neighbors.size();
  }
}

std::vector<vector> all_weights(const std::vector<node>& nodes) {
  std::vector<vector> result;
  for (const auto& x : nodes)
    result.push_back(to_vector(x.weights));
  return result;
}

} // namespace

void simulate(
  const reference& ref, int64_t steps,
  const std::function<void(int64_t, const std::vector<vector>&)>& after_step) {
  if (ref.hyper.local_steps > 0) {
    simulate_paper(ref, steps, after_step);
    return;
  }
  std::vector<node> nodes;
  for (size_t i = 0; i < ref.nodes; ++i)
    nodes.push_back(make_node(ref, i));
  after_step(0, all_weights(nodes));
  for (int64_t step = 0; step < steps; ++step) {
    for (size_t i = 0; i < nodes.size(); ++i) {
      compute_gradient(ref.losses[i], nodes[i].weights, nodes[i].gradient);
      local_step(ref, nodes[i], static_cast<int64_t>(i));
    }
    exchange_all(ref, nodes, step);
    after_step(step + 1, all_weights(nodes));
  }
}

} // namespace caps::test
