#include "runtime/recording/recorder.hpp"

#include "models/errors.hpp"
#include "runtime/process/machine_clock.hpp"
#include "runtime/recording/copied_start.hpp"
#include "runtime/recording/observed_row.hpp"
#include "runtime/recording/recording_part.hpp"
#include "runtime/recording/stored_state.hpp"
#include "runtime/run/run.hpp"
#include "runtime/run_file/query.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <caf/binary_serializer.hpp>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

size_t size_of(const state_snapshot& x) {
  return x.weights.size_bytes() + x.buffers.size_bytes();
}

/// A message as the table `payload` has it; empty for one of a type that stays
/// inside the process.
std::vector<char> bytes_of(const caf::message& x) {
  std::vector<char> result;
  caf::binary_serializer sink{nullptr, result};
  if (x.save(0, sink))
    result.clear();
  return result;
}

/// How many nodes have their vectors kept, of all or of some.
int64_t keepers_in(const recording_facts& facts,
                   const std::vector<node_id>& some) {
  return std::ranges::count_if(facts.nodes, [&](const node_row& x) {
    return x.role != "worker"
           && (some.empty() || std::ranges::count(some, x.id) > 0);
  });
}

} // namespace

recorder::recorder(recorder_options options, recording_facts facts)
  : options_(std::move(options)),
    budget_(static_cast<size_t>(options_.budget),
            options_.snapshots.per_epoch > 0 ? 0 : options_.snapshot_steps),
    cadence_(keepers_in(facts, options_.nodes),
             static_cast<size_t>(options_.budget)) {
  facts.meta["level"] = to_text(options_.level);
  if (!options_.part.empty()) {
    facts.meta["part"] = options_.part;
    facts.meta["created"] = std::to_string(
      std::chrono::nanoseconds{created_.time_since_epoch()}.count());
  }
  auto on_real_clock = facts.meta["clock"] == "real";
  try {
    if (options_.goes_on)
      go_on_with_part();
    else
      writer_
        = std::make_unique<recording_writer>(options_.file, std::move(facts));
    if (options_.original != nullptr)
      copy_start(on_real_clock);
  } catch (const error& e) {
    give_up(e.what());
    return;
  }
  if (!options_.nodes.empty())
    last_events_.emplace(options_.file);
  thread_ = std::thread{[this] { work(); }};
}

void recorder::copy_start(bool on_real_clock) {
  auto copied
    = copy_start_of(*options_.original, options_.after, *writer_, [this] {
        commit();
        require_space(transaction_bytes_max);
      });
  created_ -= std::chrono::nanoseconds{copied.last.wall};
  begun_ = options_.after;
  first_time_ = virtual_start.count();
  last_time_ = copied.last.time;
  cadence_.go_on_from(copied);
  for (auto [node, step] : copied.last_steps)
    budget_.kept_vectors(node, step);
  budget_.left_out_vectors(copied.snapshots_left_out);
  in_copy_ = true;
  is_set_anew_ = on_real_clock;
  if (options_.original->meta("clock") != "real")
    return;
  // What was measured took its time, in which the run went on.
  copied_.emplace();
  query metrics{*options_.original, "SELECT name, node, epoch, step FROM "
                                    "metric WHERE sequence <= ?"};
  metrics.bind(options_.after);
  while (metrics.next())
    copied_->emplace(metrics.text(0),
                     static_cast<node_id>(metrics.integer(1).value_or(no_node)),
                     metrics.integer(2), metrics.integer(3));
}

void recorder::go_on_with_part() {
  if (!std::filesystem::exists(options_.file))
    throw error(fmt::format("{}: what was recorded here before is gone",
                            options_.file.string()));
  complete_recording(options_.file);
  {
    recording_part before{options_.file};
    if (before.clock != machine_clock())
      throw error(fmt::format("{}: its times are those of another clock: the "
                              "machine was started again",
                              options_.file.string()));
    created_ = clock::time_point{std::chrono::nanoseconds{before.created}};
    begun_ = before.file.last();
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
          unknown ? 0 : bytes, budget_.vectors_left_out(),        failure_};
}

