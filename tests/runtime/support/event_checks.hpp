#pragma once

#include "tests/runtime/support/event_reader.hpp"
#include "tests/runtime/support/program.hpp"

#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace caps::test {

/// The TensorBoard values in a directory, by tag.
using events_by_tag = std::map<std::string, std::vector<parsed_summary_value>>;

/// Returns the start time of a run: that of its session's first event.
double start_of(const std::filesystem::path& session);

/// Checks that the values under `tag` equal a CSV column, then erases the tag.
void check_column(const std::vector<std::map<std::string, std::string>>& rows,
                  const std::string& column, events_by_tag& events,
                  const std::string& tag, double start);

/// Checks the subdirectory `name` of a session against a node's rows in
/// metrics.csv, and returns the remaining tags.
events_by_tag check_node(const std::filesystem::path& run,
                         const std::filesystem::path& session,
                         const std::string& node, const std::string& name);

/// Like `check_node`, for the "mean" subdirectory and the per-epoch means.
events_by_tag check_mean(const std::filesystem::path& run,
                         const std::filesystem::path& session);

/// Returns the nonzero counts of a histogram, by value.
std::map<int, double> counts_in(const parsed_histogram& histogram);

/// Returns the staleness histogram of a recording's messages.
std::map<int, double> recorded_staleness(const std::filesystem::path& file);

/// Returns the names of a directory's entries.
std::set<std::string> names_in(const std::filesystem::path& folder);

} // namespace caps::test
