// The loading steps shared by datasets from user files: train/test splitting,
// label encoding and standardization. They also warn of data that would give
// misleading results. `source.saved` is preprocessing to reuse: that of the
// initial weights, or the schema that all nodes share if each has its own
// files.

#include "models/data/file_data.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/name_list.hpp"
#include "models/data/class_labels.hpp"
#include "models/data/partition.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// Sets a statistic to the values of `data.<key>`, if there are any: one for
/// all channels, or one for each.
void override_statistic(std::vector<channel_statistics>& channels,
                        double channel_statistics::* statistic,
                        const std::vector<double>& given, const char* key) {
  if (given.empty())
    return;
  if (given.size() != 1 && given.size() != channels.size())
    throw input_error(fmt::format("data.{}: has {} values, expected 1 or {}, "
                                  "one for each channel or feature",
                                  key, given.size(), channels.size()));
  for (size_t c = 0; c < channels.size(); ++c)
    channels[c].*statistic = given[given.size() == 1 ? 0 : c];
}

void check_sizes(const labeled_samples& split) {
  const auto& numbers = split.samples->numbers();
  if (static_cast<size_t>(numbers.size()) != split.size())
    throw data_error(fmt::format("{}: has {} samples, but there are {} labels",
                                 numbers.origin, numbers.size(), split.size()));
}

/// Holds out test samples from each client separately.
split_rows split_each_client(const labeled_samples& samples,
                             double test_fraction, random_stream& stream) {
  client_table clients;
  auto client_of = clients.add(samples.clients);
  auto train = group_by_client(client_of, clients.ids.size());
  auto test = hold_out_per_client(train, test_fraction, stream);
  auto merged = [](const shards& parts) {
    std::vector<int64_t> result;
    for (const auto& part : parts)
      result.insert(result.end(), part.begin(), part.end());
    std::ranges::sort(result);
    return result;
  };
  split_rows result{merged(train), merged(test)};
  if (result.test.empty())
    throw input_error("data.client_id: every client has a single sample, so "
                      "none can be held out; provide a test split");
  return result;
}

/// Returns the client ids of `rows`; empty if the samples have none.
std::vector<std::string> clients_of(const labeled_samples& samples,
                                    const std::vector<int64_t>& rows) {
  std::vector<std::string> result;
  if (!samples.clients.empty())
    for (auto row : rows)
      result.push_back(samples.clients[static_cast<size_t>(row)]);
  return result;
}

/// Checks that the test files hold the same kind of data as the training files.
void check_test_split(const raw_data& data, const std::string& origin) {
  const auto& train = *data.train.samples;
  const auto& test = *data.test->samples;
  check_sizes(*data.test);
  if (sample_shape(train) != sample_shape(test))
    throw data_error(fmt::format(
      "{}: training samples have the shape {}, test samples {}", origin,
      shape_text(sample_shape(train)), shape_text(sample_shape(test))));
  if (data.train.labels.empty() != data.test->labels.empty())
    throw data_error(
      fmt::format("{}: one split has integer labels and the other "
                  "floating-point ones; set data.classes or data.regression",
                  origin));
  auto train_type = train.numbers().type;
  auto test_type = test.numbers().type;
  if ((train_type == at::kByte) != (test_type == at::kByte))
    throw data_error(
      fmt::format("{}: training samples have dtype {}, test samples {}; only "
                  "uint8 is divided by 255, so use one dtype",
                  origin, at::toString(train_type), at::toString(test_type)));
}

/// Names each feature or channel for errors and warnings.
std::vector<std::string> feature_names(const preprocessing& transform) {
  if (transform.columns.empty())
    return index_names(std::ssize(transform.statistics));
  std::vector<std::string> result;
  for (const auto& column : transform.columns) {
    if (column.categories.empty())
      result.push_back(column.name);
    for (const auto& category : column.categories)
      result.push_back(fmt::format("{}={}", column.name, category));
  }
  return result;
}

/// Throws if a value would overflow the model's dtype after standardization,
/// which can happen even though all raw values are finite.
void check_standardized_range(const std::vector<channel_summary>& split,
                              const preprocessing& transform,
                              const data_source& source) {
  for (size_t c = 0; c < split.size(); ++c) {
    auto [mean, deviation] = transform.statistics[c];
    for (auto extreme : {split[c].min, split[c].max})
      if (!is_finite_in(source.dtype, (extreme - mean) / deviation))
        throw data_error(fmt::format(
          "{}: the value {} of feature '{}' overflows model.dtype when "
          "standardized with mean {} and standard deviation {}",
          source.path, extreme, feature_names(transform)[c], mean, deviation));
  }
}

