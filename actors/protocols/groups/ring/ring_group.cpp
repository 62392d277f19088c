// Gives a role the collective operations `average` and `all_gather` over a
// directed ring of all nodes. A term is a node's input to an average, and a
// fragment is a range of the parameters that is averaged by itself. After a
// membership change (a new view), the pending operation is completed or
// repeated. A node that has copied it from another node abstains: it
// contributes nothing, but gets the result.
//
// A tensor is "missing" if it has no gradient, such as an unused layer. A
// center is the previous result, which centered clipping needs. State that is
// `never_copied` is in snapshots, but is not sent to a joining node.

#include "actors/protocols/groups/ring/ring_group.hpp"

#include "actors/protocols/core/buffer_fields.hpp"
#include "actors/protocols/core/common_results.hpp"
#include "actors/protocols/core/compressed_payload.hpp"
#include "actors/protocols/core/gradient_fields.hpp"
#include "actors/protocols/core/group_sizes.hpp"
#include "actors/protocols/core/state_table.hpp"
#include "actors/protocols/groups/ring/condensed_ring.hpp"
#include "models/training/gradient.hpp"

#include <ATen/ops/empty_like.h>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace caps {

ring_group::ring_group(role_base& owner, ring_options options)
  : collective(owner), options_(std::move(options)),
    fragments_(options_.fragments_of(owner.node().parameters().layout())),
    links_(owner), replica_(owner, links_, operation_,
                            {std::bind_front(&ring_group::apply, this),
                             [this] {
                               log_route();
                               launch();
                             }}),
    allreduce_(owner, links_, replica_.roster(), options_, fragments_,
               {[this] { replica_.release_result(); },
                std::bind_front(&ring_group::finish_allreduce, this)}) {
  owner.attach(*this);
  owner.declare_message("ring_values");
  owner.on("ring.values", std::bind_front(&ring_group::receive_values, this));
  owner.on("ring.all_values",
           std::bind_front(&ring_group::receive_all_values, this));
  auto visit_own = [this](state_visitor& visitor) {
    visit_value(visitor, "pending", operation_);
    visit_value(visitor, "is_launched", is_launched_);
    visit_value(visitor, "missing", missing_);
    links_.visit_percent(visitor);
    visit_list(visitor, "gathered", gathered_);
  };
  owner.declared_state().add_visited("ring_operation", visit_own, never_copied);
  owner.declared_state().add("ring_own_missing", own_missing_);
  owner.declared_state().add("ring_overlaps", overlaps_);
  owner.declared_state().add("ring_centers", centers_);
  owner.declared_state().add("ring_has_passed_barrier", has_passed_barrier_,
                             never_copied);
  if (options_.weights_by_count)
    owner.declared_state().add("ring_count", own_count_);
  if (options_.compression.none())
    return;
  owner.declared_state().add("ring_has_compressed", has_compressed_,
                             never_copied);
  auto visit_residuals = [this](state_visitor& visitor) {
    visit_map(visitor, "quantities", residuals_, [&](residual_state& residual) {
      residual.scaler.visit_state(visitor);
      visit_value(visitor, "is_gradient", residual.is_gradient);
    });
  };
  owner.declared_state().add_visited("ring_residuals", visit_residuals,
                                     never_copied);
  if (options_.compresses_sums())
    return;
  // The all-reduce cannot apply this compressor, so each term is compressed
  // beforehand. Each fragment has a codec, with its own error feedback.
  for (auto fragment : fragments_) {
    auto& compression
      = codecs_.emplace_back(owner.node(), options_.compression.factory());
    if (options_.aggregation.is_mean())
      compression.declare(ring_term_field, options_.terms);
    compression.restrict_to(fragment);
    // Nodes that sample the same elements tend to skip the same blocks.
    if (options_.sends_sums())
      compression.share_samples();
    owner.declared_state().add(fmt::format("ring_codec_{}", codecs_.size() - 1),
                               compression, never_copied);
  }
  owner.declared_state().add("ring_bytes_saved", bytes_saved_, never_copied);
  owner.declared_state().add("ring_has_warned", has_warned_, never_copied);
}

// -- operations ---------------------------------------------------------------

