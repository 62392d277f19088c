#pragma once

#include "models/tensor/flat_buffer.hpp"
#include "models/tensor/parameter_layout.hpp"

#include <ATen/core/Tensor.h>

#include <memory>

namespace caps {

/// Stores a node's parameters, gradients and buffers (BatchNorm statistics) as
/// contiguous tensors. A message is thus one tensor, an update a few
/// vector passes, and a checkpoint one write.
///
/// Versions shared with messages or jobs are never modified; see `flat_buffer`.
class parameter_vector {
public:
  /// Starts from the given tensors and a zero gradient. Shared tensors are
  /// never modified.
  /// @param buffers all buffers, [B]
  parameter_vector(std::shared_ptr<const parameter_layout> layout,
                   at::Tensor weights, at::Tensor buffers);

  /// Starts from the given tensors, without allocating.
  parameter_vector(std::shared_ptr<const parameter_layout> layout,
                   at::Tensor weights, at::Tensor gradient, at::Tensor buffers);

  const parameter_layout& layout() const noexcept { return *layout_; }

  const std::shared_ptr<const parameter_layout>& layout_ptr() const noexcept {
    return layout_;
  }

  /// The parameters, 1-D, `layout().numel()` elements.
  flat_buffer& weights() noexcept { return weights_; }
  const flat_buffer& weights() const noexcept { return weights_; }

  /// The gradient of the last batch, laid out as the weights.
  flat_buffer& gradient() noexcept { return gradient_; }
  const flat_buffer& gradient() const noexcept { return gradient_; }

  /// The averaged buffers, 1-D, `layout().averaged_numel()` elements.
  flat_buffer& buffers() noexcept { return buffers_; }
  const flat_buffer& buffers() const noexcept { return buffers_; }

  /// The other buffers, with the personal parameters, which each node trains
  /// for itself. Protocols must not send them.
  flat_buffer& local() noexcept { return local_; }
  const flat_buffer& local() const noexcept { return local_; }

  /// Returns a copy of the counters: the buffers at the start of `local` whose
  /// policy is local by default. A node that does not compute its own, such as
  /// a server, copies them from one other node.
  at::Tensor counters() const;
  void set_counters(const at::Tensor& values);

  /// `buffers` and `local` as the one vector [B] that a task takes; read-only.
  at::Tensor all_buffers() const;

private:
  std::shared_ptr<const parameter_layout> layout_;
  flat_buffer weights_;
  flat_buffer gradient_;
  flat_buffer buffers_;
  flat_buffer local_;
};

/// Repairs the `mean` of several nodes' buffers in place and returns it.
/// Integers and counters must not be averaged, so they get the values of the
/// `first` node. Both tensors have shape [B].
at::Tensor keep_counters(const parameter_layout& layout, at::Tensor mean,
                         const at::Tensor& first);

/// Views of the parameters of `flat` in layout order, without copying.
std::vector<at::Tensor> parameter_views(const parameter_layout& layout,
                                        const at::Tensor& flat);

/// Views of the buffers of `flat` in layout order, without copying.
std::vector<at::Tensor> buffer_views(const parameter_layout& layout,
                                     const at::Tensor& flat);

} // namespace caps