/// Detects gross differences, such as another unit: a test mean more than 3
/// standard deviations away, or a standard deviation that differs 20-fold.
bool distributions_differ(const channel_summary& train,
                          const channel_summary& test) {
  if (train.is_constant())
    return test.min < train.min || test.max > train.max;
  auto [mean, deviation] = train.statistics;
  if (std::abs(test.statistics.mean - mean) > 3 * deviation)
    return true;
  auto ratio = test.statistics.deviation / deviation;
  return !test.is_constant() && std::max(ratio, 1 / ratio) > 20;
}

/// Notes the features and targets whose values in the user's test split look
/// unlike the training values.
void compare_distributions(raw_data& data, const preprocessing& transform,
                           const std::vector<channel_summary>& train,
                           const std::vector<channel_summary>& test,
                           const std::string& origin) {
  auto names = feature_names(transform);
  std::vector<std::string> shifted;
  for (size_t c = 0; c < train.size(); ++c)
    if (distributions_differ(train[c], test[c]))
      shifted.push_back(names[c]);
  auto note = [&](const std::string& subject) {
    data.notes.push_back(
      fmt::format("{}: the training and test splits differ in the mean or "
                  "scale of {}; check their units",
                  origin, subject));
  };
  if (!shifted.empty())
    note("the features or channels " + name_list(shifted));
  if (!data.train.targets.empty()
      && distributions_differ(summarize_values(data.train.targets),
                              summarize_values(data.test->targets)))
    note("the targets");
}

/// Warns of features that seem to be in another unit than the data on which
/// `transform` was fitted: a mean more than 3 standard deviations away, or a
/// standard deviation over 20 times as large. A smaller one is not suspect,
/// because one node's non-IID data often varies little.
void warn_of_other_scale(raw_data& data, const preprocessing& transform,
                         const std::vector<channel_summary>& split,
                         const std::string& origin) {
  auto names = feature_names(transform);
  std::vector<std::string> shifted;
  for (size_t c = 0; c < split.size(); ++c) {
    auto [mean, deviation] = transform.statistics[c];
    const auto& own = split[c].statistics;
    if (std::abs(own.mean - mean) > 3 * deviation
        || (!split[c].is_constant() && own.deviation > 20 * deviation))
      shifted.push_back(names[c]);
  }
  if (!shifted.empty())
    data.warnings.push_back(
      fmt::format("{}: the features or channels {} differ in mean or scale "
                  "from the run's schema; check their units",
                  origin, name_list(shifted)));
}

/// Returns the preprocessing of the inputs. The caller adds the class names.
/// @param fitted the summary of the samples to take the statistics from
std::shared_ptr<preprocessing>
fit_features(raw_data& data, const std::vector<channel_summary>& fitted,
             const file_data_options& options, const data_source& source) {
  auto result = std::make_shared<preprocessing>();
  result->divisor = data.train.samples->numbers().type == at::kByte ? 255 : 1;
  result->columns = std::move(data.columns);
  for (const auto& channel : fitted)
    result->statistics.push_back(channel.statistics);
  // Saved statistics replace the measured ones, and the scenario's replace
  // both.
  result->reuse_statistics(source.saved.get());
  override_statistic(result->statistics, &channel_statistics::mean,
                     options.mean, "mean");
  override_statistic(result->statistics, &channel_statistics::deviation,
                     options.deviation, "std");
  return result;
}

} // namespace

void file_data_options::describe(option_visitor& visitor) {
  visitor.integer("classes", classes, {.min = 0, .max = classes_max},
                  "number of classes; integer labels must then be 0 to classes "
                  "- 1. With 0, the number is inferred from the data, and "
                  "labels that do not start at 0 are renumbered");
  visitor.real(
    "test_fraction", test_fraction,
    {0, 1, /*min_open=*/true, /*max_open=*/true},
    "fraction of samples held out for testing if the data has no test split");
  visitor.reals("mean", mean, {},
                "mean that is subtracted from the inputs: one value, or one "
                "per channel or feature. uint8 data is first scaled to [0, 1]. "
                "If empty, it is computed from the training set");
  visitor.reals(
    "std", deviation, positive(),
    "standard deviation by which the inputs are divided: one value, or one per "
    "channel or feature. If empty, it is computed from the training set");
  visitor.boolean(
    "fit_on_validation", fit_on_validation,
    "include the validation samples when computing the normalization, the "
    "categories and the values that replace missing ones");
}

bool is_exact_integer(double value) {
  // From 2^53 on, several integers round to the same double.
  return value == std::trunc(value) && std::abs(value) < 0x1p53;
}

