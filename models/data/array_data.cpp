// Datasets from .npz files, directories of .npy files, and safetensors files.

#include "messages/base/errors.hpp"
#include "messages/base/name_list.hpp"
#include "models/data/factories.hpp"
#include "models/data/file_data.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <ranges>
#include <type_traits>

namespace caps {

namespace {

/// Reads an array of shape [n] or [n, 1] as class labels or regression targets.
labeled_samples read_label_array(const file_array& array, bool regression,
                                 at::ScalarType dtype) {
  if (array.shape.empty() || array.shape.size() > 2
      || (array.shape.size() == 2 && array.shape[1] != 1))
    throw data_error(
      fmt::format("{}: has the shape {}, expected one label for each sample",
                  array.origin, shape_text(array.shape)));
  check_finite_array(array, dtype);
  labeled_samples result;
  with_type_of(array, [&](auto type) {
    for (int64_t i = 0; i < array.size(); ++i) {
      auto label = element_at<decltype(type)>(array.bytes.data(), i);
      auto real = static_cast<double>(label);
      if (regression)
        result.targets.push_back(real);
      else if (array.is_real() && !is_exact_integer(real))
        throw data_error(fmt::format(
          "{}: sample {} has label {}, but data.classes requires integers",
          array.origin, i, real));
      else if constexpr (std::is_integral_v<decltype(type)>)
        result.labels.push_back(std::to_string(label));
      else
        result.labels.push_back(std::to_string(std::llround(real)));
    }
  });
  return result;
}

/// Reads an integer array of shape [samples] or [samples, 1].
std::vector<std::string> read_client_array(const file_array& ids,
                                           size_t samples) {
  if (ids.is_real() || ids.shape.empty() || ids.numel() != ids.size()
      || ids.shape.size() > 2 || static_cast<size_t>(ids.size()) != samples)
    throw data_error(fmt::format(
      "{}: has the dtype {} and shape {}, expected {} integer client ids",
      ids.origin, at::toString(ids.type), shape_text(ids.shape), samples));
  return read_label_array(ids, /*regression=*/false, at::kDouble).labels;
}

/// Loads the arrays x_train, y_train, x_test and y_test with a reader for one
/// file format.
class array_factory final : public dataset_factory {
public:
  using reader = file_arrays (*)(const std::string& path);

  explicit array_factory(reader read) : read_(read) {}

  void describe(option_visitor& visitor) override {
    options_.describe(visitor);
    visitor.boolean("regression", regression_,
                    "treat the labels as regression targets instead of "
                    "classes. Without this key or `classes`, labels in an "
                    "integer dtype are classes, and floating-point labels are "
                    "regression targets; they are refused if all are integers");
    if (regression_)
      visitor.mark_conflicting("classes", "regression has no classes");
    visitor.choice(
      "channels", channels_, {"auto", "first", "last"},
      "position of the channel dimension in images: first (NCHW) "
      "or last (NHWC). auto chooses the one of these two dimensions that has "
      "at most 4 entries, and refuses the data if both or neither do");
    visitor.text(
      "client_id", client_id_,
      "assigns samples to nodes by client id. With the value NAME, the integer "
      "arrays NAME_train and NAME_test hold each sample's id, and each client "
      "becomes a node. If empty, [partition] divides the data");
  }

  dataset_pair make(const data_source& source) const override {
    if (source.path.empty())
      throw input_error(
        "data.path: is not set, expected a file with the arrays x_train and "
        "y_train, and optionally x_test and y_test");
    auto arrays = read_(source.path);
    raw_data data;
    data.integer_labels = true;
    data.train = read_split(arrays, source, "train", /*needs_clients=*/true);
    if (arrays.contains("x_test") || arrays.contains("y_test"))
      data.test = read_split(arrays, source, "test", /*needs_clients=*/false);
    check_unambiguous(data.train, source.path);
    note_unused_arrays(data, arrays, source.path);
    return make_file_datasets(std::move(data), options_, source);
  }

