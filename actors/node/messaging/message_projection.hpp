#pragma once

#include "actors/node/field_growth.hpp"
#include "messages/membership.hpp"
#include "messages/protocol_message.hpp"
#include "models/tensor/field_size.hpp"
#include "models/tensor/target_model.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace caps {

/// The kind of the message with which a node on a ring copies its state to
/// another. The tensors of the message are the pieces of a safetensors file.
inline constexpr const char* replica_message_kind = "ring_replica";

/// The bytes of the tensors in a message, without any headers.
struct payload_sizes {
  size_t actual = 0;
  /// The size if the nodes trained the target model.
  size_t projected = 0;
  /// Projected bytes per actual byte of each tensor.
  std::map<const payload_storage*, double> factors{};
};

/// Computes the sizes that messages would have if the nodes trained the large
/// target model instead of the small proxy model. `node_messenger` uses these
/// sizes for traffic counters and the simulated network. Thread-safe.
///
/// The growth of a field is the ratio of its element counts for the two models.
///
/// - A tensor grows as its `field_size` declares. Without a declaration, it
///   must be recognizable as the model or a part of it (see `evident_growth`),
///   and then grows in proportion.
/// - Unless its size is fixed, a tensor of the proxy's dtype gets the target's.
/// - A compressed vector follows the formula of its format.
/// - Scalars and attachments keep their size.
class message_projection {
public:
  /// Corresponding parameters of the two models: all, or one server's slice.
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

  /// Returns the actual and projected size of a message's tensors. Also removes
  /// the scalars with `growth_prefix` from the message.
  /// @throws input_error with the declaration to add, if the size of a field is
  ///   unknown; so do the next two functions
  payload_sizes project(node_id from, node_id to,
                        protocol_message& message) const;

  payload_sizes project(node_id from, node_id to,
                        const state_transfer& transfer) const;

  /// Returns the growth of a vector of `numel` elements that a protocol
  /// averages. A `field_size` refers to it as "average/" plus the name of the
  /// `handler` that receives the result.
  double growth_of_average(const std::string& handler, int64_t numel) const;

  /// Returns how much larger a node's share of the target is than its share of
  /// the proxy; 1 unless it is the server of a slice.
  double relative_share(node_id node) const;

  /// Returns the names of the `field_size` entries that no field has matched so
  /// far, except for optional ones. Entries for state count only once a node
  /// has sent its state, and those of a compressor once it has been used.
  std::vector<std::string> unused_entries() const;

private:
  struct sized_part : part {
    /// The growth of each entry of `sizes_` for this part.
    std::vector<double> growths{};
  };

  sized_part with_growths(const part& model) const;
  /// Returns the server's slice if either node has one, or else the whole
  /// model.
  const sized_part& part_between(node_id from, node_id to) const;
  /// Returns the growth from the first matching `field_size`, if any.
  /// @param path "kind/name"
  /// @param name empty to consider only declarations with a kind
  std::optional<double> declared_growth(const std::string& path,
                                        const std::string& name,
                                        const sized_part& model) const;
  /// Infers the growth of an undeclared tensor. Either one of its dimensions is
  /// the number of parameters, or it has a parameter's name and shape.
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
  /// Returns the projected size of a node's serialized state.
  /// @param pieces a safetensors file with a node's state
  /// @param growths the growth factors of some of its tensors, by name
  double archive_bytes(const std::vector<tensor_payload>& pieces,
                       const std::map<std::string, double>& growths,
                       const sized_part& model) const;

  std::vector<field_size> sizes_;
  /// For `unused_entries`. Atomic, because concurrent runs may share a plan.
  mutable std::vector<std::atomic<bool>> is_used_;
  mutable std::atomic<bool> has_projected_state_ = false;
  /// Like `is_used_`, by name. A compressor's entries are known only once it
  /// has sent a vector.
  mutable std::map<std::string, bool> is_compressor_entry_used_;
  mutable std::mutex compressor_entries_mutex_;
  sized_part whole_;
  std::map<node_id, sized_part> slices_;
  element_type proxy_type_;
  int64_t element_bytes_;
};

} // namespace caps
