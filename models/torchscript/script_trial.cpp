#include "models/torchscript/script_trial.hpp"

#include "models/base/errors.hpp"
#include "models/torchscript/multiply_adds.hpp"
#include "models/torchscript/script_file.hpp"
#include "models/training/gradient.hpp"

#include <ATen/CPUGeneratorImpl.h>
#include <ATen/core/grad_mode.h>
#include <ATen/ops/empty.h>
#include <ATen/ops/zeros.h>
#include <ATen/ops/zeros_like.h>

#include <fmt/format.h>

namespace caps {

namespace {

/// Samples like any others, with targets.
batch make_samples(const data_shape& data, int64_t count,
                   at::ScalarType dtype) {
  auto shape = data.sample;
  shape.insert(shape.begin(), count);
  auto generator = at::detail::createCPUGenerator(1);
  auto input = at::empty(shape, dtype).uniform_(0, 1, generator);
  return {input, at::zeros({count}, data.classes > 0 ? at::kLong : dtype)};
}

/// The name of the first entry whose numbers differ.
template <class Entries>
std::string changed_entry(const Entries& entries, const at::Tensor& before,
                          const at::Tensor& after) {
  for (const auto& x : entries)
    if (!before.narrow(0, x.offset, x.numel)
           .equal(after.narrow(0, x.offset, x.numel)))
      return x.name;
  return "";
}

} // namespace

int64_t try_net(const net& model, const preset_weights& start,
                const data_shape& data, const std::string& origin) {
  // Other numbers of samples than an example that was traced may have had.
  constexpr int64_t trained = 3;
  constexpr int64_t evaluated = 5;
  const auto& layout = model.layout();
  auto weights = start.weights.clone();
  auto buffers = start.buffers.clone();
  auto refuse = [&](const std::string& what) {
    return input_error(fmt::format("{}: {}", origin, what));
  };
  auto attempt = [&](const char* what, int64_t count, auto&& f) {
    try {
      f(make_samples(data, count, weights.scalar_type()));
    } catch (const input_error&) {
      throw;
    } catch (const std::exception& e) {
      throw refuse(fmt::format("cannot {} {} samples of {}: {}", what, count,
                               shape_text(data.sample), first_cause(e)));
    }
  };
  attempt("train on", trained, [&](const batch& samples) {
    gradient_tensors tensors{weights, at::zeros_like(weights), buffers};
    compute_gradient(model, tensors, samples,
                     at::detail::createCPUGenerator(1));
  });
  auto name = changed_entry(layout.entries(), start.weights, weights);
  if (!name.empty())
    throw refuse(fmt::format("changes its parameter '{}' itself; only the "
                             "optimizer can",
                             name));
  buffers.copy_(start.buffers);
  int64_t multiply_adds = 0;
  attempt("evaluate", evaluated, [&](const batch& samples) {
    at::NoGradGuard no_grad;
    auto parameters = parameter_views(layout, weights);
    auto statistics = buffer_views(layout, buffers);
    multiply_add_counter counter;
    model.forward({parameters, statistics, false, {}}, samples.input);
    multiply_adds = counter.count() / evaluated;
  });
  name = changed_entry(layout.buffers(), start.buffers, buffers);
  if (!name.empty())
    throw refuse(fmt::format("changes its buffer '{}' in evaluation; put that "
                             "under `if self.training`",
                             name));
  return multiply_adds;
}

} // namespace caps
