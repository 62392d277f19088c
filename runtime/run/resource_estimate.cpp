// Predicts the traffic, memory, disk space and time of a run. `check` prints
// the prediction. A run uses it to refuse a plan that cannot fit into memory,
// and to skip run snapshots that are too large. A "vector" is one copy of the
// model's parameters. A run snapshot is the full state for resuming, whereas a
// parameter (or node) snapshot holds only one node's model. `state` is the
// result of `memory_of_nodes`.

#include "runtime/run/resource_estimate.hpp"

#include "actors/network/network_topology.hpp"
#include "actors/node/messaging/flow_control.hpp"
#include "models/data/private_data.hpp"
#include "models/tensor/memory.hpp"
#include "models/tensor/target_model.hpp"
#include "models/tensor/threads.hpp"
#include "runtime/bridge/transport/gpu_reports.hpp"
#include "runtime/engine/planning/data_loading.hpp"
#include "runtime/engine/planning/intervals.hpp"
#include "runtime/engine/planning/run_length.hpp"
#include "runtime/engine/snapshots/snapshot_storage.hpp"
#include "runtime/os/memory_meter.hpp"
#include "runtime/os/spill_file.hpp"
#include "runtime/recording/store/recorder.hpp"
#include "runtime/reporting/outputs/console.hpp"

#include <c10/core/CachingDeviceAllocator.h>
#include <c10/util/accumulate.h>
#include <fmt/format.h>

#include "runtime/engine/planning/step_probe.hpp"
#include <algorithm>
#include <chrono>
#include <cmath>
#include <future>
#include <numeric>
#include <utility>
#include <vector>

