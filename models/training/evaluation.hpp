// Computes a model's predictions, loss and accuracy. The functions that take a
// `net` serve only the built-in models; the others also serve Python tasks. The
// samples are split into chunks that can run in parallel. Each chunk yields
// sums, which are then added and converted to means.

#pragma once

#include "models/data/dataset.hpp"
#include "models/nets/net.hpp"
#include "models/training/confusion.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace caps {

/// A model's outputs for a batch, with the targets.
struct model_prediction {
  /// Logits of shape [n, classes], or [n] for regression.
  at::Tensor output;
  /// Ground truth of shape [n]; see `batch::target`.
  at::Tensor target;
};

/// Runs a forward pass on a batch, in evaluation mode and without gradients.
/// @param weights flat parameters of shape [P]; determine dtype and device
/// @param buffers flat buffers; read-only
model_prediction predict_batch(const net& model, const at::Tensor& weights,
                               const at::Tensor& buffers, const batch& samples);

/// Returns the confusion matrix of the argmax predictions.
/// @pre `prediction.output` holds logits of shape [n, classes]
confusion_matrix confusion_of(const model_prediction& prediction);

/// Returns the fraction of tokens [n, length] that have the largest of their
/// logits [n, length, vocabulary].
double token_accuracy(const at::Tensor& logits, const at::Tensor& tokens);

/// Default evaluation batch size. Activations stay in cache at this size;
/// larger batches measured about 17% slower.
constexpr int64_t evaluation_batch_size = 100;

/// Partial sums of an evaluation.
struct evaluation_sum {
  /// Sum of the samples' losses.
  double loss = 0;
  /// Samples whose class is among the top-k logits; 0 for regression.
  int64_t correct = 0;
  /// Samples in the sum, or a Python task's `count`, which may be fractional.
  double count = 0;
  /// Sums over the samples.
  named_metrics metrics{};
};

/// The result of an evaluation.
struct evaluation {
  /// Mean loss per sample; finite unless the model's outputs are not.
  double loss = 0;
  /// Fraction of correctly classified samples; unset for regression.
  std::optional<double> accuracy;
  /// Perplexity, and the means of task-defined metrics other than accuracy.
  named_metrics metrics{};
};

/// Splits `indices` into chunks of at most `size` for parallel evaluation.
/// @pre size > 0
std::vector<std::span<const int64_t>>
evaluation_chunks(std::span<const int64_t> indices,
                  int64_t size = evaluation_batch_size);

/// Evaluates a non-empty batch with `predict_batch`.
/// @param top k of the top-k accuracy
evaluation_sum evaluate_batch(const net& model, const at::Tensor& weights,
                              const at::Tensor& buffers, const batch& samples,
                              int64_t top = 1);

/// Adds partial sums in order, so the result depends on the chunking but not on
/// thread scheduling. A metric that only some parts report is scaled so that
/// its mean is the mean over those parts.
evaluation_sum combine(std::span<const evaluation_sum> sums);

/// Converts sums to means. Perplexity is the exponential of the mean loss.
/// @throws input_error if there are no samples
evaluation to_evaluation(const evaluation_sum& sum, const data_shape& shape);

} // namespace caps
