// Implements `caps_runtime evaluate`: prints the loss and other metrics of
// saved weights on a dataset split. The model and the data come from the
// scenario that was saved with the weights, or from `--scenario`.

#include "runtime/experiments/analysis/evaluate_checkpoints.hpp"

#include "messages/base/files.hpp"
#include "models/training/evaluation.hpp"
#include "models/training/task.hpp"
#include "models/training/task_evaluation.hpp"
#include "runtime/engine/execution/run_actors.hpp"
#include "runtime/engine/planning/client_data.hpp"
#include "runtime/engine/planning/data_metadata.hpp"
#include "runtime/os/cpu_kernels.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/jobs.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/reporting/outputs/metric_format.hpp"
#include "runtime/scenario/stored_scenario.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <ATen/ops/zeros.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <map>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// Model and samples used to evaluate the checkpoints of one scenario.
struct checkpoint_eval_context {
  run_plan plan;
  scoring_samples samples;
};

/// The scores of one file: a row of the output.
struct evaluated_checkpoint {
  fs::path file;
  fs::path scenario;
  /// From the file's metadata; may be empty.
  std::string node, epoch, step;
  int64_t samples = 0;
  evaluation found;
  /// Top-k accuracy in [0, 1].
  std::optional<double> top;
  /// Names the non-finite values; empty if there are none.
  std::string divergence;
};

/// Expands each directory recursively into its safetensors files, sorted by
/// path.
std::vector<fs::path> files_of(const std::vector<fs::path>& given) {
  std::vector<fs::path> result;
  for (const auto& path : given) {
    if (!fs::is_directory(path)) {
      result.push_back(path);
      continue;
    }
    std::vector<fs::path> within;
    for (const auto& entry : fs::recursive_directory_iterator{path})
      if (entry.path().extension() == ".safetensors")
        within.push_back(entry.path());
    if (within.empty())
      throw input_error(fmt::format(
        "{}: directory contains no .safetensors files", path.string()));
    std::ranges::sort(within);
    result.insert(result.end(), within.begin(), within.end());
  }
  return result;
}

/// Returns `--scenario`, or else the nearest scenario.toml above `file`.
fs::path scenario_of(const fs::path& file, const evaluate_options& options) {
  if (!options.scenario.empty())
    return options.scenario;
  auto folder = fs::absolute(file).parent_path();
  for (; folder != folder.root_path(); folder = folder.parent_path())
    if (auto saved = folder / "scenario.toml"; fs::exists(saved))
      return saved;
  throw input_error(fmt::format("{}: no scenario.toml found in its directory "
                                "or any parent; specify one with --scenario",
                                file.string()));
}

/// Loads the data of `scenario` with the preprocessing saved in `weights`.
/// @param is_first whether nothing has been printed yet, so that the program
///   may re-execute itself to select CPU kernels
checkpoint_eval_context
make_checkpoint_eval_context(const fs::path& scenario, const fs::path& weights,
                             const evaluate_options& options,
                             const components& registry, setup_phase& setup,
                             bool is_first) {
  setup.begin(""); // loading plugins may prompt the user
  auto loaded
    = options.scenario.empty()
        ? load_recorded(current_scenario(text_of_file(scenario), scenario),
                        scenario.string(), registry)
        : load_scenario(scenario, {}, registry);
  loaded.scenario.compute_on_cpu();
  // The files of one command share a process, and thus its kernels.
  if (loaded.scenario.cpu_kernels == "portable") {
    auto kernels = portable_cpu_kernels();
    if (is_first ? !select_cpu_kernels(kernels)
                 : current_cpu_kernels() != kernels)
      print_diagnostic("warning: {}: cpu_kernels is \"portable\", but this "
                       "process uses {}; results may differ in the last bits\n",
                       scenario.string(), current_cpu_kernels().text());
  }
  // A mismatch has only been warned of, so keep planning from refusing it.
  loaded.scenario.cpu_kernels = "native";
  // Planning takes saved preprocessing from `model.init_from`, so point that
  // key at the file. But if the file may omit the frozen tensors, the
  // scenario's own initial weights must supply them.
  auto needs_own_start = !loaded.scenario.init_from.empty()
                         && loaded.scenario.checkpoint_tensors != "all";
  if (!needs_own_start && saved_preprocessing(weights.string()) != nullptr) {
    loaded.scenario.init_from = weights.string();
    loaded.scenario.init_from_digest = {};
  }
  checkpoint_eval_context result{make_plan(std::move(loaded), &setup), {}};
  const auto& plan = result.plan;
  plan.facts.require_model("evaluate");
  if (options.top_k > 1 && plan.data.train->shape().classes == 0)
    throw input_error(
      fmt::format("--top-k: {} is not a classification task; remove the option",
                  scenario.string()));
  if (auto mismatch = weights_mismatch(weights.string(), plan.data);
      !mismatch.empty())
    throw data_error(mismatch);
  // Select the samples of the split. The training split leaves out the samples
  // that the run held out for validation.
  if (options.split == "test") {
    result.samples = plan.result.test;
    if (!result.samples.own.empty())
      load_held_out_samples(plan);
  } else if (options.split == "validation") {
    result.samples = plan.result.validation;
  } else {
    if (!plan.training.disclosures.allows(disclosure::batch_statistics))
      print_diagnostic("note: metrics of the training data have no noise, "
                       "so the run's epsilon does not cover them\n");
    auto& [data, indices] = result.samples.common;
    data = plan.data.train;
    indices.resize(static_cast<size_t>(data->size()));
    std::iota(indices.begin(), indices.end(), 0);
    std::erase_if(indices, [&](int64_t i) {
      return std::ranges::binary_search(plan.validation_samples, i);
    });
    if (plan.result.are_personal)
      for (const auto& shard : plan.node_shards)
        result.samples.own.push_back({data, shard});
  }
  if (result.samples.common.indices.empty() && result.samples.own.empty())
    throw input_error(
      fmt::format("{}: the split selected by --split {} is empty",
                  scenario.string(), options.split));
  return result;
}

