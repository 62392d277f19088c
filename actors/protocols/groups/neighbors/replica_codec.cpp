// Compresses the parameters that a peer sends to its neighbors. The receiver
// keeps a replica of them, and a message carries only the compressed difference
// (delta) to it. A stream is the numbered sequence of messages to one neighbor,
// or to all if it is shared. After a lost delta, the receiver requests a full
// copy. That request takes the place of its own next delta to the sender.
//
// `options_.delivers` selects what the protocol then sees in a message: the
// replica itself, a `corrected` vector for mixing, or nothing.

#include "actors/protocols/groups/neighbors/replica_codec.hpp"

#include "models/kernels/fused_pass.hpp"
#include "models/tensor/state_values.hpp"
#include "models/training/gradient.hpp"

#include <ATen/ops/empty_like.h>

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

namespace caps {

namespace {

constexpr const char* sequence_field = "_seq";

/// If each coordinate of a replica is refreshed with probability p per step,
/// gossip is mean-square stable for every mixing matrix up to p / (2 - p).
double stable_step_size(double retained_fraction) {
  return retained_fraction / (2 - retained_fraction);
}

/// Visits a map by name. `visit(name)` must create an entry that is missing.
template <class Map, class F>
void visit_fields(state_visitor& visitor, const Map& fields, F visit) {
  auto names = std::ranges::to<std::vector>(std::views::keys(fields));
  visit_list(visitor, "fields", names, {},
             [&](const std::string& index, std::string& name) {
               visitor.bytes(index, name);
               visit_nested(visitor, name, visit(name));
             });
}

} // namespace

replica_codec::replica_codec(node_context& node, const replica_options& options)
  : node_(node), options_(options),
    is_shared_(options.is_shared(*node.communication().schedule)),
    encoders_(is_shared_ ? 1 : node.out_neighbors().size()),
    next_(node.out_neighbors().size(), content::full_copy),
    sources_(node.in_neighbors().size()) {}

void replica_codec::start_from(const named_values& initial) {
  if (!is_shared_)
    return;
  start(encoders_.front(), initial);
  if (options_.delivers == replica_options::delivery::corrected)
    encoders_.front().exact = initial;
  if (node_.view().value_or(0) > 0) // the others have moved on
    return;
  std::ranges::fill(next_, content::delta);
  for (auto& from : sources_) {
    from.expected = 0;
    from.missing.clear();
    for (const auto& [name, compressor] : encoders_.front().fields)
      from.fields.emplace(name, replica{initial[name]});
  }
}

void replica_codec::enter_view(const edge_changes& changes) {
  edge_changes::remap_or(sources_, changes.in, source{});
  edge_changes::remap_or(next_, changes.out, content::full_copy);
  if (!is_shared_)
    edge_changes::remap(encoders_, changes.out,
                        [](size_t) { return encoder{}; });
}

bool replica_codec::is_replicated(const std::string& name,
                                  const at::Tensor& value) const {
  const auto& weights = node_.parameters().weights().read();
  return !name.starts_with('@') && value.sizes() == weights.sizes()
         && value.dtype() == weights.dtype();
}

bool replica_codec::applies_to(const named_values& values) const {
  return std::ranges::any_of(values.fields(), [this](const auto& field) {
    return is_replicated(field.name, field.value);
  });
}

bool replica_codec::is_encoded(const named_values& values) {
  return values.contains(sequence_field);
}

size_t replica_codec::target_of(node_id id) const {
  const auto& targets = node_.out_neighbors();
  return static_cast<size_t>(std::ranges::find(targets, id) - targets.begin());
}

const replica_codec::encoder* replica_codec::encoder_of(node_id id) const {
  auto index = is_shared_ ? 0 : target_of(id);
  return index < encoders_.size() ? &encoders_[index] : nullptr;
}

at::Tensor replica_codec::replica_of(size_t index,
                                     const std::string& field) const {
  auto found = sources_[index].fields.find(field);
  return found != sources_[index].fields.end() ? found->second.whole()
                                               : at::Tensor{};
}

at::Tensor replica_codec::replica_at(node_id to,
                                     const std::string& field) const {
  auto stream = encoder_of(to);
  return stream != nullptr && stream->fields.contains(field)
           ? stream->fields.at(field)->copy()
           : at::Tensor{};
}

double replica_codec::step_size(node_id to, const std::string& field) const {
  if (options_.step_size > 0)
    return options_.step_size;
  return stable_step_size(
    encoder_of(to)->fields.at(field)->retained_fraction());
}

// -- sending ------------------------------------------------------------------

/// Sets the replicas to `values`.
void replica_codec::start(encoder& stream, const named_values& values) {
  if (!values.compressed_fields().empty())
    throw error("the message is already compressed; remove "
                "protocol.compressor");
  for (const auto& [name, value] : values.fields()) {
    if (!is_replicated(name, value))
      continue;
    auto& compressor = stream.fields[name];
    if (!compressor)
      compressor = options_.compressor->make(node_.parameters().layout(),
                                             node_.stream());
    compressor->start(value.contiguous());
  }
  if (stream.fields.empty())
    throw error("no message field has the shape of the parameters, so there is "
                "nothing to compress; remove protocol.compressor");
}

/// Moves the replicas toward `values`, for the next message of the stream.
void replica_codec::advance(encoder& stream, content kind,
                            const named_values& values) {
  ++stream.sequence;
  stream.step = node_.step();
  if (options_.delivers == replica_options::delivery::corrected)
    stream.exact = values;
  // A replica on which no other receiver depends can be exact.
  if (stream.fields.empty() || (!is_shared_ && kind == content::full_copy))
    return start(stream, values);
  stream.deltas = values;
  for (auto& [name, compressor] : stream.fields)
    stream.deltas.set_compressed(
      name,
      compressor->encode_parameters(values[name].contiguous(), node_.stream()));
}

named_values replica_codec::encode(node_id to, named_values values) {
  auto target = target_of(to);
  auto& stream = encoders_.at(is_shared_ ? 0 : target);
  if (values.empty()) {
    stream.exact = {};
    return values;
  }
  // A request displaces a delta, so a full copy must follow it.
  auto kind = next_.at(target);
  next_[target]
    = kind == content::request ? content::full_copy : content::delta;
  // A shared stream is compressed once per step, for all neighbors.
  if (!is_shared_ || stream.step != node_.step())
    advance(stream, kind, values);
  // A full copy holds the replica, not the exact values, because the following
  // deltas refer to the replica.
  if (kind == content::full_copy)
    for (const auto& [name, compressor] : stream.fields)
      values.set({name, compressor->copy().clone()});
  else
    values = kind == content::delta ? stream.deltas : named_values{};
  values.set({sequence_field, static_cast<double>(stream.sequence)});
  return values;
}

// -- receiving ----------------------------------------------------------------

void replica_codec::decode(message& received) {
  using delivery = replica_options::delivery;
  if (received.values.empty())
    return;
  auto values = std::exchange(received.values, {});
  auto sequence = values.count(sequence_field);
  values.erase(sequence_field);
  auto kind = !values.compressed_fields().empty() ? content::delta
              : values.empty()                    ? content::request
                                                  : content::full_copy;
  const auto& senders = node_.in_neighbors();
  auto index = static_cast<size_t>(
    std::ranges::find(senders, received.from, &neighbor::id) - senders.begin());
  if (index == senders.size()) // a view has removed the edge
    return;
  auto& from = sources_[index];
  if (!track(index, sequence, kind))
    return;
  // Apply even a late delta, because the sender's replica includes it.
  if (kind == content::full_copy) {
    for (const auto& [name, value] : values.fields())
      if (is_replicated(name, value))
        from.fields.insert_or_assign(name, replica{value});
  } else {
    for (auto& [name, copy] : from.fields)
      copy.apply(sequence, values.compressed(name, copy.whole().numel(),
                                             copy.whole().scalar_type()));
  }
  // Deliver only for the newest message, and only from a valid replica.
  if (sequence + 1 != from.expected || !from.is_valid)
    return;
  // Only mixing can tolerate a replica that lacks a delta.
  if (options_.delivers == delivery::replica && !from.missing.empty())
    return;
  // A node that has not sent its own values has nothing to correct.
  auto own = encoder_of(received.from);
  if (options_.delivers == delivery::corrected
      && (own == nullptr || own->exact.empty()))
    return;
  for (const auto& [name, copy] : from.fields)
    if (options_.delivers == delivery::corrected)
      values.set({name, corrected(copy.whole(), received.from, name)});
    else if (options_.delivers == delivery::replica)
      values.set({name, copy.whole().clone()});
    else
      values.erase(name);
  received.values = std::move(values);
}

/// Returns x_i + gamma (r_j - r_i), where x_i is what this node last sent, r_i
/// its replica, r_j the sender's replica, and gamma the `step_size`. Mixing
/// with that in place of r_j is the consensus step of CHOCO-SGD, which keeps
/// the progress that compression has not sent yet.
at::Tensor replica_codec::corrected(const at::Tensor& theirs, node_id sender,
                                    const std::string& field) const {
  const auto& stream = *encoder_of(sender);
  auto exact = stream.exact[field].contiguous();
  const auto& compressor = *stream.fields.at(field);
  auto result = at::empty_like(exact);
  // In this order, lossless compression with gamma = 1 restores the same bits.
  fused_pass(into(result), from(theirs, exact, compressor.copy()),
             [gamma = coefficient{step_size(sender, field)}](auto r_j, auto x_i,
                                                             auto r_i) {
               return gamma * r_j + (x_i - gamma * r_i);
             });
  return result;
}

/// Records a message. Returns whether to apply it to the replicas.
bool replica_codec::track(size_t index, int64_t sequence, content kind) {
  auto& from = sources_[index];
  if (auto back = target_of(node_.in_neighbors()[index].id);
      kind == content::request && back < next_.size()
      && next_[back] == content::delta)
    next_[back] = content::full_copy;
  // The last full copy already includes all earlier messages.
  if (sequence < from.base)
    return false;
  // Note the numbers that this message has skipped. They may still arrive.
  if (from.expected >= 0)
    for (auto k = std::max(from.expected, sequence - reorder_window);
         k < sequence; ++k)
      from.missing.push_back(k);
  auto newest = std::max(sequence, from.expected - 1);
  from.expected = newest + 1;
  switch (kind) {
    case content::delta:
      std::erase(from.missing, sequence);
      break;
    case content::request:
      from.missing.push_back(sequence);
      break;
    case content::full_copy:
      from.base = sequence;
      from.is_valid = true;
      from.missing.clear();
      if (sequence < newest) // It overwrites the deltas that overtook it.
        from.missing.push_back(newest);
      break;
  }
  // A gap that outlasts the reorder window counts as a loss.
  if (!from.missing.empty()
      && std::ranges::min(from.missing) <= newest - reorder_window)
    recover(index);
  return kind != content::request;
}

/// Handles a lost delta of in-neighbor `index`: requests a full copy if there
/// is an edge back, and otherwise reports the loss.
void replica_codec::recover(size_t index) {
  auto& from = sources_[index];
  auto id = node_.in_neighbors()[index].id;
  // Only a full copy closes this gap, so a lost request is repeated.
  from.missing.assign(1, from.expected - 1);
  if (auto back = target_of(id); back < next_.size()) {
    // The copies delivered so far remain correct, if outdated.
    from.is_valid = options_.delivers == replica_options::delivery::replica;
    next_[back] = content::request;
    return;
  }
  from.is_valid = !from.fields.empty();
  if (!std::exchange(from.is_loss_reported, true))
    node_.degrade(fmt::format(
      "node {} lost a compressed update from node {} and cannot request a full "
      "copy over a one-way edge; use an undirected topology or no compressor",
      node_.id(), id));
}

// -- statistics and state -----------------------------------------------------

void replica_codec::observe(const gradient_ready& batch) {
  for (auto& stream : encoders_)
    for (auto& [name, compressor] : stream.fields)
      compressor->observe(batch.loss, accuracy(batch.correct, batch.samples));
}

void replica_codec::add_metrics(std::vector<metric_value>& metrics) const {
  compression_stats all;
  for (const auto& stream : encoders_)
    for (const auto& [name, compressor] : stream.fields)
      all += compressor->record();
  caps::add_metrics(all, metrics);
}

void replica_codec::visit_state(state_visitor& visitor) {
  const auto& parameters = node_.parameters();
  auto random = node_.stream(); // a copy: new compressors may draw from it
  for (size_t i = 0; i < encoders_.size(); ++i) {
    auto& stream = encoders_[i];
    visitor.enter(fmt::format("encoder {}", i));
    visit_fields(visitor, stream.fields, [&](const std::string& name) -> auto& {
      auto& compressor = stream.fields[name];
      if (!compressor)
        compressor = options_.compressor->make(parameters.layout(), random);
      return *compressor;
    });
    visit_value(visitor, "sequence", stream.sequence);
    visit_value(visitor, "step", stream.step);
    visit_nested(visitor, "deltas", stream.deltas);
    visit_nested(visitor, "exact", stream.exact);
    visitor.leave();
  }
  for (size_t i = 0; i < next_.size(); ++i)
    visit_value(visitor, fmt::format("next {}", i), next_[i]);
  for (size_t i = 0; i < sources_.size(); ++i) {
    auto& from = sources_[i];
    visitor.enter(fmt::format("replica {}", i));
    visit_fields(visitor, from.fields, [&](const std::string& name) -> auto& {
      return from.fields.try_emplace(name, parameters.weights().read())
        .first->second;
    });
    visit_value(visitor, "expected", from.expected);
    visit_value(visitor, "base", from.base);
    visitor.integers("missing", from.missing);
    visit_value(visitor, "is_valid", from.is_valid);
    visit_value(visitor, "is_loss_reported", from.is_loss_reported);
    visitor.leave();
  }
}

} // namespace caps
