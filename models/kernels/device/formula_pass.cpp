#include "models/kernels/device/formula_pass.hpp"

#include "models/kernels/device/kernel_source.hpp"
#include "models/kernels/device/kernels.hpp"

#include <ATen/ops/zeros.h>

#include <compare>
#include <map>
#include <mutex>

namespace caps {

namespace {

/// Cache key of a compiled kernel.
struct kernel_key {
  int device;
  at::ScalarType real;
  std::vector<formula::step> steps;
  std::vector<uint16_t> outputs;
  std::optional<uint16_t> counted;

  auto operator<=>(const kernel_key&) const = default;
};

/// Returns a rule's kernel, compiling it on first use. Kernels stay loaded
/// until the process exits.
const kernel& kernel_of(const formula& rule, const at::Tensor& like) {
  static std::mutex mutex;
  static auto& known = *new std::map<kernel_key, std::unique_ptr<const kernel>>;
  auto device = like.device();
  kernel_key key{static_cast<int>(device.type()) * 1000 + device.index(),
                 like.scalar_type(), rule.steps(), rule.outputs(),
                 rule.counted()};
  std::lock_guard guard{mutex};
  auto& result = known[std::move(key)];
  if (!result)
    result = make_kernel(device, like.scalar_type(), kernel_source(rule));
  return *result;
}

} // namespace

bool runs_formulas(const at::Tensor& like) noexcept {
  auto type = like.scalar_type();
  return (type == at::kFloat || type == at::kDouble) && !like.is_cpu()
         && kernel_compiler_for(like.device().type()) != nullptr;
}

void run_formula(const formula& rule, element_range range,
                 std::span<const at::Tensor* const> outs,
                 std::span<const at::Tensor* const> ins,
                 const at::Tensor* count) {
  if (range.numel == 0)
    return;
  std::vector<void*> vectors;
  for (const auto* x : ins)
    vectors.push_back(x->data_ptr());
  for (const auto* x : outs)
    vectors.push_back(x->data_ptr());
  std::vector<float> floats;
  std::vector<double> doubles;
  for (const auto& c : rule.coefficients()) {
    floats.push_back(c.as<float>());
    doubles.push_back(c.as<double>());
  }
  // In the order in which `kernel_source` declares them.
  std::vector<void*> arguments{&range.offset, &range.numel};
  for (auto& x : vectors)
    arguments.push_back(&x);
  const auto& like = ins.empty() ? *outs.front() : *ins.front();
  for (size_t i = 0; i < floats.size(); ++i)
    if (like.scalar_type() == at::kFloat)
      arguments.push_back(&floats[i]);
    else
      arguments.push_back(&doubles[i]);
  auto counter = count == nullptr ? nullptr : count->data_ptr();
  if (count != nullptr)
    arguments.push_back(&counter);
  constexpr auto at_once = int64_t{kernel_threads} * kernel_elements;
  kernel_of(rule, like)
    .launch((range.numel + at_once - 1) / at_once, arguments.data());
}

element_counts::element_counts(size_t size, c10::Device device)
  : counts_(at::zeros({static_cast<int64_t>(size)},
                      at::device(device).dtype(at::kLong))) {}

at::Tensor element_counts::of(size_t k) const {
  return counts_.narrow(0, static_cast<int64_t>(k), 1);
}

std::vector<int64_t> element_counts::read() const {
  auto here = counts_.cpu();
  auto first = here.data_ptr<int64_t>();
  return {first, first + here.numel()};
}

} // namespace caps
