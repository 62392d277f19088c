#pragma once

#include "actors/node/node_context.hpp"
#include "actors/protocols/core/codec.hpp"
#include "actors/protocols/core/update_kind.hpp"
#include "models/compression/stream_compressor.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Applies `protocol.compressor` to gradients and other updates, which
/// receivers add up. It compresses each field that has the dtype and length of
/// the receiver's parameters, and keeps the error for the next message to that
/// receiver. It holds nothing before the first message.
///
/// Adaptive compressors see the fields "loss", "correct" and "samples" if the
/// message has them (`batch_totals::add_to`), and otherwise the last batch.
/// A message's `missing_field` lists the tensors that have no gradient. They
/// are decoded as exact zeros.
class update_codec final : public codec {
public:
  /// @param node, factory must outlive this object
  update_codec(node_context& node, const stream_compressor_factory& factory)
    : node_(node), factory_(factory) {}

  /// Declares what a field means. The default is `update_kind::other`.
  void declare(const std::string& field, update_kind kind) {
    kinds_[field] = kind;
  }

  /// Makes compressors that sample elements choose the same ones on all nodes.
  void share_samples() noexcept { shares_samples_ = true; }

  /// Makes all messages, in both directions, cover this range of the
  /// parameters. A ring sets it to a fragment. A server's slice needs no call.
  void restrict_to(element_range part) noexcept { part_ = part; }

  /// Names the vector that the following messages carry, if a protocol sends
  /// several under one field name. Each such quantity has its own errors and
  /// sums.
  void select(std::string quantity) { quantity_ = std::move(quantity); }

  /// @throws error if there is no field to compress
  named_values encode(node_id to, named_values values) override;

  /// With EF21, a field is the sum of all that its sender has sent.
  void decode(message& received) override;

  void observe(const gradient_ready& batch) override { last_batch_ = batch; }

  void add_metrics(std::vector<metric_value>& metrics) const override;

  void visit_state(state_visitor& visitor) override;

  /// Returns the combined compression statistics of all receivers and fields.
  compression_stats statistics() const;

  /// Forgets the errors and sums of the messages to and from `peer`.
  void restart(node_id peer);

private:
  using compressors = std::map<std::string, std::unique_ptr<stream_compressor>>;

  /// Returns the range of this node's parameters that `to` holds.
  element_range part_of_receiver(node_id to) const;
  /// Returns the ranges of `missing_field` within the receiver's parameters.
  std::vector<element_range> missing_ranges(node_id to,
                                            const named_values& values) const;
  void set_effect(const std::string& field, gradient_to_send& update) const;
  stream_compressor& compressor_of(node_id to, const std::string& field,
                                   random_stream& stream);

  node_context& node_;
  const stream_compressor_factory& factory_;
  std::map<std::string, update_kind> kinds_;
  bool shares_samples_ = false;
  std::optional<element_range> part_;
  std::string quantity_;
  gradient_ready last_batch_;
  /// The compressors with their errors, by receiver.
  std::map<node_id, compressors> streams_;
  /// EF21 only, by sender.
  std::map<node_id, named_values> sums_;
};

} // namespace caps
