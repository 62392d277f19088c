// Writes CSV files of a run's results, such as edges.csv, rounds.csv and
// views.csv. The writers observe the run, and append rows while it trains.

#pragma once

#include "runtime/reporting/outputs/observers.hpp"

#include <filesystem>
#include <optional>

namespace caps {

// Each function adds the writer of one CSV file to `all`. Failing to create or
// write the file throws `error`.

/// Writes edges.csv, with one row per directed edge and evaluation.
/// Inter-process edges include their latest link statistics.
void add_edges_csv(observers& all, const std::filesystem::path& file,
                   progress_unit unit);

/// Writes rounds.csv: the consensus distance per round, its observed
/// contraction since the previous row, and the predicted contraction (1 -
/// spectral gap)^k for k mixing steps.
/// @param predicted predicted contraction between two rows, if known
void add_rounds_csv(observers& all, const std::filesystem::path& file,
                    std::optional<double> predicted);

/// Writes views.csv: the members, start and cause of each view, a numbered list
/// of the live nodes.
void add_views_csv(observers& all, const std::filesystem::path& file);

/// Writes protocol.csv with protocol-specific metrics, such as staleness, wait
/// time and skipped layers. There is one row per metric and evaluation,
/// cumulative since the start. Column `of` is the subject (a worker or layer),
/// and `at` the histogram bucket. The file is created only if the protocol
/// reports metrics.
void add_protocol_csv(observers& all, const std::filesystem::path& file,
                      progress_unit unit);

} // namespace caps
