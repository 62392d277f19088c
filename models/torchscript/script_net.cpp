#include "models/torchscript/script_net.hpp"

#include "models/base/errors.hpp"
#include "models/base/file_digest.hpp"
#include "models/base/file_text.hpp"
#include "models/tensor/parameter_vector.hpp"
#include "models/torchscript/script_graph.hpp"
#include "models/torchscript/script_trial.hpp"

#include <ATen/ops/cat.h>
#include <ATen/ops/empty.h>
#include <ATen/ops/mse_loss.h>
#include <ATen/ops/zeros_like.h>

#include <fmt/format.h>

#include <filesystem>
#include <mutex>

namespace caps {

namespace {

/// Scales and shifts of normalization layers are vectors, and so is the weight
/// beside such a shift; all else has more dimensions.
parameter_kind kind_of(const script_file::entry& x, parameter_kind before) {
  auto is_bias = x.name == "bias" || x.name.ends_with(".bias");
  if (!is_bias)
    return x.value.dim() > 1 ? parameter_kind::weight
                             : parameter_kind::norm_weight;
  return before == parameter_kind::norm_weight ? parameter_kind::norm_bias
                                               : parameter_kind::bias;
}

std::shared_ptr<const parameter_layout> layout_of(const script_file& file) {
  auto result = std::make_shared<parameter_layout>();
  auto before = parameter_kind::weight;
  for (const auto& x : file.parameters) {
    before = kind_of(x, before);
    result->add(x.name, x.value.sizes().vec(), before);
  }
  for (const auto& x : file.buffers)
    result->add_buffer(x.name, x.value.sizes().vec(),
                       x.name.ends_with("running_var") ? 1 : 0);
  return result;
}

at::Tensor flat(const std::vector<script_file::entry>& xs,
                at::ScalarType dtype) {
  std::vector<at::Tensor> parts{at::empty({0}, dtype)};
  for (const auto& x : xs)
    parts.push_back(x.value.detach().to(dtype).reshape({-1}));
  return at::cat(parts);
}

preset_weights start_of(const script_file& file) {
  auto dtype = file.parameters[0].value.scalar_type() == at::kDouble
                 ? at::kDouble
                 : at::kFloat;
  return {flat(file.parameters, dtype), flat(file.buffers, dtype)};
}

class script_net final : public net {
public:
  /// `drawn`: starts with other parameters than the file's.
  script_net(const script_file& file, const data_shape& data, bool drawn)
    : net(layout_of(file)), origin_(file.origin), classes_(data.classes),
      start_(start_of(file)), training_(make_script_graph(file, true)),
      evaluation_(make_script_graph(file, false)),
      multiply_adds_(try_net(*this, start_, data, origin_)) {
    if (drawn)
      forget_training();
  }

  at::Tensor forward(const forward_pass& pass,
                     const at::Tensor& input) const override {
    const auto& now = pass.training ? training_ : evaluation_;
    if (now.graph.draws && !pass.generator.defined())
      throw error(
        fmt::format("{}: needs a random generator and got none", origin_));
    std::vector<c10::IValue> stack{input, pass.generator};
    for (const auto& x : pass.parameters)
      stack.emplace_back(x);
    // What is written to a buffer has no derivative.
    for (const auto& x : pass.buffers)
      stack.emplace_back(x.detach());
    for (const auto& x : constants(now, pass.parameters[0].options()))
      stack.emplace_back(x);
    torch::jit::InterpreterState{now.graph.code}.run(stack);
    return scores(stack, input.size(0));
  }

  at::Tensor loss(const at::Tensor& output,
                  const at::Tensor& target) const override {
    return classes_ > 0 ? net::loss(output, target)
                        : at::mse_loss(output, target);
  }

  int64_t multiply_adds() const override { return multiply_adds_; }

