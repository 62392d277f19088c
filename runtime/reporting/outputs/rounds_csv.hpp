#pragma once

#include "actors/observation/link_table.hpp"
#include "actors/observation/run_observer.hpp"
#include "runtime/reporting/outputs/csv_file.hpp"

#include <filesystem>
#include <optional>

namespace caps {

/// Writes rounds.csv: the consensus distance per round, its observed
/// contraction since the previous row, and the predicted contraction (1 -
/// spectral gap)^k for k mixing steps.
class rounds_csv final : public run_observer {
public:
  /// @param predicted predicted contraction between two rows, if known
  /// @throws error if the file cannot be created
  rounds_csv(const std::filesystem::path& file,
             std::optional<double> predicted);

  void on_round(const round_row& row) override;

private:
  csv_file out_;
  std::optional<double> predicted_;
  std::optional<double> last_;
};

/// Writes edges.csv, with one row per directed edge and epoch. Inter-process
/// edges include their latest link statistics.
class edges_csv final : public run_observer {
public:
  /// Creates the file; throws `error` when that fails.
  explicit edges_csv(const std::filesystem::path& file);

  void on_links(const link_report& x) override { links_.take(x); }
  void on_edge(const edge_row& row) override;

private:
  csv_file out_;
  link_table links_;
};

} // namespace caps
