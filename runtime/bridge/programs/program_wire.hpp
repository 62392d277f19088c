#pragma once

#include "messages/node_id.hpp"
#include "models/io/safetensors.hpp"
#include "runtime/bridge/transport/channel_wire.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

/// The records between a node and the process of its launched program; see
/// wire_codec.hpp. Times are in seconds, except that `now` is in simulated
/// nanoseconds since the start of the run.
namespace caps::program_wire {

/// The settings that a program's process needs from the scenario.
struct settings {
  node_id node = 0;
  /// The number of ranks or clients.
  int64_t nodes = 0;
  uint64_t seed = 0;
  /// The working directory; empty for the current one.
  std::string directory{};
  /// The real Unix time at which the run began.
  double start_time = 0;
  /// The nodes of each [[host]].
  std::vector<std::vector<int64_t>> hosts{};
  /// `protocol.python_timeout`; 0 for none.
  double timeout = 0;
  bool emulate_cuda = false;
  /// Whether compute times are measured instead of modeled.
  bool measure = false;
  /// Follows from `compute.peak_tflops`; 0 without it.
  double seconds_per_flop = 0;
  std::vector<std::string> arguments{};
  /// Exactly one of a script, a module and the directory of a Flower app is
  /// set.
  std::string script{};
  std::string module{};
  std::string app{};
  std::string run_config{};
  /// Selects a real GPU; see `device_share`.
  uint64_t device_slot = 0;
};

/// Runs blocking code, which sends commands to its node.
struct run_program {
  using reply = channel_wire::done;
  program_wire::settings settings{};
  /// Whether it is Flower's server, instead of a rank.
  bool is_server = false;
};

// -- operations ---------------------------------------------------------------

/// A ring all-reduce of the slot "sum". A slot is a named tensor of a call.
struct ring {
  /// This rank's index in the ring, the ring's size, and its two neighbors.
  int64_t rank = 0;
  int64_t size = 0;
  node_id predecessor = 0;
  node_id successor = 0;
  /// The name of a `ReduceOp`; all but "MIN" and "MAX" add.
  std::string reduction{};
};

/// A send or a receive.
struct transfer {
  bool sends = false;
  /// If unset, it receives from any node, or sends to the last source.
  std::optional<node_id> peer{};
  /// Names a tensor; empty for a message without data.
  std::string slot{};
};

/// The sends and receives that make up one rank's part in a call, in order; see
/// _launch/schedules.py.
struct schedule {
  std::vector<transfer> transfers{};
};

/// The properties of a collective call on which all its ranks must agree.
struct collective {
  /// Identifies the process group.
  int64_t group = 0;
  /// The number of its ranks.
  int64_t size = 0;
  std::string signature{};
};

/// One rank's part in a `torch.distributed` call.
struct rank_call {
  /// Identifies the call; equal on all ranks that take part.
  int64_t key = 0;
  /// Labels its messages, such as "all_reduce".
  std::string kind{};
  /// The program's call and its source line.
  std::string text{};
  /// `text` without the arguments, such as "all_reduce at train.py:12".
  std::string call_site{};
  /// Unset for a send or a receive.
  std::optional<program_wire::collective> collective{};
  std::variant<ring, schedule> algorithm{};
  std::vector<named_tensor> slots{};
  /// The FLOPs that correspond to `compute.step_time`; 0 if unknown.
  double step_flops = 0;
};

/// The start of a Flower script's simulation.
struct simulation_start {
  /// Pickled.
  at::Tensor client_app{};
};

/// A serialized Flower message to one client.
struct client_request {
  node_id client = 0;
  /// "train", "evaluate" or "query".
  std::string kind{};
  double time_to_live = 0;
  at::Tensor message{};
};

struct operation_result {
  /// The received tensors by slot, or a client's "message" if it has replied.
  std::vector<named_tensor> tensors{};
  /// The sender of the last message of a schedule.
  std::optional<node_id> source{};
  /// Whether a client that has not replied is unavailable, instead of late.
  bool is_unavailable = false;
};

// -- commands, which the node executes in order -------------------------------

struct start_operation {
  int64_t id = 0;
  std::variant<rank_call, simulation_start, client_request> operation{};
};

/// An amount of computation; see `program_timer`.
struct workload {
  double steps = 0;
  double flops = 0;
  double cpu_seconds = 0;
};

/// Advances the node's simulated time by the duration of `work`.
struct compute {
  workload work{};
  /// If set, the work runs as an operation with this id, and later commands do
  /// not wait for it.
  std::optional<int64_t> id{};
};

struct count_step {};

struct metric {
  std::string name{};
  double value = 0;
};

/// Adds to the next row of metrics.csv.
struct log_metrics {
  std::vector<metric> metrics{};
};

/// Waits for operations or for a time. It is the only command with an answer,
/// which is `resume`.
struct wait {
  std::vector<int64_t> operations{};
  /// The program's call and its source line.
  std::string call{};
  std::optional<double> seconds{};
  /// Whether one completed operation ends the wait. Otherwise, all must
  /// complete.
  bool is_for_any = false;
};

struct resume {
  int64_t now = 0;
  /// The results of the operations that have completed since the last answer,
  /// keyed by operation id.
  std::map<int64_t, operation_result> completed{};
  std::vector<node_id> absent_clients{};
};

/// A launched program's file accesses, to detect data that bypasses the
/// simulated network. See `file_exchanges`.
struct file_report {
  std::vector<std::string> written{};
  /// The source line that has read each file.
  std::map<std::string, std::string> read{};
};

struct end_node {
  /// Steps for which no `count_step` was sent, to include in the final report.
  int64_t uncounted_steps = 0;
  std::vector<std::string> warnings{};
  file_report files{};
};

// -- Flower's clients ---------------------------------------------------------

struct client_result {
  at::Tensor message{};
  /// Unset if the ClientApp has raised an exception.
  std::optional<at::Tensor> state{};
  workload work{};
  /// The time that the ClientApp has spent in `time.sleep`.
  double slept = 0;
  int64_t completed_steps = 0;
  /// The FLOPs of a step; 0 if it took none.
  double step_flops = 0;
  std::vector<std::string> warnings{};
  file_report files{};
};

/// Handles one message of one client.
struct run_client_app {
  using reply = client_result;
  program_wire::settings settings{};
  int64_t now = 0;
  /// By how much each step advances the ClientApp's clocks.
  double step_time = 0;
  /// The FLOPs of a step, for a call that takes none; 0 if unknown.
  double step_flops = 0;
  at::Tensor message{};
  /// The pickled ClientApp of a script; unset for an app.
  std::optional<at::Tensor> client_app{};
  /// Flower's serialized `Context.state`, once a call has succeeded.
  std::optional<at::Tensor> state{};
};

} // namespace caps::program_wire
