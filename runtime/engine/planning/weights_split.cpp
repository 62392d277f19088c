// Compares the test split of a run with that of its initial weights. The files
// are the same if splitting them as the weights' run did gives that run's
// digest.

#include "runtime/engine/planning/weights_split.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/parse_number.hpp"
#include "models/io/safetensors.hpp"
#include "models/io/weights.hpp"
#include "runtime/scenario/table_reader.hpp"
#include "runtime/scenario/toml_file.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <toml++/toml.h>

#include <algorithm>
#include <filesystem>

namespace caps {

namespace {

/// Both an option of a dataset and an entry of a weights file.
constexpr auto test_fraction_key = "test_fraction";

/// In a weights file, the result of `data_name`.
constexpr auto data_name_key = "data_name";

/// In a weights file, the `scenario::held_out_seed` of a dataset's files.
constexpr auto split_seed_key = "split_seed";

/// In a weights file, the seed that a task was built with, and the number of
/// its training and test samples.
constexpr auto task_seed_key = "task_seed";
constexpr auto task_samples_key = "task_samples";

/// In a weights file, a JSON array with the entries of each earlier run.
constexpr auto earlier_splits_key = "earlier_splits";

/// Returns the entries of `metadata` that describe its own run's split.
file_metadata split_of(const file_metadata& metadata) {
  file_metadata result;
  for (auto key : {data_digest_key, data_name_key, split_seed_key,
                   test_fraction_key, task_seed_key, task_samples_key})
    if (metadata.contains(key))
      result[key] = metadata.at(key);
  return result;
}

/// Returns the distinct splits that `model.init_from` was trained on, starting
/// with the latest.
std::vector<file_metadata> splits_of_weights(const scenario& scenario) try {
  std::error_code unknown; // a missing file is reported with the model
  if (!std::filesystem::is_regular_file(scenario.init_from, unknown)
      || is_torch_archive(scenario.init_from))
    return {};
  auto saved = read_safetensors_header(scenario.init_from,
                                       checksums::verified_if_present)
                 .metadata;
  std::vector<file_metadata> result;
  if (saved.contains(earlier_splits_key))
    nlohmann::json::parse(saved[earlier_splits_key]).get_to(result);
  if (saved.contains(data_digest_key))
    result.insert(result.begin(), split_of(saved));
  return result;
} catch (const nlohmann::json::exception&) {
  throw input_error(
    fmt::format("model.init_from: the entry {} of {} is damaged",
                earlier_splits_key, scenario.init_from));
}

bool has_other_task_seed(const file_metadata& split, const scenario& scenario) {
  return split.contains(task_seed_key)
         && split.at(task_seed_key) != std::to_string(scenario.seed);
}

std::string sample_count(const dataset_pair& data) {
  return std::to_string(data.train->size()
                        + (data.test != nullptr ? data.test->size() : 0));
}

/// Returns the last part of `data.path`.
std::string data_name(const scenario& scenario) {
  return (std::filesystem::path{scenario.data_path} / "")
    .parent_path()
    .filename();
}

toml::table data_keys_of(const scenario& scenario) {
  return *parse_toml(to_toml(scenario), "scenario")["data"].as_table();
}

/// Returns the digest of the scenario's dataset with other `keys` of [data];
/// empty if the files cannot be split that way.
std::string digest_of_split(const scenario& scenario, const toml::table& keys,
                            const data_source& source) try {
  auto dataset = scenario.data;
  dataset.reset(); // the copy shares the scenario's factory
  source_map unused;
  table_reader reader{keys, "data", "", unused};
  dataset.describe(reader, "name");
  return data_digest(dataset.factory()->make(source));
} catch (const error&) {
  return {};
}

/// Implements `check_split_of_weights` for one `saved` split.
void check_split(file_metadata saved, const scenario& scenario,
                 data_source source, const dataset_pair& data) {
  const auto& digest = saved[data_digest_key];
  if (saved.contains(task_seed_key) || digest == data_digest(data))
    return;
  // For a file without these entries, try this run's values. Such a file was
  // split by its run's seed.
  auto seed = parse_number<uint64_t>(saved[split_seed_key])
                .value_or(static_cast<uint64_t>(scenario.seed));
  auto keys = data_keys_of(scenario);
  auto own_fraction = keys[test_fraction_key].value_or(0.0);
  auto fraction
    = parse_number<double>(saved[test_fraction_key]).value_or(own_fraction);
  keys.insert_or_assign(test_fraction_key, fraction);
  auto matches = [&](uint64_t split_seed) {
    source.seed = split_seed;
    return digest == digest_of_split(scenario, keys, source);
  };

  // A smaller fraction takes a subset of the earlier test samples. Text is
  // split without a seed, so it matches with both.
  std::vector<std::string> settings;
  if (seed != scenario.held_out_seed() && !matches(scenario.held_out_seed()))
    settings.push_back(fmt::format("data.split_seed = {}", seed));
  if (fraction < own_fraction)
    settings.push_back("data.test_fraction = " + to_text(fraction));
  if (!settings.empty() && matches(seed))
    throw input_error(fmt::format(
      "model.init_from: {} was trained on another split of the same data, and "
      "thus on this run's test samples; set {}",
      scenario.init_from, join(settings, " and ")));

  auto holds_out_at_random = [&] {
    source.seed = scenario.held_out_seed() + 1;
    return scenario.validation > 0 || scenario.folds > 0
           || scenario.client_holdout > 0
           || digest_of_split(scenario, data_keys_of(scenario), source)
                != data_digest(data);
  };
  if (auto name = data_name(scenario);
      !name.empty() && name == saved[data_name_key] && holds_out_at_random()
      && !matches(seed))
    throw input_error(fmt::format(
      "model.init_from: {} was trained on other contents of {}, so this run "
      "may hold out samples of that training; keep test samples in a file of "
      "their own, or set data.split_seed = -1 if all samples are new",
      scenario.init_from, name));
}

} // namespace

void add_split_metadata(file_metadata& metadata, const run_plan& plan) {
  const auto& scenario = plan.scenario;
  if (metadata.contains(data_digest_key) && scenario.task.python.empty()) {
    metadata[split_seed_key] = std::to_string(scenario.held_out_seed());
    metadata[data_name_key] = data_name(scenario);
    if (auto fraction
        = data_keys_of(scenario)[test_fraction_key].value<double>())
      metadata[test_fraction_key] = to_text(*fraction);
  } else if (metadata.contains(data_digest_key)) {
    metadata[task_seed_key] = std::to_string(scenario.seed);
    metadata[task_samples_key] = sample_count(plan.data);
  }
  auto earlier = splits_of_weights(scenario);
  std::erase(earlier, split_of(metadata));
  if (!earlier.empty())
    metadata[earlier_splits_key] = nlohmann::json(earlier).dump(
      -1, ' ', false, nlohmann::json::error_handler_t::replace);
}

void check_split_of_weights(const scenario& scenario, const data_source& source,
                            const dataset_pair& data) {
  if (scenario.splits_by_run() || !scenario.node_path.empty()
      || data.transform == nullptr)
    return;
  for (const auto& saved : splits_of_weights(scenario))
    check_split(saved, scenario, source, data);
}

bool continues_other_seed(const scenario& scenario) {
  return std::ranges::any_of(
    splits_of_weights(scenario),
    [&](const auto& split) { return has_other_task_seed(split, scenario); });
}

void check_task_split_of_weights(const scenario& scenario,
                                 const dataset_pair& data) {
  for (auto& saved : splits_of_weights(scenario))
    if (has_other_task_seed(saved, scenario)
        && saved[task_samples_key] == sample_count(data)
        && !saved[data_digest_key].ends_with(split_digest(data.test)))
      throw input_error(fmt::format(
        "model.init_from: {} was trained with seed {}, when the task had other "
        "test samples, so it may have been trained on this run's; set seed = "
        "{}, or data.split_seed = -1 if all test samples are new",
        scenario.init_from, saved[task_seed_key], saved[task_seed_key]));
}

} // namespace caps