void print_data_warnings(const run_plan& plan,
                         const std::string& saved_digest) {
  auto warnings = plan.data.warnings;
  if (auto change = data_change(plan, saved_digest); !change.empty())
    warnings.push_back(change);
  for (const auto& warning : warnings)
    print_diagnostic("warning: {}\n", warning);
}

/// Returns the samples on which the run scores a file's model. If there are
/// none, it prints why and returns null.
/// @param owner the file's node; empty if it names none
const sample_set* samples_for(const fs::path& file, const std::string& owner,
                              const checkpoint_eval_context& context) {
  auto node = no_node;
  std::from_chars(owner.data(), owner.data() + owner.size(), node);
  const auto& result = context.plan.result;
  if (result.are_on_workers() && node == result.server)
    print_diagnostic("warning: {}: the server's model is not a result of this "
                     "run, whose models are personal\n",
                     file.string());
  if (const auto& samples = context.samples.of(node); !samples.indices.empty())
    return &samples;
  print_diagnostic(
    "warning: {}: skipped, because its node has no samples in this split\n",
    file.string());
  return nullptr;
}

/// Loads the weights in `file` into the plan's model and scores it on the CPU.
evaluated_checkpoint measure(const fs::path& file, const run_plan& plan,
                             const sample_set& samples,
                             const evaluate_options& options) {
  const auto& model = *plan.model;
  auto tensor_options = plan.training.options.device(at::kCPU);
  auto weights = at::zeros({model.layout().numel()}, tensor_options);
  auto buffers = at::zeros({model.layout().buffer_numel()}, tensor_options);
  auto contents = read_safetensors(file);
  model.load_state_dict(contents, file.string(), weights, buffers);
  auto batch_size = options.batch_size > 0
                      ? options.batch_size
                      : plan.scenario.evaluation_batch_size;
  auto evaluate_top = [&](int64_t top) {
    task_evaluation work{model,           weights,    buffers, *samples.data,
                         samples.indices, batch_size, top};
    run_jobs(work.jobs(), options.thread_count(), &watch_interrupts(),
             [&](size_t i) { work.run(i); });
    throw_if_interrupted(&watch_interrupts());
    return work.result();
  };
  evaluated_checkpoint result;
  result.file = file;
  result.node = contents.metadata["node"];
  result.epoch = contents.metadata["epoch"];
  result.step = contents.metadata["step"];
  result.samples = std::ssize(samples.indices);
  result.found = evaluate_top(1);
  // A model may start with infinite buffer values on purpose, and
  // `buffers_are_finite` accepts those. If the initial values came from this
  // very file, that would hide a divergence, so all must be finite.
  auto has_finite_buffers = plan.scenario.init_from == file.string()
                              ? buffers.isfinite().all().item<bool>()
                              : buffers_are_finite(model, buffers);
  if (!weights.isfinite().all().item<bool>())
    result.divergence = "its weights are not finite";
  else if (!has_finite_buffers)
    result.divergence = "its buffers are not finite";
  else if (!std::isfinite(result.found.loss))
    result.divergence = "its loss is not finite";
  if (options.top_k > 1 && result.found.accuracy)
    result.top = evaluate_top(options.top_k).accuracy;
  return result;
}

