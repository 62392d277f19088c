#include "actors/protocols/groups/ring/ring_group.hpp"

#include "actors/protocols/core/buffer_fields.hpp"
#include "actors/protocols/core/compressed_payload.hpp"
#include "actors/protocols/core/gradient_fields.hpp"
#include "actors/protocols/core/group_sizes.hpp"
#include "actors/protocols/core/state_table.hpp"
#include "models/training/accumulation.hpp"

#include <ATen/ops/cat.h>
#include <ATen/ops/empty_like.h>
#include <ATen/ops/zeros_like.h>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

ring_group::ring_group(role& owner, ring_options options)
  : owner_(owner), options_(std::move(options)), links_(owner),
    replica_(owner, links_, operation_,
             {std::bind_front(&ring_group::apply, this), [this] { launch(); }}),
    allreduce_(owner, links_, replica_.roster(), options_,
               {[this] { replica_.release_result(); },
                std::bind_front(&ring_group::finish_allreduce, this),
                [this] { return term_growth(); }}) {
  owner.attach(*this);
  owner.declare_message("ring_values");
  owner.on("ring.values", std::bind_front(&ring_group::receive_values, this));
  auto visit_own = [this](state_visitor& visitor) {
    visit_value(visitor, "pending", operation_);
    visit_value(visitor, "is_launched", is_launched_);
    visit_value(visitor, "missing", missing_);
    visit_list(visitor, "gathered", gathered_, {},
               [&](const std::string& index, named_values& values) {
                 visit_nested(visitor, index, values);
               });
  };
  owner.declared_state().add_visited("ring_operation", visit_own, never_copied);
  owner.state("ring_own_missing", own_missing_);
  owner.state("ring_overlaps", overlaps_);
  owner.state("ring_centers", centers_);
  owner.state("ring_has_passed_barrier", has_passed_barrier_, never_copied);
  if (options_.weights_by_count)
    owner.state("ring_count", own_count_);
  if (options_.compression.none())
    return;
  codec_.emplace(owner.node(), options_.compression.factory(),
                 options_.learning_rate);
  // Nodes that sample the same elements tend to skip the same blocks.
  if (options_.sends_sums())
    codec_->share_samples();
  owner.state("ring_codec", *codec_, never_copied);
  owner.state("ring_bytes_saved", bytes_saved_, never_copied);
}

// -- operations ---------------------------------------------------------------

void ring_group::average(at::Tensor own, continuation then) {
  if (own.dim() != 1)
    throw error(fmt::format("cannot average {}; a flat vector is needed",
                            describe_tensor(own)));
  message term{.values = {{ring_term_field, own}}};
  const auto& layout = owner_.node().parameters().layout();
  // Codecs and clipping zero these tensors, so the protocol must not have added
  // anything to them.
  auto is_zeroed = options_.needs_updates() && own.numel() == layout.numel();
  set_missing(term.values, is_zeroed ? zeros_among(own_missing_, layout, own)
                                     : own_missing_);
  // With EF21, a message is valid only in one view; see `launch`.
  if (compresses(own)) {
    auto& compression
      = codec_of({.handler = collective_id::hash(then.handler)});
    if (!options_.compression.factory().sums_gradients())
      term.values = compression.encode(no_node, std::move(term.values));
    if (options_.sends_sums())
      compression.decode(term);
  }
  if (options_.weights_by_count && options_.sends_sums())
    term.values.set(
      {ring_term_field, at::cat({term[ring_term_field].mul(own_count_),
                                 own.new_full({1}, own_count_)})});
  else if (options_.weights_by_count)
    term.values.set({count_field, own_count_});
  begin(collective_id::type::average, std::move(term.values), std::move(then));
}

void ring_group::all_gather(named_values own, continuation then) {
  set_missing(own, own_missing_);
  begin(collective_id::type::all_gather, std::move(own), std::move(then));
}