namespace caps {

namespace {

/// Empirical constants from measured runs.
constexpr double seconds_per_event = 20e-6;
constexpr double seconds_per_byte_sent = 1e-9;
constexpr double memory_per_process = 50e6;
constexpr double memory_per_node = 30e3;
constexpr double memory_per_idle_client = 12e3;
/// To spawn, save and stop a node's actor.
constexpr double seconds_per_actor = 120e-6;
/// The costs of a node even without an actor. Its memory comes on top of its
/// part of the plan and the data.
constexpr double seconds_per_planned_node = 8e-6;
constexpr double memory_per_planned_node = 400;
constexpr double recorded_bytes_per_planned_node = 45;
constexpr double stored_bytes_per_planned_node = 40;
constexpr double recorded_bytes_per_event = 110;
constexpr double recorded_bytes_per_evaluation = 1e3;
/// A node's part of a run snapshot besides its vectors, raw and compressed.
constexpr double stored_bytes_per_node = 8e3;
constexpr double compressed_bytes_per_node = 500;
/// Compressed size of a snapshot relative to its raw size.
constexpr double snapshot_compression_ratio = 0.65;

/// The estimate may be this much too high before a run is refused.
constexpr double refusal_margin = 1.1;

// -- work ---------------------------------------------------------------------

double bytes_of(const run_plan& plan, int64_t numel) {
  return static_cast<double>(numel)
         * static_cast<double>(plan.training.options.dtype().itemsize());
}

/// Expected number of nodes that get an actor: all, except for the on-demand
/// clients that a simulation never samples.
double spawned_nodes(const run_plan& plan) {
  auto nodes = static_cast<double>(plan.nodes.size());
  if (!plan.training.has_on_demand_clients || plan.scenario.clock == "real")
    return nodes;
  const auto& rounds = *plan.facts.rounds;
  auto clients = static_cast<double>(plan.scenario.nodes);
  auto share = [&](int64_t count) {
    return std::min(1.0, static_cast<double>(count) / clients);
  };
  auto never_sampled
    = (1 - share(rounds.concurrency_of(plan.scenario.nodes)))
      * std::pow(1 - share(rounds.uploads_of(plan.scenario.nodes)),
                 estimated_steps(plan) - 1);
  return nodes - clients * never_sampled;
}

/// Number of evaluations per model, including the final one.
int64_t evaluation_count(const run_plan& plan) {
  const auto& every = plan.training.evaluation_intervals;
  if (every.empty())
    return estimated_positions(plan);
  auto last = estimated_positions(plan) - 1;
  // Count the multiples of either interval, and those of both only once.
  auto a = every.front(), b = every.back();
  auto common = last / a / (b / std::gcd(a, b));
  return last / a + last / b - common + 1;
}

/// Total samples evaluated during a run.
double evaluated_samples(const run_plan& plan) {
  const auto& scenario = plan.scenario;
  auto test = plan.data.test ? plan.data.test->size() : 0;
  if (scenario.test_samples > 0)
    test = std::min(test, scenario.test_samples);
  auto measured = plan.training.servers.empty() ? scenario.nodes : 1;
  auto models = plan.result.is_joined()
                  ? 1
                  : measured + (scenario.evaluation_mean_model ? 1 : 0);
  return static_cast<double>(evaluation_count(plan) * models)
         * static_cast<double>(
           test + std::ssize(plan.result.validation.common.indices));
}

// -- snapshots ----------------------------------------------------------------

/// The number of models that nodes report: all peers', or the servers' one.
int64_t reported_models(const run_plan& plan) {
  return plan.training.servers.empty() ? std::ssize(plan.nodes) : 1;
}

double reported_bytes(const run_plan& plan) {
  return static_cast<double>(reported_models(plan)) * vector_bytes(plan);
}

/// How often nodes offer their parameters to the recorder before the end.
int64_t snapshot_rounds(const run_plan& plan) {
  const auto& training = plan.training;
  auto frequency = intervals_of(plan).snapshots;
  if (frequency.time.count() > 0) {
    auto steps = static_cast<double>(estimated_steps(plan) - 1);
    auto steps_between
      = plan.facts.step_rate.value_or(0) * to_seconds(frequency.time);
    return static_cast<int64_t>(steps / std::max(1.0, steps_between));
  }
  auto last = (estimated_steps(plan) - 1) / training.steps_per_unit();
  return frequency.every > 0 ? last / frequency.every : 0;
}

double run_snapshot_bytes(const run_plan& plan, const memory_cost& state) {
  return state.stored * vector_bytes(plan)
         + stored_bytes_per_node * spawned_nodes(plan)
         + stored_bytes_per_planned_node
             * static_cast<double>(plan.nodes.size());
}

double sent_bytes(const run_plan& plan, const memory_cost& state) {
  auto compression = state.compression;
  // Servers reply with uncompressed parameters.
  if (!plan.training.servers.empty())
    compression = (compression + 1) / 2;
  return compression * traffic_of(plan).bytes;
}

/// What clients add to a run snapshot, as far as it should delay the first one.
/// The first 32 MB take little time, and make a short run resumable.
double client_snapshot_bytes(const run_plan& plan, const memory_cost& state) {
  constexpr double negligible_bytes = 32e6;
  auto others
    = run_snapshot_policy::assumed_vectors_per_node * reported_bytes(plan)
      + negligible_bytes;
  return plan.facts.rounds
           ? std::max(0.0, state.stored * vector_bytes(plan) - others)
           : 0;
}

/// The number of run snapshots according to `run_snapshot_policy`.
double due_run_snapshots(const run_plan& plan, const memory_cost& state) {
  using policy = run_snapshot_policy;
  if (!records_events(plan.scenario.recording))
    return 0;
  auto rounds = static_cast<double>(snapshot_rounds(plan));
  auto frequency = intervals_of(plan).snapshots;
  // On the real clock, their number depends on the run's wall time.
  if (plan.scenario.clock == "real" && !frequency.is_required)
    return frequency.every > 0 ? 1 : 0;
  if (rounds == 0 || frequency.is_required)
    return rounds;
  // Default snapshots are limited to a size that grows with the bytes sent. One
  // that is due waits until the limit allows it, so all traffic of the run
  // counts.
  auto allowance
    = policy::base_allowance_bytes
      + sent_bytes(plan, state) / policy::message_bytes_per_state_byte;
  if (allowance < policy::assumed_vectors_per_node * reported_bytes(plan)
                    + client_snapshot_bytes(plan, state))
    return 0;
  return std::clamp(std::floor(allowance / run_snapshot_bytes(plan, state)),
                    1.0, rounds);
}

/// Whether run snapshots pass through a temporary file instead of the memory.
/// Several processes cannot do so, because they send their shares as messages.
bool streams_snapshots(const run_plan& plan, const memory_cost& state,
                       size_t processes) {
  // The file holds the serialized messages, the snapshot that they become part
  // of, and the previous snapshot until that is written.
  auto needed = 3 * run_snapshot_bytes(plan, state);
  if (spills_vectors(plan, state))
    needed += state.resident * vector_bytes(plan);
  return processes == 1
         && needed <= static_cast<double>(spill_file::available_bytes());
}

/// The memory that a run snapshot takes until it is written.
double run_snapshot_memory(const run_plan& plan, const memory_cost& state,
                           size_t processes) {
  auto whole = run_snapshot_bytes(plan, state);
  if (!streams_snapshots(plan, state, processes))
    return whole;
  // One message at a time is serialized in memory, with three copies.
  return std::min(whole, snapshot_memory_bytes + 3 * vector_bytes(plan));
}

run_snapshot_times affordable_snapshots(const run_plan& plan,
                                        const memory_cost& state,
                                        size_t processes) {
  if (intervals_of(plan).snapshots.is_required
      || streams_snapshots(plan, state, processes))
    return run_snapshot_times::regularly;
  auto bytes = run_snapshot_bytes(plan, state);
  auto memory = static_cast<double>(memory_limit_bytes());
  // The snapshot copies the vectors that were spilled in order to fit.
  auto spills = spills_vectors(plan, state);
  if (spills && bytes > memory / 2)
    return run_snapshot_times::never;
  return bytes > memory / 8 || (spills && bytes > 1e9)
           ? run_snapshot_times::at_stop
           : run_snapshot_times::regularly;
}

double run_snapshots(const run_plan& plan, const memory_cost& state,
                     size_t processes) {
  return affordable_snapshots(plan, state, processes)
             == run_snapshot_times::regularly
           ? due_run_snapshots(plan, state)
           : 0;
}

size_t recorded_snapshot_bytes_max(const run_plan& plan,
                                   const memory_cost& state) {
  return spills_vectors(plan, state) ? snapshot_memory_bytes : SIZE_MAX;
}

/// How often the recorder keeps the nodes' parameters between start and end.
int64_t intermediate_node_snapshots(const run_plan& plan) {
  auto steps_min = intervals_of(plan).snapshots.steps_min();
  return std::min(snapshot_rounds(plan), (estimated_steps(plan) - 1)
                                           / std::max<int64_t>(1, steps_min));
}

/// The raw size of the parameter snapshots in the recording.
double node_snapshot_bytes(const run_plan& plan) {
  const auto& scenario = plan.scenario;
  recording_budget budget{static_cast<size_t>(scenario.recording_budget), 0};
  if (!records_events(scenario.recording)
      || vector_bytes(plan) > static_cast<double>(budget.snapshot_bytes_max()))
    return 0;
  auto rounds = intermediate_node_snapshots(plan);
  // Equal initial parameters are stored once.
  auto first = scenario.shared_init ? vector_bytes(plan) : reported_bytes(plan);
  return first + static_cast<double>(rounds + 1) * reported_bytes(plan);
}

// -- disk ---------------------------------------------------------------------

/// The number of run snapshots that fit into the recording.
double recorded_run_snapshots(const run_plan& plan, const memory_cost& state,
                              size_t processes) {
  if (run_snapshot_bytes(plan, state)
      > static_cast<double>(recorded_snapshot_bytes_max(plan, state)))
    return 0;
  auto quarter = static_cast<double>(plan.scenario.recording_budget) / 4;
  return std::min(run_snapshots(plan, state, processes),
                  std::floor(quarter / run_snapshot_bytes(plan, state)));
}

double recording_bytes(const run_plan& plan, const memory_cost& state,
                       size_t processes) {
  const auto& scenario = plan.scenario;
  if (scenario.recording == "off")
    return 0;
  auto messages = traffic_of(plan).messages;
  // Federated clients report each round that they take part in.
  auto rows = scenario.report_unit() == progress_unit::round
                ? messages / 2
                : static_cast<double>(evaluation_count(plan) * scenario.nodes);
  auto result = recorded_bytes_per_evaluation * rows
                + recorded_bytes_per_planned_node
                    * static_cast<double>(plan.nodes.size());
  if (!records_events(scenario.recording))
    return result;
  auto actors = spawned_nodes(plan);
  result += recorded_bytes_per_event * (steps_of_all(plan) + messages + actors)
            + compressed_bytes_per_node * actors
                * recorded_run_snapshots(plan, state, processes);
  if (scenario.recording == "payloads")
    result += sent_bytes(plan, state);
  auto snapshots = node_snapshot_bytes(plan)
                   + recorded_run_snapshots(plan, state, processes)
                       * state.stored * vector_bytes(plan);
  return result
         + std::min(snapshot_compression_ratio * snapshots,
                    static_cast<double>(scenario.recording_budget));
}

/// The size of the weight files, checkpoints and the latest run snapshot.
double other_file_bytes(const run_plan& plan, const memory_cost& state,
                        size_t processes) {
  const auto& scenario = plan.scenario;
  auto every = intervals_of(plan).checkpoint;
  auto checkpoints = every > 0 ? estimated_positions(plan) / every : 0;
  if (scenario.checkpoint_keep > 0)
    checkpoints = std::min(checkpoints, scenario.checkpoint_keep);
  auto copies = 1 + checkpoints + (scenario.checkpoint_best ? 1 : 0);
  auto overflows = run_snapshots(plan, state, processes)
                   > recorded_run_snapshots(plan, state, processes);
  constexpr double client_row_bytes = 35; // in clients.csv
  auto clients = plan.training.has_idle_nodes ? scenario.nodes : 0;
  return static_cast<double>(copies) * weights_bytes(plan)
         + static_cast<double>(clients) * client_row_bytes
         + (overflows ? run_snapshot_bytes(plan, state) : 0);
}

// -- memory -------------------------------------------------------------------

/// The peak memory of a run in bytes, without the compute threads.
struct memory_items {
  /// The program, the data and the plan.
  double program = 0;
  double nodes = 0;
  /// Messages and models in flight.
  double transport = 0;
  /// Evaluation, recording and run snapshots.
  double outputs = 0;

