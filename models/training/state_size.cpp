#include "models/training/state_size.hpp"

#include "models/io/state_archive.hpp"

#include <ATen/ops/linspace.h>

#include <algorithm>

namespace caps {

namespace {

std::shared_ptr<const parameter_layout> single_matrix() {
  auto result = std::make_shared<parameter_layout>();
  result->add("weight", {128, 128}, parameter_role::matrix);
  return result;
}

/// Returns the parameters of `model` with short dimensions.
std::shared_ptr<const parameter_layout>
miniature_of(const parameter_layout& model) {
  constexpr int64_t extent_max = 16;
  auto result = std::make_shared<parameter_layout>();
  for (auto entry : model.entries()) {
    for (auto& extent : entry.shape)
      extent = std::min(extent, extent_max);
    auto index = result->add(entry.name, entry.shape, entry.role);
    for (const auto& alias : entry.aliases)
      result->add_alias(alias, index);
  }
  return result;
}

at::Tensor probe_vector(const parameter_layout& layout) {
  return at::linspace(1, 2, layout.numel(), at::kFloat);
}

/// Returns the size of the state of `x` that has the dtype of `like`, relative
/// to `like`.
template <class Component>
double vectors_in(Component& x, const at::Tensor& like) {
  state_writer writer;
  x.visit_state(writer);
  int64_t numel = 0;
  for (const auto& [name, value] : writer.contents().tensors)
    if (value.dtype() == like.dtype())
      numel += value.numel();
  return static_cast<double>(numel) / static_cast<double>(like.numel());
}

} // namespace

double optimizer_vectors(const optimizer_maker& make,
                         const parameter_layout* model) {
  auto layout = model != nullptr ? miniature_of(*model) : single_matrix();
  auto weights = probe_vector(*layout);
  auto rule = make(layout, weights.options());
  rule->step(weights, probe_vector(*layout), weights);
  return vectors_in(*rule, weights);
}

stream_size size_of_stream(const compressor_choice& choice) {
  random_stream stream{0};
  auto layout = single_matrix();
  auto compressor = choice.factory().make(*layout, stream);
  if (compressor == nullptr)
    return {};
  auto values = probe_vector(*layout);
  auto message = compressor->encode_gradient({values, values, 1}, stream);
  return {vectors_in(*compressor, values),
          static_cast<double>(size_bytes(message))
            / static_cast<double>(values.nbytes())};
}

} // namespace caps
