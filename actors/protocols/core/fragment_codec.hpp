#pragma once

#include "actors/protocols/core/update_codec.hpp"

#include <deque>
#include <vector>

namespace caps {

/// The field that says which fragment the vectors of a message belong to.
inline constexpr const char* fragment_field = "fragment";

/// Applies `protocol.compressor` to updates of one fragment, a range of the
/// parameters, at a time. Each fragment has its own `update_codec`, so that its
/// compression error is added to its own next update. A message without
/// `fragment_field` covers all parameters.
class fragment_codec final : public codec {
public:
  /// @param node, factory must outlive this object
  /// @param fragments if there is only one, `fragment_field` has no meaning
  fragment_codec(node_context& node, const stream_compressor_factory& factory,
                 const std::vector<element_range>& fragments);

  /// @throws error if there is no such fragment, or no field to compress
  named_values encode(node_id to, named_values values) override;

  void decode(message& received) override;
  void observe(const gradient_ready& batch) override;
  void add_metrics(std::vector<metric_value>& metrics) const override;
  void visit_state(state_visitor& visitor) override;

private:
  update_codec& codec_for(const named_values& values);

  update_codec whole_;
  std::deque<update_codec> fragments_;
};

} // namespace caps
