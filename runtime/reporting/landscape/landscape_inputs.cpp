// Reads the inputs of a loss landscape from finished runs: the model, the
// samples, the final parameters (the origin of the plane), and the paths that
// the parameters took during training (trajectories).

#include "runtime/reporting/landscape/landscape_inputs.hpp"

#include "messages/base/errors.hpp"
#include "models/rules/distance.hpp"
#include "runtime/reporting/report/final_models.hpp"
#include "runtime/reporting/report/run_reader.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace caps {

namespace {

/// Returns display names for runs: the scenario name, plus the source path if
/// the name is ambiguous.
std::vector<std::string> names_of(const std::vector<finished_run>& runs) {
  std::vector<std::string> result;
  for (const auto& run : runs)
    result.push_back(std::ranges::count(runs, run.name, &finished_run::name)
                         == 1
                       ? run.name
                       : fmt::format("{} ({})", run.name, run.source.string()));
  return result;
}

namespace fs = std::filesystem;

/// Memory budget for the parameters of all trajectories.
constexpr int64_t trajectory_bytes_max = int64_t{1} << 30;

/// More points would be indistinguishable in a plot.
constexpr int64_t trajectory_points_max = 400;

std::vector<int64_t> training_samples(const run_plan& plan) {
  std::set<int64_t> all;
  for (const auto& shard : plan.node_shards)
    all.insert(shard.begin(), shard.end());
  return {all.begin(), all.end()};
}

/// Reads the runs of a landscape. The first run supplies the model, the samples
/// and the origin, and every run adds its trajectories.
class landscape_input_reader {
public:
  landscape_input_reader(const components& registry,
                         const landscape_input_settings& options)
    : registry_(registry), options_(options) {}

  landscape_inputs read(std::span<const fs::path> paths) {
    options_.setup.begin("reading the runs");
    std::vector<run_reader> sources;
    std::vector<finished_run> runs;
    for (const auto& path : paths)
      runs.push_back(sources.emplace_back(path).run());
    auto names = names_of(runs);
    for (size_t i = 0; i < sources.size(); ++i) {
      auto& reader = sources[i];
      auto plan = reader.rebuild_plan(registry_, &options_.setup);
      plan.facts.require_model("a loss landscape");
      if (!plan.facts.has_weights)
        throw input_error(
          fmt::format("{}: has no loss landscape, because target.timing_only "
                      "trains no model",
                      names[i]));
      options_.setup.begin("reading the parameters");
      add(reader, names[i], sources.size(), plan);
    }
    return std::move(result_);
  }

private:
  void add(const run_reader& reader, const std::string& name, size_t runs,
           const run_plan& plan) {
    auto is_first = result_.model == nullptr;
    if (is_first)
      take_samples(reader, plan);
    else if (plan.model->layout().digest() != result_.model->layout().digest())
      throw input_error(fmt::format("{}: uses a different model than {}",
                                    reader.run().source.string(),
                                    first_.string()));
    // Each point holds a whole parameter vector, so limit their number to this
    // run's share of the memory budget.
    auto bytes = plan.model->layout().numel() * int64_t{sizeof(float)};
    auto points
      = std::min(trajectory_points_max,
                 trajectory_bytes_max / bytes / static_cast<int64_t>(runs));
    std::vector<trajectory> run_trajectories;
    if (reader.recording() != nullptr)
      run_trajectories = read_trajectories(
        *reader.recording(), plan, options_.whose, static_cast<size_t>(points));
    if (run_trajectories.empty())
      result_.remarks.push_back(
        fmt::format("warning: {}: no parameter snapshots for a trajectory; "
                    "record with recording.level = \"events\"",
                    reader.run().source.string()));
    if (plan.result.are_personal)
      result_.remarks.push_back(
        fmt::format("note: {}: the run scores personal models, but the "
                    "landscape shows one model on the samples of all nodes",
                    reader.run().source.string()));
    if (is_first)
      set_origin(reader, plan, run_trajectories);
    for (auto& path : run_trajectories) {
      if (runs > 1)
        path.name
          = path.name.empty() ? name : fmt::format("{}, {}", name, path.name);
      else if (path.name.empty())
        path.name = plan.result.server        ? "server"
                    : plan.result.is_joined() ? "joined model"
                                              : "mean of all nodes";
      // The runs may differ in dtype, but are all projected onto one plane.
      for (auto& point : path.points)
        point.weights = point.weights.to(result_.origin.scalar_type());
      result_.trajectories.push_back(std::move(path));
    }
  }

  void take_samples(const run_reader& reader, const run_plan& plan) {
    first_ = reader.run().source;
    result_.title = reader.run().name;
    result_.model = plan.model;
    result_.batch_size = plan.scenario.evaluation_batch_size;
    if (options_.uses_test_set) {
      auto test = plan.result.test.common;
      result_.data = test.data;
      result_.indices = std::move(test.indices);
    } else if (!plan.training.disclosures.allows(
                 disclosure::batch_statistics)) {
      throw input_error(fmt::format(
        "{}: [privacy] withholds the loss on training data; use --split test",
        first_.string()));
    } else if (plan.data.train->loading().is_aligned) {
      throw input_error(fmt::format(
        "{}: the nodes hold columns of the training data; use --split test",
        first_.string()));
    } else {
      result_.data = plan.data.train;
      result_.indices = training_samples(plan);
    }
    if (result_.data == nullptr || result_.indices.empty())
      throw input_error(fmt::format("{}: the selected dataset split is empty",
                                    reader.run().source.string()));
  }

  /// Uses the end of the trajectory as the origin, or else the run's final
  /// model.
  void set_origin(const run_reader& reader, const run_plan& plan,
                  const std::vector<trajectory>& run_trajectories) {
    std::vector<at::Tensor> ends;
    for (const auto& path : run_trajectories)
      ends.push_back(path.points.back().weights);
    auto type = plan.training.options.dtype();
    if (ends.size() == 1)
      result_.origin = ends.front();
    else if (!ends.empty())
      result_.origin = mean_of(ends).to(type);
    // Trajectories have no buffers, so a model with buffers takes them from the
    // run's final model.
    auto numel = plan.model->layout().buffer_numel();
    if (result_.origin.defined() && numel == 0) {
      result_.buffers = at::Tensor{result_.origin.narrow(0, 0, 0)};
      return;
    }
    auto model = final_model_of(reader, plan);
    if (!result_.origin.defined())
      result_.origin = model.weights;
    result_.buffers = model.buffers;
  }

  final_model final_model_of(const run_reader& reader,
                             const run_plan& plan) const {
    auto models = read_final_models(plan, reader);
    if (options_.whose.node)
      std::erase_if(models, [&](const final_model& model) {
        return model.node != *options_.whose.node;
      });
    if (models.empty())
      throw input_error(fmt::format("{}: the run saved no final parameters",
                                    reader.run().source.string()));
    return mean_model(plan, reader.run(), models).value_or(models.front());
  }

  const components& registry_;
  landscape_input_settings options_;
  fs::path first_;
  landscape_inputs result_;
};

} // namespace

landscape_inputs
read_landscape_inputs(std::span<const fs::path> sources,
                      const components& registry,
                      const landscape_input_settings& options) {
  return landscape_input_reader{registry, options}.read(sources);
}

} // namespace caps
