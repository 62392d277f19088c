// Compresses the messages of a protocol that sends one fragment of the
// parameters at a time, with separate error feedback for each fragment.

#include "actors/protocols/core/fragment_codec.hpp"

#include <fmt/format.h>

#include <iterator>
#include <utility>

namespace caps {

fragment_codec::fragment_codec(node_context& node,
                               const stream_compressor_factory& factory,
                               const std::vector<element_range>& fragments)
  : whole_(node, factory) {
  if (fragments.size() > 1)
    for (auto part : fragments)
      fragments_.emplace_back(node, factory).restrict_to(part);
}

update_codec& fragment_codec::codec_for(const named_values& values) {
  if (fragments_.empty() || !values.contains(fragment_field))
    return whole_;
  auto index = values.integer(fragment_field);
  if (index < 0 || index >= std::ssize(fragments_))
    throw error(fmt::format("there is no fragment {}; the indices are 0 to {}",
                            index, fragments_.size() - 1));
  return fragments_[static_cast<size_t>(index)];
}

named_values fragment_codec::encode(node_id to, named_values values) {
  auto& chosen = codec_for(values);
  return chosen.encode(to, std::move(values));
}

void fragment_codec::decode(message& received) {
  codec_for(received.values).decode(received);
}

void fragment_codec::observe(const gradient_ready& batch) {
  whole_.observe(batch);
  for (auto& each : fragments_)
    each.observe(batch);
}

void fragment_codec::add_metrics(std::vector<metric_value>& metrics) const {
  auto has_sent = whole_.has_sent();
  auto all = whole_.statistics();
  for (const auto& each : fragments_) {
    has_sent = has_sent || each.has_sent();
    all += each.statistics();
  }
  if (has_sent)
    caps::add_metrics(all, metrics);
}

void fragment_codec::visit_state(state_visitor& visitor) {
  whole_.visit_state(visitor);
  for (size_t i = 0; i < fragments_.size(); ++i)
    visit_nested(visitor, fmt::format("fragment{}", i), fragments_[i]);
}

} // namespace caps
