#include "actors/node/privacy_ledger.hpp"

#include "messages/base/atomic_file.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"

#include <fmt/format.h>

#include <sstream>

namespace caps {

namespace {

namespace fs = std::filesystem;

constexpr auto ledger_extension = ".ledger";

/// The name includes the mechanism, so a run that reuses the name of a ledger
/// with other settings overwrites nothing.
fs::path ledger_file(const privacy_config& privacy, node_id node) {
  auto event = event_of(privacy, node, 0);
  return privacy.ledger_folder
         / fmt::format("{}-node{}-noise{}-rate{}{}", privacy.ledger, node,
                       event.noise_multiplier, event.sampling_rate,
                       ledger_extension);
}

privacy_event read_ledger_file(const fs::path& file) {
  privacy_event result;
  std::istringstream text{text_of_file(file)};
  text >> result.noise_multiplier >> result.sampling_rate >> result.steps;
  if (!text || result.steps < 0)
    throw data_error(fmt::format(
      "{}: corrupt privacy ledger: expected a noise multiplier, a sampling "
      "rate and a number of steps; restore it from a backup",
      file.string()));
  return result;
}

} // namespace

privacy_event event_of(const privacy_config& privacy, node_id node,
                       int64_t steps) {
  const auto& own = privacy.nodes.at(static_cast<size_t>(node));
  return {own.noise_multiplier / privacy.sensitivity(), own.sampling_rate,
          steps};
}

int64_t read_ledger(const privacy_config& privacy, node_id node) {
  auto file = ledger_file(privacy, node);
  std::error_code problem; // anything but a missing file fails the reading
  return fs::exists(file, problem) || problem ? read_ledger_file(file).steps
                                              : 0;
}

void write_ledger(const privacy_config& privacy, node_id node, int64_t steps) {
  auto event = event_of(privacy, node, steps);
  std::error_code ignored; // writing reports the problem
  fs::create_directories(privacy.ledger_folder, ignored);
  write_file(ledger_file(privacy, node),
             fmt::format("{} {} {}\n", event.noise_multiplier,
                         event.sampling_rate, event.steps));
}

std::vector<privacy_event> read_all_ledgers(const fs::path& folder) {
  std::vector<privacy_event> result;
  for (const auto& file : folder_entries(folder))
    if (file.extension() == ledger_extension)
      result.push_back(read_ledger_file(file));
  return result;
}

} // namespace caps
