// Compares the test split of a run with that of its initial weights. The files
// are the same if splitting them as the weights' run did gives that run's
// digest.

#include "runtime/engine/planning/weights_split.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/parse_number.hpp"
#include "models/io/safetensors.hpp"
#include "runtime/scenario/table_reader.hpp"
#include "runtime/scenario/toml_file.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <toml++/toml.h>

#include <filesystem>

namespace caps {

namespace {

/// Both an option of a dataset and an entry of a weights file.
constexpr auto test_fraction_key = "test_fraction";

/// In a weights file, the result of `data_name`.
constexpr auto data_name_key = "data_name";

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

} // namespace

file_metadata split_metadata(const scenario& scenario) {
  file_metadata result{
    {split_seed_key, std::to_string(scenario.held_out_seed())},
    {data_name_key, data_name(scenario)}};
  if (auto fraction = data_keys_of(scenario)[test_fraction_key].value<double>())
    result[test_fraction_key] = to_text(*fraction);
  return result;
}

void check_split_of_weights(const scenario& scenario, data_source source,
                            const dataset_pair& data) {
  if (scenario.splits_by_run() || !scenario.node_path.empty()
      || !scenario.data.factory()->reads_files())
    return;
  auto saved = read_safetensors_header(scenario.init_from,
                                       checksums::verified_if_present)
                 .metadata;
  const auto& digest = saved[data_digest_key];
  if (digest.empty() || digest == data_digest(data))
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

} // namespace caps
