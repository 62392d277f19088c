// The registry of the built-in choices for `protocol.compressor`. A stream is
// the successive gradients or parameters that a node sends, and its compressor
// keeps state from one message to the next.

#include "models/compression/caps_skipping.hpp"
#include "models/compression/error_feedback.hpp"
#include "models/compression/powersgd.hpp"

namespace caps {

namespace {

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
