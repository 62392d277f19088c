// The registries of the built-in compressors, and the simplest of them, "none"
// and "half". A stateless compressor takes one vector at a time. The choices
// for `protocol.compressor` take a stream, the successive gradients or
// parameters that a node sends, and keep state from one message to the next.

#include "models/compression/caps_skipping.hpp"
#include "models/compression/error_feedback.hpp"
#include "models/compression/low_bit.hpp"
#include "models/compression/powersgd.hpp"
#include "models/compression/quantize8.hpp"
#include "models/compression/sparsifiers.hpp"
#include "models/compression/value_format.hpp"

#include <ATen/ops/clone.h>

namespace caps {

namespace {

class no_compressor final : public compressor {
public:
  compressed_vector compress(const at::Tensor& input,
                             random_stream&) const override {
    auto on_host = host_vector(input);
    return {.numel = on_host.numel(), .values = on_host};
  }

  bool is_exact() const noexcept override { return true; }

  bool fixed_size() const noexcept override { return true; }
};

class half_compressor final : public compressor {
public:
  compressed_vector compress(const at::Tensor& input,
                             random_stream&) const override {
    auto on_host = host_vector(input);
    auto values = to_half(on_host);
    // Do not alias the input: error feedback modifies its residual in place.
    return {.numel = on_host.numel(),
            .values = values.is_same(on_host) ? at::clone(on_host) : values};
  }

  bool fixed_size() const noexcept override { return true; }
};

class no_stream_compressor_factory final : public stream_compressor_factory {
public:
  std::unique_ptr<stream_compressor> make(const parameter_layout&,
                                          random_stream&) const override {
    return nullptr;
  }

  bool needs_whole_tensors() const override { return false; }

  compressor_traits traits() const override { return no_compression; }
};

} // namespace

registry<compressor_factory> built_in_compressors() {
  registry<compressor_factory> result{"compressor"};
  result.add({"none", "no compression; sends vectors without copying", [] {
                return std::make_unique<copying_factory<no_compressor>>();
              }});
  result.add({"top_k",
              "top-k sparsification by magnitude (Aji and Heafield 2017)",
              top_k});
  result.add({"random_k",
              "random-k sparsification (Stich et al. 2018); sends a seed "
              "instead of indices",
              random_k});
  result.add({"half", "16 bits per element (IEEE 754 half precision)", [] {
                return std::make_unique<copying_factory<half_compressor>>();
              }});
  result.add(
    {"quantize8",
     "8-bit quantization with one scale per block (QSGD: Alistarh et al. 2017)",
     quantize8});
  result.add(
    {"quantize4", "4-bit quantization with one scale per block", quantize4});
  result.add({"sign",
              "1 bit per element and the mean magnitude of each block "
              "(EF-signSGD: Karimireddy et al. 2019)",
              signs});
  return result;
}

registry<stream_compressor_factory> built_in_stream_compressors() {
  registry<stream_compressor_factory> result{"compressor"};
  auto compressors = built_in_compressors();
  for (const auto& entry : compressors.entries()) {
    // A pure quantizer can also round the partial sums of an all-reduce; see
    // `rounding_of`.
    auto only_rounds = entry.name == "half" || entry.name == "quantize8"
                       || entry.name == "quantize4";
    if (entry.name == "none")
      result.add({entry.name, "no compression", [] {
                    return std::make_unique<no_stream_compressor_factory>();
                  }});
    else
      result.add({entry.name, entry.doc, [make = entry.factory, only_rounds] {
                    return with_error_feedback(make(), only_rounds);
                  }});
  }
  result.add(
    {"powersgd",
     "low-rank approximation of weight matrices (PowerSGD: Vogels et al. 2019)",
     powersgd});
  result.add(
    {"caps",
     "convergence-aware parameter skipping: sends only the elements that "
     "change the weights in bfloat16 (PULSE), or only such layers (CaPS-Learn)",
     caps_skipping});
  return result;
}

} // namespace caps
