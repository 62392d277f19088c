#pragma once

#include "actors/node/node_context.hpp"
#include "actors/protocols/core/codec.hpp"
#include "models/compression/replica.hpp"
#include "models/compression/stream_compressor.hpp"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace caps {

/// The settings of a `replica_codec`, which compresses parameters as
/// differences to a copy (replica) that the receiver keeps.
struct replica_options {
  /// What a message from neighbor j holds for a compressed field.
  enum class delivery : uint8_t {
    /// x_i + gamma (r_j - r_i), for mixing; see `replica_codec`.
    corrected,
    /// A copy of the replica r_j.
    replica,
    /// Nothing; the role reads `replica_codec::replica_of`.
    none,
  };

  /// Null for no compression. Must outlive the role.
  const stream_compressor_factory* compressor = nullptr;
  /// The consensus step size gamma of `replica_codec`, in (0, 1]; 0 derives it
  /// from the compressor.
  double step_size = 0;
  /// Whether all neighbors get the same values. They are then compressed once,
  /// if the schedule uses all edges in the same steps.
  bool same_to_all = true;
  delivery delivers = delivery::corrected;

  /// Whether one stream of deltas serves all neighbors.
  bool is_shared(const exchange_schedule& schedule) const {
    return same_to_all && schedule.uses_all_edges();
  }
};

/// Compresses the parameters that a peer sends to its neighbors. The receiver
/// keeps a replica of each field that has the shape and dtype of the
/// parameters, and a message carries only the compressed difference (delta) to
/// that replica. Other fields are sent unchanged. An edge starts with a full
/// copy; see `start_from`.
///
/// A replica r_j lags behind its original, so mixing it with a node's exact x_i
/// would discard progress that has not been sent. By default, a field of
/// neighbor j is therefore delivered as
///
///     x_i + gamma (r_j - r_i)
///
/// where x_i is the value that this node last sent to j, r_i its replica at j,
/// and gamma `replica_options::step_size`. Mixing then gives x_i + gamma sum_j
/// W_ij (r_j - r_i), the consensus step of CHOCO-SGD (Koloskova et al. 2019),
/// which preserves the mean.
///
/// A lost delta would leave a replica permanently wrong, so messages are
/// numbered. A receiver that finds a gap stops using the replica and requests a
/// full copy, repeatedly until one arrives. The request takes the place of one
/// of the receiver's own deltas, so the receiver also sends a full copy
/// afterward. A one-way edge cannot carry a request, so there the loss is only
/// reported.
class replica_codec final : public codec {
public:
  /// @param node must outlive this object
  /// @pre `options.compressor` is set
  replica_codec(node_context& node, const replica_options& options);

  /// Sets the initial replicas, if messages are compressed once for all. Except
  /// for a late joiner, this saves the first full copies.
  /// @pre all nodes call it with the same values, when they start
  void start_from(const named_values& initial);

  /// @param to an out-neighbor
  /// @throws error if there are values, but no field to compress
  named_values encode(node_id to, named_values values) override;

  /// Updates the sender's replicas and restores the fields. It empties a
  /// message that the role cannot use: a request for a full copy, an overtaken
  /// message, one that arrives while the replicas are invalid, or one from a
  /// former neighbor.
  void decode(message& received) override;

  /// Whether `encode` finds a field to compress.
  bool applies_to(const named_values& values) const;

  /// Whether all neighbors must get the same values.
  bool needs_same_values() const noexcept { return options_.same_to_all; }

  /// Whether `values` are a result of `encode`.
  static bool is_encoded(const named_values& values);

  /// Whether the replicas of in-neighbor number `index` may be used.
  bool is_valid(size_t index) const { return sources_[index].is_valid; }

  /// Returns a field's replica, [P], of in-neighbor number `index`; undefined
  /// before its first full copy. The next message modifies it in place.
  at::Tensor replica_of(size_t index, const std::string& field) const;

  /// Like `replica_of`, for this node's replica at an out-neighbor.
  at::Tensor replica_at(node_id to, const std::string& field) const;

  /// Returns the consensus step size gamma for a field.
  /// @pre the field has been sent to `to`
  double step_size(node_id to, const std::string& field) const;

  bool is_per_edge() const override { return true; }

  /// New and reset edges start with full copies.
  void enter_view(const edge_changes& changes) override;

  void observe(const gradient_ready& batch) override;
  void add_metrics(std::vector<metric_value>& metrics) const override;
  void visit_state(state_visitor& visitor) override;

private:
  enum class content : uint8_t {
    /// A compressed difference, which the receiver applies to its replica.
    delta,
    /// Uncompressed values, which replace the receiver's replica.
    full_copy,
    /// No values; asks the receiver to send a full copy back.
    request,
  };

  /// A delta that this many later ones have overtaken counts as lost.
  static constexpr int64_t reorder_window = 8;

  /// The sending side of one stream of messages.
  struct encoder {
    std::map<std::string, std::unique_ptr<stream_compressor>> fields;
    /// Number, step and compressed form of the latest message, which a shared
    /// stream sends repeatedly.
    int64_t sequence = -1;
    int64_t step = -1;
    named_values deltas;
    /// For `delivery::corrected`: that message before compression.
    named_values exact;
  };

  /// The receiving side of one in-neighbor's stream.
  struct source {
    std::map<std::string, replica> fields;
    /// Number of the next message in order; negative if unknown.
    int64_t expected = -1;
    /// Number of the last full copy.
    int64_t base = -1;
    /// Numbers of the deltas that the replicas lack. A new edge starts with an
    /// overdue number, so that any first message other than a full copy
    /// triggers a request for one.
    std::vector<int64_t> missing{-reorder_window};
    bool is_valid = true;
    bool is_loss_reported = false;
  };

  bool is_replicated(const std::string& name, const at::Tensor& value) const;
  /// Returns the index of `id` among the out-neighbors, or the number of
  /// out-neighbors if it is none of them.
  size_t target_of(node_id id) const;
  /// Null unless messages go to `id`.
  const encoder* encoder_of(node_id id) const;
  void start(encoder& stream, const named_values& values);
  void advance(encoder& stream, content kind, const named_values& values);
  bool track(size_t index, int64_t sequence, content kind);
  void recover(size_t index);
  at::Tensor corrected(const at::Tensor& theirs, node_id sender,
                       const std::string& field) const;

  node_context& node_;
  replica_options options_;
  bool is_shared_;
  /// One if shared, otherwise one per out-neighbor.
  std::vector<encoder> encoders_;
  /// What each out-neighbor gets next.
  std::vector<content> next_;
  /// The receiving state for each in-neighbor.
  std::vector<source> sources_;
};

} // namespace caps
