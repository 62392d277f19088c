// Adapts a model written in C++ (`net`) to `task`, the interface through which
// nodes train, evaluate and save any model. It computes on the calling thread,
// unlike a Python task.

#include "models/training/native_task.hpp"

#include "models/io/weights.hpp"
#include "models/tensor/allocation_route.hpp"

#include <utility>

namespace caps {

namespace {

class native_task final : public task {
public:
  native_task(std::shared_ptr<const net> model, preset_weights start,
              std::shared_ptr<const parameter_layout> layout)
    : task({.layout = layout != nullptr ? layout : model->layout_ptr(),
            .start = std::move(start),
            .multiply_adds = model->multiply_adds(),
            .sums_loss = model->sums_loss()}),
      model_(std::move(model)) {}

  gradient_summary gradient(gradient_tensors& tensors,
                            const gradient_request& request) const override {
    no_spill_guard activations;
    return compute_gradient(*model_, tensors,
                            request.gather(tensors.weights.options()),
                            request.dropout_seed);
  }

  evaluation_sum evaluate(const at::Tensor& weights, const at::Tensor& buffers,
                          const dataset& data, std::span<const int64_t> samples,
                          int64_t top) const override {
    if (samples.empty())
      return {};
    no_spill_guard activations;
    return evaluate_batch(
      *model_, weights, buffers,
      data.gather_on(weights.device(), samples, weights.scalar_type()), top);
  }

  model_prediction predict(const at::Tensor& weights, const at::Tensor& buffers,
                           const batch& samples) const override {
    return predict_batch(*model_, weights, buffers, samples);
  }

  tensor_file state_dict(const at::Tensor& weights,
                         const at::Tensor& buffers) const override {
    return export_weights(layout(), weights, buffers);
  }

  void load_state_dict(const tensor_file& contents, const std::string& origin,
                       const at::Tensor& weights,
                       const at::Tensor& buffers) const override {
    import_weights(layout(), contents, origin, weights, buffers);
  }

private:
  std::shared_ptr<const net> model_;
};

} // namespace

std::shared_ptr<const task>
make_native_task(std::shared_ptr<const net> model, preset_weights start,
                 std::shared_ptr<const parameter_layout> layout) {
  return std::make_shared<native_task>(std::move(model), std::move(start),
                                       std::move(layout));
}

} // namespace caps