bool ring_group::compresses(const at::Tensor& term) const {
  return codec_ && term.numel() == owner_.weights().numel()
         && term.dtype() == owner_.weights().dtype();
}

update_codec& ring_group::codec_of(const collective_id& operation) {
  codec_->select(std::to_string(operation.handler));
  return *codec_;
}

/// Also the name by which `field_sizes` declares the vector.
std::string ring_group::center_name(const collective_id& operation) const {
  return "average/" + operation.handler_in(owner_);
}

bool ring_group::is_all_reduce(collective_id::type use) const {
  return use == collective_id::type::average && options_.sends_sums();
}

void ring_group::begin(collective_id::type use, named_values own,
                       continuation then) {
  if (operation_ && operation_->is_barrier())
    return; // training has ended
  if (operation_)
    throw error("cannot start an operation on the ring before the pending one "
                "has completed");
  if (auto& node = owner_.node(); node.averages_buffers()) {
    const auto& buffers = node.parameters().buffers().read();
    if (is_all_reduce(use))
      own.set({ring_term_field, at::cat({own[ring_term_field], buffers})});
    else
      own.set({buffers_field, buffers});
  }
  ring_operation next{.id = {use, collective_id::hash(then.handler)},
                      .own = std::move(own),
                      .then = owner_.bind(std::move(then))};
  if (auto term = next.own.find(ring_term_field))
    next.numel = term->numel();
  if (!owner_.has_computation())
    next.step = owner_.step();
  if (!overlaps_)
    next.id.step = next.step;
  operation_ = std::move(next);
  launch();
}

void ring_group::launch() {
  if (!operation_ && replica_.is_closed())
    operation_ = ring_operation{.id = {collective_id::type::barrier}};
  if (!operation_ || !replica_.is_formed() || owner_.is_finished()
      || std::exchange(is_launched_, true))
    return;
  links_.begin_operation(operation_->id);
  if (owner_.is_finished())
    return;
  const auto& own = operation_->own;
  auto abstains = operation_->abstains();
  missing_ = missing_in(own, owner_.node().parameters().layout());
  if (is_all_reduce(operation_->id.use))
    allreduce_.start(abstains
                       ? own[ring_term_field].new_zeros({operation_->numel})
                       : own[ring_term_field],
                     missing_, abstains);
  else if (abstains)
    pass_on({{abstentions_field, 1.0}});
  else if (auto term = own.find(ring_term_field); term && compresses(*term))
    pass_on(codec_of(operation_->id).encode(no_node, own));
  else
    pass_on(own);
}

void ring_group::complete(ring_result result) {
  is_launched_ = false;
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
  auto then = std::move(operation_->then);
  operation_.reset();
  if (owner_.has_computation())
    begin_overlap();
  auto& node = owner_.node();
  if (node.averages_buffers())
    node.parameters().buffers().writable().copy_(result.buffers);
  node.optimizer().missing_gradients(std::move(result.missing));
  event argument{{}, std::move(result.members)};
  for (auto& member : argument.received) {
    member.step = owner_.step();
    member.version = static_cast<uint64_t>(owner_.step());
  }
  if (result.mean.defined()) {
    if (options_.aggregation.needs_center())
      centers_.set({center_name(result.id), result.mean.clone()});
    argument.values.set({"mean", std::move(result.mean)});
  }
  owner_.resume(std::move(then), std::move(argument));
}

void ring_group::begin_overlap() {
  auto& node = owner_.node();
  if (!std::exchange(overlaps_, true) && node.averages_buffers())
    node.note("the ring averages the model's buffers while training continues, "
              "so their values depend on the network's timing; to avoid that, "
              "make them local in [model.tensors]");
}

