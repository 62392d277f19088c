#pragma once

#include "actors/node/field_growth.hpp"
#include "messages/membership.hpp"
#include "messages/protocol_message.hpp"
#include "models/tensor/field_size.hpp"
#include "models/tensor/target_model.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace caps {

/// The kind of the protocol message whose tensors are the pieces of a node's
/// state in a safetensors file.
inline constexpr const char* replica_message_kind = "ring_replica";

/// The bytes of the tensors in a message, without any headers.
struct payload_sizes {
  size_t actual = 0;
  /// If the nodes trained the target model.
  size_t projected = 0;
  /// Projected bytes per actual byte of each tensor.
  std::map<const payload_storage*, double> factors{};
};

/// Computes the sizes that messages would have if the nodes trained a target
/// model instead of its proxy. Immutable.
///
/// - A tensor grows as its `field_size` declares. Without one, it must
///   evidently be the model or a part of it, and grows in proportion.
/// - Unless its size is fixed, a tensor of the proxy's dtype gets the target's.
/// - A compressed vector follows the formula of its format.
/// - Scalars and attachments keep their size.
class message_projection {
public:
  /// The same part of both models.
  struct part {
    parameter_layout proxy;
    parameter_layout target;

    /// Target parameters per proxy parameter.
    double scale() const;
  };

  /// @param proxy_type the dtype of the proxy's parameters
  /// @param by_server the parameters of each server
  /// @param sizes the first that matches a field applies
  /// @throws input_error if a size needs shapes that the target does not have
  message_projection(const parameter_layout& proxy, element_type proxy_type,
                     const target_model& target,
                     const std::map<node_id, part>& by_server,
                     std::vector<field_size> sizes);

  /// Also removes the scalars with `growth_prefix` from the message.
  /// @throws input_error with the declaration to add, if the size of a field is
  ///   unknown; so do the next two functions
  payload_sizes project(node_id from, node_id to,
                        protocol_message& message) const;

  payload_sizes project(node_id from, node_id to,
                        const state_transfer& transfer) const;

  /// Returns the growth of a vector of `numel` elements whose average continues
  /// with `handler`.
  double growth_of_average(const std::string& handler, int64_t numel) const;

  /// Returns how much larger a node's share of the target is than its share of
  /// the proxy; 1 unless it is the server of a slice.
  double relative_share(node_id node) const;

private:
  struct sized_part : part {
    /// Of each entry of `sizes_`.
    std::vector<double> growths{};
  };

  sized_part with_growths(const part& model) const;
  const sized_part& part_between(node_id from, node_id to) const;
  /// @param path "kind/name"
  /// @param name empty to consider only declarations with a kind
  std::optional<double> declared_growth(const std::string& path,
                                        const std::string& name,
                                        const sized_part& model) const;
  std::optional<double> evident_growth(const std::string& name,
                                       std::span<const int64_t> shape,
                                       const part& model,
                                       bool is_among_all_parameters) const;
  /// Returns the growth of each field that has elements, by name.
  std::map<std::string, double> take_growths(protocol_message& message,
                                             const sized_part& model) const;
  double grown_bytes(size_t bytes, bool has_proxy_type, double growth) const;
  double tensor_bytes(const tensor_payload& tensor, double growth) const;
  double compressed_bytes(const compressed_payload& vector, double growth,
                          const part& model) const;
  double external_bytes(const compressed_payload& vector,
                        int64_t target_numel) const;
  /// @param pieces a safetensors file with a node's state
  /// @param growths of some of its tensors, by name
  double archive_bytes(const std::vector<tensor_payload>& pieces,
                       const std::map<std::string, double>& growths,
                       const sized_part& model) const;

  std::vector<field_size> sizes_;
  sized_part whole_;
  std::map<node_id, sized_part> slices_;
  element_type proxy_type_;
  int64_t element_bytes_;
};

} // namespace caps
