#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Role of a parameter. Determines its initialization and whether weight decay
/// and LARS apply.
enum class parameter_kind : uint8_t {
  /// Kernel or matrix of a convolution, linear or embedding layer.
  weight,
  /// Bias of a convolution or linear layer.
  bias,
  /// Scale of a normalization layer.
  norm_weight,
  /// Shift of a normalization layer.
  norm_bias,
};

/// One parameter tensor within the flat parameter vector.
struct parameter_entry {
  /// Name as in a PyTorch state dictionary, such as "conv1.weight".
  std::string name;
  std::vector<int64_t> shape;
  /// First element in the flat vector.
  int64_t offset = 0;
  /// Number of elements, the product of `shape`.
  int64_t numel = 0;
  parameter_kind kind = parameter_kind::weight;
  /// Inputs per output unit: the product of all dimensions but the first, or
  /// the length of a 1-D tensor. A bias inherits the fan-in of the preceding
  /// weight.
  int64_t fan_in = 0;
  /// Other state dictionary names of a tied parameter.
  std::vector<std::string> aliases{};
  /// Whether the weight is a lookup table.
  bool is_embedding = false;
  /// If set, the parameter starts from N(0, initial_std^2) whatever the
  /// initialization scheme.
  std::optional<double> initial_std{};
};

/// One buffer, such as BatchNorm statistics, within the flat buffer vector.
struct buffer_entry {
  std::string name;
  std::vector<int64_t> shape;
  int64_t offset = 0;
  int64_t numel = 0;
  /// Initial value of all elements.
  double initial = 0;
};

/// Maps a model's named parameters and buffers to ranges of their flat vectors.
/// Nodes can exchange vectors only if their layouts are equal.
class parameter_layout {
public:
  /// Appends a parameter and returns its index.
  size_t add(std::string name, std::vector<int64_t> shape, parameter_kind kind);

  /// Ties `name` to the parameter at `index`.
  void add_alias(std::string name, size_t index) {
    entries_.at(index).aliases.push_back(std::move(name));
  }

  void mark_embedding(size_t index) { entries_.at(index).is_embedding = true; }

  void set_initial_std(size_t index, double value) {
    entries_.at(index).initial_std = value;
  }

  /// Appends a buffer and returns its index.
  size_t add_buffer(std::string name, std::vector<int64_t> shape,
                    double initial);

  const std::vector<parameter_entry>& entries() const noexcept {
    return entries_;
  }

  const std::vector<buffer_entry>& buffers() const noexcept { return buffers_; }

  /// Number of trainable elements.
  int64_t numel() const noexcept { return numel_; }

  /// Number of buffer elements.
  int64_t buffer_numel() const noexcept { return buffer_numel_; }

  /// Number of trailing buffer elements that peers do not average: counters and
  /// flags, which a neighbor's older values would set back.
  int64_t local_buffer_numel() const noexcept { return local_buffer_numel_; }
  void local_buffer_numel(int64_t x) noexcept { local_buffer_numel_ = x; }

  /// A machine-independent hash of names and shapes, so that processes detect
  /// mismatched models early.
  uint64_t digest() const;

  /// The layout of the entire model: this one, unless it describes a shard.
  const parameter_layout& unsharded() const noexcept {
    return unsharded_ != nullptr ? *unsharded_ : *this;
  }

private:
  friend parameter_layout part_of(const parameter_layout&, int64_t, int64_t);

  std::shared_ptr<const parameter_layout> unsharded_;
  std::vector<parameter_entry> entries_;
  std::vector<buffer_entry> buffers_;
  int64_t numel_ = 0;
  int64_t buffer_numel_ = 0;
  int64_t local_buffer_numel_ = 0;
};

/// Returns the layout of the shard [offset, offset + numel). A partially
/// covered parameter becomes a 1-D entry of the same kind. Buffers belong to
/// the shard at offset 0.
/// @pre the range is within `whole`
parameter_layout part_of(const parameter_layout& whole, int64_t offset,
                         int64_t numel);

/// "weight", "bias", ...
std::string_view to_text(parameter_kind kind);

/// Formats a shape, such as "[6, 1, 5, 5]".
std::string shape_text(const std::vector<int64_t>& shape);

} // namespace caps
