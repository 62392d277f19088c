// Concatenates the deterministic outputs in a run directory: weights and CSV
// files, without wall-clock times. The conformance suite (`caps_runtime
// test-protocol`) compares the results to check that two runs were identical.

#include "runtime/experiments/conformance/fingerprint.hpp"

#include "messages/base/csv_records.hpp"
#include "messages/base/files.hpp"

namespace caps {

namespace {

/// The fields of metrics.csv, except for the wall-clock time.
std::string without_wall_time(const std::filesystem::path& file) {
  constexpr size_t wall_time = 4;
  auto text = text_of_file(file);
  std::string result;
  for (csv_records records{text, file.string()}; records.next();)
    for (size_t i = 0; i < records.fields().size(); ++i)
      if (i != wall_time)
        result += records.fields()[i] + "\n";
  return result;
}

} // namespace

std::string fingerprint(const std::filesystem::path& folder) {
  std::string result;
  for (const auto& file : folder_entries(folder)) {
    auto name = file.filename().string();
    if (name == "metrics.csv")
      result += without_wall_time(file);
    else if (file.extension() == ".csv" || file.extension() == ".safetensors")
      result += name + "\n" + text_of_file(file);
  }
  return result;
}

} // namespace caps