  double total() const noexcept {
    return program + nodes + transport + outputs;
  }
};

double resident_bytes() {
  auto own = resident_memory_of(getpid());
  // Beyond the libraries, mapped files are data, which the kernel can evict.
  constexpr int64_t library_bytes_max = 200'000'000;
  return static_cast<double>(own.anonymous + own.shared
                             + std::min(own.file, library_bytes_max));
}

/// The bytes of the nodes' vectors that are in the spill file.
double spilled_bytes(const run_plan& plan, const memory_cost& state,
                     size_t processes) {
  if (processes > 1 || !spills_vectors(plan, state))
    return 0;
  return std::min(state.resident * vector_bytes(plan),
                  static_cast<double>(spill_file::available_bytes()));
}

/// The memory that the nodes' vectors take.
double vector_memory(const run_plan& plan, const memory_cost& state,
                     size_t processes) {
  auto spilled = spilled_bytes(plan, state, processes);
  return state.resident * vector_bytes(plan) - spilled
         + std::min<double>(spilled, resident_spill_bytes);
}

/// The memory in which the recorder queues and compresses parameter snapshots.
double recorder_memory(const run_plan& plan) {
  // The recorder refers to the nodes' own vectors. These take extra memory only
  // once training has replaced them, which never happens to the final ones.
  auto has_intermediate = intermediate_node_snapshots(plan) > 0;
  auto queued = has_intermediate ? reported_bytes(plan) : 0;
  auto delta_bases = has_intermediate || !plan.scenario.shared_init
                       ? reported_bytes(plan)
                       : vector_bytes(plan);
  auto row_buffers = 2 * vector_bytes(plan);
  return std::min(queued, 2.0 * recorder::queued_bytes_max)
         + std::min(delta_bases,
                    static_cast<double>(snapshot_encoder::base_bytes_max))
         + row_buffers;
}

/// The bytes that a full edge holds, if peers that never wait send more than
/// the slowest link carries; otherwise 0.
double full_edge_bytes(const run_plan& plan, const memory_cost& state) {
  const auto& training = plan.training;
  if (!plan.facts.has_model || training.nodes < 2
      || training.communication.mode != communication_mode::overlap)
    return 0;
  auto shared_rate = unlimited;
  for (const auto& link : training.network->links())
    shared_rate = std::min(shared_rate, link.capacity);
  auto rate = shared_rate / training.communication.mean_degree;
  for (const auto& node : plan.nodes)
    for (const auto& [to, link] : node.links)
      rate = link.bandwidth > 0 ? std::min(rate, link.bandwidth) : rate;
  auto sent = sent_bytes(plan, state) / training.nodes
              / training.communication.mean_degree;
  auto seconds = static_cast<double>(estimated_steps(plan))
                 * unhindered_seconds(plan, plan.nodes.front());
  auto window = static_cast<double>(flow_control::window_segments
                                    * flow_control::segment_bytes(training));
  // A [target] fills the edge with fewer bytes of the model that is trained.
  if (training.target)
    window = flow_control::window_segments * vector_bytes(plan);
  return std::clamp(sent - rate * seconds, 0.0, window);
}

double output_memory(const run_plan& plan, const memory_cost& state,
                     size_t processes) {
  auto result = 0.0;
  if (plan.scenario.evaluation_mean_model && plan.training.servers.empty())
    result += vector_bytes(plan);
  if (node_snapshot_bytes(plan) > 0)
    result += recorder_memory(plan);
  // On its way into the recording, a snapshot holds about four copies of the
  // messages of each edge.
  if (run_snapshots(plan, state, processes) > 0)
    result += 1.1 * run_snapshot_memory(plan, state, processes)
              + 4 * full_edge_bytes(plan, state) * plan.training.nodes
                  * plan.training.communication.mean_degree;
  return result;
}

/// The size of the distinct tensors that a node sends in one exchange, in
/// parameter vectors.
double distinct_vectors_sent(const run_plan& plan, const node_config& node) {
  const auto& protocol = *plan.training.protocol;
  auto setting = setting_of(plan, node, /*learning_rate=*/0);
  auto sent = protocol.cost(setting);
  if (sent.messages == 0)
    return 0;
  if (node.role == node_role::worker || plan.facts.is_ring)
    return std::min(1.0, sent.vectors);
  auto own = protocol.memory(setting);
  // With state for each neighbor, each presumably gets its own tensor.
  setting.in_neighbors.clear();
  auto is_per_edge = protocol.memory(setting).resident < own.resident;
  auto receivers
    = is_per_edge ? static_cast<double>(node.out_neighbors.size()) : 1;
  return own.compression * receivers * sent.vectors / sent.messages;
}

double distinct_bytes_sent(const run_plan& plan) {
  double vectors = 0;
  for (const auto& [node, count] : node_kinds(plan))
    vectors += count * distinct_vectors_sent(plan, *node);
  return vectors * vector_bytes(plan);
}

double transport_memory(const run_plan& plan, size_t processes) {
  if (processes == 1)
    return 0;
  // A peer may be one exchange ahead of a neighbor that still holds the last.
  const auto& training = plan.training;
  auto is_pipelined = training.servers.empty()
                      && plan.facts.outline.local_steps == 1
                      && !plan.facts.is_ring;
  return (is_pipelined ? 1.5 : 1) * distinct_bytes_sent(plan)
         + reported_bytes(plan);
}

/// The messages that are in flight because peers do not wait for them.
double unawaited_message_memory(const run_plan& plan,
                                const memory_cost& state) {
  const auto& scenario = plan.scenario;
  if (plan.training.communication.mode != communication_mode::overlap)
    return 0;
  auto step_time = plan.nodes.front().compute.step_time;
  // One exchange is in flight for each round that fits into the latency.
  auto exchanges = std::min(to_seconds(scenario.link.latency)
                              / std::max(1e-3, to_seconds(step_time)),
                            static_cast<double>(estimated_steps(plan)))
                   / static_cast<double>(plan.facts.outline.local_steps);
  if (auto queued = full_edge_bytes(plan, state); queued > 0)
    exchanges += queued / (state.compression * vector_bytes(plan));
  return exchanges * distinct_bytes_sent(plan);
}

memory_items memory_of_run(const run_plan& plan, const memory_cost& state,
                           size_t processes) {
  auto nodes = static_cast<double>(plan.nodes.size());
  auto models = static_cast<double>(resident_models(plan));
  return {.program = resident_bytes()
                     + (processes > 1
                          ? memory_per_process * static_cast<double>(processes)
                          : 0),
          .nodes = vector_memory(plan, state, processes)
                   + memory_per_node * models
                   + memory_per_idle_client * (spawned_nodes(plan) - models)
                   + memory_per_planned_node * nodes,
          .transport = transport_memory(plan, processes)
                       + unawaited_message_memory(plan, state),
          .outputs = output_memory(plan, state, processes)};
}

/// Throws `input_error` if `needed` exceeds the memory of `processes`
/// processes.
/// @param nodes the number of nodes that `state` sums over
void refuse_excess(const run_plan& plan, const memory_items& needed,
                   const memory_cost& state, size_t nodes, size_t processes) {
  auto limit = static_cast<double>(memory_limit_bytes(processes));
  if (needed.total() <= refusal_margin * limit)
    return;
  auto lacks_disk = processes == 1 && nodes == plan.nodes.size()
                    && spills_vectors(plan, state)
                    && spilled_bytes(plan, state, processes)
                         < state.resident * vector_bytes(plan);
  throw input_error(fmt::format(
    "the run needs about {} of memory, but this machine allows {}: {} nodes "
    "hold {:.0f} copies of a {} model ({}), messages in flight take {}, "
    "evaluation and recording {}, and the program and data {}; use fewer "
    "nodes, a smaller model or more hosts{}",
    human_bytes(needed.total()), human_bytes(limit), nodes, state.resident,
    human_bytes(vector_bytes(plan)), human_bytes(needed.nodes),
    human_bytes(needed.transport), human_bytes(needed.outputs),
    human_bytes(needed.program),
    lacks_disk ? ", or let the copies wait in a file: set TMPDIR to a disk "
                 "with room for them, without ulimit -v"
               : ""));
}

// -- measurement of the task --------------------------------------------------

/// What one compute thread needs for a run's task.
struct step_profile {
  double gradient_seconds = 0;
  double seconds_per_evaluated_sample = 0;
  /// Memory for activations, other temporaries and a Python executor, in bytes.
  double working_bytes = 0;
  /// The libraries of the Python executors, which all of them share.
  double library_bytes = 0;
};

/// Planning has started one executor, if the task needs any.
void add_python_executor(step_profile& profile) {
  for (auto pid : python_executor_processes()) {
    auto now = resident_memory_of(pid);
    auto libraries = static_cast<double>(now.file);
    // The vectors that it maps belong to this process.
    profile.working_bytes += static_cast<double>(peak_memory_bytes(pid))
                             - libraries - static_cast<double>(now.shared);
    profile.library_bytes = std::max(profile.library_bytes, libraries);
  }
}

step_profile measure_step(const run_plan& plan) {
  const auto& training = plan.training;
  step_profile result;
  if (!has_whole_samples(plan)) {
    add_python_executor(result);
    return result;
  }
  auto tensors = probe_tensors(plan.training);
  auto probe = probe_data(plan.data);
  // The allocator keeps freed memory, so the growth equals the peak.
  auto allocated = [] {
    auto own = resident_memory_of(getpid());
    return own.anonymous + own.shared;
  };
  auto before = allocated();
  result.gradient_seconds = gradient_seconds(plan, plan.training, tensors);
  // Unlike a built-in optimizer, a task's can take as long as the gradient.
  if (plan.optimizers.inner && !plan.model->describe().has_custom_step) {
    auto rule = training.optimizer->make(plan.describe_model().layout,
                                         training.options);
    auto next = tensors.weights.clone();
    result.gradient_seconds += mean_seconds_of(
      [&] { rule->step(tensors.weights, tensors.gradient, next); });
  }
  const auto& tested = plan.data.test ? *plan.data.test : *probe;
  std::vector<int64_t> chunk(static_cast<size_t>(
    std::min(plan.scenario.evaluation_batch_size, tested.size())));
  std::iota(chunk.begin(), chunk.end(), 0);
  // Training samples that the run never evaluates may fit together only in the
  // batches of the task's sampler.
  auto needs_sampler = !plan.data.test && plan.validation_samples.empty()
                       && !plan.client_tests.data
                       && tested.loading().has_batch_sampler;
  if (tested.loading().stream_sizes.empty() && !needs_sampler)
    result.seconds_per_evaluated_sample
      = mean_seconds_of([&] {
          plan.model->evaluate(tensors.weights, tensors.buffers, tested, chunk,
                               1);
        })
        / static_cast<double>(chunk.size());
  result.working_bytes
    = static_cast<double>(std::max<int64_t>(0, allocated() - before));
  add_python_executor(result);
  return result;
}

/// Computes and measures a few gradients and evaluations on one thread.
step_profile probe_step(const run_plan& plan) {
  // Like a compute thread, a new one cannot reuse what loading has freed.
  return std::async(std::launch::async,
                    [&] {
                      init_math_threads();
                      return measure_step(plan);
                    })
    .get();
}

// -- GPU memory ---------------------------------------------------------------

/// What the steps of a built-in model need on its GPUs.
double own_step_memory(const run_plan& plan, size_t threads, size_t processes) {
  auto device = plan.training.options.device();
  auto* allocator
    = device.is_cuda()
        ? dynamic_cast<c10::DeviceAllocator*>(c10::GetAllocator(device.type()))
        : nullptr;
  if (allocator == nullptr || !allocator->initialized())
    return 0;
  // What the probe has left, such as the data, exists once per process. The
  // rest was for one step, and each thread has its own memory for steps.
  auto stats = allocator->getDeviceStats(device.index());
  auto lasting = static_cast<double>(stats.allocated_bytes.front().current);
  auto step = static_cast<double>(stats.reserved_bytes.front().peak) - lasting;
  return static_cast<double>(processes) * lasting
         + static_cast<double>(std::max(threads, processes)) * step;
}

/// The nodes' vectors on the GPUs, and the steps. Call it after `probe_step`.
double gpu_memory(const run_plan& plan, size_t threads, size_t processes) {
  if (gpu_in_use().empty())
    return 0;
  auto executors
    = plan.model->describe().gpu ? processes : std::max(threads, processes);
  auto steps = executor_gpu_bytes() > 0
                 ? static_cast<double>(executors)
                     * static_cast<double>(executor_gpu_bytes())
                 : own_step_memory(plan, threads, processes);
  auto vectors = memory_of_nodes(plan, {}, /*on_device=*/true).resident;
  return steps + vectors * vector_bytes(plan);
}

// -- time ---------------------------------------------------------------------

double wall_seconds(const run_plan& plan, const step_profile& step,
                    size_t threads) {
  const auto& scenario = plan.scenario;
  if (scenario.clock == "real" && plan.training.times.has_duration())
    return to_seconds(scenario.duration);
  auto sent = traffic_of(plan);
  auto steps = steps_of_all(plan);
  auto training = steps * static_cast<double>(scenario.accumulation_steps)
                  * step.gradient_seconds;
  auto evaluation = evaluated_samples(plan) * step.seconds_per_evaluated_sample;
  // The probe has used all intra-op threads, and a node computes one gradient
  // at a time.
  auto jobs = std::max(1.0, static_cast<double>(threads)
                              / static_cast<double>(scenario.intra_op_threads));
  auto nodes
    = static_cast<double>(std::min(resident_models(plan), scenario.nodes));
  auto result
    = std::max((training + evaluation) / jobs, training / nodes)
      + seconds_per_event * (steps + sent.messages)
      + seconds_per_byte_sent * sent.bytes
      + seconds_per_actor * spawned_nodes(plan)
      + seconds_per_planned_node * static_cast<double>(plan.nodes.size());
  if (scenario.clock == "real")
    result += steps / nodes * to_seconds(scenario.compute.delay);
  return result;
}

} // namespace

double weights_bytes(const run_plan& plan) {
  if (!plan.facts.has_weights)
    return 0;
  auto files
    = plan.result.is_joined() ? 1 : static_cast<double>(reported_models(plan));
  if (plan.result.are_on_workers()) {
    // Each worker has a personal model, but a client only once it has trained.
    auto workers = static_cast<double>(plan.scenario.nodes);
    if (const auto& rounds = plan.facts.rounds)
      workers = std::min(
        workers, static_cast<double>(rounds->uploads_of(plan.scenario.nodes))
                   * static_cast<double>(estimated_steps(plan)));
    files += workers;
  }
  // By default, each file also repeats the frozen tensors.
  auto values = plan.facts.parameters;
  if (plan.scenario.checkpoint_tensors == "all")
    for (const auto& entry : plan.training.layout().frozen())
      values += c10::multiply_integers(entry.shape);
  return files * bytes_of(plan, values);
}

traffic traffic_of(const run_plan& plan, const target_model* target) {
  auto model_bytes
    = target != nullptr
        ? static_cast<double>(target->layout.numel() * target->element_bytes)
        : vector_bytes(plan);
  auto added = plan.training.averages_buffers
                 ? bytes_of(plan, plan.model->layout().averaged_numel())
                 : 0;
  traffic result;
  for (const auto& node : plan.nodes) {
    auto setting = setting_of(plan, node, /*learning_rate=*/0);
    if (target != nullptr)
      setting.layout = &target->layout;
    auto cost = plan.scenario.protocol.factory()->cost(setting);
    result.messages_per_round += cost.messages;
    result.bytes_per_round += cost.vectors * model_bytes + cost.bytes
                              + cost.buffers.value_or(cost.messages) * added;
    result.steps_per_round = cost.steps;
  }
  // An incomplete last round of local steps sends as much as a complete one.
  auto local = plan.facts.outline.local_steps;
  auto steps = (estimated_steps(plan) + local - 1) / local * local;
  auto rounds
    = static_cast<double>(steps) / static_cast<double>(result.steps_per_round);
  result.messages = rounds * result.messages_per_round;
  result.bytes = rounds * result.bytes_per_round;
  return result;
}

resource_estimate estimate_resources(const run_plan& plan, size_t threads,
                                     size_t processes) {
  threads = std::max<size_t>(1, threads);
  auto state = memory_of_nodes(plan);
  auto memory = memory_of_run(plan, state, processes).total();
  auto step = probe_step(plan);
  auto recording = recording_bytes(plan, state, processes);
  return {.memory_bytes = memory + step.library_bytes
                          + static_cast<double>(std::max(threads, processes))
                              * step.working_bytes,
          .gpu_memory_bytes = gpu_memory(plan, threads, processes),
          .recording_bytes = recording,
          .disk_bytes = recording + other_file_bytes(plan, state, processes),
          .temporary_bytes = spilled_bytes(plan, state, processes),
          .wall_seconds = wall_seconds(plan, step, threads)};
}

void check_memory(const run_plan& plan, size_t processes) {
  auto state = memory_of_nodes(plan);
  refuse_excess(plan, memory_of_run(plan, state, processes), state,
                plan.nodes.size(), processes);
}

std::optional<std::string> describe_omitted_snapshots(const run_plan& plan,
                                                      size_t processes) {
  auto state = memory_of_nodes(plan);
  auto times = affordable_snapshots(plan, state, processes);
  auto size = human_bytes(run_snapshot_bytes(plan, state));
  auto remedy = processes == 1 ? ", or set TMPDIR to a disk with room for "
                                 "them, without ulimit -v"
                               : "";
  if (times == run_snapshot_times::regularly
      || (times == run_snapshot_times::at_stop
          && due_run_snapshots(plan, state) == 0))
    return std::nullopt;
  auto has_last = times == run_snapshot_times::at_stop;
  return fmt::format(
    "run snapshots are off{}, because each would take about {} of memory; {} "
    "will recompute the run from its start; to take them anyway, set "
    "recording.snapshot_every{}",
    has_last ? " until the run is interrupted" : "", size,
    has_last ? "'fork', and 'resume' after a crash," : "'fork' and 'resume'",
    remedy);
}

void check_host_memory(const run_plan& plan, std::span<const node_id> nodes) {
  auto state = memory_of_nodes(plan, nodes);
  refuse_excess(plan,
                {.program = resident_bytes(),
                 .nodes = nodes.empty() ? vector_memory(plan, state, 1)
                                        : state.resident * vector_bytes(plan)},
                state, nodes.empty() ? plan.nodes.size() : nodes.size(), 1);
}

void check_simulation_memory(const run_plan& plan) {
  if (plan.scenario.clock == "virtual")
    check_host_memory(plan, {});
}

void plan_run_snapshots(const run_plan& plan, size_t processes,
                        recorder_options& options) {
  auto state = memory_of_nodes(plan);
  options.run_snapshots = plan.facts.can_save_state
                            ? affordable_snapshots(plan, state, processes)
                            : run_snapshot_times::never;
  options.client_state_bytes
    = static_cast<size_t>(client_snapshot_bytes(plan, state));
  options.run_snapshot_bytes_max = recorded_snapshot_bytes_max(plan, state);
  options.weights_bytes = static_cast<size_t>(weights_bytes(plan));
}

} // namespace caps
