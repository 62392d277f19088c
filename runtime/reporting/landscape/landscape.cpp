// Computes a loss landscape: the loss on a grid of points in a plane of the
// parameter space.

#include "runtime/reporting/landscape/landscape.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/csv_text.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/options.hpp"
#include "models/kernels/digest.hpp"
#include "models/training/task_evaluation.hpp"
#include "runtime/os/jobs.hpp"
#include "runtime/reporting/outputs/console.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <mutex>
#include <ranges>
#include <utility>

#include <unistd.h>

namespace caps {

namespace {

/// Margin around the trajectories, as a fraction of their extent.
constexpr double margin = 0.25;

/// Returns a sorted random subset of `wanted` sample indices; all of them if
/// `wanted` is 0.
std::vector<int64_t> drawn_samples(std::vector<int64_t> all, int64_t wanted,
                                   uint64_t seed) {
  auto count = static_cast<size_t>(wanted);
  if (count == 0 || count >= all.size())
    return all;
  random_stream stream{seed, no_node, "landscape samples"};
  stream.shuffle(std::span{all});
  all.resize(count);
  std::ranges::sort(all);
  return all;
}

void find_directions(const landscape_inputs& inputs,
                     const landscape_options& options, landscape_plan& plan) {
  plan.plane.origin = inputs.origin;
  if (options.directions == "random") {
    random_stream stream{static_cast<uint64_t>(options.seed), no_node,
                         "landscape directions"};
    const auto& layout = inputs.model->layout();
    plan.plane.first = random_direction(layout, inputs.origin, stream);
    plan.plane.second = random_direction(layout, inputs.origin, stream);
    return;
  }
  std::vector<at::Tensor> points;
  for (const auto& track : inputs.trajectories)
    for (const auto& point : track.points)
      points.push_back(point.weights);
  if (points.size() < 3)
    throw input_error(
      fmt::format("{}: the recording has {} parameter snapshots, but principal "
                  "directions need at least 3; record more "
                  "(such as recording.snapshot_every = \"10 steps\"), or use "
                  "--directions random",
                  inputs.title, points.size()));
  auto found = principal_directions_of(points);
  plan.plane.first = found.first;
  plan.plane.second = found.second;
  plan.explained = found.explained;
}

/// Returns an axis that covers [low, high] with a margin and has a grid point
/// at the origin.
grid_axis axis_around(double low, double high, int64_t points) {
  auto padding = margin * (high - low);
  auto step = (high - low + 2 * padding) / static_cast<double>(points - 1);
  auto before
    = std::clamp<int64_t>(std::llround((padding - low) / step), 0, points - 1);
  return {static_cast<double>(-before) * step,
          static_cast<double>(points - 1 - before) * step, points};
}

/// Fits the axes to the projected trajectories.
void fit_range(const landscape_options& options, landscape_plan& plan) {
  auto points = options.grid;
  // Random directions are scaled to the filter norms, so [-1, 1] is the natural
  // range.
  auto is_random = options.directions == "random";
  auto choose = [&](double plane_point::* which) {
    double low = 0, high = 0;
    for (const auto& track : plan.projections)
      for (const auto& point : track) {
        low = std::min(low, point.*which);
        high = std::max(high, point.*which);
      }
    if ((is_random && low > -1 && high < 1) || !(high - low > 0))
      return grid_axis{-1, 1, points};
    return axis_around(low, high, points);
  };
  plan.alpha = choose(&plane_point::a);
  plan.beta = choose(&plane_point::b);
}

/// Returns the text of landscape.json. A saved grid is resumed only if this
/// text is unchanged.
std::string describe(const landscape_inputs& inputs,
                     const landscape_options& options,
                     const landscape_plan& plan) {
  nlohmann::ordered_json result{
    {"about", inputs.title},
    {"directions", options.directions},
    {"seed", static_cast<uint64_t>(options.seed)},
    {"grid", options.grid},
    {"alpha", {plan.alpha.min, plan.alpha.max}},
    {"beta", {plan.beta.min, plan.beta.max}},
    {"samples", plan.indices.size()},
    {"layout", checksum_text(inputs.model->layout().digest())},
    {"origin", checksum_text(tensor_digest(plan.plane.origin))},
    {"buffers", checksum_text(tensor_digest(inputs.buffers))},
    {"first_direction", checksum_text(tensor_digest(plan.plane.first))},
    {"second_direction", checksum_text(tensor_digest(plan.plane.second))},
    {"sample_numbers",
     checksum_text(checksum(std::as_bytes(std::span{plan.indices})))}};
  // Sample indices alone do not identify the dataset split.
  auto labels = inputs.data->labels();
  result["labels"] = checksum_text(checksum(std::as_bytes(labels)));
  if (plan.explained)
    result["explained"] = *plan.explained;
  return result.dump(2) + "\n";
}

/// Evaluates the parameters at (a, b). Every point uses the same samples and
/// the same buffers (BatchNorm statistics).
evaluation_sum evaluate_plane_point(const landscape_inputs& inputs,
                                    const landscape_plan& plan, double a,
                                    double b) {
  return evaluate_in_batches(*inputs.model, point_of(plan.plane, a, b),
                             inputs.buffers, *inputs.data, plan.indices,
                             inputs.batch_size);
}

/// Shows progress continuously on a terminal; otherwise logs a line at growing
/// intervals, starting after ten seconds.
class row_progress {
public:
  explicit row_progress(bool shown)
    : visible_(shown), terminal_(isatty(STDERR_FILENO) != 0),
      due_(terminal_ ? 0.2 : 10) {}