json_object json_of(const evaluated_checkpoint& checkpoint) {
  return {{"file", checkpoint.file.string()},
          {"scenario", checkpoint.scenario.string()},
          {"node", checkpoint.node},
          {"epoch", checkpoint.epoch},
          {"step", checkpoint.step},
          {"samples", checkpoint.samples},
          {"loss", json_number(checkpoint.found.loss)},
          {"accuracy", json_number(checkpoint.found.accuracy)},
          {"top_accuracy", json_number(checkpoint.top)},
          {"metrics", checkpoint.found.metrics}};
}

/// Layout of the columns that identify a file.
struct checkpoint_columns {
  size_t file_width = 4;
  /// False if no file has an epoch, as in runs that count steps.
  bool has_epoch = false;

  std::string row(std::string_view file, std::string_view node,
                  std::string_view epoch, std::string_view step) const {
    return fmt::format("{:{}} {:>5}{} {:>8}", file, file_width, node,
                       has_epoch ? fmt::format(" {:>6}", epoch) : "", step);
  }
};

void print_evaluation_header(const evaluate_options& options,
                             const metric_text_columns& columns,
                             const checkpoint_columns& labels) {
  // The first column holds paths, so the rows may have any width.
  print_verbatim(labels.row("file", "node", "epoch", "step")
                 + columns.header());
  if (options.top_k > 1)
    print(" {:>10}", fmt::format("top {} %", options.top_k));
  print("\n");
}

void print_row(const evaluated_checkpoint& checkpoint,
               const metric_text_columns& columns,
               const checkpoint_columns& labels) {
  auto or_dash = [](const std::string& text) {
    return text.empty() ? std::string{"-"} : text;
  };
  print_verbatim(labels.row(checkpoint.file.string(), or_dash(checkpoint.node),
                            or_dash(checkpoint.epoch), or_dash(checkpoint.step))
                 + columns.row(to_metric_set(checkpoint.found)));
  if (checkpoint.top)
    print(" {:>10}", metric_format{accuracy_metric}.text(checkpoint.top));
  print("\n");
  flush_standard_output();
}

} // namespace

exit_code evaluate_checkpoints(const evaluate_options& options,
                               const components& registry) {
  ignore_sigpipe();
  setup_phase setup{{&watch_interrupts(), !options.json}};
  // Files with the same scenario and saved preprocessing share a context, so
  // that their data is loaded only once.
  std::map<std::pair<fs::path, std::string>, checkpoint_eval_context>
    known_scenarios;
  auto files = files_of(options.checkpoints);
  // Rows are printed as they are computed, so the layout is fixed first.
  checkpoint_columns labels;
  for (const auto& file : files) {
    labels.file_width = std::max(labels.file_width, file.string().size());
    labels.has_epoch
      = labels.has_epoch
        || read_safetensors_header(file, checksums::verified_if_present)
             .metadata.contains("epoch");
  }
  auto list = json_object::array();
  metric_text_columns columns;
  auto code = exit_code::success;
  for (const auto& file : files) {
    auto scenario = scenario_of(file, options);
    auto metadata
      = read_safetensors_header(file, checksums::verified_if_present).metadata;
    std::pair key{scenario, metadata[preprocessing_key]};
    if (!known_scenarios.contains(key)) {
      auto loaded = make_checkpoint_eval_context(
        scenario, file, options, registry, setup, known_scenarios.empty());
      setup.end();
      // With --scenario, different data is intended.
      print_data_warnings(
        loaded.plan, options.scenario.empty() ? metadata[data_digest_key] : "");
      known_scenarios.emplace(key, std::move(loaded));
    }
    const auto& context = known_scenarios.at(key);
    const auto* samples = samples_for(file, metadata["node"], context);
    if (samples == nullptr)
      continue;
    auto found = measure(file, context.plan, *samples, options);
    found.scenario = scenario;
    if (!found.divergence.empty()) {
      code = exit_code::diverged;
      print_diagnostic("error: {}: {}\n", file.string(), found.divergence);
    }
    if (options.json) {
      list.push_back(json_of(found));
      continue;
    }
    // Files of different tasks have different metrics, and need a new header.
    auto names = to_metric_set(found.found).names();
    if (std::exchange(columns.names, names) != names)
      print_evaluation_header(options, columns, labels);
    print_row(found, columns, labels);
  }
  if (options.json)
    print_json({{"samples_of", options.split}, {"files", list}});
  return code;
}

} // namespace caps