int64_t recorder::written() const {
  std::lock_guard lock{mutex_};
  return written_;
}

// -- what happens at nodes ----------------------------------------------------

event_ticket recorder::begin(const event_begin& x) {
  std::lock_guard lock{mutex_};
  if ((begun_ == 0 && options_.part.empty())
      || std::exchange(is_set_anew_, false))
    first_time_ = x.time - last_time_;
  // Threads may get here in another order than they looked at the clock. Each
  // node keeps its own time, of which it may make something.
  auto time = std::max<int64_t>(0, x.time - first_time_);
  last_time_ = std::max(last_time_, time);
  event_ticket result{++begun_, time};
  if (last_events_)
    note_beginning(x, result);
  return result;
}

void recorder::note_beginning(const event_begin& x,
                              const event_ticket& ticket) {
  last_events_->add(row_of(
    {ticket, x.node, x.origin, x.content, x.node_step, {}, {}, {}, {}, {}, {}},
    0));
  if (!event_kind::is_of_membership(x.origin.kind))
    return;
  auto bytes = bytes_of(x.content);
  last_events_->add_payload(ticket.sequence, x.node, bytes);
}

void recorder::end(const event_end& x) {
  auto wall = std::chrono::nanoseconds{clock::now() - created_}.count();
  full_event result{row_of(x, wall), {}, {}};
  if (last_events_)
    last_events_->add(result.row);
  size_t bytes = sizeof(full_event);
  if (x.snapshot) {
    bytes += size_of(*x.snapshot);
    result.snapshot = std::make_unique<state_snapshot>(*x.snapshot);
  }
  // What the membership of the run said nobody could tell otherwise.
  auto is_kept = options_.level == recording_level::payloads
                 || event_kind::is_of_membership(x.origin.kind);
  if (is_kept && x.content.size() > 0) {
    bytes += x.origin.bytes;
    result.content = x.content;
  }
  std::unique_lock lock{mutex_};
  if (x.snapshot)
    cadence_.count_vectors(x.snapshot->reason, size_of(*x.snapshot));
  cadence_.count_message(x.origin.bytes);
  if (make_room(lock, bytes))
    queue_.emplace_back(std::in_place_type<full_event>, std::move(result));
}

void recorder::note(node_id node, const event_ticket& event, bool failure,
                    const std::string& text) {
  note_row x{event.sequence, event.time, node, failure, text};
  if (last_events_)
    last_events_->add(x);
  push(std::move(x), sizeof(note_row) + text.size());
}

std::optional<snapshot_rhythm> recorder::snapshots() const {
  return options_.snapshots;
}

bool recorder::wants_run_state() const {
  std::lock_guard lock{mutex_};
  return !stopped_ && options_.snapshots.every > 0 && cadence_.is_due();
}

void recorder::keep(run_state x) {
  auto bytes = x.size_bytes();
  {
    std::lock_guard lock{mutex_};
    cadence_.count_state(bytes);
    if (x.position == 0)
      x.position = begun_;
  }
  push(std::move(x), bytes);
}

// -- writing ------------------------------------------------------------------

bool recorder::make_room(std::unique_lock<std::mutex>& lock, size_t bytes) {
  emptied_.wait(lock, [&] {
    return stopped_ || queue_.empty()
           || queue_bytes_ + bytes <= waiting_bytes_max;
  });
  if (stopped_)
    return false;
  queue_bytes_ += bytes;
  if (queue_bytes_ > transaction_bytes_max)
    filled_.notify_one();
  return true;
}

void recorder::push(item x, size_t bytes) {
  std::unique_lock lock{mutex_};
  if (make_room(lock, bytes))
    queue_.emplace_back(std::move(x));
}

void recorder::work() {
  std::unique_lock lock{mutex_};
  while (!stopped_) {
    filled_.wait_for(lock, commit_interval, [this] {
      return closing_ || queue_bytes_ > transaction_bytes_max;
    });
    auto last = closing_;
    auto batch = std::exchange(queue_, {});
    auto bytes = std::exchange(queue_bytes_, 0);
    auto end = end_;
    lock.unlock();
    emptied_.notify_all();
    try {
      require_space(bytes);
      write(std::move(batch));
      commit();
      if (last && end)
        finish(*end);
    } catch (const std::exception& e) {
      // What was not committed gives its space back to the run's results.
      writer_.reset();
      give_up(e.what());
    }
    lock.lock();
    if (last)
      stopped_ = true;
  }
  lock.unlock();
  emptied_.notify_all();
}

