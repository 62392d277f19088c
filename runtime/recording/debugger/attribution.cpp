// Traces the changes of a node's parameters to their sources, for the
// debugger's `blame` command. One event may apply several messages and the
// node's own gradient, by a rule that only the protocol knows. So the change is
// fitted by least squares to those vectors. An event has a `state` if it wrote
// the node's parameters. A `part` of a `node_state` is one named tensor.

#include "runtime/recording/debugger/attribution.hpp"

#include "runtime/recording/debugger/commands/node_lookup.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"

#include <ATen/TensorOperators.h>
#include <ATen/core/Tensor.h>
#include <ATen/ops/cat.h>
#include <ATen/ops/linalg_pinv.h>
#include <ATen/ops/stack.h>
#include <ATen/ops/tensor.h>
#include <ATen/ops/zeros.h>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// A neighbor may be one step ahead, so that its latest message is not yet
/// used.
constexpr size_t messages_per_sender = 2;

/// Smaller fractions of a change come from rounding errors in the parameters.
constexpr double rounding = 1e-3;

/// If the fit misses more than this fraction of a change, the residual is
/// reported as "unexplained".
constexpr double residual_max = 0.05;

at::Tensor tensor_of(const std::vector<double>& values) {
  return at::tensor(at::ArrayRef<double>{values}, at::kDouble);
}

/// Returns `state` as a flat vector in the order of `layout`. Tensors that
/// `state` lacks are filled with zeros.
at::Tensor flattened(const node_state& layout,
                     const std::optional<node_state>& state) {
  std::vector<at::Tensor> parts;
  for (const auto& part : layout.parts) {
    parts.push_back(at::zeros({std::ssize(part.values)}, at::kDouble));
    for (size_t i = 0; state && i < state->parts.size(); ++i)
      if (state->parts[i].name == part.name
          && state->parts[i].shape == part.shape)
        parts.back() = tensor_of(state->parts[i].values);
  }
  return at::cat(parts);
}

bool is_all_finite(const at::Tensor& values) {
  return values.isfinite().all().item<bool>();
}

} // namespace

std::string source_of(const event_row& event) {
  if (is_between_nodes(event))
    return fmt::format("node {}", event.source);
  return event.kind == "gradient_ready" ? "own gradient" : event.kind;
}

/// A vector [P] of which a change may contain a multiple. `source` is empty for
/// the node's own vectors.
struct change_attribution::direction {
  std::string source;
  at::Tensor vector;
};

change_attribution::change_attribution(recording_file& file,
                                       node_states& states, int64_t node)
  : file_(file), states_(states), node_(node),
    is_peer_(file.node(node).role == "peer") {}

void change_attribution::add(const event_row& event) {
  if (event_.state && !is_peer_) // a peer may mix a message in repeatedly
    sent_at_.clear();
  event_ = event;
  is_in_ring_ = is_in_ring_ || event.kind == "ring_chunk";
  if (!is_between_nodes(event) || !event.cause || event.kind == "acknowledgment"
      || event.kind == "pull")
    return;
  auto& send_events = sent_at_[event.source];
  if (send_events.size() == messages_per_sender)
    send_events.erase(send_events.begin());
  send_events.push_back(*event.cause);
}

std::vector<change_attribution::direction>
change_attribution::received_directions(const node_state& own) {
  std::vector<direction> result;
  auto weights = flattened(own, own);
  auto add_vector = [&](state_kind kind, int64_t sender, int64_t position) {
    auto values = flattened(own, states_.find(kind, sender, position));
    result.push_back({fmt::format("node {}", sender),
                      kind == state_kind::weights ? values - weights : values});
  };
  if (is_in_ring_) {
    // A ring chunk sums what all nodes had after their last gradient, so every
    // other node is a source, not only the sender.
    for (const auto& other : file_.nodes())
      if (auto last
          = states_.find(state_kind::gradient, other.id, event_.sequence - 1);
          last && other.id != node_) {
        add_vector(state_kind::gradient, other.id, last->sequence);
        add_vector(state_kind::weights, other.id, last->sequence);
      }
    return result;
  }
  for (const auto& [sender, events] : sent_at_)
    for (auto sent : events) {
      // A client drops its model in the event in which it sends it.
      add_vector(state_kind::weights, sender, is_peer_ ? sent : sent - 1);
      if (!is_peer_)
        add_vector(state_kind::gradient, sender, sent);
    }
  return result;
}