split_rows split_samples(const raw_data& data, const file_data_options& options,
                         const data_source& source) {
  if (data.test) {
    if (options.test_fraction != file_data_options{}.test_fraction)
      throw input_error(fmt::format(
        "data.test_fraction: {} already has a test split; remove this key",
        source.path));
    return {all_samples(std::ssize(data.train)),
            all_samples(std::ssize(*data.test))};
  }
  random_stream stream{source.seed, -1, "test samples"};
  if (!data.train.clients.empty())
    return split_each_client(data.train, options.test_fraction, stream);
  auto size = std::ssize(data.train);
  auto count = std::max<int64_t>(
    1, std::llround(options.test_fraction * static_cast<double>(size)));
  if (count >= size)
    throw input_error(
      fmt::format("data.test_fraction: holding out {} of the {} "
                  "samples of {} leaves none for training",
                  count, size, source.path));
  auto split = hold_out(size, count, stream);
  return {std::move(split.train), std::move(split.validation)};
}

std::vector<int64_t> rows_to_fit(const split_rows& rows,
                                 const file_data_options& options,
                                 const data_source& source) {
  if (options.fit_on_validation || !source.without_validation)
    return rows.train;
  auto result = source.without_validation(std::ssize(rows.train));
  for (auto& i : result)
    i = rows.train[static_cast<size_t>(i)];
  return result;
}

dataset_pair make_file_datasets(raw_data data, const file_data_options& options,
                                const data_source& source) {
  check_sizes(data.train);
  if (data.test)
    check_test_split(data, source.path);
  // Without test files, both splits are rows of the same array.
  const auto& train = data.train;
  const auto& test = data.test ? *data.test : data.train;
  auto rows = split_samples(data, options, source);

  std::vector<std::string> class_names;
  if (!train.labels.empty())
    class_names = fit_classes(data, rows, options.classes, source);
  // Fit the preprocessing on training rows only, so that no test data leaks
  // into it.
  auto train_summary = summarize_channels(*train.samples, rows.train);
  auto fitted = rows_to_fit(rows, options, source);
  auto fitted_summary = fitted == rows.train
                          ? train_summary
                          : summarize_channels(*train.samples, fitted);
  auto transform = fit_features(data, fitted_summary, options, source);
  transform->class_names = std::move(class_names);
  transform->json(source.path); // Fail now if it cannot be saved.

  // Look for data that would train without an error but give misleading
  // results.
  auto test_summary = summarize_channels(*test.samples, rows.test);
  check_standardized_range(train_summary, *transform, source);
  check_standardized_range(test_summary, *transform, source);
  if (data.test) // a random holdout differs only by chance
    compare_distributions(data, *transform, train_summary, test_summary,
                          source.path);
  if (std::ranges::all_of(train_summary, &channel_summary::is_constant))
    data.warnings.push_back(fmt::format(
      "{}: all training samples have the same features", source.path));
  // Training clients are numbered first, so that their indices are the node
  // ids.
  client_table clients;
  clients.train = clients.add(clients_of(train, rows.train));
  clients.test = clients.add(clients_of(test, rows.test));
  auto make = [&](const labeled_samples& split, std::vector<int64_t> indices) {
    return std::make_shared<file_dataset>(
      split.samples, std::move(indices),
      encode_targets(split, transform->class_names), transform->statistics);
  };
  return {.train = make(train, std::move(rows.train)),
          .test = make(test, std::move(rows.test)),
          .transform = transform,
          .warnings = std::move(data.warnings),
          .clients = std::move(clients),
          .notes = std::move(data.notes)};
}

dataset_pair make_file_split(raw_data data, const file_data_options& options,
                             const data_source& source) {
  if (options.test_fraction != file_data_options{}.test_fraction)
    throw input_error("data.test_fraction: with data.node_path, all of "
                      "data.path is the test set; remove this key");
  const auto& split = data.train;
  check_sizes(split);
  auto rows = all_samples(std::ssize(split));
  auto summary = summarize_channels(*split.samples, rows);
  auto transform = fit_features(data, summary, options, source);
  if (!split.labels.empty())
    transform->class_names = fit_split_classes(data, options.classes, source);
  transform->json(source.path); // Fail now if it cannot be saved.
  check_standardized_range(summary, *transform, source);
  if (options.mean.empty() && options.deviation.empty())
    warn_of_other_scale(data, *transform, summary, source.path);
  client_table clients;
  clients.train = clients.add(split.clients);
  auto samples = std::make_shared<file_dataset>(
    split.samples, std::move(rows),
    encode_targets(split, transform->class_names), transform->statistics);
  return {.train = std::move(samples),
          .test = nullptr,
          .transform = transform,
          .warnings = std::move(data.warnings),
          .clients = std::move(clients),
          .notes = std::move(data.notes)};
}

} // namespace caps
