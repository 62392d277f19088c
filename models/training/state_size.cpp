#include "models/training/state_size.hpp"

#include "models/io/state_archive.hpp"

#include <ATen/ops/linspace.h>

#include <cmath>

namespace caps {

namespace {

constexpr int64_t probe_width = 128;
constexpr int64_t probe_numel = probe_width * probe_width;
constexpr double probe_bytes = sizeof(float) * probe_numel;

std::shared_ptr<const parameter_layout> probe_layout() {
  auto result = std::make_shared<parameter_layout>();
  result->add("weight", {probe_width, probe_width}, parameter_kind::weight);
  return result;
}

at::Tensor probe_vector() {
  return at::linspace(1, 2, probe_numel, at::kFloat);
}

template <class Component>
double vectors_in(Component& x) {
  state_writer writer;
  x.visit_state(writer);
  double bytes = 0;
  for (const auto& [name, value] : writer.contents().tensors)
    bytes += static_cast<double>(value.nbytes());
  return std::round(bytes / probe_bytes);
}

} // namespace

double optimizer_vectors(const optimizer_maker& make) {
  auto weights = probe_vector();
  auto rule = make(probe_layout(), weights.options());
  rule->step(weights, probe_vector(), weights);
  return vectors_in(*rule);
}

stream_size size_of_stream(const compressor_choice& choice) {
  random_stream stream{0};
  auto layout = probe_layout();
  auto compressor = choice.factory().make(*layout, stream);
  if (compressor == nullptr)
    return {};
  auto values = probe_vector();
  auto message = compressor->encode_gradient({values, values, 1}, stream);
  return {vectors_in(*compressor),
          static_cast<double>(size_bytes(message)) / probe_bytes};
}

} // namespace caps
