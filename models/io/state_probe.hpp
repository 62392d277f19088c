#pragma once

#include "models/io/state_archive.hpp"
#include "models/tensor/parameter_layout.hpp"

#include <ATen/ops/linspace.h>

#include <memory>

// Helpers for measuring how much state an optimizer or compressor keeps: run it
// on a small tensor, save its state, and count the elements. This also works
// for plugins, which need not declare a size. The memory estimate before a run
// uses the results.

namespace caps {

/// Returns a small layout of one matrix.
inline std::shared_ptr<const parameter_layout> probe_layout() {
  auto result = std::make_shared<parameter_layout>();
  result->add("weight", {128, 128}, parameter_role::matrix);
  return result;
}

inline at::Tensor probe_vector(const parameter_layout& layout) {
  return at::linspace(1, 2, layout.numel(), at::kFloat);
}

/// Returns the size of the state of `component`, in multiples of the size of
/// `like`. Only tensors with the dtype of `like` count.
template <class Component>
double vectors_in(Component& component, const at::Tensor& like) {
  state_writer writer;
  component.visit_state(writer);
  int64_t numel = 0;
  for (const auto& [name, value] : writer.contents().tensors)
    if (value.dtype() == like.dtype())
      numel += value.numel();
  return static_cast<double>(numel) / static_cast<double>(like.numel());
}

} // namespace caps
