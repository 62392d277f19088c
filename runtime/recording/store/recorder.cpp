// Records the events, metrics and snapshots of a run to a file. Nodes and
// outputs queue rows from any thread, and one writer thread commits them. A
// write error stops the recording, but not the run.
//
// In a multi-process run, each process records its own file, a "part". A fork
// or resumed run begins with a copy of the `original` recording. A run snapshot
// holds the state of the whole run, and a parameter snapshot one node's model.

#include "runtime/recording/store/recorder.hpp"

#include "actors/clock/virtual_clock.hpp"
#include "actors/node/payload_tensor.hpp"
#include "actors/observation/metric_columns.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/options.hpp"
#include "messages/error_code.hpp"
#include "runtime/bridge/transport/gpu_reports.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/this_process.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/recorded_gpu.hpp"
#include "runtime/recording/format/rounding.hpp"
#include "runtime/recording/store/latest_snapshot.hpp"
#include "runtime/recording/store/prefix_copy.hpp"
#include "runtime/recording/store/recording_part.hpp"
#include "runtime/recording/store/rows.hpp"
#include "runtime/recording/store/run_snapshot_io.hpp"

#include <caf/binary_serializer.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <utility>

namespace caps {

namespace {

size_t size_of(const parameter_snapshot& snapshot) {
  return snapshot.weights.size_bytes() + snapshot.buffers.size_bytes();
}

bool is_on_device(const parameter_snapshot& snapshot) {
  const auto& storage = snapshot.weights.storage();
  return snapshot.weights.size_bytes() > 0 && storage->host_data() == nullptr;
}

/// Returns what a snapshot counts in the queue. One on a GPU takes no host
/// memory there, and waiting for its predecessors would leave the GPU idle.
size_t queued_size_of(const parameter_snapshot& snapshot) {
  constexpr size_t device_discount = 16;
  return size_of(snapshot) / (is_on_device(snapshot) ? device_discount : 1);
}

/// Serializes a message for the `payload` table. Returns no bytes for a
/// process-local message type.
std::vector<char> bytes_of(const caf::message& message) {
  std::vector<char> result;
  caf::binary_serializer sink{nullptr, result};
  if (message.save(0, sink))
    result.clear();
  return result;
}

/// Counts the nodes in `recorded_nodes` (all nodes if empty) whose parameters
/// are snapshotted.
int64_t count_snapshot_nodes(const recording_metadata& metadata,
                             const std::vector<node_id>& recorded_nodes) {
  return std::ranges::count_if(metadata.nodes, [&](const node_row& node) {
    // Workers take no snapshots, because their servers hold the model.
    return node.role != "worker"
           && (recorded_nodes.empty()
               || std::ranges::contains(recorded_nodes, node.id));
  });
}

int64_t nanoseconds(double seconds) {
  return std::llround(seconds * 1e9);
}

/// Throws `error` if writing `bytes` next to `file` would use up the reserve.
void require_free_bytes(const std::filesystem::path& file, size_t bytes) {
  std::error_code unknown;
  auto space = std::filesystem::space(
    file.parent_path().empty() ? "." : file.parent_path(), unknown);
  if (!unknown && space.available < recorder::disk_reserve_bytes + bytes)
    throw error(
      fmt::format("cannot write {}: the disk is nearly full ({} KiB are left)",
                  file.string(), space.available / 1024));
}

/// Replaces the snapshot file of a recording. A failure only prints a warning,
/// and recording continues.
void try_to_save(const recorder_options& options,
                 const run_snapshot& snapshot) {
  try {
    require_free_bytes(options.file,
                       snapshot.size_bytes() + options.weights_bytes);
    save_latest_snapshot(options.file, snapshot);
  } catch (const error& e) {
    print_diagnostic("warning: skipped a run snapshot: {}\n", e.what());
  }
}

} // namespace

recorder::recorder(recorder_options options, recording_metadata metadata)
  : options_(std::move(options)), budget_(static_cast<size_t>(options_.budget),
                                          options_.snapshots.steps_min()),
    cadence_(count_snapshot_nodes(metadata, options_.nodes),
             options_.snapshots.is_required, options_.client_state_bytes) {
  metadata.meta["level"] = to_text(options_.level);
  if (options_.original != nullptr) {
    if (auto gpu = continued_gpu(*options_.original))
      metadata.meta[recorded_gpu_key] = *gpu;
    if (auto boundary = continued_boundary(*options_.original, options_.after))
      metadata.meta[rounding_boundary_key] = *boundary;
  }
  if (!options_.part.empty()) {
    metadata.meta["part"] = options_.part;
    metadata.meta["created"] = std::to_string(
      std::chrono::nanoseconds{created_.time_since_epoch()}.count());
    if (options_.original != nullptr || options_.start_time)
      metadata.meta["resumed"] = "1";
  }
  last_time_ = options_.start_time.value_or(0);
  needs_time_rebase_ = options_.start_time.has_value();
  auto on_real_clock = metadata.meta["clock"] == "real";
  // The events continue the original's numbers and times even if recording
  // fails, because a fork compares them with the original.
  if (options_.original != nullptr) {
    begun_ = options_.after;
    first_time_ = virtual_start.count();
  }
  // A restarted process appends to its earlier file. If that file is gone,
  // "late" tells the merge that the new file lacks the earlier events.
  try {
    if (options_.resumes && part_exists(options_.file)) {
      reopen_part();
    } else {
      if (options_.resumes)
        metadata.meta["late"] = "1";
      writer_ = std::make_unique<recording_writer>(options_.file,
                                                   std::move(metadata));
    }
    if (options_.original != nullptr)
      copy_prefix(on_real_clock);
  } catch (const error& e) {
    give_up(e.what());
    return;
  }
  // A node process may be killed. It also logs each event at once to a file of
  // its own (not SQLite's WAL), from which uncommitted events are recovered.
  if (!options_.nodes.empty())
    wal_.emplace(options_.file);
  thread_ = std::thread{[this] { work(); }};
  crash_listener_.emplace(std::bind_front(&recorder::close_after_crash, this));
}

void recorder::copy_prefix(bool on_real_clock) {
  auto copied = copy_recording_prefix(*options_.original, options_.after,
                                      *writer_, [this] {
                                        commit();
                                        require_space(transaction_bytes_max);
                                      });
  // Continue the clocks and the snapshot budget where the original run was at
  // that event.
  created_ -= std::chrono::nanoseconds{copied.last.wall};
  last_time_ = copied.last.time;
  cadence_.resume_from(copied);
  budget_.resume_from(copied);
  in_copied_prefix_ = true;
  needs_time_rebase_ = on_real_clock;
  if (options_.original->meta("clock") != "real")
    return;
  // On the real clock, evaluation lags training, so the position in the
  // recording does not tell which metrics it already has; see `copied_`.
  copied_.emplace();
  query metrics{*options_.original, "SELECT name, node, epoch, step FROM "
                                    "metric WHERE sequence <= ? AND id <= ?"};
  metrics.bind(options_.after).bind(options_.original->readable().metrics);
  while (metrics.next())
    copied_->emplace(metrics.text(0), metrics.node(1), metrics.integer(2),
                     metrics.integer(3));
}

void recorder::reopen_part() {
  recover_recording(options_.file);
  {
    recording_part before{options_.file};
    if (before.clock != monotonic_clock_id())
      throw error(
        fmt::format("{}: cannot append to the part: its timestamps are from "
                    "another clock because the host has rebooted",
                    options_.file.string()));
    created_ = clock::time_point{std::chrono::nanoseconds{before.created}};
    begun_ = before.file.last();
    // Keep the time origin of the previous incarnation.
    query lag{before.file, "SELECT min(wall - time) FROM event WHERE wall > 0"};
    if (options_.start_time && lag.next() && lag.integer(0)) {
      first_time_ = before.created + *lag.integer(0);
      needs_time_rebase_ = false;
    }
  }
  writer_ = std::make_unique<recording_writer>(options_.file);
  written_ = begun_;
}

recorder::~recorder() {
  close(nullptr);
}

recording_outcome recorder::outcome() const {
  std::lock_guard lock{mutex_};
  std::error_code unknown;
  auto bytes = std::filesystem::file_size(options_.file, unknown);
  return {options_.level,      options_.file.filename().string(), written_,
          unknown ? 0 : bytes, budget_.skipped_snapshots(),       failure_};
}

int64_t recorder::written() const {
  std::lock_guard lock{mutex_};
  return written_;
}

// -- node events --------------------------------------------------------------

event_ticket recorder::begin(const event_begin& event) {
  std::lock_guard lock{mutex_};
  // The first event sets the origin, so that times count from the run's start.
  if ((begun_ == 0 && options_.part.empty())
      || std::exchange(needs_time_rebase_, false))
    first_time_ = event.time - last_time_;
  // Threads may arrive in a different order than they read the clock. Preserve
  // each node's timestamp, because its behavior may depend on it.
  auto time = std::max<int64_t>(0, event.time - first_time_);
  last_time_ = std::max(last_time_, time);
  event_ticket result{++begun_, time};
  if (wal_)
    log_event_begin(event, result);
  return result;
}

void recorder::log_event_begin(const event_begin& event,
                               const event_ticket& ticket) {
  wal_->add(
    row_of({ticket, event.node, event.origin, event.content, event.node_step},
           /*wall=*/0));
  if (!event_kind::is_membership_event(event.origin.kind))
    return;
  auto bytes = bytes_of(event.content);
  wal_->add_payload(ticket.sequence, event.node, bytes);
}

void recorder::end(const event_end& event) {
  auto wall = std::chrono::nanoseconds{clock::now() - created_}.count();
  full_event result{row_of(event, wall), {}, {}};
  if (wal_)
    wal_->add(result.row);
  size_t bytes = sizeof(full_event);
  if (event.snapshot) {
    bytes += queued_size_of(*event.snapshot);
    result.snapshot = std::make_unique<parameter_snapshot>(*event.snapshot);
  }
  // Always store membership messages; a replay cannot regenerate them.
  auto is_kept = options_.level == recording_level::payloads
                 || event_kind::is_membership_event(event.origin.kind);
  if (is_kept && event.content.size() > 0) {
    bytes += event.origin.bytes;
    result.content = event.content;
  }
  std::unique_lock lock{mutex_};
  if (event.snapshot)
    cadence_.count_parameter_snapshot(event.snapshot->reason,
                                      size_of(*event.snapshot));
  if (event.snapshot && is_on_device(*event.snapshot))
    cadence_.expect_device();
  cadence_.count_message(event.origin.bytes);
  if (reserve_queue_space(lock, bytes))
    queue_.emplace_back(std::in_place_type<full_event>, std::move(result));
}

void recorder::note(node_id node, const event_ticket& event, bool failure,
                    const std::string& text) {
  note_row row{event.sequence, event.time, node, failure, text};
  if (wal_)
    wal_->add(row);
  push(std::move(row), sizeof(note_row) + text.size());
}

std::optional<snapshot_frequency> recorder::snapshots() const {
  return options_.snapshots;
}

run_snapshot_times recorder::run_snapshots() const {
  return options_.snapshots.every > 0 || options_.snapshots.is_required
           ? options_.run_snapshots
           : run_snapshot_times::never;
}

bool recorder::wants_run_snapshot() const {
  std::lock_guard lock{mutex_};
  return !stopped_ && run_snapshots() == run_snapshot_times::regularly
         && cadence_.is_due();
}

void recorder::add_run_snapshot(run_snapshot snapshot) {
  auto bytes = snapshot.size_bytes();
  {
    std::lock_guard lock{mutex_};
    cadence_.count_run_snapshot(bytes);
    if (snapshot.position == 0)
      snapshot.position = begun_;
  }
  push(std::move(snapshot), bytes);
}

void recorder::count_run_snapshot(size_t bytes) {
  std::lock_guard lock{mutex_};
  cadence_.count_run_snapshot(bytes);
}

// -- writing ------------------------------------------------------------------

bool recorder::reserve_queue_space(std::unique_lock<std::mutex>& lock,
                                   size_t bytes) {
  // An empty queue accepts any size, or a large snapshot would block forever.
  emptied_.wait(lock, [&] {
    return stopped_ || queue_.empty()
           || queue_bytes_ + bytes <= queued_bytes_max;
  });
  if (stopped_)
    return false;
  queue_bytes_ += bytes;
  if (queue_bytes_ > transaction_bytes_max)
    filled_.notify_one();
  return true;
}

void recorder::push(item entry, size_t bytes) {
  std::unique_lock lock{mutex_};
  if (reserve_queue_space(lock, bytes))
    queue_.emplace_back(std::move(entry));
}

void recorder::work() {
  std::unique_lock lock{mutex_};
  while (!stopped_) {
    filled_.wait_for(lock, commit_interval, [this] {
      return closing_ || queue_bytes_ > transaction_bytes_max;
    });
    // Take the whole queue and unlock, so that nodes continue during the write.
    auto last = closing_;
    auto batch = std::exchange(queue_, {});
    auto bytes = std::exchange(queue_bytes_, 0);
    auto end = end_;
    lock.unlock();
    emptied_.notify_all();
    try {
      require_space(bytes);
      auto stored_before = writer_->bytes();
      write(std::move(batch));
      write_nondeterministic_operators();
      commit();
      if (last && end)
        finish(*end);
      else if (bytes > queued_bytes_max
               && writer_->bytes() - stored_before > transaction_bytes_max)
        release_freed_pages();
    } catch (const std::exception& e) {
      // Roll back to free disk space for the run's other outputs.
      writer_.reset();
      give_up(message_of(e));
    }
    lock.lock();
    if (last)
      stopped_ = true;
  }
  lock.unlock();
  emptied_.notify_all();
}

void recorder::finish(const run_end& end) {
  nlohmann::json ended{{"code", static_cast<int>(end.code)},
                       {"text", end.text},
                       {"status", run_status(end.code, end.degraded)},
                       {"warnings", end.warnings},
                       {"excluded_nodes", end.excluded_nodes}};
  if (has_crashed_)
    ended["crashed"] = true;
  std::map<std::string, std::string> metadata;
  metadata["ended"]
    = ended.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  if (!options_.part.empty())
    metadata["snapshots_left_out"]
      = std::to_string(budget_.skipped_snapshots());
  writer_->finish(metadata);
}

void recorder::require_space(size_t bytes) const {
  // A transaction is written twice: to SQLite's WAL, then to the database.
  require_free_bytes(options_.file, 2 * std::min(bytes, transaction_bytes_max));
}

void recorder::commit() {
  writer_->commit();
  if (wal_)
    wal_->forget(writer_->events());
  std::lock_guard lock{mutex_};
  written_ = writer_->events();
}

void recorder::write(row_list<item> batch) {
  // Run snapshots beyond the budget replace each other in the snapshot file, so
  // save only the last of this batch.
  std::optional<run_snapshot> latest;
  batch.consume_all([&](item& entry) {
    if (writer_->uncommitted_bytes() > transaction_bytes_max) {
      commit();
      require_space(transaction_bytes_max);
    }
    write(entry);
    if (auto state = std::get_if<run_snapshot>(&entry);
        state != nullptr && !budget_.admit_run_snapshots(0))
      latest = std::move(*state);
  });
  if (!latest)
    return;
  // The reference row must be committed before the file is replaced.
  commit();
  try_to_save(options_, *latest);
}

void recorder::write_nondeterministic_operators() {
  // Unlike the final metadata, a note survives a kill, and passes into merged,
  // forked and resumed recordings.
  auto names = nondeterministic_operators();
  for (; noted_operators_ < names.size(); ++noted_operators_)
    writer_->add(note_row{
      0, 0, no_node, false,
      fmt::format("{}{}", nondeterminism_note, names[noted_operators_])});
}

void recorder::write(item& entry) {
  if (auto event = std::get_if<full_event>(&entry))
    write_in_order(*event);
  else if (auto metric = std::get_if<recorded_metric>(&entry))
    writer_->add(*metric);
  else if (auto note = std::get_if<note_row>(&entry))
    writer_->add(*note);
  else
    write(std::get<run_snapshot>(entry));
}

void recorder::write(const run_snapshot& snapshot) {
  if (snapshot.size_bytes() > options_.run_snapshot_bytes_max)
    budget_.refuse_run_snapshots();
  if (budget_.admit_run_snapshots(snapshot.size_bytes()))
    write_run_snapshot(*writer_, snapshot, budget_.skipped_snapshots());
  else
    add_snapshot_reference(*writer_, snapshot, budget_.skipped_snapshots());
}

void recorder::write_in_order(full_event& event) {
  // Nodes on different threads finish their events out of order, but the
  // checksum chain needs the rows in sequence order.
  if (event.row.sequence != writer_->events() + 1) {
    reorder_buffer_.emplace(event.row.sequence, std::move(event));
    return;
  }
  write(event);
  for (auto i = reorder_buffer_.begin();
       i != reorder_buffer_.end() && i->first == writer_->events() + 1;
       i = reorder_buffer_.erase(i))
    write(i->second);
}

void recorder::write(const full_event& event) {
  const auto& row = event.row;
  writer_->add(row);
  if (event.snapshot)
    write(row, *event.snapshot);
  if (event.content.size() > 0) {
    auto bytes = bytes_of(event.content);
    writer_->add_payload(row.sequence, row.destination,
                         std::as_bytes(std::span{bytes}));
  }
}

void recorder::write(const event_row& row, const parameter_snapshot& snapshot) {
  budget_.use(writer_->bytes());
  if (!budget_.admit_snapshot(row.destination, row.node_step, snapshot.round,
                              snapshot.reason, size_of(snapshot)))
    return;
  auto add = [&](const char* kind, const tensor_payload& content) {
    if (content.empty() || content.numel() == 0)
      return;
    auto host = to_tensor(content).cpu();
    std::span bytes{static_cast<const std::byte*>(host.data_ptr()),
                    host.nbytes()};
    // The writer may keep the tensor as the base of later deltas. Share it only
    // if it owns exactly its memory: a view could pin a larger tensor, or a
    // slot of the transport.
    auto owns_memory = host.storage().allocator() != nullptr
                       && host.storage().nbytes() == host.nbytes();
    writer_->add(recording_writer::snapshot_row{
      row.sequence, row.destination, row.node_step, snapshot.position, kind,
      std::string{to_string(content.type())}, bytes,
      owns_memory ? std::make_shared<at::Tensor>(host) : nullptr});
  };
  add("parameters", snapshot.weights);
  add("buffers", snapshot.buffers);
}

void recorder::give_up(const std::string& reason) {
  {
    std::lock_guard lock{mutex_};
    stopped_ = true;
    failure_ = reason;
    queue_.clear();
  }
  emptied_.notify_all();
  if (options_.on_failure)
    options_.on_failure(reason);
}

void recorder::close(const run_end* end) {
  {
    std::lock_guard lock{mutex_};
    if (closing_)
      return;
    closing_ = true;
    if (end != nullptr)
      end_ = *end;
  }
  filled_.notify_all();
  if (thread_.joinable())
    thread_.join();
}

void recorder::close_after_crash(const call_site& site,
                                 const std::string& message) {
  // Other threads may still handle earlier events, or have crashed in them.
  constexpr std::chrono::seconds earlier_events_timeout{2};
  // `release` censors the message if the privacy rules forbid its disclosure.
  run_end failed{exit_code::failure, options_.disclosures.release(
                                       site.node, error_code::fault, message)};
  std::unique_lock lock{mutex_};
  auto last = site.sequence > 0 ? std::min(site.sequence - 1, begun_) : begun_;
  emptied_.wait_for(lock, earlier_events_timeout,
                    [&] { return stopped_ || written_ >= last; });
  if (options_.nodes.empty()) // the head records the failures of node processes
    queue_.emplace_back(
      note_row{written_, last_time_, site.node, true, failed.text});
  lock.unlock();
  has_crashed_ = true;
  close(&failed);
  if (wal_) // recovery would add the unfinished events
    wal_->discard();
}

void recorder::put(const std::string& name, std::optional<double> value,
                   node_id node, double seconds,
                   std::optional<int64_t> position,
                   std::optional<int64_t> step) {
  if (value)
    put_metric({0, nanoseconds(seconds), node, position, step, name, value});
}

/// Whether the copy of the original recording already has this metric. A
/// resumed run first reports its earlier metrics again.
bool recorder::is_copied(const recorded_metric& metric) const {
  // Membership views of an asynchronous run have no step, so their "members"
  // rows cannot be looked up by key.
  return copied_ && metric.name != "members"
           ? copied_->contains(
               {metric.name, metric.node, metric.position, metric.step})
           : in_copied_prefix_;
}

void recorder::put_metric(recorded_metric metric) {
  {
    std::lock_guard lock{mutex_};
    if (is_copied(metric))
      return;
    metric.sequence = begun_;
  }
  auto bytes = sizeof metric + metric.name.size();
  push(std::move(metric), bytes);
}

void recorder::notify(const run_event& event) {
  match(
    event, [&](const run_resumed&) { in_copied_prefix_ = false; },
    [&](const metrics_row& x) { record_row(x); },
    [&](const edge_row& x) { record_edge(x); },
    [&](const link_report& x) { links_.take(x); },
    [&](const round_row& x) { record_round(x); },
    [&](const view_row& x) { record_view(x); },
    [&](const node_event& x) { record_note(x, false); },
    [&](const node_loss& x) { record_note(x.report, true); },
    [&](const node_failure& x) { record_note(x.report, true); },
    [&](const node_metrics& x) { record_metrics(x); },
    [&](const run_end& x) { close(&x); });
}

void recorder::record_row(const metrics_row& row) {
  row_seconds_ = row.time;
  for (const auto& [column, value] : column_values(row))
    put(column.name(), value, row.node, row.time, row.position, row.step);
}

void recorder::record_edge(const edge_row& edge) {
  auto add = [&](const char* name, std::optional<double> value) {
    put(fmt::format("edge.{}.{}", name, edge.to), value, edge.from,
        row_seconds_, edge.position, std::nullopt);
  };
  add("distance", edge.distance);
  add("bytes_sent", static_cast<double>(edge.bytes_sent));
  add("messages_sent", static_cast<double>(edge.messages_sent));
  add("missed", static_cast<double>(edge.missed));
  auto [sent, received] = links_.of(edge.from, edge.to);
  if (sent) {
    add("waiting", static_cast<double>(sent->waiting));
    add("retransmissions", static_cast<double>(sent->retransmissions));
  }
  if (received) {
    add("latency_median", received->latency_median);
    add("latency_p99", received->latency_p99);
  }
}

void recorder::record_round(const round_row& round) {
  put(std::string{csv_columns::consensus_distance.name},
      round.consensus_distance, no_node, round.time, std::nullopt, round.step);
}

void recorder::record_view(const view_row& view) {
  put("members", static_cast<double>(view.live_nodes.size()), no_node,
      to_seconds(view.time), std::nullopt, view.from_step);
  if (!wants_events())
    return;
  note_row view_note{0, view.time.count(), no_node, false,
                     fmt::format("view {} from step {}: nodes {}; {}",
                                 view.number, view.from_step,
                                 fmt::join(view.live_nodes, " "), view.cause)};
  {
    std::lock_guard lock{mutex_};
    if (in_copied_prefix_)
      return;
    view_note.sequence = begun_;
  }
  auto bytes = sizeof view_note + view_note.text.size();
  push(std::move(view_note), bytes);
}

void recorder::record_note(const node_event& event, bool failure) {
  // If events are recorded, the node has already attached the note to its
  // event.
  if (!wants_events())
    push(note_row{0, event.time, event.stamp.source, failure, event.text},
         sizeof(note_row) + event.text.size());
}

void recorder::record_metrics(const node_metrics& report) {
  for (const auto& metric : report.values) {
    auto name = metric.name;
    if (!metric.subject.empty())
      name += "." + metric.subject;
    if (is_histogram_bin(metric, report.values))
      name += fmt::format(".{}", metric.bin);
    // The columns of metrics.csv are in the same table, so a protocol's "lr"
    // would replace the runtime's.
    if (parse_metric_column(name))
      name = "protocol_" + name;
    put_metric({0, report.time, report.stamp.source, report.position,
                report.stamp.step, name, metric.value});
  }
}

} // namespace caps