std::optional<double> ring_group::term_growth() const {
  auto numel = owner_.weights().numel();
  if (!operation_)
    return owner_.node().growth_of_average({}, numel);
  if (operation_->own.find(ring_term_field) != nullptr) // not yet compressed
    numel = operation_->numel
            - (options_.sends_sums() ? allreduce_.appended_numel() : 0);
  return owner_.node().growth_of_average(operation_->id.handler_in(owner_),
                                         numel);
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

void ring_group::pass_on(named_values values) {
  for (const auto& [name, payload] : values.compressed_fields())
    if (name == ring_term_field && replica_.roster().size() > 1)
      bytes_saved_ += static_cast<int64_t>(owner_.weights().nbytes())
                      - static_cast<int64_t>(size_bytes(to_unchecked(payload)));
  gathered_.push_back(values);
  if (values.contains(ring_term_field))
    set_growth(values, ring_term_field, term_growth());
  links_.send("ring_values", std::move(values));
  links_.receive("ring_values", "ring.values");
}

void ring_group::receive_values(const event& result) {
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
    members.push_back(
      {.from = static_cast<node_id>(from), .values = std::move(values)});
  }
  if (members.empty())
    throw error("no node of the ring has contributed to its operation");
  std::ranges::sort(members, {}, &message::from);
  if (owner_.node().averages_buffers() && use != collective_id::type::barrier)
    result.buffers = average_buffers(members);
  if (use == collective_id::type::average)
    result.mean = aggregate(std::exchange(members, {}));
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
  // All nodes must use the same center.
  auto next = at::empty_like(all.front());
  std::vector shares(all.size(), 1 / static_cast<double>(all.size()));
  options_.aggregation.for_buffers().aggregate(all, shares, all.front(), next);
  return next;
}

at::Tensor ring_group::aggregate(std::vector<message> members) {
  const auto& rule = options_.aggregation;
  auto plain = operation_->own.find(ring_term_field);
  auto result = plain != nullptr ? plain->new_zeros({operation_->numel})
                                 : at::zeros_like(owner_.weights());
  std::vector<at::Tensor> terms;
  double total = 0;
  for (auto& member : members) {
    auto weight = options_.weights_by_count ? count_in(member.values) : 1;
    total += weight;
    if (codec_)
      codec_of(operation_->id).decode(member);
    require_like(member[ring_term_field], result, "the term of another node");
    if (rule.is_mean()) // needs only one decoded term at a time
      result.add_(member[ring_term_field], weight);
    else
      terms.push_back(member[ring_term_field]);
    member.values = {};
  }
  if (rule.is_mean())
    return result.div_(total > 0 ? total : 1);
  auto center = centers_.find(center_name(operation_->id));
  rule.aggregate(terms, std::vector(terms.size(), 1 / total),
                 center && center->sizes() == result.sizes() ? *center : result,
                 result);
  // Centered clipping leaves a part of the previous result in them.
  if (const auto& layout = owner_.node().parameters().layout();
      rule.needs_center() && result.numel() == layout.numel())
    zero_tensors(missing_, layout, result);
  return result;
}

// -- callbacks ----------------------------------------------------------------

void ring_group::enter_view(const edge_changes&) {
  is_launched_ = false;
  gathered_.clear();
  allreduce_.reset();
  // Not all nodes may have decoded the same messages.
  if (codec_ && options_.compression.factory().sums_gradients())
    for (auto id = no_node; id < owner_.node().nodes(); ++id)
      codec_->restart(id);
  replica_.enter_ring();
}

void ring_group::begin_gradient() {
  if (options_.allreduce.buckets > 1 && replica_.is_formed() && !operation_)
    allreduce_.overlap_backward_pass();
}

void ring_group::observe(const gradient_ready& batch) {
  own_missing_ = owner_.node().optimizer_settings().missing_gradients();
  own_count_ = batch.count;
  if (operation_)
    begin_overlap();
  if (codec_)
    codec_->observe(batch);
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
  if (!codec_)
    return;
  codec_->add_metrics(metrics);
  // The codec knows only this node's own terms.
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