void ring_group::average(at::Tensor own, continuation then) {
  if (own.dim() != 1)
    throw error(fmt::format("cannot average {}; a flat vector is needed",
                            describe_tensor(own)));
  const auto& layout = owner_.node().parameters().layout();
  auto is_whole = own.numel() == layout.numel();
  ring_operation next{.own = {{ring_term_field, own}}, .then = std::move(then)};
  next.is_compressed = !options_.compression.none() && is_whole
                       && fragments_.size() == 1
                       && own.dtype() == owner_.weights_handle().dtype();
  // Codecs and clipping zero the tensors that are marked as missing (without a
  // gradient). So mark only those to which the protocol has added nothing.
  set_missing(next.own, options_.needs_updates() && is_whole
                          ? zeros_among(own_missing_, layout, own)
                          : own_missing_);
  begin_average(std::move(next), own_buffers());
}

void ring_group::average_fragment(size_t fragment, at::Tensor own,
                                  const at::Tensor& buffers,
                                  continuation then) {
  if (own.dim() != 1 || own.numel() != fragments_.at(fragment).numel)
    throw error(fmt::format(
      "cannot average {} as fragment {}, which has {} elements",
      describe_tensor(own), fragment, fragments_.at(fragment).numel));
  begin_average({.own = {{ring_term_field, std::move(own)}},
                 .then = std::move(then),
                 .fragment = static_cast<int64_t>(fragment),
                 .is_compressed = !options_.compression.none()},
                buffers);
}

void ring_group::all_gather(named_values own, continuation then) {
  use_next_rate();
  set_missing(own, own_missing_);
  collective_id id{collective_id::type::all_gather,
                   collective_id::hash(then.handler)};
  begin({id, std::move(own), std::move(then)}, own_buffers());
}

void ring_group::use_next_rate() {
  auto next = owner_.node().agreed_percents().next;
  owner_.node().set_agreed_percents({next, next});
}

ring_group::residual_state&
ring_group::residual_of(const ring_operation& operation) {
  return residuals_[operation.fragment.value_or(operation.id.handler)];
}

std::optional<double>
ring_group::next_residual_scale(const ring_operation& operation) {
  auto& node = owner_.node();
  auto& residual = residual_of(operation);
  if (operation.own[ring_term_field].is_same(
        node.parameters().gradient().handle()))
    residual.is_gradient = true;
  auto is_gradient = options_.terms == update_kind::other
                       ? residual.is_gradient
                       : options_.terms == update_kind::gradient;
  return residual.scaler.next(node.rates(), is_gradient ? applied_by::inner
                                                        : applied_by::outer);
}

update_codec& ring_group::codec_of(const ring_operation& operation) {
  auto& result
    = codecs_.at(static_cast<size_t>(operation.fragment.value_or(0)));
  result.select(std::to_string(operation.id.handler));
  return result;
}

/// Returns the key in `centers_`, which is also the name by which `field_sizes`
/// declares the vector.
std::string ring_group::center_name(const ring_operation& operation) const {
  return "average/" + operation.quantity(owner_);
}

bool ring_group::is_all_reduce(collective_id::type use) const {
  return use == collective_id::type::average && options_.sends_sums();
}

at::Tensor ring_group::own_buffers() const {
  auto& node = owner_.node();
  return node.averages_buffers() ? node.parameters().buffers().read()
                                 : at::Tensor{};
}

void ring_group::begin_average(ring_operation next, const at::Tensor& buffers) {
  use_next_rate();
  next.id
    = {collective_id::type::average, collective_id::hash(next.then.handler)};
  next.numel = next.own[ring_term_field].numel();
  has_compressed_ = has_compressed_ || next.is_compressed;
  if (next.is_compressed) {
    next.residual_scale = next_residual_scale(next);
    allreduce_.scale_error(next);
  }
  // Compress here, so that a repeated operation does not advance the error
  // feedback twice. An EF21 message is valid in only one membership view, so
  // `launch` compresses it instead.
  if (next.is_compressed && !codecs_.empty()
      && !options_.compression.factory().sums_gradients()) {
    message term{.values = codec_of(next).encode_scaled(
                   no_node, std::move(next.own), next.residual_scale)};
    if (options_.sends_sums())
      codec_of(next).decode(term);
    next.own = std::move(term.values);
  }
  // For a weighted mean, the all-reduce averages both count * term and the
  // count, and `finish_allreduce` divides them.
  if (options_.weights_by_count && options_.sends_sums()) {
    auto weighted = next.own[ring_term_field].mul(own_count_);
    next.own.set({ring_term_field, weighted});
    next.append(weighted.new_full({1}, own_count_));
  } else if (options_.weights_by_count) {
    next.own.set({count_field, own_count_});
  }
  begin(std::move(next), buffers);
}

