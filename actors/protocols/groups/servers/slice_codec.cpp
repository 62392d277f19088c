// Compresses the traffic between a worker and a parameter server. Parameters
// travel as compressed differences to a copy (replica) that the receiver keeps.
// A stream is the sequence of messages to one peer; its first is uncompressed.
// `slice_codecs` chooses the codecs for both directions. A push always uses the
// field "gradient", even if it holds parameters.

#include "actors/protocols/groups/servers/slice_codec.hpp"

#include "models/tensor/state_values.hpp"
#include "models/training/gradient.hpp"

#include <ATen/ops/clone.h>

#include <algorithm>
#include <ranges>
#include <vector>

namespace caps {

parameter_codec::stream& parameter_codec::stream_to(node_id peer,
                                                    random_stream& random) {
  auto& result = streams_[peer];
  if (result.compressor)
    return result;
  const auto& own = node_.parameters().layout();
  auto slice = std::ranges::find(node_.servers(), peer, &server_slice::server);
  result.compressor
    = factory_.make(slice != node_.servers().end()
                      ? part_of(own, slice->part.offset, slice->part.numel)
                      : own,
                    random);
  return result;
}

named_values parameter_codec::encode(node_id to, named_values values) {
  auto& [compressor, is_started] = stream_to(to, node_.stream());
  if (values.contains("loss"))
    observe_batches(to, values);
  if (std::exchange(is_started, true))
    values.set_compressed(
      field_, compressor->encode_parameters(values[field_], node_.stream()));
  else
    compressor->start(values[field_]);
  return values;
}

void parameter_codec::decode(message& received) {
  auto& replica = replicas_[received.from];
  if (auto whole = received.values.find(field_)) {
    replica = *whole;
    return;
  }
  if (!replica.defined())
    throw error("the first parameters must not be compressed");
  replica = at::clone(replica); // others may hold the previous version
  apply_to_replica(
    received.values.compressed(field_, replica.numel(), replica.scalar_type()),
    replica);
  received.values.set({field_, replica});
}

void parameter_codec::observe_batches(node_id peer,
                                      const named_values& values) {
  stream_to(peer, node_.stream())
    .compressor->observe(
      values.scalar("loss"),
      accuracy(values.count("correct"), values.count("samples")));
}

void parameter_codec::restart(node_id peer) {
  if (auto i = streams_.find(peer); i != streams_.end())
    i->second.is_started = false;
}

void parameter_codec::add_metrics(std::vector<metric_value>& metrics) const {
  compression_stats all;
  for (const auto& [peer, sent] : streams_)
    all += sent.compressor->record();
  if (!streams_.empty())
    caps::add_metrics(all, metrics);
}

void parameter_codec::visit_state(state_visitor& visitor) {
  auto peers
    = std::ranges::to<std::vector<int64_t>>(std::views::keys(streams_));
  visitor.integers("peers", peers);
  auto random = node_.stream(); // a copy: constructors may draw from it
  for (auto peer : peers) {
    auto& [compressor, is_started]
      = stream_to(static_cast<node_id>(peer), random);
    visitor.enter(std::to_string(peer));
    visit_value(visitor, "is_started", is_started);
    visit_nested(visitor, "compressor", *compressor);
    visitor.leave();
  }
  visit_map(visitor, "replicas", replicas_, [&](at::Tensor& replica) {
    visit_value(visitor, "values", replica);
  });
}

slice_codecs::slice_codecs(node_context& node,
                           const parameter_server_options& options,
                           push_content content)
  : server_rule(options.workers_update ? applied_by::outer
                                       : applied_by::inner) {
  if (options.compression.none())
    return;
  const auto& factory = options.compression.factory();
  if (content == push_content::parameters) {
    pushed_parameters
      = std::make_unique<parameter_codec>(node, factory, "gradient");
  } else {
    pushed_updates = std::make_unique<update_codec>(node, factory);
    pushed_updates->send_to_servers(server_rule);
  }
  if (options.compress_pulls)
    pulls = std::make_unique<parameter_codec>(node, factory, "parameters");
  // Such a push can be decoded only after all earlier ones of its stream.
  pushes_are_deltas = pushed_parameters != nullptr || factory.sums_gradients();
}

codec* slice_codecs::pushes() const noexcept {
  if (pushed_updates)
    return pushed_updates.get();
  return pushed_parameters.get();
}

void slice_codecs::restart_pushes(node_id peer) {
  if (pushed_updates)
    pushed_updates->restart(peer);
  if (pushed_parameters)
    pushed_parameters->restart(peer);
}

void slice_codecs::visit_state(state_visitor& visitor) {
  if (pushes() != nullptr)
    visit_nested(visitor, "pushes", *pushes());
  if (pulls)
    visit_nested(visitor, "pulls", *pulls);
}

} // namespace caps
