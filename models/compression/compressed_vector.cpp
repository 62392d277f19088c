// Validates and decodes a `compressed_vector`, the format that all compressors
// produce. Receivers use it on messages, and senders to learn their compression
// error. In the decoders, `target` is the output vector.

#include "models/compression/compressed_vector.hpp"

#include "models/compression/external_compressor.hpp"
#include "models/compression/low_bit.hpp"
#include "models/compression/low_rank.hpp"
#include "models/compression/packed_indices.hpp"
#include "models/compression/packed_ranges.hpp"
#include "models/compression/selection.hpp"
#include "models/kernels/fused_pass.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/empty.h>
#include <ATen/ops/tensor.h>

#include <fmt/format.h>

#include <array>

namespace caps {

namespace {

void check_type(at::ScalarType type) {
  if (type != at::kFloat && type != at::kDouble)
    throw error(
      fmt::format("cannot compress a vector of {}: expected float or double",
                  c10::toString(type)));
}

} // namespace

std::string_view to_text(compression_kind kind) noexcept {
  constexpr std::array names{"none",      "top_k",    "random_k",
                             "quantize8", "parts",    "quantize4",
                             "sign",      "powersgd", "an external compressor"};
  auto index = static_cast<size_t>(kind);
  return index < names.size() ? names[index] : "?";
}

void visit_value(state_visitor& visitor, std::string_view name,
                 compressed_vector& value) {
  visitor.enter(name);
  visit_value(visitor, "kind", value.kind);
  visit_value(visitor, "numel", value.numel);
  visit_value(visitor, "values", value.values);
  visit_value(visitor, "indices", value.indices);
  visit_value(visitor, "scales", value.scales);
  visit_value(visitor, "block", value.block);
  visit_value(visitor, "seed", value.seed);
  visitor.leave();
}

void check_vector(const at::Tensor& input) {
  flat_view view{input};
  check_type(view.tensor().scalar_type());
}

at::Tensor host_vector(const at::Tensor& input) {
  check_vector(input);
  return input.cpu();
}

size_t size_bytes(const compressed_vector& compressed) {
  size_t result = compressed.kind == compression_kind::random_k
                      || compressed.kind == compression_kind::external
                    ? sizeof(compressed.seed)
                    : 0;
  for (const auto& part :
       {compressed.values, compressed.indices, compressed.scales})
    if (part.defined())
      result += part.nbytes();
  return result;
}

namespace {

[[noreturn]] void refuse(const compressed_vector& compressed,
                         std::string_view text) {
  throw error(
    fmt::format("invalid vector of {} elements compressed with {}: {}",
                compressed.numel, to_text(compressed.kind), text));
}

/// Throws unless `part` is a contiguous 1-D host tensor of `type`.
void check_part(const compressed_vector& compressed, const char* name,
                const at::Tensor& part, at::ScalarType type) {
  if (!part.defined())
    refuse(compressed, fmt::format("its {} are missing", name));
  if (part.dim() != 1 || !part.is_contiguous() || !part.device().is_cpu()
      || part.scalar_type() != type)
    refuse(compressed,
           fmt::format("its {} are {} with {} dimensions on {}, expected a "
                       "flat vector of {} in host memory",
                       name, c10::toString(part.scalar_type()), part.dim(),
                       part.device().str(), c10::toString(type)));
}

void check_length(const compressed_vector& compressed, const char* name,
                  const at::Tensor& part, int64_t numel) {
  if (part.numel() != numel)
    refuse(compressed,
           fmt::format("it has {} {}, expected {}", part.numel(), name, numel));
}

/// Throws unless the values have dtype `type`, Half or BFloat16.
void check_elements(const compressed_vector& compressed, at::ScalarType type) {
  auto sent
    = compressed.values.defined() ? compressed.values.scalar_type() : type;
  auto is_rounded = sent == at::kHalf || sent == at::kBFloat16;
  check_part(compressed, "values", compressed.values, is_rounded ? sent : type);
}

/// Throws if there are more values than elements.
void check_selection(const compressed_vector& compressed, at::ScalarType type) {
  check_elements(compressed, type);
  if (compressed.values.numel() > compressed.numel)
    refuse(compressed,
           fmt::format("too many values ({})", compressed.values.numel()));
  if (compressed.numel > selection_numel_max)
    refuse(compressed, "too long for 32-bit indices");
}

int64_t blocks_of(const compressed_vector& compressed) {
  return compressed.numel / compressed.block
         + (compressed.numel % compressed.block == 0 ? 0 : 1);
}

template <class T>
void check_scales(const compressed_vector& compressed) {
  auto scale = compressed.scales.data_ptr<T>();
  for (int64_t b = 0; b < compressed.scales.numel(); ++b)
    if (!(scale[b] >= 0) || std::isinf(scale[b]))
      refuse(
        compressed,
        fmt::format("scale {} is {}, expected a finite non-negative number", b,
                    scale[b]));
}

/// Validates quantized values (levels) of `bits` bits each, with one scale per
/// block. Blocks must be byte-aligned.
void check_levels(const compressed_vector& compressed, int bits,
                  at::ScalarType type) {
  check_part(compressed, "values", compressed.values, at::kByte);
  auto in_byte = 8 / bits;
  check_length(compressed, "values", compressed.values,
               compressed.numel / in_byte
                 + (compressed.numel % in_byte == 0 ? 0 : 1));
  check_part(compressed, "scales", compressed.scales, type);
  if (compressed.block < 1 || compressed.block % in_byte != 0)
    refuse(compressed, fmt::format("invalid block size {}", compressed.block));
  check_length(compressed, "scales", compressed.scales, blocks_of(compressed));
  if (type == at::kFloat)
    check_scales<float>(compressed);
  else
    check_scales<double>(compressed);
}

void check_matrices(const compressed_vector& compressed, at::ScalarType type) {
  check_part(compressed, "values", compressed.values, type);
  check_part(compressed, "indices", compressed.indices, at::kByte);
  int64_t factors = 0;
  for (const auto& matrix : unpack_shapes(compressed.indices, compressed.numel))
    factors += matrix.factors_numel();
  check_length(compressed, "values", compressed.values, factors);
}

/// Validates the kind `parts`: ranges of elements, and a value for each element
/// in them.
void check_parts(const compressed_vector& compressed, at::ScalarType type) {
  check_elements(compressed, type);
  check_part(compressed, "indices", compressed.indices, at::kByte);
  int64_t covered = 0;
  for (const auto& range : unpack_ranges(compressed.indices, compressed.numel))
    covered += range.numel;
  check_length(compressed, "values", compressed.values, covered);
}

/// Returns the value of a level in units of scale/127.
template <class T>
T steps_of(uint8_t level) {
  return static_cast<T>(level) - T{128};
}

/// Like `decode`, for 8-bit quantization.
template <class T>
void decode_bytes(const compressed_vector& compressed, bool add, T weight,
                  T* target) {
  auto levels = compressed.values.data_ptr<uint8_t>();
  auto scale = compressed.scales.data_ptr<T>();
  for (int64_t first = 0; first < compressed.numel;
       first += compressed.block, ++scale) {
    auto n = std::min(compressed.block, compressed.numel - first);
    auto out = target + first;
    auto in = levels + first;
    auto unit = weight * (*scale / T{127});
    if (add)
      fused::loop(n, [=](int64_t i) { out[i] += unit * steps_of<T>(in[i]); });
    else
      fused::loop(n, [=](int64_t i) { out[i] = unit * steps_of<T>(in[i]); });
  }
}

/// Like `decode`, for sub-byte quantization.
template <int Bits, class T>
void decode_few_bits(const compressed_vector& compressed, bool add, T weight,
                     T* target) {
  auto packed = compressed.values.data_ptr<uint8_t>();
  auto scale = compressed.scales.data_ptr<T>();
  for (int64_t first = 0; first < compressed.numel;
       first += compressed.block, ++scale) {
    auto out = target + first;
    auto in = packed + first * Bits / 8;
    auto unit = weight * (*scale / T{low_bit_max_level<Bits>});
    fused::loop(
      std::min(compressed.block, compressed.numel - first), [=](int64_t i) {
        out[i] = (add ? out[i] : T{0}) + unit * low_bit_value<Bits, T>(in, i);
      });
  }
}

/// Calls `f` with the elements that were sent, of type T or of 16 bits.
template <class T, class F>
void with_values(const compressed_vector& compressed, F f) {
  if (compressed.values.scalar_type() == at::kHalf)
    f(compressed.values.data_ptr<at::Half>());
  else if (compressed.values.scalar_type() == at::kBFloat16)
    f(compressed.values.data_ptr<at::BFloat16>());
  else
    f(compressed.values.data_ptr<T>());
}

/// Returns the transmitted ranges.
/// @pre `compressed` is of kind `none` or `parts`
std::vector<element_range> ranges_of(const compressed_vector& compressed) {
  if (compressed.kind == compression_kind::none)
    return {{0, compressed.numel}};
  return unpack_ranges(compressed.indices, compressed.numel);
}

/// Calls `f(range, values)` for each transmitted range.
template <class T, class F>
void for_each_part(const compressed_vector& compressed, F f) {
  with_values<T>(compressed, [&](auto value) {
    for (const auto& range : ranges_of(compressed)) {
      f(range, value);
      value += range.numel;
    }
  });
}

/// Sets `target` to `weight` times the decompressed vector, or adds that
/// product to `target` if `add` is true.
template <class T>
void decode(const compressed_vector& compressed, bool add, T weight,
            T* target) {
  // Dense kinds write every element, so they need no pass to clear the target.
  if (compressed.kind == compression_kind::none) {
    with_values<T>(compressed, [&](auto value) {
      fused::loop(compressed.numel, [=](int64_t i) {
        target[i]
          = (add ? target[i] : T{0}) + weight * static_cast<T>(value[i]);
      });
    });
    return;
  }
  if (compressed.kind == compression_kind::quantize8)
    return decode_bytes(compressed, add, weight, target);
  if (compressed.kind == compression_kind::quantize4)
    return decode_few_bits<4>(compressed, add, weight, target);
  if (compressed.kind == compression_kind::sign)
    return decode_few_bits<1>(compressed, add, weight, target);
  // The remaining kinds only add to the target, so clear it first.
  if (!add)
    std::fill_n(target, compressed.numel, T{0});
  if (compressed.kind == compression_kind::low_rank)
    return add_products(compressed, weight, target);
  if (compressed.kind == compression_kind::parts) {
    for_each_part<T>(compressed, [=](element_range range, auto value) {
      auto out = target + range.offset;
      fused::loop(range.numel, [=](int64_t i) {
        out[i] += weight * static_cast<T>(value[i]);
      });
    });
    return;
  }
  // Only top_k and random_k are left: one value per index.
  with_values<T>(compressed, [&](auto value) {
    for (auto i : indices_of(compressed))
      target[i] += weight * static_cast<T>(*value++);
  });
}

void decode(const compressed_vector& compressed, bool add, double weight,
            const at::Tensor& target) {
  flat_view view{target};
  // The loops above trust lengths and indices, which may come from the network.
  check(compressed, view.numel(), target.scalar_type());
  if (compressed.numel == 0)
    return;
  if (compressed.kind == compression_kind::external)
    return decode({.numel = compressed.numel,
                   .values = decode_external(compressed, target.scalar_type())},
                  add, weight, target);
  fused::mark_written(view);
  if (auto p = view.elements<float>())
    return decode(compressed, add, static_cast<float>(weight), p);
  if (auto p = view.elements<double>())
    return decode(compressed, add, weight, p);
  // The target is on a GPU, where the loops above cannot write. Decode in host
  // memory and copy the result, which for a selection is only its values.
  if (compressed.kind == compression_kind::top_k
      || compressed.kind == compression_kind::random_k) {
    auto places = at::tensor(indices_of(compressed))
                    .to(target.device(), /*non_blocking=*/true);
    auto values = compressed.values.to(target.options(), /*non_blocking=*/true)
                    .mul(weight);
    (add ? target : target.zero_()).index_add_(0, places, values);
    return;
  }
  auto on_host
    = at::empty({compressed.numel}, target.options().device(at::kCPU));
  decode(compressed, /*add=*/false, weight, on_host);
  if (add)
    target.add_(on_host.to(target.device()));
  else
    target.copy_(on_host);
}

} // namespace

void check(const compressed_vector& compressed, int64_t numel,
           at::ScalarType type) {
  check_type(type);
  if (compressed.numel != numel)
    refuse(compressed, fmt::format("expected {} elements", numel));
  switch (compressed.kind) {
    case compression_kind::none:
      check_elements(compressed, type);
      check_length(compressed, "values", compressed.values, numel);
      return;
    case compression_kind::top_k:
      check_selection(compressed, type);
      check_part(compressed, "indices", compressed.indices, at::kByte);
      check_packed_indices(compressed.indices, compressed.values.numel(),
                           numel);
      return;
    case compression_kind::random_k:
      check_selection(compressed, type);
      return;
    case compression_kind::quantize8:
      check_levels(compressed, /*bits=*/8, type);
      return;
    case compression_kind::quantize4:
      check_levels(compressed, /*bits=*/4, type);
      return;
    case compression_kind::sign:
      check_levels(compressed, /*bits=*/1, type);
      return;
    case compression_kind::low_rank:
      check_matrices(compressed, type);
      return;
    case compression_kind::parts:
      check_parts(compressed, type);
      return;
    case compression_kind::external:
      check_part(compressed, "values", compressed.values, at::kByte);
      return;
  }
  refuse(compressed, fmt::format("unknown compression kind ({})",
                                 static_cast<int>(compressed.kind)));
}

std::vector<int32_t> indices_of(const compressed_vector& compressed) {
  return compressed.kind == compression_kind::random_k
           ? random_elements(compressed.seed, compressed.values.numel(),
                             compressed.numel)
           : unpack_indices(compressed.indices, compressed.values.numel(),
                            compressed.numel);
}

void decompress(const compressed_vector& compressed, const at::Tensor& target) {
  decode(compressed, /*add=*/false, /*weight=*/1, target);
}

void place_decompressed(const compressed_vector& compressed,
                        const at::Tensor& target) {
  flat_view view{target};
  check(compressed, view.numel(), target.scalar_type());
  if (compressed.kind != compression_kind::parts
      && compressed.kind != compression_kind::none)
    refuse(compressed, "this kind cannot overwrite elements in place");
  if (compressed.values.numel() == 0)
    return;
  fused::mark_written(view);
  auto place = [&]<class T>(T* out) {
    for_each_part<T>(compressed, [=](element_range range, auto value) {
      auto to = out + range.offset;
      fused::loop(range.numel,
                  [=](int64_t i) { to[i] = static_cast<T>(value[i]); });
    });
  };
  if (auto p = view.elements<float>())
    return place(p);
  if (auto p = view.elements<double>())
    return place(p);
  // The target is on a GPU. There may be millions of ranges, too many for one
  // transfer each, so copy the whole vector to the host and back.
  auto on_host = target.cpu();
  place_decompressed(compressed, on_host);
  target.copy_(on_host);
}

void add_decompressed(const compressed_vector& compressed, double factor,
                      const at::Tensor& target) {
  decode(compressed, /*add=*/true, factor, target);
}

} // namespace caps
