// Converts the chunks of an all-reduce to message fields and back, for
// `ring_reducer` and `butterfly_reducer`. It may round the "proper" elements,
// but not those appended to them, such as the model's buffers. A run may train
// a small proxy model and simulate the traffic of a large target model. A
// field's growth is then the factor between their sizes.

#include "actors/protocols/groups/ring/chunk_codec.hpp"

#include "actors/protocols/core/compressed_payload.hpp"
#include "actors/protocols/core/group_sizes.hpp"
#include "models/compression/error_feedback.hpp"
#include "models/compression/parts.hpp"
#include "models/compression/quantize8.hpp"
#include "models/compression/value_format.hpp"
#include "models/tensor/memory_traffic.hpp"

#include <ATen/ops/cat.h>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

namespace caps {

namespace {

at::Tensor decode_chunk_field(const named_values& values, std::string_view name,
                              int64_t numel, const at::Tensor& like) {
  auto dense = values.find(name);
  if (dense == nullptr) {
    auto result = like.new_empty({numel});
    if (numel > 0)
      decompress(values.compressed(name, numel, like.scalar_type()), result);
    return result;
  }
  if (!dense->is_floating_point() || dense->dim() != 1
      || dense->numel() != numel)
    throw error(fmt::format("another node's chunk is {}, but {} is needed",
                            describe_tensor(*dense),
                            describe_shape(like.scalar_type(), {numel})));
  return dense->to(like.scalar_type());
}

/// Returns the power of two that moves the largest element to the top of
/// float16's range, as loss scaling does, so that small ones do not vanish.
double float16_scale(const at::Tensor& values) {
  auto largest = values.abs().max().item<double>();
  if (largest == 0 || !std::isfinite(largest))
    return 1;
  return std::ldexp(1.0, std::clamp(14 - std::ilogb(largest), -100, 100));
}

/// Returns how many elements of `range` precede `end`.
int64_t numel_before(int64_t end, element_range range) {
  return std::max<int64_t>(0, std::min(end - range.offset, range.numel));
}

} // namespace

void allreduce_term::visit_state(state_visitor& visitor) {
  visit_value(visitor, "values", values);
  visit_value(visitor, "appended", appended);
  visit_value(visitor, "growth", growth);
  visit_value(visitor, "missing", missing);
  visit_value(visitor, "abstains", abstains);
  visit_value(visitor, "is_compressed", is_compressed);
}

chunk_codec::chunk_codec(role_base& owner, const ring_options& options)
  : owner_(owner), options_(options) {
  owner.declare_message("ring_chunk");
  if (auto rule = rounding_of(options.compression.factory())) {
    quantizer_ = rule->quantizer->make();
    keeps_error_ = rule->error_feedback;
  }
  owner.declared_state().add_visited(
    "ring_chunks", std::bind_front(&chunk_codec::visit_state, this),
    never_copied);
}

void chunk_codec::begin(const allreduce_term& term) {
  like_ = term.values.new_empty({0});
  proper_numel_ = term.proper_numel();
  appended_ = term.appended;
  growth_ = term.growth;
  is_compressed_ = term.is_compressed;
  error_ = quantizes() && keeps_error_ ? like_.new_zeros({proper_numel_})
                                       : at::Tensor{};
}

at::Tensor chunk_codec::take_error() {
  return std::exchange(error_, {});
}

// -- values -------------------------------------------------------------------

/// Whether a chunk is sent at reduced precision. Chunks within a site never
/// are.
bool chunk_codec::rounds(const chunk_place& place) const {
  return place.may_round && (quantizes() || options_.allreduce.rounds());
}

int64_t chunk_codec::rounded_in(const chunk_place& place) const {
  return rounds(place) ? numel_before(proper_numel_, place.range) : 0;
}

void chunk_codec::set_rounded(named_values& values, const char* field,
                              const at::Tensor& chunk,
                              random_stream& stream) const {
  const auto& dtype = options_.allreduce.dtype;
  if (quantizes()) {
    values.set_compressed(field, quantizer_->compress(chunk, stream));
  } else if (dtype == "int8") {
    static const auto to_nearest = quantize8()->make();
    values.set_compressed(field, to_nearest->compress(chunk, stream));
  } else if (dtype == "float16") {
    auto scale = float16_scale(chunk);
    values.set({field, to_half(host_vector(chunk.mul(scale)))});
    values.set({"scale", scale});
  } else {
    values.set({field, chunk.to(at::kBFloat16)});
  }
}

named_values chunk_codec::encode(const at::Tensor& chunk,
                                 const chunk_place& place, int64_t divisor) {
  named_values result;
  // A chunk has up to two fields: "rounded" for its leading elements, and "sum"
  // for the elements that must stay exact.
  auto rounded = rounded_in(place);
  if (chunk.numel() > 0 && options_.compression.factory().only_skips_ranges())
    result.set_compressed("sum", omit_zero_runs(chunk));
  else if (rounded < chunk.numel())
    result.set({"sum", chunk.slice(0, rounded)});
  if (rounded == 0)
    return result;
  auto head = chunk.slice(0, 0, rounded).contiguous();
  // Charge the simulated host for reading the chunk, and with error feedback
  // for reading and writing the error.
  count_passes(error_.defined() ? 3 : 1, head);
  if (quantizes() || options_.allreduce.dtype == "int8")
    count_compression(head);
  set_rounded(result, "rounded", head, owner_.node().stream());
  // Keep the rounding error for error feedback. It will be added to a term of
  // the next sum, so an error in a mean is multiplied by the number of terms.
  if (error_.defined())
    error_.narrow(0, place.range.offset, rounded)
      .add_(head.sub(decode_chunk_field(result, "rounded", rounded, like_)),
            divisor);
  return result;
}

at::Tensor chunk_codec::decode(const named_values& values,
                               const chunk_place& place) const {
  auto rounded = rounded_in(place);
  auto exact
    = decode_chunk_field(values, "sum", place.range.numel - rounded, like_);
  if (rounded == 0)
    return exact;
  auto head = decode_chunk_field(values, "rounded", rounded, like_);
  if (values.contains("scale"))
    head = head.div(values.scalar("scale"));
  // Charge the simulated host for writing the decoded values.
  count_passes(1, head);
  return at::cat({head.to(like_.device()), exact});
}

// -- sizes --------------------------------------------------------------------

named_values chunk_codec::for_sending(named_values values,
                                      const chunk_place& place) {
  values.erase("padding");
  for (const auto& [name, payload] : values.compressed_fields())
    bytes_saved_ += payload.numel * like_.element_size()
                    - static_cast<int64_t>(size_bytes(to_unchecked(payload)));
  if (growth_)
    project(values, place);
  return values;
}

int64_t chunk_codec::proper_target_numel() const {
  if (!growth_ || *growth_ == no_growth)
    return proper_numel_;
  return std::llround(*growth_ * static_cast<double>(proper_numel_));
}

/// Annotates the fields so that the network charges them with the size of the
/// same chunk of the target model.
void chunk_codec::project(named_values& values,
                          const chunk_place& place) const {
  set_growth(values, "rounded", no_growth);
  set_growth(values, "sum", no_growth);
  if (growth_ == no_growth)
    return;
  auto is_rounded = rounds(place);
  auto actual = is_rounded ? rounded_in(place) : place.range.numel;
  auto projected = static_cast<double>(
    is_rounded ? numel_before(proper_target_numel(), place.in_target)
               : place.in_target.numel);
  if (actual > 0) {
    set_growth(values, is_rounded ? "rounded" : "sum",
               projected / static_cast<double>(actual));
  } else if (projected > 0) { // only a field with elements can grow
    random_stream unused{0};
    if (is_rounded)
      set_rounded(values, "padding", like_.new_zeros({1}), unused);
    else
      values.set({"padding", like_.new_zeros({1})});
    set_growth(values, "padding", projected);
  }
}

void chunk_codec::visit_state(state_visitor& visitor) {
  visit_value(visitor, "like", like_);
  visit_value(visitor, "numel", proper_numel_);
  visit_value(visitor, "appended", appended_);
  visit_value(visitor, "growth", growth_);
  visit_value(visitor, "is_compressed", is_compressed_);
  visit_value(visitor, "error", error_);
  visit_value(visitor, "bytes_saved", bytes_saved_);
}

} // namespace caps
