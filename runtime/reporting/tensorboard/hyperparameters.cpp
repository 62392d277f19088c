// Describes a run's settings for the HParams table of TensorBoard. In that
// table, each run is one "session", and the "experiment" defines the columns.

#include "runtime/reporting/tensorboard/hyperparameters.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/options.hpp"
#include "runtime/reporting/outputs/metric_format.hpp"
#include "runtime/reporting/tensorboard/hyperparameters.pb.h"
#include "runtime/scenario/toml_file.hpp"

#include <fmt/format.h>

#include <chrono>
#include <cmath>
#include <optional>
#include <set>
#include <sstream>
#include <utility>

namespace caps {

namespace {

/// Keys and tables that do not affect training.
const std::set<std::string> non_hyperparameter_keys{
  "name", "plugins", "data.path", "evaluation", "recording", "report"};

std::optional<double> seconds_in(const std::string& text) {
  try {
    return std::chrono::duration<double>(parse_duration(text)).count();
  } catch (const input_error&) {
    return std::nullopt; // not a duration
  }
}

/// Converts a non-finite number to text, because TensorBoard hides rows that
/// contain an infinite number.
hyperparameter number_or_text(double value) {
  if (std::isfinite(value))
    return value;
  return to_text(value);
}

/// Flattens a value or table into `to`.
void collect(const std::string& key, const toml::node& value,
             hyperparameters& to) {
  if (non_hyperparameter_keys.contains(key))
    return;
  if (auto table = value.as_table()) {
    for (const auto& [name, entry] : *table)
      collect(fmt::format("{}{}{}", key, key.empty() ? "" : ".", name.str()),
              entry, to);
  } else if (value.is_array_of_tables()) {
    to[key + " (entries)"] = static_cast<double>(value.as_array()->size());
  } else if (auto array = value.as_array()) {
    std::ostringstream text;
    text << *array;
    to[key] = text.str();
  } else if (auto truth = value.as_boolean()) {
    to[key] = truth->get();
  } else if (auto text = value.as_string()) {
    if (auto seconds = seconds_in(text->get()))
      to[key + " (s)"] = *seconds;
    else
      to[key] = text->get();
  } else if (auto number = value.value<double>()) {
    to[key] = number_or_text(*number);
  }
}

/// Returns TensorBoard's DataType: 1 for string, 2 for bool, 3 for float64.
int32_t type_of(const hyperparameter& value) {
  return std::holds_alternative<std::string>(value) ? 1
         : std::holds_alternative<bool>(value)      ? 2
                                                    : 3;
}

plugin_value hparams_value(std::string tag,
                           const tensorboard::HyperparameterData& data) {
  return {"_hparams_/" + std::move(tag), "hparams", data.SerializeAsString()};
}

} // namespace

hyperparameters hyperparameters_of(const std::string& scenario,
                                   const std::string& origin) {
  hyperparameters result;
  collect("", parse_toml(scenario, origin), result);
  return result;
}

std::string tag_of_column(const metric_column& column) {
  return metric_format{column.metric}.label
         + std::string{column.declaration->chart.tag};
}

plugin_value experiment_value(std::span<const hyperparameters> sessions,
                              const metric_names& test_metrics,
                              double created) {
  // A key with mixed types is shown as a string.
  std::map<std::string, int32_t> types;
  for (const auto& session : sessions)
    for (const auto& [name, value] : session)
      if (auto [i, is_new] = types.emplace(name, type_of(value));
          !is_new && i->second != type_of(value))
        i->second = 1;
  tensorboard::HyperparameterData data;
  auto& experiment = *data.mutable_experiment();
  experiment.set_created(created);
  for (const auto& [name, type] : types) {
    auto& column = *experiment.add_hyperparameters();
    column.set_name(name);
    column.set_type(type);
  }
  auto add_result = [&](const column_declaration& source,
                        const std::string& metric, const std::string& title) {
    auto& column = *experiment.add_metrics();
    column.mutable_name()->set_folder(mean_folder);
    column.mutable_name()->set_tag(
      tag_of_column(metric_column{source, metric}));
    column.set_shown_as(title);
  };
  for (const auto& name : test_metrics) {
    auto title = "test " + metric_format{name}.label;
    add_result(csv_columns::test, name, title);
    add_result(csv_columns::mean_model, name, title + " of the mean model");
  }
  add_result(csv_columns::train, loss_metric, "training loss");
  add_result(csv_columns::consensus_distance, "", "consensus distance");
  add_result(csv_columns::bytes_sent, "", "bytes sent per node");
  return hparams_value("experiment", data);
}

plugin_value session_start_value(const hyperparameters& settings,
                                 double started) {
  tensorboard::HyperparameterData data;
  auto& start = *data.mutable_start();
  start.set_started(started);
  for (const auto& [name, value] : settings) {
    auto& to = (*start.mutable_hyperparameters())[name];
    if (auto truth = std::get_if<bool>(&value))
      to.set_bool_value(*truth);
    else if (auto number = std::get_if<double>(&value))
      to.set_number_value(*number);
    else
      to.set_string_value(std::get<std::string>(value));
  }
  return hparams_value("session_start_info", data);
}

plugin_value session_end_value(bool success, double ended) {
  tensorboard::HyperparameterData data;
  auto& end = *data.mutable_end();
  // The values of TensorBoard's STATUS_SUCCESS and STATUS_FAILURE.
  end.set_status(success ? 1 : 2);
  end.set_ended(ended);
  return hparams_value("session_end_info", data);
}

} // namespace caps
