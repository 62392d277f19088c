#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace caps::test {

// An independent reader for TensorBoard event files that uses no protobuf or
// checksum library. Throws `std::runtime_error` on malformed input.

/// CRC-32C, bit by bit.
uint32_t crc32c(std::string_view raw);

/// A protobuf field. Fixed-width numbers are stored as raw bytes.
struct wire_field {
  uint32_t number = 0;
  std::variant<uint64_t, std::string> content;
};

std::vector<wire_field> read_message(std::string_view raw);

/// Reads the records of a file and verifies their checksums.
std::vector<std::string> read_records(const std::filesystem::path& file);

struct parsed_histogram {
  double min = 0;
  double max = 0;
  double count = 0;
  double sum = 0;
  double sum_of_squares = 0;
  std::vector<double> limits;
  std::vector<double> counts;
};

/// One value of an event.
struct parsed_summary_value {
  double wall_time = 0;
  int64_t step = 0;
  std::string tag;
  std::optional<float> scalar;
  std::optional<parsed_histogram> histogram;
  /// Name and data of a TensorBoard plugin.
  std::string plugin;
  std::string content;
};

/// Reads all values of an event file in order. The first record, and no other,
/// must be the version header.
std::vector<parsed_summary_value>
read_events(const std::filesystem::path& file);

/// Returns the event file in a directory, which must contain exactly one.
std::filesystem::path event_file_in(const std::filesystem::path& folder);

/// Reads the event file in a directory and groups its values by tag.
std::map<std::string, std::vector<parsed_summary_value>>
read_event_folder(const std::filesystem::path& folder);

/// Returns the hyperparameters of an HPARAMS session as text: "3", "true",
/// "ring".
std::map<std::string, std::string>
read_session_settings(const parsed_summary_value& start);

/// Returns the HPARAMS column names and types: 1 string, 2 boolean, 3 number.
std::map<std::string, uint64_t>
read_columns(const parsed_summary_value& experiment);

/// Returns the tags of the HPARAMS metrics.
std::vector<std::string>
read_metric_tags(const parsed_summary_value& experiment);

/// Returns the session status: 1 for success, 2 for failure.
uint64_t read_status(const parsed_summary_value& end);

} // namespace caps::test