std::vector<change_attribution::direction>
change_attribution::own_directions(const node_state& own) {
  std::vector<direction> result{{{}, flattened(own, own)}}; // weight decay
  result.push_back({{},
                    flattened(own, states_.find(state_kind::gradient, node_,
                                                event_.sequence))});
  if (auto optimizer
      = states_.find(state_kind::optimizer, node_, event_.sequence - 1))
    for (const auto& part : optimizer->parts)
      if (std::ssize(part.values) == result.front().vector.numel())
        result.push_back({{}, tensor_of(part.values)});
  return result;
}

std::map<std::string, std::vector<double>>
change_attribution::split(const std::string& layer) {
  auto before
    = states_.find(state_kind::weights, node_, event_.sequence - 1).value();
  auto change = flattened(before, states_.find(state_kind::weights, node_,
                                               event_.sequence))
                - flattened(before, before);
  const auto& part = part_of(before, layer);
  if (!is_all_finite(tensor_of(part.values)))
    return {};
  int64_t offset = 0;
  for (const auto* earlier = before.parts.data(); earlier != &part; ++earlier)
    offset += std::ssize(earlier->values);

  std::map<std::string, at::Tensor> shares;
  auto own = is_peer_ ? "own gradient" : "optimizer";
  // No fit is needed if only one source is possible. A non-finite change cannot
  // be fitted, and is assigned to the first non-finite input.
  if (sent_at_.empty()) {
    shares[source_of(event_)] = change;
  } else if (!is_peer_ && sent_at_.size() == 1) {
    shares[fmt::format("node {}", sent_at_.begin()->first)] = change;
  } else if (auto all = received_directions(before); !is_all_finite(change)) {
    auto first
      = std::ranges::find_if_not(all, is_all_finite, &direction::vector);
    shares[first != all.end() ? first->source : own] = change;
  } else {
    // Fit the change of the whole model to the normalized directions. They may
    // be linearly dependent, hence the pseudoinverse.
    std::ranges::move(own_directions(before), std::back_inserter(all));
    std::vector<at::Tensor> rows;
    for (const auto& candidate : all)
      rows.push_back(
        (candidate.vector / candidate.vector.norm()).nan_to_num(0, 0, 0));
    auto basis = at::stack(rows);
    auto factors
      = at::linalg_pinv(basis.mm(basis.t()), 1e-12).mv(basis.mv(change));
    auto residual = change - basis.t().mv(factors);
    // If a peer's gradient is not known, the residual cannot be told apart from
    // the peer's own step, and counts as part of it.
    auto is_explained
      = residual.norm().item<double>()
          <= residual_max * change.norm().item<double>()
        || (is_peer_
            && !states_.find(state_kind::gradient, node_, event_.sequence));
    shares[own] = is_explained ? change : change - residual;
    if (!is_explained)
      shares["unexplained"] = residual;
    // Move each sender's share out of the node's own, so that the shares always
    // add up to the change.
    for (size_t i = 0; i < all.size() && !all[i].source.empty(); ++i) {
      auto factor = factors[static_cast<int64_t>(i)].item<double>();
      if (std::abs(factor) <= rounding * change.norm().item<double>())
        continue;
      auto share = rows[i] * factor;
      auto& sum = shares[all[i].source];
      sum = sum.defined() ? sum + share : share;
      shares[own] = shares[own] - share;
    }
  }

  // The fit covers the whole model. Return only the requested layer.
  std::map<std::string, std::vector<double>> result;
  for (const auto& [source, share] : shares) {
    const auto* first = share.data_ptr<double>() + offset;
    result[source].assign(first, first + part.values.size());
  }
  return result;
}

} // namespace caps
