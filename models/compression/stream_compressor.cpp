#include "models/compression/stream_compressor.hpp"

#include "models/compression/external_compressor.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/zeros_like.h>

#include "models/tensor/memory_traffic.hpp"
#include <utility>

namespace caps {

compression_stats& compression_stats::operator+=(const compression_stats& x) {
  bytes += x.bytes;
  bytes_sent += x.bytes_sent;
  for (const auto& [name, y] : x.layers) {
    auto& own = layers[name];
    own.elements += y.elements;
    own.skipped += y.skipped;
  }
  if (x.threshold)
    threshold = x.threshold;
  return *this;
}

void stream_compressor::visit_state(state_visitor& visitor) {
  visitor.enter("record");
  visit_value(visitor, "bytes", record_.bytes);
  visit_value(visitor, "bytes_sent", record_.bytes_sent);
  for (auto& [name, x] : record_.layers) {
    visitor.enter(name);
    visit_value(visitor, "elements", x.elements);
    visit_value(visitor, "skipped", x.skipped);
    visitor.leave();
  }
  visit_value(visitor, "threshold", record_.threshold);
  visitor.leave();
  visit_value(visitor, "discarded", discarded_);
  visit_own_state(visitor);
}

compressed_vector stream_compressor::encode_gradient(const gradient_to_send& x,
                                                     random_stream& stream) {
  auto values = x.values;
  auto owed = std::exchange(discarded_, {});
  if (owed.defined()) {
    values = values.add(owed);
    for (auto [offset, numel] : x.missing)
      values.narrow(0, offset, numel).zero_();
  }
  auto result = compress_gradient(
    {values, x.weights, x.learning_rate, {}, x.effect}, stream);
  count(values, result);
  if (x.missing.empty() || !feeds_back_errors())
    return result;
  if (!owed.defined())
    owed = at::zeros_like(values);
  add_decompressed(result, 1, owed);
  discarded_ = at::zeros_like(values);
  for (auto [offset, numel] : x.missing)
    discarded_.narrow(0, offset, numel).copy_(owed.narrow(0, offset, numel));
  return result;
}

compressed_vector
stream_compressor::encode_parameters(const at::Tensor& weights,
                                     random_stream& stream) {
  auto result = compress_parameters(weights, stream);
  count(weights, result);
  return result;
}

void stream_compressor::count(const at::Tensor& whole,
                              const compressed_vector& sent) {
  count_passes(3, whole); // reads it, and updates the error or the replica
  count_compression(whole);
  record_.bytes += whole.nbytes();
  record_.bytes_sent += size_bytes(sent);
}

void apply_to_replica(const compressed_vector& x, const at::Tensor& copy) {
  count_passes(1, copy);
  if (x.kind == compression_kind::parts)
    place_decompressed(x, copy);
  else
    add_decompressed(x, 1, copy);
}

compressor_choice::compressor_choice()
  : factory_(built_in_stream_compressors().at(name_).factory()) {}

void compressor_choice::describe(option_visitor& visitor) {
  auto factories = all_stream_compressors();
  auto names = factories.names();
  auto before = name_;
  visitor.choice("compressor", name_, {names.begin(), names.end()},
                 "message compressor; see `caps_runtime list compressors`");
  if (name_ != before)
    factory_ = factories.at(name_).factory();
  factory_->describe(visitor);
}

} // namespace caps
