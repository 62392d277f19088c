// The file format of a recording (`run.caps`), which is an SQLite database.

#pragma once

#include "runtime/os/recording_version.hpp"

#include <cstdint>
#include <span>
#include <string_view>

namespace caps {

// An event is one message handled by one node. Events are numbered from 1 in
// the order in which their handling began. On both clocks, a cause has a lower
// number than its effects.

/// The SQLite application id in the file header ("CaPS"), as shown by file(1).
inline constexpr int32_t recording_application_id = 0x43615053;

/// A table's name and exact CREATE statement. Readers compare the statement
/// before trusting a file.
struct recording_table {
  std::string_view name;
  std::string_view definition;
};

/// Returns the tables of a recording. Times are in nanoseconds.
///
/// `meta` holds text values by key:
/// - schema: `recording_version`, which the file header repeats
/// - version (of the program), scenario (TOML with every key),
///   scenario_name, seed, clock ("virtual", "real"), level ("metrics",
///   "events", "payloads"), started (UTC, ISO 8601)
/// - layout: the parameters and buffers as a JSON array of {name, shape,
///   offset, numel, kind}
/// - outline: a short description of the run for reports; see `run_outline`
/// - arithmetic, numerics: the CPU kernels and the `numerics_revision`, with
///   which a replay explains a divergence
/// - on a GPU: gpu (its name and CUDA libraries; see recorded_gpu.hpp)
/// - with Python code: pytorch (the version of its executors)
/// - after a resume or fork under other rounding: boundary (see rounding.hpp)
/// - condensed_ring: present if its events are those of a `condensed_ring`
/// - awaits_all_clients: present if its `privacy_config` has that rule
/// - optional: preprocessing, data_digest (see `data_metadata`)
/// - progress_unit: "epoch" (the default), "step" or "round": what the `epoch`
///   columns of `metric` and `snapshot` count
/// - if the run has them: duration, interval (of evaluations); with an
///   interval, the `epoch` column of `metric` counts intervals
/// - with several processes: processes (the count), placement (a JSON array of
///   each process's nodes), clock_uncertainty (error bound of the alignment of
///   the hosts' clocks)
/// - in a fork: changes (a JSON array of {after, set}), prefix_length (the
///   number of leading events whose order comes from a real-clock recording),
///   parent ({path, after, time, fingerprint}; see fork_parent.hpp)
/// - after the run: ended ({code, text, status, warnings, excluded_nodes}),
///   events (the count), chain (of the last event)
///
/// `node`: role ("peer", "worker", "parameter_server"), name, neighbors (the
/// out-neighbors as a JSON array).
///
/// `event`:
/// - time: start of handling, in simulated or elapsed time since the first
///   event; not strictly monotonic with several processes
/// - wall: end of handling, in wall-clock time since the recording began; 0 if
///   the process was killed during the event
/// - kind: a message type such as "parameters", or "start", "stop", "crash"
///   (permanent), "down" (temporary), "proposal" and "view" (the two phases of
///   a membership change), "gradient_ready", "timer", "gap" (stands for the
///   events of a missing recording part), "evaluation_due" (see
///   `evaluation.every`), "edge_full" (the node waits for a full edge),
///   "transfer_progress" (a slow transfer postpones a timeout)
/// - source (-1: not a node), destination
/// - message: the sender's sequence number, starting at v * 10^9 in view v; a
///   per-node counter for computations and timers; the view number for
///   membership events; the position for "evaluation_due"; the edge's receiver
///   for "edge_full"; the node that is not silent for "transfer_progress",
///   whose version is for how long
/// - step, version: from the message stamp; the version of a "start" is the
///   time since training began, which is 0 unless the process joined later
/// - staleness: receiver steps since that version; 0 if the sender was ahead
/// - bytes, digest: serialized size and hash of the content; the digest of a
///   "start" is the number of steps that the node took in earlier processes
/// - state: hash of the receiver's parameters, if the event replaced them. In
///   a Python task's local steps, except the last of each `train`, state and
///   digest are a hash of the step, the loss and the norm
/// - node_step: the receiver's update count after the event
/// - loss, norm: batch loss and gradient norm
/// - cause, sent: number and time of the causing event; NULL for none
///
/// `metric`: the values of the CSV files. Edge metrics belong to the sender and
/// are named "edge.<metric>.<neighbor>", protocol metrics
/// "<metric>[.<subject>][.<histogram bin>]". Node -1 is the whole run, and
/// sequence is the last event begun before the report.
///
/// `note`: log lines of kind "note" or "failure" (fatal to the node). Node -1
/// logs membership views: "view 2 from step 14: nodes 0 2; ...". It also names
/// operators, as in "no deterministic kernel: grid_sampler_2d_backward_cuda".
///
/// `snapshot`:
/// - Kinds "parameters" and "buffers" hold a node's flat little-endian vector
///   after the event; the encoding is the element type.
/// - A `run_snapshot` has the encoding "safetensors" and consists of the kinds
///   "run" and "observed" (node -1) and one "node" row per node. Epoch and step
///   are 0, except that the step of "run" counts the snapshots skipped for
///   `recording.budget`. In a multi-process run, the head's recording part
///   holds them, with the snapshot number as epoch, the elapsed time as the
///   step of "run", and one "process" row per node process.
/// - Beyond the budget, one "reference" row (JSON, otherwise like "run") stands
///   for all kinds but "observed"; see store/latest_snapshot.hpp.
/// - The encoding suffix "/zstd" marks compression (delta_codec.hpp), and
///   "/zstd/<id>" a delta against that earlier snapshot.
///
/// `payload`: serialized membership messages and, at level "payloads", all
/// messages between nodes.
///
/// `seal`: the last row of each transaction.
/// - events, chain: the event count and the last event's chain
/// - metrics, notes, snapshots, payloads: each table's last chain; 0 if empty
/// - rows: the total row count of those four tables
/// - walls: hash of `wall` for all events since the previous seal
/// - facts: hash of `meta` and `node`
/// - chain_of_seals: the chain over these columns
///
/// A chain is the `row_digest` of a row's other columns except `wall`, seeded
/// with the previous row's chain (initially 0). Two recordings of the same
/// virtual-clock run differ only in `wall`, `seal`, `started` and `parent`.
std::span<const recording_table> recording_tables();

} // namespace caps