void ring_group::begin(ring_operation next, const at::Tensor& buffers) {
  if (operation_ && operation_->is_barrier())
    return; // training has ended
  if (operation_)
    throw error("cannot start an operation on the ring before the pending one "
                "has completed");
  // The model's buffers travel with the operation, which saves a second one.
  if (owner_.node().averages_buffers()) {
    if (is_all_reduce(next.id.use))
      next.append(buffers);
    else
      next.own.set({buffers_field, buffers});
  }
  next.then = owner_.bind(std::move(next.then));
  if (!owner_.has_computation())
    next.step = owner_.step();
  // The nodes compare their steps to detect a mismatch, except where overlap
  // lets the steps differ legitimately.
  if (!overlaps_ && !next.fragment)
    next.id.step = next.step;
  operation_ = std::move(next);
  launch();
}

void ring_group::log_route() {
  const auto& roster = replica_.roster();
  if (options_.allreduce.is_butterfly() && roster.size() > 2
      && roster.rank() == 0 && !roster.is_complete_graph())
    owner_.node().note("a link of the butterfly is cut, so the nodes use a "
                       "ring until it returns");
}

void ring_group::launch() {
  if (!operation_ && replica_.is_closed())
    operation_ = ring_operation{.id = {collective_id::type::barrier}};
  if (!operation_ || !replica_.is_formed() || owner_.is_finished()
      || std::exchange(is_launched_, true))
    return;
  // This checks the messages that arrived early, and may fail the run.
  links_.begin_operation(operation_->id);
  if (owner_.is_finished())
    return;
  const auto& own = operation_->own;
  missing_ = missing_in(own, owner_.node().parameters().layout());
  if (!is_all_reduce(operation_->id.use) || !options_.sends_plain_sums())
    links_.condensed().end();
  // Robust rules and most compressors cannot work on partial sums. They gather
  // all terms, and each node combines them itself.
  if (is_all_reduce(operation_->id.use))
    allreduce_.start(*operation_);
  else if (operation_->abstains())
    start_gathering({{abstentions_field, 1.0}});
  else if (operation_->is_compressed && own.find(ring_term_field) != nullptr)
    start_gathering(codec_of(*operation_).encode(no_node, own));
  else
    start_gathering(own);
}

void ring_group::complete(ring_result result) {
  is_launched_ = false;
  result.percent = links_.percent();
  links_.end_operation();
  if (operation_.value().is_barrier()) {
    operation_.reset();
    has_passed_barrier_ = true;
    owner_.finish_step();
    return;
  }
  if (result.mean.defined() && options_.max_norm > 0)
    clip_gradient_norm(result.mean, options_.max_norm);
  result.id = operation_->id;
  result.missing = std::exchange(missing_, {});
  replica_.count_operation(result);
  apply(std::move(result));
  launch(); // the barrier may be due
}

void ring_group::apply(ring_result result) {
  auto done = std::exchange(operation_, std::nullopt).value();
  allreduce_.commit(done);
  done.own = {}; // it may refer to an old version of the parameters
  auto& node = owner_.node();
  // Move a learning rate schedule that depends on time to the same point on all
  // nodes.
  node.set_agreed_percents({node.agreed_percents().next, result.percent});
  event argument{{}, std::move(result.members)};
  // A fragment completes at an arbitrary point of training, so only other
  // operations write to the model and the optimizer.
  if (!done.fragment) {
    if (owner_.has_computation())
      overlaps_ = true;
    if (node.averages_buffers())
      node.parameters().buffers().writable().copy_(result.buffers);
    node.optimizer().missing_gradients(std::move(result.missing));
  } else if (node.averages_buffers()) {
    argument.values.set({"buffers", result.buffers.clone()});
  }
  for (auto& member : argument.received) {
    member.step = owner_.step();
    member.version = static_cast<uint64_t>(owner_.step());
  }
  if (result.mean.defined()) {
    if (options_.aggregation.needs_center())
      centers_.set({center_name(done), result.mean.clone()});
    argument.values.set({"mean", std::move(result.mean)});
  }
  auto steps_before = owner_.optimizer_steps_;
  owner_.resume(std::move(done.then), std::move(argument));
  if (done.is_compressed && owner_.optimizer_steps_ != steps_before)
    residual_of(done).is_gradient = true;
}

// -- all-reduce ---------------------------------------------------------------

