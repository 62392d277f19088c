#pragma once

#include "models/compression/low_rank.hpp"
#include "models/compression/stream_compressor.hpp"

namespace caps {

/// Low-rank compression with error feedback (PowerSGD: Vogels, Karimireddy and
/// Jaggi, NeurIPS 2019). Approximates M, the gradient plus the residual, with
/// one warm-started power iteration:
///
///     P = orthonormal columns of M Q,  Q = M^T P,  M' = P Q^T
///
/// M - M' is the new residual. For parameters, M is the delta against the
/// receiver's replica. Convolution kernels are reshaped to one row per output
/// channel, and each matrix of a stack is approximated separately. Biases and
/// matrices that would not shrink are sent uncompressed. All senders start from
/// the same random Q. Options: rank.
std::unique_ptr<stream_compressor_factory> powersgd();

/// Returns the option `rank`; unset for another compressor.
std::optional<int64_t> powersgd_rank(const stream_compressor_factory& factory);

/// PowerSGD for the mean of the updates M_i of several nodes, with two
/// all-reduces (algorithms 1 and 2 of the paper):
///
///     P = orthonormal columns of the mean of M_i Q
///     Q = mean of Q_i,  Q_i = M_i^T P
///     mean of M_i ~ P Q^T,  residual of node i = M_i - P Q_i^T
///
/// An update has the shape of the layout's flat vector. `first` holds the P of
/// all matrices and the tensors that are not compressed, and `second` all Q.
/// Both have at least one element, so that message sizes can be scaled up to
/// the large model that [target] simulates. Each result is on the device of the
/// first argument.
class power_iteration {
public:
  power_iteration(const parameter_layout& layout, int64_t rank);

  int64_t first_numel() const noexcept { return first_numel_; }
  int64_t second_numel() const noexcept { return second_numel_; }

  /// Returns M_i Q, this node's input to the first all-reduce.
  /// @param second Q of the previous iteration; undefined for none
  /// @param seed draws the columns of Q that are missing or zero; must be the
  ///   same on all nodes
  at::Tensor first_factors(const at::Tensor& update, const at::Tensor& second,
                           int64_t seed) const;

  /// Returns P, given the result of the first all-reduce.
  at::Tensor orthonormalized(const at::Tensor& first) const;

  /// Returns Q_i = M_i^T P, this node's input to the second all-reduce.
  at::Tensor second_factors(const at::Tensor& update,
                            const at::Tensor& first) const;

  /// Returns P Q^T, with the uncompressed tensors copied from `first`.
  at::Tensor product(const at::Tensor& first, const at::Tensor& second) const;

  /// Returns `update` minus the product, with zeros for uncompressed tensors.
  at::Tensor residual(const at::Tensor& update, const at::Tensor& first,
                      const at::Tensor& second) const;

private:
  /// A matrix, and where the three vectors hold M, P^T and Q^T.
  struct segment : matrix_factors {
    std::string name;
    int64_t offset;
    int64_t first_offset;
    int64_t second_offset;

    at::Tensor in_update(const at::Tensor& update) const;
    at::Tensor in_first(const at::Tensor& first) const;
    at::Tensor in_second(const at::Tensor& second) const;
  };

  std::vector<segment> segments_;
  int64_t numel_ = 0;
  int64_t first_numel_ = 0;
  int64_t second_numel_ = 0;
};

/// Returns the bytes of one compressed vector of a model.
int64_t powersgd_bytes(const parameter_layout& layout, int64_t rank,
                       int64_t element_bytes);

} // namespace caps
