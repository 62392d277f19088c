// The built-in GPT language model.

#pragma once

#include "models/nets/net.hpp"

namespace caps {

/// Options of `gpt`. The data determines the vocabulary and context length.
struct gpt_options {
  int64_t layers = 4;
  int64_t heads = 4;
  /// Embedding dimension; a multiple of `heads`.
  int64_t width = 128;
  double dropout = 0;
  /// Whether linear and normalization layers have biases.
  bool bias = false;

  void describe(option_visitor& visitor);
};

/// A decoder-only transformer (Radford et al. 2019) with the architecture,
/// initialization and state dictionary of nanoGPT: learned positions,
/// pre-normalization, exact GELU, and a head tied to the token embedding. Maps
/// token ids [n, length] to next-token logits [n, length, vocabulary].
/// @throws input_error unless the data is text and `heads` divides `width`
std::shared_ptr<const net> make_gpt(const data_shape& data,
                                    const gpt_options& options);

} // namespace caps
