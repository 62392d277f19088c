#pragma once

#include "models/io/safetensors.hpp"
#include "models/nets/gpt.hpp"
#include "tests/models/nets/support.hpp"
#include "tests/models/support/reference.hpp"

#include <map>
#include <string>

namespace caps::test {

/// The model, batch and expected results of tests/reference/make_gpt.py.
struct gpt_reference : instance {
  tensor_file file = read_safetensors(reference_folder() / "gpt.safetensors");
  std::map<std::string, at::Tensor> expected;
  batch samples;

  gpt_reference()
    : instance(make_gpt({.sample = {5}, .vocabulary = 11},
                        {.layers = 2, .heads = 2, .width = 6, .bias = true}),
               1, at::kDouble) {
    for (const auto& x : file.tensors)
      expected[x.name] = x.value;
    weights.copy_(expected.at("weights"));
    const auto& tokens = expected.at("tokens");
    samples = {tokens.narrow(1, 0, 5), tokens.narrow(1, 1, 5)};
  }

  gradient_summary backward() const {
    return compute_gradient(*model, {weights, gradient, buffers}, samples, 1);
  }

  double max_error(const std::string& name, const at::Tensor& actual) const {
    return (actual - expected.at(name)).abs().max().item().toDouble();
  }
};

} // namespace caps::test