void recorder::finish(const run_end& end) {
  std::map<std::string, std::string> facts{
    {"ended",
     nlohmann::json{{"code", static_cast<int>(end.code)},
                    {"text", end.text},
                    {"status", run_status(end.code, end.degraded)},
                    {"warnings", end.warnings}}
       .dump(-1, ' ', false, nlohmann::json::error_handler_t::replace)},
    {"events", std::to_string(writer_->events())},
    {"chain", std::to_string(signed_bits(writer_->last_chain()))}};
  if (!options_.part.empty())
    facts["snapshots_left_out"] = std::to_string(budget_.vectors_left_out());
  writer_->finish(facts);
}

void recorder::require_space(size_t bytes) const {
  std::error_code unknown;
  auto space = std::filesystem::space(
    options_.file.parent_path().empty() ? "." : options_.file.parent_path(),
    unknown);
  // A transaction is written to the log, and later to the file.
  auto needed = disk_bytes_left + 2 * std::min(bytes, transaction_bytes_max);
  if (!unknown && space.available < needed)
    throw error(fmt::format("cannot write {}: the disk is nearly full ({} KiB "
                            "are left)",
                            options_.file.string(), space.available / 1024));
}

void recorder::commit() {
  writer_->commit();
  if (last_events_)
    last_events_->forget(writer_->events());
  std::lock_guard lock{mutex_};
  written_ = writer_->events();
}

void recorder::write(row_list<item> batch) {
  batch.take_all([this](item& x) {
    if (writer_->uncommitted_bytes() > transaction_bytes_max) {
      commit();
      require_space(transaction_bytes_max);
    }
    write(x);
  });
}

void recorder::write(item& x) {
  if (auto event = std::get_if<full_event>(&x))
    write_in_order(*event);
  else if (auto metric = std::get_if<metric_row>(&x))
    writer_->add(*metric);
  else if (auto note = std::get_if<note_row>(&x))
    writer_->add(*note);
  else
    write_state(*writer_, std::get<run_state>(x), budget_.vectors_left_out());
}

void recorder::write_in_order(full_event& x) {
  if (x.row.sequence != writer_->events() + 1) {
    early_.emplace(x.row.sequence, std::move(x));
    return;
  }
  write(x);
  for (auto i = early_.begin();
       i != early_.end() && i->first == writer_->events() + 1;
       i = early_.erase(i))
    write(i->second);
}

void recorder::write(const full_event& x) {
  const auto& row = x.row;
  writer_->add(row);
  if (x.snapshot)
    write(row, *x.snapshot);
  if (x.content.size() > 0) {
    auto bytes = bytes_of(x.content);
    writer_->add_payload(row.sequence, row.destination,
                         std::as_bytes(std::span{bytes}));
  }
}

void recorder::write(const event_row& row, const state_snapshot& x) {
  budget_.use(writer_->bytes());
  if (!budget_.keeps_vectors(row.destination, row.node_step, x.round, x.reason,
                             size_of(x)))
    return;
  auto add = [&](const char* kind, const tensor_payload& content) {
    if (content.empty() || content.numel() == 0)
      return;
    std::vector<std::byte> bytes(content.size_bytes());
    content.storage()->copy_to(bytes.data());
    writer_->add(recording_writer::snapshot_row{
      row.sequence, row.destination, row.node_step, x.epoch, kind,
      std::string{to_string(content.type())}, bytes});
  };
  add("parameters", x.weights);
  add("buffers", x.buffers);
}

void recorder::give_up(const std::string& why) {
  {
    std::lock_guard lock{mutex_};
    stopped_ = true;
    failure_ = why;
    queue_.clear();
  }
  emptied_.notify_all();
  if (options_.on_failure)
    options_.on_failure(why);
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

} // namespace caps
