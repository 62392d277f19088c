// Runs a node's model on test samples for the viewer, producing class
// probabilities and first-layer feature maps.

#include "runtime/reporting/viewer/predictions.hpp"

#include "messages/base/errors.hpp"
#include "models/data/preprocessing.hpp"
#include "models/training/evaluation.hpp"

#include <ATen/TensorOperators.h>
#include <ATen/core/grad_mode.h>
#include <ATen/ops/conv2d.h>
#include <ATen/ops/empty.h>

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <tuple>

namespace caps {

namespace {

using json = nlohmann::ordered_json;

constexpr size_t samples_shown = 12;
constexpr int64_t classes_shown = 3;
constexpr int64_t tokens_shown = 32;
/// Maximum number of feature maps, and of values per image, to display.
constexpr int64_t maps_shown = 64;
constexpr int64_t pixels_max = 3 * 128 * 128;

/// Concatenates all tensors of a state into one of shape [numel].
at::Tensor flat(const node_state& state, int64_t numel, at::ScalarType type) {
  auto result = at::empty({numel}, at::kDouble);
  auto to = result.data_ptr<double>();
  int64_t count = 0;
  for (const auto& part : state.parts) {
    count += static_cast<int64_t>(part.values.size());
    if (count > numel)
      break;
    to = std::ranges::copy(part.values, to).out;
  }
  if (count != numel)
    throw input_error(
      fmt::format("node {} holds only a slice of the model", state.node));
  return result.to(type);
}

/// Min-max scales the values to integers from 0 to 255.
json to_grayscale(const at::Tensor& image) {
  auto values = image.contiguous().to(at::kDouble);
  auto low = values.min().item().toDouble();
  auto range = values.max().item().toDouble() - low;
  auto result = json::array();
  for (auto value :
       std::span{values.data_ptr<double>(), static_cast<size_t>(image.numel())})
    result.push_back(range > 0 ? static_cast<int>(255 * (value - low) / range)
                               : 0);
  return result;
}

/// Returns the first layer's feature maps for an image, if that layer is a
/// convolution.
json first_layer_feature_maps(const task& model, const at::Tensor& weights,
                              const at::Tensor& input_image) {
  const auto& entries = model.layout().entries();
  const auto& first = entries.front();
  if (input_image.dim() != 4 || first.shape.size() != 4
      || first.default_role != parameter_role::convolution
      || first.shape[1] != input_image.size(1) || first.shape[0] > maps_shown)
    return nullptr;
  auto part = [&](const parameter_entry& entry) {
    return weights.narrow(0, entry.offset, entry.numel).view(entry.shape);
  };
  c10::optional<at::Tensor> bias;
  if (entries.size() > 1 && entries[1].shape == std::vector{first.shape[0]}
      && entries[1].role == parameter_role::bias)
    bias = part(entries[1]);
  auto activations = at::conv2d(input_image, part(first), bias).relu();
  auto maps = json::array();
  for (int64_t i = 0; i < activations.size(1); ++i)
    maps.push_back(to_grayscale(activations.select(0, 0).select(0, i)));
  return {{"layer", first.name},
          {"height", activations.size(2)},
          {"width", activations.size(3)},
          {"maps", std::move(maps)}};
}

/// Returns each sample's most probable classes, with their probabilities.
json top_classes(const at::Tensor& logits) {
  auto [probabilities, classes]
    = logits.softmax(1).topk(std::min(classes_shown, logits.size(1)), 1);
  auto result = json::array();
  for (int64_t i = 0; i < logits.size(0); ++i) {
    auto own = json::array();
    for (int64_t k = 0; k < probabilities.size(1); ++k)
      own.push_back(
        {classes[i][k].item().toLong(), probabilities[i][k].item().toDouble()});
    result.push_back(std::move(own));
  }
  return result;
}

/// Describes the class or value predicted for each sample.
json predicted_samples(const batch& samples, const at::Tensor& output,
                       const data_shape& shape) {
  auto has_classes = shape.classes > 0 && output.dim() == 2;
  auto classes = has_classes ? top_classes(output) : json::array();
  auto all = json::array();
  for (int64_t i = 0; i < samples.target.size(0); ++i) {
    auto sample = samples.input.select(0, i);
    json one{{"pixels", sample.dim() == 3 && sample.numel() <= pixels_max
                          ? to_grayscale(sample)
                          : json(nullptr)},
             {"target", samples.target[i].item().toDouble()}};
    if (has_classes)
      one["classes"] = classes[static_cast<size_t>(i)];
    else
      one["output"] = output[i].item().toDouble();
    all.push_back(std::move(one));
  }
  return all;
}

/// A token's character if it has one, otherwise its id in angle brackets.
std::string token_label(const token_vocabulary& vocabulary, int64_t id) {
  if (!vocabulary.characters.empty())
    return vocabulary.characters.at(static_cast<size_t>(id));
  if (vocabulary.kind == "bytes" && id < 128)
    return {static_cast<char>(id)};
  return fmt::format("<{}>", id);
}

/// Describes the prediction of each sample's last target token.
json next_token_samples(const batch& samples, const at::Tensor& logits,
                        const token_vocabulary& vocabulary) {
  auto result = json::array();
  int64_t i = 0;
  for (auto& candidates : top_classes(logits.select(1, -1))) {
    for (auto& candidate : candidates)
      candidate[0] = token_label(vocabulary, candidate[0].get<int64_t>());
    std::string context;
    for (const auto& id : samples.input[i].slice(0, -tokens_shown).unbind())
      context += token_label(vocabulary, id.item().toLong());
    auto target = samples.target[i++][-1].item().toLong();
    result.push_back({{"pixels", nullptr},
                      {"context", context},
                      {"target", token_label(vocabulary, target)},
                      {"classes", candidates}});
  }
  return result;
}

} // namespace

const predictions::subject& predictions::subject_of(recording_file& file) {
  auto found = subjects_.find(file.path().string());
  if (found != subjects_.end())
    return found->second;
  auto plan = plan_without_events_of(file, registry_);
  auto type = c10::typeMetaToScalarType(plan.training.options.dtype());
  return subjects_[file.path().string()]
         = {plan.model, plan.result.test, type, plan.data.transform};
}

json predictions::of(recording_file& file, const node_state& weights,
                     const node_state* buffers) {
  at::NoGradGuard no_grad;
  const auto& loaded = subject_of(file);
  const auto& test = loaded.test.of(static_cast<node_id>(weights.node));
  if (test.indices.empty())
    throw input_error(fmt::format("node {} has no test samples", weights.node));
  auto count = std::min(samples_shown, test.indices.size());
  auto samples
    = test.data->gather(std::span{test.indices}.first(count), loaded.dtype);
  auto shape = test.data->shape();
  const auto& layout = loaded.model->layout();
  auto type = loaded.dtype;
  auto own = flat(weights, layout.numel(), type);
  auto state = buffers != nullptr ? flat(*buffers, layout.buffer_numel(), type)
                                  : at::empty({0}, type);
  auto output = loaded.model->predict(own, state, samples).output;
  auto all
    = samples.is_text()
        ? next_token_samples(samples, output,
                             loaded.transform ? loaded.transform->vocabulary
                                              : token_vocabulary{})
        : predicted_samples(samples, output, shape);
  return {{"event", weights.sequence},
          {"exact", weights.exact},
          {"shape", shape.sample},
          {"samples", std::move(all)},
          {"maps", first_layer_feature_maps(*loaded.model, own,
                                            samples.input.narrow(0, 0, 1))}};
}

} // namespace caps