  ~row_progress() {
    if (visible_ && terminal_)
      std::fputs("\r\x1b[K", stderr);
  }

  row_progress(const row_progress&) = delete;
  row_progress& operator=(const row_progress&) = delete;

  void show(int64_t rows, int64_t total) {
    auto now = time_.seconds();
    if (first_ < 0)
      first_ = rows - 1;
    if (!visible_ || now < due_)
      return;
    due_ = terminal_ ? now + 0.2 : 2 * now;
    auto left = now * static_cast<double>(total - rows)
                / static_cast<double>(rows - first_);
    auto text
      = fmt::format("{} of {} rows, {} left", rows, total, human_seconds(left));
    std::fputs((terminal_ ? "\r\x1b[K" + text : text + "\n").c_str(), stderr);
  }

private:
  bool visible_;
  bool terminal_;
  stopwatch time_;
  double due_;
  /// The rows that an earlier invocation completed, which must not count toward
  /// the speed in the time estimate. -1 until the first call of `show`.
  int64_t first_ = -1;
};

/// Computes the missing rows, with one job per grid point.
void compute_rows(const landscape_inputs& inputs, const landscape_plan& plan,
                  grid_file& to, size_t threads,
                  const std::atomic<bool>& interrupted,
                  row_progress& progress) {
  struct pending_row {
    int64_t row;
    /// The number of points that are still missing. The job that computes the
    /// last one saves the row.
    size_t left;
    std::vector<evaluation> values;
  };
  auto width = static_cast<size_t>(plan.alpha.points);
  std::vector<pending_row> rows;
  for (int64_t row = 0; row < plan.beta.points; ++row)
    if (!to.has(row))
      rows.push_back({row, width, std::vector<evaluation>(width)});
  std::mutex mutex;
  auto compute_point = [&](size_t i) {
    auto& pending = rows[i / width];
    auto column = i % width;
    auto sum = evaluate_plane_point(inputs, plan,
                                    plan.alpha.at(static_cast<int64_t>(column)),
                                    plan.beta.at(pending.row));
    std::lock_guard guard{mutex};
    pending.values[column] = to_evaluation(sum, inputs.data->shape());
    if (--pending.left > 0)
      return;
    to.add(pending.row, std::move(pending.values));
    progress.show(to.rows(), plan.beta.points);
  };
  run_jobs(rows.size() * width, threads, &interrupted, compute_point);
}

} // namespace

landscape_plan plan_landscape(const landscape_inputs& inputs,
                              const landscape_options& options,
                              const std::optional<landscape_range>& range) {
  landscape_plan result;
  find_directions(inputs, options, result);
  for (const auto& track : inputs.trajectories) {
    auto& projected = result.projections.emplace_back();
    for (const auto& point : track.points)
      projected.push_back(project(result.plane, point.weights));
  }
  if (range) {
    result.alpha = {range->alpha[0], range->alpha[1], options.grid};
    result.beta = {range->beta[0], range->beta[1], options.grid};
  } else {
    fit_range(options, result);
  }
  result.indices = drawn_samples(inputs.indices, options.samples,
                                 static_cast<uint64_t>(options.seed));
  result.description = describe(inputs, options, result);
  return result;
}

landscape_outcome compute_landscape(const landscape_inputs& inputs,
                                    const landscape_plan& plan,
                                    const landscape_options& options,
                                    const std::filesystem::path& folder,
                                    const std::atomic<bool>& interrupted) {
  stopwatch time;
  row_progress progress{!options.json};
  grid_file file{folder, plan.description, plan.alpha, plan.beta,
                 options.force};
  // Register the files, so that they are replaced together with the enclosing
  // run's results.
  write_results_manifest(folder, landscape_file_names());
  auto plain = (folder / "").parent_path();
  add_to_manifest(plain.parent_path(), plain.filename());
  landscape_outcome result{.folder = folder, .rows_before = file.rows()};
  result.center = to_evaluation(evaluate_plane_point(inputs, plan, 0, 0),
                                inputs.data->shape());
  compute_rows(inputs, plan, file, options.thread_count(), interrupted,
               progress);
  result.rows_computed = file.rows() - result.rows_before;
  if (file.rows() < plan.beta.points)
    throw error(
      fmt::format(
        "interrupted: {} of {} rows saved in {}; repeat the command to resume",
        file.rows(), plan.beta.points, (folder / "grid.csv").string()),
      exit_code::interrupted);
  for (const auto& value : file.finish())
    if (std::isfinite(value.loss)) {
      result.loss_min = std::min(result.loss_min, value.loss);
      result.loss_max = std::max(result.loss_max, value.loss);
    }
  result.wall_seconds = time.seconds();
  return result;
}

std::string trajectory_csv(const landscape_inputs& inputs,
                           const landscape_plan& plan) {
  auto result = fmt::format("trajectory,{},step,alpha,beta,distance\n",
                            position_key(inputs.trajectories.front().unit));
  for (const auto& [track, projected] :
       std::views::zip(inputs.trajectories, plan.projections))
    for (const auto& [point, place] : std::views::zip(track.points, projected))
      result += fmt::format("{},{},{},{},{},{}\n", csv_text(track.name),
                            point.position, point.step, to_text(place.a),
                            to_text(place.b), to_text(place.distance));
  return result;
}

} // namespace caps
