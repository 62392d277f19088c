// Loads and averages the final models of a finished run. They come from the
// weight files in its directory or, if only a recording was given, from its
// last snapshots. The workers' personal models, which are meant to differ, are
// only in the weight files.

#include "runtime/reporting/report/final_models.hpp"

#include "messages/base/errors.hpp"
#include "models/rules/distance.hpp"
#include "models/training/model_parts.hpp"
#include "runtime/engine/planning/data_metadata.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"
#include "runtime/reporting/outputs/checkpoint_files.hpp"

#include <ATen/ops/cat.h>
#include <ATen/ops/zeros.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

at::TensorOptions options_of(const run_plan& plan) {
  return plan.training.options.device(at::kCPU);
}

final_model empty_model(const run_plan& plan, node_id node) {
  const auto& layout = plan.model->layout();
  return {node, at::zeros({layout.numel()}, options_of(plan)),
          at::zeros({layout.buffer_numel()}, options_of(plan))};
}

/// Returns a node's last snapshot of `kind`, unless the node has taken a step
/// since.
std::optional<at::Tensor> last_snapshot(recording_file& file, node_id node,
                                        const std::string& kind) {
  query latest{file,
               "SELECT id, step, (SELECT max(step) FROM metric WHERE node = "
               "snapshot.node) FROM snapshot WHERE node = ? AND kind = ? "
               "ORDER BY id DESC LIMIT 1"};
  latest.bind(int64_t{node}).bind(kind);
  if (!latest.next() || latest.integer(1) < latest.integer(2))
    return std::nullopt;
  return vector_of(file, read_snapshot(file, latest.number(0)));
}

void copy_snapshot(const recording_file& file, const at::Tensor& from,
                   node_id node, const at::Tensor& to) {
  if (from.numel() != to.numel())
    throw data_error(fmt::format("{0}: corrupt recording: the snapshot of node "
                                 "{2} has {1} elements, but the model has {3}",
                                 file.path().string(), from.numel(), node,
                                 to.numel()));
  to.copy_(from);
}

std::vector<final_model>
models_from_checkpoints(const run_plan& plan,
                        const std::filesystem::path& folder, bool of_workers) {
  std::vector<final_model> result;
  std::vector<node_id> nodes;
  for (const auto& node : plan.nodes)
    if ((node.role == node_role::worker) == of_workers)
      nodes.push_back(node.id);
  for (auto node : plan.result.is_joined() ? std::vector{no_node} : nodes) {
    auto file = folder / weights_file_name(node);
    // A crashed node has no file, nor has any server but the first.
    if (!std::filesystem::exists(file))
      continue;
    auto model = empty_model(plan, node);
    auto contents = read_safetensors(file);
    if (result.empty()) // All nodes have the same data.
      check_data_digest(plan, contents.metadata[data_digest_key],
                        file.string());
    plan.model->load_state_dict(contents, file.string(), model.weights,
                                model.buffers);
    result.push_back(std::move(model));
  }
  return result;
}

std::vector<final_model> models_from_snapshots(const run_plan& plan,
                                               recording_file& file) {
  std::vector<final_model> result;
  const auto& servers = plan.training.servers;
  std::vector<at::Tensor> parts;
  for (const auto& node : plan.nodes) {
    if (node.role == node_role::worker)
      continue;
    auto weights = last_snapshot(file, node.id, "parameters");
    if (!weights)
      continue;
    if (servers.empty() || node.id == servers.front().server) {
      result.push_back(empty_model(plan, node.id));
      if (auto buffers = last_snapshot(file, node.id, "buffers"))
        copy_snapshot(file, *buffers, node.id, result.back().buffers);
    }
    if (servers.empty())
      copy_snapshot(file, *weights, node.id, result.back().weights);
    else
      parts.push_back(*weights);
  }
  if (servers.empty() || result.empty())
    return result;
  // Each server holds one slice of the parameters, so all servers are needed.
  if (parts.size() < servers.size())
    return {};
  copy_snapshot(file, at::cat(parts), servers.front().server,
                result.back().weights);
  return result;
}

/// Returns the joined model of the nodes that were live at the end; nothing if
/// they lack a part.
std::vector<final_model> joined_model(const run_plan& plan,
                                      const finished_run& run,
                                      const std::vector<final_model>& models) {
  std::map<int64_t, preset_weights> nodes;
  for (const auto& model : models)
    if (!std::ranges::binary_search(run.excluded_nodes, model.node))
      nodes[model.node] = {model.weights, model.buffers};
  if (find_lost_part(plan.describe_model().parts,
                     [&](auto id) { return nodes.contains(id); }))
    return {};
  auto joined = join_parts(plan.describe_model(), nodes);
  return {{no_node, joined.weights, joined.buffers}};
}

} // namespace

std::vector<final_model> read_final_models(const run_plan& plan,
                                           const run_reader& reader) {
  if (plan.result.is_server_partial)
    throw input_error("the server's model lacks the personal and local tensors "
                      "of model.tensors; evaluate the workers' files instead");
  const auto& run = reader.run();
  if (run.source != run.recording)
    return models_from_checkpoints(plan, run.source, /*of_workers=*/false);
  if (plan.training.keeps_earlier_models()
      && plan.training.times.has_duration())
    throw input_error("training.duration has ended the nodes at different "
                      "steps, so the recording lacks the result model; pass "
                      "the run directory");
  auto models = models_from_snapshots(plan, *reader.recording());
  return plan.result.is_joined() ? joined_model(plan, run, models) : models;
}

std::vector<final_model> read_result_models(const run_plan& plan,
                                            const run_reader& reader) {
  if (!plan.result.are_on_workers())
    return read_final_models(plan, reader);
  const auto& run = reader.run();
  if (run.source == run.recording)
    throw input_error(
      "a recording has no personal models; pass the run directory");
  return models_from_checkpoints(plan, run.source, /*of_workers=*/true);
}

std::optional<final_model> mean_model(const run_plan& plan,
                                      const finished_run& run,
                                      const std::vector<final_model>& models) {
  std::vector<at::Tensor> weights, buffers;
  for (const auto& model : models)
    if (!std::ranges::binary_search(run.excluded_nodes, model.node)) {
      weights.push_back(model.weights);
      buffers.push_back(model.buffers);
    }
  if (weights.size() < 2)
    return std::nullopt;
  auto type = plan.training.options.dtype();
  return final_model{
    no_node, mean_of(weights).to(type),
    keep_counters(plan.model->layout(), mean_of(buffers), buffers.front())
      .to(type)};
}

} // namespace caps
