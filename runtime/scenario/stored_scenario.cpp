// Reads the scenario that a run has stored, with today's keys and paths.

#include "runtime/scenario/stored_scenario.hpp"

#include "messages/base/files.hpp"
#include "runtime/os/recording_version.hpp"
#include "runtime/scenario/access_policy.hpp"
#include "runtime/scenario/input_locator.hpp"
#include "runtime/scenario/reader.hpp"
#include "runtime/scenario/scenario_upgrade.hpp"
#include "runtime/scenario/toml_file.hpp"
#include "runtime/scenario/writer.hpp"

#include <nlohmann/json.hpp>

namespace caps {

std::string current_scenario(const std::string& text, int64_t version,
                             const std::filesystem::path& run) {
  return upgrade_scenario(input_locator{run}.locate_all(text), version);
}

std::string current_scenario(std::string text,
                             const std::filesystem::path& file) {
  if (file.filename() != "scenario.toml")
    return text;
  auto run = file.parent_path();
  auto outline
    = nlohmann::json::parse(text_of_file(run / outline_file), nullptr, false);
  if (!outline.is_object() || !outline["schema"].is_number_integer())
    return text;
  auto version = outline["schema"].get<int64_t>();
  return is_released_version(version) ? current_scenario(text, version, run)
                                      : text;
}

std::string resolve_beside(const std::string& stored, const std::string& own,
                           components registry) {
  if (stored == own)
    return own;
  registry.policy = trust_code_in(own);
  auto result
    = parse_recorded_scenario(stored, "scenario", {}, registry).scenario;
  // The size that planning chooses gives the same metrics as the one that it
  // starts from.
  if (parse_toml(own, "scenario")["evaluation"]["batch_size"] == 0
      && result.evaluation_batch_setting
           == (result.batch_size > 0 ? result.batch_size
                                     : evaluation_batch_size))
    result.evaluation_batch_setting = 0;
  return to_toml(result);
}

} // namespace caps
