// Keeps the executors' reports about their GPU for the life of this process.

#include "runtime/bridge/transport/gpu_reports.hpp"

#include "models/kernels/device/device.hpp"
#include "runtime/os/standard_streams.hpp"

#include <algorithm>
#include <atomic>
#include <mutex>

namespace caps {

namespace {

struct gpu_reports {
  std::mutex mutex;
  std::string description;
  int64_t peak_bytes = 0;
  std::string obstacle;
  std::vector<std::string> operators;
  /// Lets the recorder's thread poll without the mutex, which must not be
  /// locked when this process forks.
  std::atomic<bool> has_operators = false;
};

gpu_reports& own_gpu_reports() {
  static gpu_reports reports;
  return reports;
}

} // namespace

void note_task_gpu(const std::string& description, int64_t peak_bytes,
                   const std::string& obstacle) {
  auto& reports = own_gpu_reports();
  std::lock_guard lock{reports.mutex};
  if (reports.description.empty())
    reports.description = description;
  reports.peak_bytes = std::max(reports.peak_bytes, peak_bytes);
  if (reports.obstacle.empty())
    reports.obstacle = obstacle;
}

std::string graph_obstacle() {
  auto& reports = own_gpu_reports();
  std::lock_guard lock{reports.mutex};
  return reports.obstacle;
}

std::string gpu_in_use() {
  auto& reports = own_gpu_reports();
  std::lock_guard lock{reports.mutex};
  return reports.description.empty() ? gpu_description() : reports.description;
}

int64_t executor_gpu_bytes() {
  auto& reports = own_gpu_reports();
  std::lock_guard lock{reports.mutex};
  return reports.peak_bytes;
}

void note_nondeterministic_operator(const std::string& name) {
  auto& reports = own_gpu_reports();
  std::lock_guard lock{reports.mutex};
  if (std::ranges::contains(reports.operators, name))
    return;
  reports.operators.push_back(name);
  reports.has_operators = true;
  print_diagnostic("warning: PyTorch has no deterministic kernel for {}, so "
                   "this run will not repeat bit for bit, and cannot be "
                   "verified\n",
                   name);
}

std::vector<std::string> nondeterministic_operators() {
  auto& reports = own_gpu_reports();
  if (!reports.has_operators)
    return {};
  std::lock_guard lock{reports.mutex};
  return reports.operators;
}

} // namespace caps
