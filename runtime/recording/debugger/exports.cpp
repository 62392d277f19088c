// The file formats of the replay debugger's `export` command: metrics as CSV,
// events as JSON Lines, and a timeline in Chrome's trace event format.

#include "runtime/recording/debugger/exports.hpp"

#include "messages/base/atomic_file.hpp"
#include "messages/base/csv_text.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/recording/debugger/event_query.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/recording/format/metric_reader.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <span>
#include <vector>

namespace caps {

namespace {

constexpr size_t export_buffer_bytes = size_t{1} << 20;

/// Trace thread ids within a node.
constexpr int actor_thread = 0;
constexpr int compute_thread = 1;

/// Displayed duration of an event in nanoseconds. In the run itself, handling
/// takes no time.
constexpr int64_t event_width = 1000;

/// Trace timestamps are in microseconds.
double microseconds(int64_t nanoseconds) {
  return static_cast<double>(nanoseconds) / 1000;
}

/// A buffered text file that is created atomically.
class export_file {
public:
  explicit export_file(const std::filesystem::path& path) : file_(path) {}

  void write(std::string_view text) {
    buffer_ += text;
    if (buffer_.size() >= export_buffer_bytes)
      flush();
  }

  /// Flushes the buffer and moves the file to its final path.
  void commit() {
    flush();
    file_.commit();
  }

private:
  void flush() {
    file_.write(std::as_bytes(std::span{buffer_}));
    buffer_.clear();
  }

  atomic_file file_;
  std::string buffer_;
};

/// Writes the trace events of a recording.
class trace_writer {
public:
  explicit trace_writer(const std::filesystem::path& path) : out_(path) {
    out_.write("{\"displayTimeUnit\": \"ns\", \"traceEvents\": [\n");
  }

  void add(const json_object& entry) {
    out_.write(separator_);
    out_.write(json_line(entry));
    separator_ = ",\n";
  }

  void commit() {
    out_.write("\n]}\n");
    out_.commit();
  }

private:
  export_file out_;
  std::string_view separator_;
};

/// Labels the processes and threads, with metadata ("M") entries.
void name_nodes(trace_writer& out, const recording_file& recording) {
  for (const auto& node : recording.nodes()) {
    auto name = fmt::format("node {} ({})", node.id, node.role);
    out.add({{"ph", "M"},
             {"pid", node.id},
             {"name", "process_name"},
             {"args", {{"name", name}}}});
    for (auto [thread, thread_name] : {std::pair{actor_thread, "actor"},
                                       std::pair{compute_thread, "compute"}})
      out.add({{"ph", "M"},
               {"pid", node.id},
               {"tid", thread},
               {"name", "thread_name"},
               {"args", {{"name", thread_name}}}});
  }
}

/// Writes events as slices. A node's simultaneous events are held until its
/// next later event, at which their slices are cut off: trace viewers drop
/// partially overlapping slices.
class trace_slice_writer {
public:
  explicit trace_slice_writer(trace_writer& out) : out_(out) {}

  void add(event_row event) {
    auto& open = open_[event.destination];
    if (!open.empty() && open.back().time != event.time) {
      draw(open, event.time);
      open.clear();
    }
    open.push_back(std::move(event));
  }

  void finish() {
    for (const auto& [node, open] : open_)
      draw(open, open.back().time + event_width);
  }

private:
  void draw(const std::vector<event_row>& events, int64_t until) {
    for (const auto& event : events) {
      auto width = std::clamp<int64_t>(until - event.time, 1, event_width);
      json_object args{{"sequence", event.sequence},
                       {"step", event.step},
                       {"version", event.version},
                       {"node_step", event.node_step}};
      if (is_between_nodes(event))
        args["bytes"] = event.bytes;
      if (event.staleness)
        args["staleness"] = *event.staleness;
      if (event.loss)
        args["loss"] = *event.loss;
      out_.add({{"ph", "X"},
                {"pid", event.destination},
                {"tid", actor_thread},
                {"ts", microseconds(event.time)},
                {"dur", microseconds(width)},
                {"name", event.kind},
                {"args", std::move(args)}});
    }
  }

  trace_writer& out_;
  std::map<int64_t, std::vector<event_row>> open_;
};

/// Writes the interval from an event's cause to the event: a flow arrow for a
/// message, or a slice for a computation.
void add_flow_or_compute_slice(trace_writer& out, const event_row& event) {
  if (!event.sent)
    return;
  if (event.kind == "gradient_ready") {
    out.add({{"ph", "X"},
             {"pid", event.destination},
             {"tid", compute_thread},
             {"ts", microseconds(*event.sent)},
             {"dur", microseconds(event.time - *event.sent)},
             {"name", "gradient"},
             {"args", {{"sequence", event.sequence}, {"step", event.step}}}});
    return;
  }
  if (!is_between_nodes(event))
    return;
  // An arrow is a pair of entries with the same id: start ("s") and finish
  // ("f").
  json_object arrow{{"ph", "s"},
                    {"pid", event.source},
                    {"tid", actor_thread},
                    {"ts", microseconds(*event.sent)},
                    {"id", event.sequence},
                    {"cat", "message"},
                    {"name", event.kind}};
  out.add(arrow);
  arrow["ph"] = "f";
  arrow["bp"] = "e"; // bind to the enclosing slice, not the next
  arrow["pid"] = event.destination;
  arrow["ts"] = microseconds(event.time);
  out.add(arrow);
}

void add_counters(trace_writer& out, recording_file& recording) {
  for (metric_reader metrics{recording}; auto metric = metrics.next();)
    if (metric->node >= 0 && metric->value)
      out.add({{"ph", "C"},
               {"pid", metric->node},
               {"ts", microseconds(metric->time)},
               {"name", metric->name},
               {"args", {{"value", *metric->value}}}});
}

} // namespace

int64_t export_metrics(recording_file& recording,
                       const std::filesystem::path& file) {
  export_file out{file};
  out.write(fmt::format("sequence,time,node,{},step,name,value\n",
                        position_key(recording.report_unit())));
  auto integer = [](const std::optional<int64_t>& x) {
    return x ? std::to_string(*x) : std::string{};
  };
  int64_t count = 0;
  for (metric_reader metrics{recording}; auto metric = metrics.next(); ++count)
    out.write(fmt::format("{},{},{},{},{},{},{}\n", metric->sequence,
                          metric->time, metric->node, integer(metric->position),
                          integer(metric->step), csv_text(metric->name),
                          csv_field(metric->value)));
  out.commit();
  return count;
}

int64_t export_events(recording_file& recording, const std::string& condition,
                      const std::filesystem::path& file) {
  event_query filter{recording, {condition}};
  auto rows = filter.ask(event_columns, "ORDER BY sequence");
  export_file out{file};
  int64_t count = 0;
  for (; rows.next(); ++count)
    out.write(json_line(to_json(event_of(rows))) + "\n");
  out.commit();
  return count;
}

int64_t export_trace(recording_file& recording,
                     const std::filesystem::path& file) {
  trace_writer out{file};
  name_nodes(out, recording);
  auto sql
    = fmt::format("SELECT {} FROM event ORDER BY sequence", event_columns);
  int64_t count = 0;
  trace_slice_writer slices{out};
  for (query rows{recording, sql}; rows.next(); ++count)
    slices.add(event_of(rows));
  slices.finish();
  // Flow events bind to slices that precede them in the file.
  for (query rows{recording, sql}; rows.next();)
    add_flow_or_compute_slice(out, event_of(rows));
  add_counters(out, recording);
  out.commit();
  return count;
}

} // namespace caps