  const preset_weights* start() const override { return &start_; }

private:
  /// Leaves the parameters to be drawn, and has statistics begin with nothing;
  /// other buffers are a part of the net.
  void forget_training() {
    start_.weights = at::Tensor{};
    auto views = buffer_views(layout(), start_.buffers);
    for (size_t i = 0; i < views.size(); ++i)
      if (layout().buffers()[i].name.find("running_") != std::string::npos)
        views[i].fill_(layout().buffers()[i].initial);
  }

  struct part {
    explicit part(script_graph x) : graph(std::move(x)) {}

    script_graph graph;
    /// Its constants of another type or on another device than the file has.
    mutable std::vector<std::pair<at::TensorOptions, std::vector<at::Tensor>>>
      others;
  };

  /// The constants of a part where the parameters are.
  std::vector<at::Tensor> constants(const part& x,
                                    const at::TensorOptions& options) const {
    const auto& own = x.graph.constants;
    if (own.empty()
        || (options.dtype() == at::kFloat && options.device().is_cpu()))
      return own;
    std::lock_guard lock{mutex_};
    for (const auto& [known, others] : x.others)
      if (known.dtype() == options.dtype()
          && known.device() == options.device())
        return others;
    std::vector<at::Tensor> others;
    for (const auto& y : own)
      others.push_back(y.is_floating_point() ? y.to(options)
                                             : y.to(options.device()));
    return x.others.emplace_back(options, std::move(others)).second;
  }

  /// What the script returned, as a net's scores.
  at::Tensor scores(const std::vector<c10::IValue>& stack,
                    int64_t count) const {
    if (stack.size() != 1 || !stack[0].isTensor())
      throw input_error(fmt::format("{}: forward returns no tensor, expected "
                                    "one of scores [n, classes]",
                                    origin_));
    auto result = stack[0].toTensor();
    auto is = [&](at::IntArrayRef shape) { return result.sizes() == shape; };
    if (classes_ == 0) {
      if (is({count, 1}))
        return result.squeeze(1);
      if (is({count}))
        return result;
    } else {
      if (is({count, classes_}))
        return result;
      // Cross entropy with a score of zero is binary cross entropy.
      if (classes_ == 2 && (is({count, 1}) || is({count}))) {
        auto second = result.reshape({count, 1});
        return at::cat({at::zeros_like(second), second}, 1);
      }
    }
    throw input_error(fmt::format(
      "{}: forward returns {} for {} samples, expected {}", origin_,
      shape_text(result.sizes().vec()), count,
      classes_ == 0 ? shape_text({count})
                    : fmt::format("{}, a score for each class of the data",
                                  shape_text({count, classes_}))));
  }

  std::string origin_;
  int64_t classes_;
  preset_weights start_;
  part training_;
  part evaluation_;
  mutable std::mutex mutex_;
  int64_t multiply_adds_;
};

class script_factory final : public net_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.file("file", file_,
                 "a net as torch.jit.script or torch.jit.trace makes it and "
                 "save writes it; it is a program, and runs as one");
    digest_.describe(visitor, "digest", "model.file", file_);
    visitor.boolean("fresh", fresh_,
                    "draw the first parameters, as initialization says, in "
                    "place of those in the file");
  }

  std::shared_ptr<const net> make(const data_shape& data) const override {
    if (file_.empty())
      throw input_error("model.file: is not set, expected a file that "
                        "torch.jit.save has written");
    std::error_code unknown;
    if (!std::filesystem::is_regular_file(file_, unknown))
      throw input_error(fmt::format("{}: cannot be read, expected a file that "
                                    "torch.jit.save has written",
                                    file_));
    auto bytes = text_of_file(file_);
    digest_.check(bytes, file_);
    return std::make_shared<script_net>(read_script(bytes, file_), data,
                                        fresh_);
  }

private:
  std::string file_;
  file_digest digest_;
  bool fresh_ = false;
};

} // namespace

std::unique_ptr<net_factory> make_script_factory() {
  return std::make_unique<script_factory>();
}

} // namespace caps
