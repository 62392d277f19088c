// Describes a run's settings for the HParams table of TensorBoard. In that
// table, each run is one "session", and the "experiment" defines the columns.
// The field numbers are those of the plugin's api.proto and plugin_data.proto.

#include "runtime/reporting/tensorboard/hyperparameters.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/options.hpp"
#include "runtime/reporting/outputs/metric_format.hpp"
#include "runtime/reporting/tensorboard/proto_message.hpp"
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

/// @param field the kind of `data` within an `HParamsPluginData`
plugin_value hparams_value(std::string tag, int field,
                           const proto_message& data) {
  return {"_hparams_/" + std::move(tag), "hparams",
          proto_message{}.nested(field, data).bytes()};
}

/// A `google.protobuf.Value`.
proto_message value_message(const hyperparameter& value) {
  if (auto truth = std::get_if<bool>(&value))
    return proto_message{}.integer(4, *truth);
  if (auto number = std::get_if<double>(&value))
    return proto_message{}.float64(2, *number);
  return proto_message{}.text(3, std::get<std::string>(value));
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
  auto experiment = proto_message{}.float64(3, created);
  for (const auto& [name, type] : types)
    experiment.nested(4, proto_message{}.text(1, name).integer(4, type));
  auto add_result = [&](const column_declaration& source,
                        const std::string& metric, const std::string& title) {
    auto tag = tag_of_column(metric_column{source, metric});
    auto name = proto_message{}.text(1, mean_folder).text(2, tag);
    experiment.nested(5, proto_message{}.nested(1, name).text(3, title));
  };
  for (const auto& name : test_metrics) {
    auto title = "test " + metric_format{name}.label;
    add_result(csv_columns::test, name, title);
    add_result(csv_columns::mean_model, name, title + " of the mean model");
  }
  add_result(csv_columns::train, loss_metric, "training loss");
  add_result(csv_columns::consensus_distance, "", "consensus distance");
  add_result(csv_columns::bytes_sent, "", "bytes sent per node");
  return hparams_value("experiment", 2, experiment);
}

plugin_value session_start_value(const hyperparameters& settings,
                                 double started) {
  proto_message start;
  for (const auto& [name, value] : settings)
    start.nested(1,
                 proto_message{}.text(1, name).nested(2, value_message(value)));
  return hparams_value("session_start_info", 3, start.float64(5, started));
}

plugin_value session_end_value(bool success, double ended) {
  // The values of TensorBoard's STATUS_SUCCESS and STATUS_FAILURE.
  auto end = proto_message{}.integer(1, success ? 1 : 2).float64(2, ended);
  return hparams_value("session_end_info", 4, end);
}

} // namespace caps