  dataset_pair make_split(const data_source& source,
                          const std::string& split) const override {
    auto arrays = read_(source.path);
    raw_data data;
    data.integer_labels = true;
    data.train = read_split(arrays, source, split, split == "test");
    check_unambiguous(data.train, source.path);
    note_unused_arrays(data, arrays, source.path);
    return make_file_split(std::move(data), options_, source);
  }

private:
  static constexpr int64_t channels_max = 4;

  /// Reads the inputs, labels and client ids of `split`, "train" or "test".
  /// @param needs_clients whether the array of client ids is required
  labeled_samples read_split(const file_arrays& arrays,
                             const data_source& source,
                             const std::string& split,
                             bool needs_clients) const {
    auto load = [&](const std::string& name) {
      if (auto i = arrays.find(name); i != arrays.end())
        return i->second();
      auto names = std::ranges::to<std::vector>(std::views::keys(arrays));
      throw data_error(fmt::format("{}: has no array '{}'; it has {}",
                                   source.path, name,
                                   names.empty() ? "none" : join(names)));
    };
    auto inputs = load("x_" + split);
    auto targets = load("y_" + split);
    auto result = read_label_array(
      targets, regression_ || (targets.is_real() && options_.classes == 0),
      source.dtype);
    auto channels_last = has_channels_last(inputs);
    if (inputs.shape.empty() || inputs.bytes.empty())
      throw data_error(fmt::format("{}: holds no samples", inputs.origin));
    result.samples
      = std::make_shared<array_samples>(inputs, channels_last, source.dtype);
    if (auto name = client_id_ + "_" + split;
        !client_id_.empty() && (needs_clients || arrays.contains(name)))
      result.clients = read_client_array(load(name), result.size());
    return result;
  }

  bool has_channels_last(const file_array& array) const {
    if (channels_ == "auto")
      return array.shape.size() == 4 && array.shape[3] <= channels_max
             && array.shape[1] > channels_max;
    if (array.shape.size() != 4)
      throw input_error(fmt::format("data.channels: applies to arrays with 4 "
                                    "dimensions, but {} has the shape {}",
                                    array.origin, shape_text(array.shape)));
    return channels_ == "last";
  }

  /// Throws if the arrays can be read in two ways and the options select none.
  void check_unambiguous(const labeled_samples& split,
                         const std::string& path) const {
    const auto& targets = split.targets;
    if (!regression_ && !targets.empty()
        && std::ranges::all_of(targets, is_exact_integer))
      throw data_error(
        fmt::format("{}: the labels are integers in a floating-point dtype, "
                    "which may be classes or "
                    "regression targets; set data.classes or data.regression",
                    path));
    const auto& shape = split.samples->numbers().shape;
    if (channels_ == "auto" && shape.size() == 4
        && (shape[1] <= channels_max) == (shape[3] <= channels_max))
      throw data_error(fmt::format("{}: the shape {} may have its channels "
                                   "first or last; set data.channels",
                                   path, shape_text(shape)));
  }

  void note_unused_arrays(raw_data& data, file_arrays arrays,
                          const std::string& path) const {
    for (auto name : {"x_train", "y_train", "x_test", "y_test"})
      arrays.erase(name);
    if (!client_id_.empty())
      for (auto suffix : {"_train", "_test"})
        arrays.erase(client_id_ + suffix);
    auto skipped = std::ranges::to<std::vector>(std::views::keys(arrays));
    if (!skipped.empty())
      data.notes.push_back(fmt::format(
        "{}: skipped {}; only x_train, y_train, x_test and y_test are read",
        path, name_list(skipped)));
  }

  reader read_;
  file_data_options options_;
  bool regression_ = false;
  std::string channels_ = "auto";
  std::string client_id_;
};

} // namespace

std::unique_ptr<dataset_factory> make_npz_factory() {
  return std::make_unique<array_factory>(read_numpy);
}

std::unique_ptr<dataset_factory> make_safetensors_factory() {
  return std::make_unique<array_factory>(map_safetensors);
}

} // namespace caps