void ring_group::finish_allreduce(at::Tensor mean, tensor_mask missing) {
  missing_ = std::move(missing);
  at::Tensor buffers;
  if (auto& own = owner_.node().parameters();
      owner_.node().averages_buffers()) {
    auto numel = mean.numel() - own.layout().averaged_numel();
    buffers = mean.slice(0, numel);
    mean = mean.slice(0, 0, numel);
  }
  if (options_.weights_by_count) {
    auto count = mean[-1].item<double>();
    mean = mean.slice(0, 0, -1).div_(count > 0 ? count : 1);
  }
  complete({.mean = std::move(mean), .buffers = std::move(buffers)});
}

// -- all-gather ---------------------------------------------------------------

/// Prepares the values of any node for one message: counts the bytes saved, and
/// scales the term's size if the run simulates a larger model.
named_values ring_group::for_gathering(named_values values) {
  if (!values.contains(ring_term_field) || replica_.roster().size() == 1)
    return values;
  auto numel = operation_.value().numel;
  for (const auto& [name, payload] : values.compressed_fields()) {
    auto bytes = numel * owner_.weights_handle().element_size();
    auto sent = static_cast<int64_t>(size_bytes(to_unchecked(payload)));
    bytes_saved_ += bytes - sent;
    warn_of_gathering(sent, bytes);
  }
  set_growth(
    values, ring_term_field,
    owner_.node().growth_of_average(operation_->quantity(owner_), numel));
  return values;
}

void ring_group::warn_of_gathering(int64_t compressed_bytes, int64_t bytes) {
  const auto& roster = replica_.roster();
  auto ratio = static_cast<double>(compressed_bytes * roster.size())
               / static_cast<double>(2 * bytes);
  if (ratio > 1 && options_.aggregation.is_mean() && roster.rank() == 0
      && !std::exchange(has_warned_, true))
    owner_.node().warn(
      fmt::format("protocol.compressor: its messages cannot be summed, so {} "
                  "nodes gather them, which in step {} sends {:.2f} times the "
                  "bytes of an uncompressed all-reduce; compress more, or use "
                  "half, quantize8, quantize4 or powersgd without ef21",
                  roster.size(), owner_.step(), ratio));
}

void ring_group::start_gathering(named_values own) {
  if (!replica_.roster().is_complete_graph())
    return pass_on(std::move(own));
  gathered_ = {own};
  links_.exchange_with_all("ring_values", "ring.all_values",
                           [&](node_id) { return for_gathering(own); });
}

void ring_group::receive_all_values(const event& result) {
  for (const auto& member : replica_.roster().members)
    if (auto theirs
        = std::ranges::find(result.received, member.id, &message::from);
        theirs != result.received.end())
      gathered_.push_back(theirs->values);
  finish_gathering();
}

void ring_group::pass_on(named_values values) {
  gathered_.push_back(values);
  links_.send("ring_values", for_gathering(std::move(values)));
  links_.receive("ring_values", "ring.values");
}

void ring_group::receive_values(const event& result) {
  // Forward each node's values, except for the last to arrive: they are the
  // successor's own.
  for (const auto& received : result.received) {
    if (std::ssize(gathered_) + 1 < replica_.roster().size())
      return pass_on(received.values);
    gathered_.push_back(received.values);
  }
  finish_gathering();
}

void ring_group::finish_gathering() {
  auto use = operation_.value().id.use;
  ring_result result;
  auto& members = result.members;
  for (size_t position = 0; auto& values : std::exchange(gathered_, {})) {
    auto from = replica_.roster().members.at(position++).id;
    if (values.contains(abstentions_field))
      continue;
    intersect(missing_,
              missing_in(values, owner_.node().parameters().layout()));
    if (use == collective_id::type::all_gather)
      values.erase(missing_field);
    values.erase(ring_percent_field);
    members.push_back(
      {.from = static_cast<node_id>(from), .values = std::move(values)});
  }
  if (members.empty())
    throw error("no node of the ring has contributed to its operation");
  // Each node has received the terms in a different order. Floating-point sums
  // depend on the order, so sort them.
  std::ranges::sort(members, {}, &message::from);
  if (owner_.node().averages_buffers() && use != collective_id::type::barrier)
    result.buffers = average_buffers(members);
  if (use == collective_id::type::average)
    result.mean = aggregate_once(std::exchange(members, {}));
  complete(std::move(result));
}

