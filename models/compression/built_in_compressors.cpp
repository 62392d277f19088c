// The registry of the stateless compressors, which compress one vector at a
// time, and the two simplest of them, "none" and "half".
// built_in_stream_compressors.cpp adds error feedback to each.

#include "models/compression/low_bit.hpp"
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

} // namespace caps
