#pragma once

#include "runtime/reporting/outputs/append_only_file.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace caps {

/// Returns TFRecord's checksum: CRC-32C (RFC 3720, appendix B.4), rotated and
/// offset so that it is safe for data that contains CRCs.
uint32_t masked_crc(std::string_view bytes);

/// Writes a TFRecord file. Each record has an 8-byte little-endian length, the
/// length's checksum, the data, and the data's checksum.
class record_file {
public:
  /// Creates the file; throws `error` naming it when that fails.
  explicit record_file(std::filesystem::path file) : out_(std::move(file)) {}

  /// Appends a record without buffering.
  /// @throws error if writing fails; no partial record remains
  void append(std::string_view record);

private:
  append_only_file out_;
};

/// Timestamp of a TensorBoard event.
struct event_time {
  /// Unix time.
  double seconds = 0;
  /// Training step, TensorBoard's default x-axis.
  int64_t step = 0;
};

/// A scalar summary. Tag prefixes up to a "/" group charts into sections.
struct tagged_scalar {
  std::string tag;
  double value = 0;
};

/// Histogram summaries by tag, each with the count of every integer value.
using tagged_counts = std::map<std::string, std::map<int64_t, double>>;

/// A summary for a TensorBoard plugin.
struct plugin_value {
  std::string tag;
  /// Plugin name, such as "hparams".
  std::string plugin;
  /// Plugin-specific data, usually a serialized protobuf message.
  std::string content;
};

/// Writes a TensorBoard event file that can be read during the run. All writes
/// throw `error` on failure.
class event_file {
public:
  /// Creates the file. TensorBoard requires "tfevents" in its name.
  event_file(std::filesystem::path file, double seconds);

  /// Appends scalars and histograms as one event. Scalars are stored as
  /// float32.
  void append(const event_time& time, const std::vector<tagged_scalar>& scalars,
              const tagged_counts& histograms = {});

  void append_plugin(const event_time& time, const plugin_value& entry);

  /// Appends a note for TensorBoard's TEXT tab.
  void append_text(const event_time& time, const std::string& tag,
                   const std::string& text);

private:
  record_file out_;
};

} // namespace caps
