// Lets a user's subclass of `caps_runtime.Compressor` act as a compressor. Its
// methods run in a Python subprocess. A compressed message carries the id of
// its format in `seed`, by which the receiver finds the decoder.

#include "runtime/bridge/protocols/python_compressor.hpp"

#include "actors/protocols/core/attributed.hpp"
#include "models/compression/external_compressor.hpp"
#include "runtime/bridge/protocols/protocol_class.hpp"
#include "runtime/scenario/task_options.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

/// Calls a method of `Codec` in _executor/protocols/compression.py.
at::Tensor call_codec(const protocol_class& code, const char* method,
                      const at::Tensor& input, int64_t numel,
                      at::ScalarType type, uint64_t seed) {
  method_call call{method, method_call::access::read_only, at::kCPU};
  call.bind("the compressor's input", [&] { return input; });
  call.add_argument(protocol_wire::compressor_input{numel, type});
  return attributed(code.name(), method, [&] {
    return code.invoke(call, seed, /*returns=*/true)["result"];
  });
}

/// Returns the id by which a receiver finds the decoder of a message. It is
/// equal on all hosts that have the same code and options.
uint64_t format_of(const protocol_class& code) {
  return derive_seed(
    0, 0, code.description().digest + code.name() + code.configuration());
}

/// Compresses vectors by calling the user's Python class.
class class_compressor final : public compressor {
public:
  explicit class_compressor(std::shared_ptr<const protocol_class> code)
    : code_(std::move(code)), format_(format_of(*code_)) {}

  compressed_vector compress(const at::Tensor& vector,
                             random_stream& stream) const override {
    return {.kind = compression_kind::external,
            .numel = vector.numel(),
            .values
            = call_codec(*code_, "compress", host_vector(vector),
                         vector.numel(), vector.scalar_type(), stream.next()),
            .seed = format_};
  }

  bool is_contraction() const noexcept override { return !traits_.unbiased; }

  double retained_fraction(int64_t) const override {
    return traits_.retained_fraction;
  }

  bool fixed_size() const noexcept override { return traits_.fixed_size; }

private:
  std::shared_ptr<const protocol_class> code_;
  uint64_t format_;
  protocol_wire::compressor_traits traits_
    = code_->traits<protocol_wire::compressor_traits>();
};

class class_compressor_factory final : public compressor_factory {
public:
  void describe(option_visitor& visitor) override {
    auto before = source_.entry_point;
    visitor.entry_point("compressor_class", source_.entry_point,
                        "a subclass of caps_runtime.Compressor: "
                        "\"file.py:Class\", relative to this file, or "
                        "\"module:Class\"");
    if (source_.entry_point != before)
      load();
    if (code_ == nullptr)
      return;
    visitor.text("compressor_digest", source_.digest,
                 "expected SHA-256 of its code; empty: accept any");
    require_digest(source_, code_->description().digest, "compressor_digest");
    code_->describe_options(visitor);
    // Register the decoder, which receivers look up by the format's id.
    configured_ = code_->clone();
    auto decode = [code = configured_](const auto& bytes, int64_t numel,
                                       auto type) {
      return call_codec(*code, "decompress", bytes, numel, type, /*seed=*/0);
    };
    set_external_format(format_of(*configured_),
                        {.decode = decode,
                         .field_sizes = configured_->field_sizes(),
                         .lists_parts = true});
  }

  std::unique_ptr<compressor> make() const override {
    if (configured_ == nullptr)
      throw input_error("protocol.compressor: \"python\" needs "
                        "protocol.compressor_class = \"file.py:Class\"");
    return std::make_unique<class_compressor>(configured_);
  }

private:
  void load() {
    try {
      if (!names_python_protocol(source_.entry_point))
        throw error("expected \"file.py:Class\" or \"module:Class\"");
      auto executor
        = protocol_executor::of(source_.entry_point, source_.timeout);
      if (executor->description().kind != "compressor")
        throw error("the class must derive from caps_runtime.Compressor");
      source_.digest = executor->description().digest;
      code_ = std::make_unique<protocol_class>(std::move(executor), source_);
    } catch (const error& e) {
      throw input_error(fmt::format("protocol.compressor_class: {}", e.what()));
    }
  }

  python_protocol_source source_;
  std::unique_ptr<protocol_class> code_;
  /// A copy whose options no longer change, for compressors and decoders.
  std::shared_ptr<const protocol_class> configured_;
};

} // namespace

std::unique_ptr<compressor_factory> python_compressor() {
  return std::make_unique<class_compressor_factory>();
}

} // namespace caps
