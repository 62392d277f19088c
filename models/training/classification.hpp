// Runs a C++ model for inference, and compares its predictions with the labels.
// Evaluations during a run use it, and so do the confusion matrices of reports.

#pragma once

#include "models/data/dataset.hpp"
#include "models/nets/net.hpp"
#include "models/training/confusion.hpp"

#include <ATen/core/Tensor.h>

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

} // namespace caps
