#pragma once

#include "models/data/dataset.hpp"
#include "models/data/token_sequence.hpp"

namespace caps {

/// Next-token prediction on consecutive windows of a token sequence. Sample i
/// has the input [i length, (i + 1) length) and the targets one position later.
/// No token is a target of two samples, so disjoint sets of samples, such as
/// shards and validation splits, cover disjoint text.
class token_dataset final : public dataset {
public:
  /// @pre all ids are in [0, vocabulary), and tokens.size() > length
  token_dataset(token_sequence tokens, int64_t length, int64_t vocabulary);

  using dataset::gather;

  int64_t size() const override { return (tokens_.size() - 1) / length_; }

  data_shape shape() const override {
    return {
      .sample = {length_}, .vocabulary = vocabulary_, .has_perplexity = true};
  }

  std::span<const int64_t> labels() const override { return {}; }

  /// Inputs and targets are int64 [n, length] for every `dtype`.
  /// @throws input_error if augmentation is enabled
  batch gather(std::span<const int64_t> indices, at::ScalarType dtype,
               const augmentation& transform,
               random_stream* stream) const override;

  /// False, so that the corpus is not cached on a device as int64 ids.
  bool may_cache_on_device() const override { return false; }

  uint64_t digest() const override { return digest_; }

  std::string origin() const override { return tokens_.origin(); }

private:
  token_sequence tokens_;
  int64_t length_;
  int64_t vocabulary_;
  uint64_t digest_;
};

} // namespace caps