at::Tensor ring_group::average_buffers(std::vector<message>& members) {
  auto& own = owner_.node().parameters();
  std::vector<at::Tensor> all;
  for (auto& member : members) {
    require_like(all.emplace_back(member[buffers_field]), own.buffers().read(),
                 "the buffers of another node");
    member.values.erase(buffers_field);
  }
  // The center must be the same on all nodes, so use the lowest id's buffers.
  auto next = at::empty_like(all.front());
  std::vector shares(all.size(), 1 / static_cast<double>(all.size()));
  options_.aggregation.for_buffers().aggregate(all, shares, all.front(), next);
  return next;
}

at::Tensor ring_group::aggregate_once(std::vector<message> members) {
  // These also depend on the node's own state.
  if (options_.aggregation.needs_center()
      || options_.compression.factory().sums_gradients())
    return aggregate(std::move(members));
  std::vector<at::Tensor> inputs;
  for (const auto& member : members) {
    for (const auto* name : {ring_term_field, count_field, missing_field})
      if (const auto* value = member.values.find(name))
        inputs.push_back(*value);
    for (const auto& [name, payload] : member.values.compressed_fields()) {
      auto term = to_unchecked(payload);
      inputs.append_range(std::array{term.values, term.indices, term.scales});
    }
  }
  return common_results::of(owner_.node(), members.size(), std::move(inputs),
                            [&] { return aggregate(std::move(members)); });
}

at::Tensor ring_group::aggregate(std::vector<message> members) {
  const auto& rule = options_.aggregation;
  auto plain = operation_->own.find(ring_term_field);
  auto result = (plain != nullptr ? *plain : owner_.weights_handle())
                  .new_zeros({operation_->numel});
  std::vector<at::Tensor> terms;
  double total = 0;
  for (auto& member : members) {
    auto weight = options_.weights_by_count ? count_in(member.values) : 1;
    total += weight;
    if (operation_->is_compressed)
      codec_of(*operation_).decode(member);
    require_like(member[ring_term_field], result, "the term of another node");
    if (rule.is_mean()) // needs only one decoded term at a time
      result.add_(member[ring_term_field], weight);
    else
      terms.push_back(member[ring_term_field]);
    member.values = {};
  }
  if (rule.is_mean())
    return result.div_(total > 0 ? total : 1);
  auto center = centers_.find(center_name(*operation_));
  rule.aggregate(terms, std::vector(terms.size(), 1 / total),
                 center && center->sizes() == result.sizes() ? *center : result,
                 result);
  // Centered clipping leaves a part of the previous result in the tensors
  // without a gradient, which must be zero.
  if (const auto& layout = owner_.node().parameters().layout();
      rule.needs_center() && result.numel() == layout.numel())
    zero_tensors(missing_, layout, result);
  return result;
}

// -- callbacks ----------------------------------------------------------------

void ring_group::enter_view(const edge_changes&) {
  // Drop all partial results, but keep `operation_`: it is completed or
  // repeated once the new ring has formed.
  is_launched_ = false;
  gathered_.clear();
  allreduce_.reset();
  // Restart EF21, whose state sums all past messages: the nodes may not have
  // decoded the same ones.
  if (options_.compression.factory().sums_gradients())
    for (auto& compression : codecs_)
      for (auto id = no_node; id < owner_.node().nodes(); ++id)
        compression.restart(id);
  replica_.enter_ring();
}

void ring_group::begin_gradient() {
  if (options_.allreduce.buckets > 1 && replica_.is_formed() && !operation_)
    allreduce_.overlap_backward_pass();
}

void ring_group::observe(const gradient_ready& batch) {
  own_missing_ = owner_.node().optimizer_settings().missing_gradients();
  own_count_ = batch.count;
  if (operation_ && !operation_->fragment)
    overlaps_ = true;
  for (auto& compression : codecs_)
    compression.observe(batch);
}

bool ring_group::delays_last_step() {
  if (!owner_.node().view() || has_passed_barrier_)
    return false;
  // With fixed membership, training would end before this continuation.
  if (operation_ && operation_->step == owner_.step())
    operation_->then = {};
  replica_.close();
  launch();
  return true;
}

void ring_group::add_metrics(std::vector<metric_value>& metrics) {
  if (!has_compressed_)
    return;
  compression_stats all;
  for (const auto& compression : codecs_)
    all += compression.statistics();
  caps::add_metrics(all, metrics);
  // The codecs know only this node's own terms.
  for (auto& metric : metrics)
    if (metric.name == "bytes_saved")
      metric.value
        = static_cast<double>(bytes_saved_ + allreduce_.bytes_saved());
}

used_settings used_on_ring() {
  return {.topology = false,
          .mixing = false,
          .communication = false,
          .buffers = true};
}

} // namespace caps
