#pragma once

#include "actors/node/node_context.hpp"
#include "actors/protocols/core/codec.hpp"
#include "actors/protocols/core/residual_scaler.hpp"
#include "actors/protocols/core/update_kind.hpp"
#include "models/compression/stream_compressor.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// The field in which a server names the learning rate of its next update.
/// Absent for the first rate of the schedule.
inline constexpr const char* rate_field = "@rate";

/// At a server: adds `rate_field` to a message for a node that will send it a
/// compressed update. That node's own schedule may be at another position.
void add_rate(const node_context& node, applied_by rule, named_values& values);

/// Applies `protocol.compressor` to gradients and other updates, which
/// receivers add up. It compresses each field that has the dtype and length of
/// the receiver's parameters, and keeps the error for the next message to that
/// receiver. It holds nothing before the first message.
///
/// Adaptive compressors see the fields "loss", "correct" and "samples" if the
/// message has them (`batch_totals::add_to`), and otherwise the last batch.
/// A message's `missing_field` lists the tensors that have no gradient. They
/// are decoded as exact zeros.
///
/// The error follows the learning rate; see `residual_scaler`. That is the rate
/// of the receiver after `send_to_servers`. Otherwise it is this node's own,
/// for a field that is the node's gradient or has a declared `update_kind`.
class update_codec final : public codec {
public:
  /// @param node, factory must outlive this object
  update_codec(node_context& node, const stream_compressor_factory& factory)
    : node_(node), factory_(factory) {}

  /// Declares what a field means. The default is `update_kind::other`.
  void declare(const std::string& field, update_kind kind) {
    kinds_[field] = kind;
  }

  /// Declares that all fields go to servers, whose optimizer `rule` applies
  /// them.
  void send_to_servers(applied_by rule) noexcept { server_rule_ = rule; }

  /// Notes the `rate_field` of a server's message.
  void read_rate(node_id server, const named_values& values);

  /// Makes compressors that sample elements choose the same ones on all nodes.
  void share_samples() noexcept { shares_samples_ = true; }

  /// Makes all messages, in both directions, cover this range of the
  /// parameters, such as a fragment. A server's slice needs no call.
  void restrict_to(element_range part) noexcept { part_ = part; }

  /// Names the vector that the following messages carry, if a protocol sends
  /// several under one field name. Each such quantity has its own errors and
  /// sums.
  void select(std::string quantity) { quantity_ = std::move(quantity); }

  /// @throws error if there is no field to compress
  named_values encode(node_id to, named_values values) override;

  /// Like `encode`, for a caller that follows the learning rate itself.
  /// @param residual_scale see `gradient_to_send`
  named_values encode_scaled(node_id to, named_values values,
                             std::optional<double> residual_scale);

  /// With EF21, a field is the sum of all that its sender has sent.
  void decode(message& received) override;

  void observe(const gradient_ready& batch) override { last_batch_ = batch; }

  void add_metrics(std::vector<metric_value>& metrics) const override;

  void visit_state(state_visitor& visitor) override;

  /// Whether it has compressed a message.
  bool has_sent() const noexcept { return !streams_.empty(); }

  /// Returns the combined compression statistics of all receivers and fields.
  compression_stats statistics() const;

  /// Forgets the errors and sums of the messages to and from `peer`.
  void restart(node_id peer);

private:
  struct field_stream {
    std::unique_ptr<stream_compressor> compressor;
    residual_scaler scaler;
  };

  using compressors = std::map<std::string, field_stream>;
  using scale_of_field = std::function<std::optional<double>(
    const named_values::field&, residual_scaler&)>;

  named_values compress(node_id to, named_values values,
                        const scale_of_field& scale_of);
  update_kind kind_of(const std::string& field) const;
  /// Returns the rates at which `to` will apply the next message.
  scheduled_rates rates_at(node_id to) const;

  /// Returns the range of this node's parameters that `to` holds.
  element_range part_of_receiver(node_id to) const;
  /// Returns the ranges of `missing_field` within the receiver's parameters.
  std::vector<element_range> missing_ranges(node_id to,
                                            const named_values& values) const;
  void set_effect(node_id to, const std::string& field,
                  gradient_to_send& update) const;
  field_stream& stream_of(node_id to, const std::string& field,
                          random_stream& stream);

  node_context& node_;
  const stream_compressor_factory& factory_;
  std::map<std::string, update_kind> kinds_;
  applied_by server_rule_ = applied_by::none;
  /// The last `rate_field` of each server, if it had one.
  std::map<node_id, double> server_rates_;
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
