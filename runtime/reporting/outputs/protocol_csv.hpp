#pragma once

#include "actors/observation/run_observer.hpp"
#include "runtime/reporting/outputs/csv_file.hpp"

#include <filesystem>
#include <optional>

namespace caps {

/// Writes protocol.csv with protocol-specific metrics, such as staleness, wait
/// time and skipped layers. There is one row per metric and epoch, cumulative
/// since the start. Column `of` is the subject (a worker or layer), and `at`
/// the histogram bucket. The file is created only if the protocol reports
/// metrics.
class protocol_csv final : public run_observer {
public:
  explicit protocol_csv(std::filesystem::path file) : file_(std::move(file)) {}

  void on_metrics(const node_metrics& x) override;

private:
  std::filesystem::path file_;
  std::optional<csv_file> out_;
};

} // namespace caps
