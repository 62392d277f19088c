// Carries the run snapshots of a run with several processes over into its
// merged recording. A run snapshot holds all state needed to resume. The head
// stores it as one share per process, with that process's own event numbers and
// clock, in rows whose `epoch` column is the snapshot's number. Translation
// combines the shares into the form of a single-process snapshot.

#include "runtime/recording/merge/snapshot_translation.hpp"

#include "actors/clock/virtual_clock.hpp"
#include "messages/base/errors.hpp"
#include "messages/types.hpp"
#include "models/io/safetensors.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/store/run_snapshot_io.hpp"

#include <ATen/ops/full.h>

#include <caf/binary_deserializer.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace caps {

namespace {

int64_t integer_in(const named_tensor& field) {
  if (field.value.scalar_type() != at::kLong || field.value.numel() != 1)
    throw data_error(
      fmt::format("snapshot field '{}' is not an integer", field.name));
  return *field.value.data_ptr<int64_t>();
}

void set(named_tensor& field, int64_t value) {
  field.value = at::full({}, value, at::kLong);
}

/// Returns the sender of an in-flight message, given its serialized stamp.
node_id source_in(const at::Tensor& stamp) {
  message_stamp result;
  caf::binary_deserializer source{
    nullptr, static_cast<const char*>(stamp.data_ptr()), stamp.nbytes()};
  if (source(result))
    throw data_error("the stamp of an in-flight message is corrupt");
  return result.source;
}

/// Translates the event numbers and times in a node's state to those of the
/// merged recording.
std::string remap_node_state(std::string_view bytes, node_id id,
                             const part_mapping& mapping) {
  auto file
    = from_safetensors(bytes, fmt::format("the snapshot of node {}", id));
  part_mapping::place cause;
  for (const auto& field : file.tensors)
    if (field.name == "pending.cause")
      cause = mapping.find(id, integer_in(field));
  for (auto& tensor : file.tensors)
    if (tensor.name == "started" || tensor.name == "event_time")
      set(tensor, mapping.time(integer_in(tensor)));
    else if (tensor.name == "pending.cause")
      set(tensor, cause.event);
    else if (tensor.name == "pending.sent")
      set(tensor, cause.time);
  return to_safetensors(file);
}

/// Removes and returns the list of nodes in a process's state.
std::vector<int64_t> take_hosted_nodes(tensor_file& file) {
  auto list
    = std::ranges::find(file.tensors, "hosted_nodes", &named_tensor::name);
  if (list == file.tensors.end() || list->value.scalar_type() != at::kLong)
    throw data_error("snapshot field 'hosted_nodes' is missing");
  auto first = list->value.data_ptr<int64_t>();
  std::vector<int64_t> result{first, first + list->value.numel()};
  file.tensors.erase(list);
  return result;
}

/// Merges the run-level state of all parts.
class run_state_merger {
public:
  explicit run_state_merger(int64_t now) : now_(now) {}

  void add(tensor_file file, const part_mapping& mapping) {
    auto causes = causes_in(file, mapping);
    // Each process numbers its pending deliveries ("due.<number>.<field>") from
    // 0. Append them to one list; `result` writes its size and the time.
    auto begin = due_;
    for (auto& tensor : file.tensors) {
      std::string_view name = tensor.name;
      if (name == "now")
        continue;
      if (name == "due.size") {
        due_ += integer_in(tensor);
        continue;
      }
      if (name.starts_with("due."))
        remap(tensor, begin, causes, mapping);
      merged_.tensors.push_back(std::move(tensor));
    }
    for (auto& [key, value] : file.metadata) {
      auto& all = merged_.metadata[key];
      all += (all.empty() ? "" : "\n") + value;
    }
  }

  std::string result() && {
    merged_.tensors.push_back(
      {"now", at::full({}, virtual_start.count() + now_, at::kLong)});
    merged_.tensors.push_back({"due.size", at::full({}, due_, at::kLong)});
    return to_safetensors(merged_);
  }

private:
  /// A parsed name of the form "due.<number>.<field>".
  struct due_name {
    explicit due_name(std::string_view text) {
      constexpr size_t prefix = 4;
      auto dot = text.find('.', prefix);
      number = std::stoll(std::string{text.substr(prefix, dot - prefix)});
      field = text.substr(dot + 1);
    }

    int64_t number;
    std::string field;
  };

  /// Returns the sending event of each in-flight message, keyed by delivery
  /// number.
  static std::map<int64_t, part_mapping::place>
  causes_in(const tensor_file& file, const part_mapping& mapping) {
    std::map<int64_t, node_id> sources;
    std::map<int64_t, int64_t> events;
    for (const auto& tensor : file.tensors)
      if (tensor.name.starts_with("due.") && tensor.name.ends_with(".stamp"))
        sources[due_name{tensor.name}.number] = source_in(tensor.value);
      else if (tensor.name.starts_with("due.")
               && tensor.name.ends_with(".cause"))
        events[due_name{tensor.name}.number] = integer_in(tensor);
    std::map<int64_t, part_mapping::place> result;
    for (auto [number, source] : sources)
      result[number] = mapping.find(source, events[number]);
    return result;
  }

  void remap(named_tensor& tensor, int64_t begin,
             const std::map<int64_t, part_mapping::place>& causes,
             const part_mapping& mapping) const {
    due_name name{tensor.name};
    // A delivery must not be due before the time of the merged snapshot.
    if (name.field == "time")
      set(tensor, virtual_start.count()
                    + std::max(now_, mapping.time(integer_in(tensor)
                                                  - virtual_start.count())));
    else if (name.field == "sent")
      set(tensor, causes.at(name.number).time);
    else if (name.field == "cause")
      set(tensor, causes.at(name.number).event);
    tensor.name = fmt::format("due.{}.{}", begin + name.number, name.field);
  }

  int64_t now_;
  int64_t due_ = 0;
  tensor_file merged_;
};

/// Reads a run snapshot as the head stored it, with the metrics history
/// (`observed`) since snapshot number `after`.
run_snapshot read_shares(const run_snapshot& snapshot, recording_file& head,
                         int64_t after) {
  auto result = snapshot.run.empty() ? run_snapshot{} : snapshot;
  query rows{head, "SELECT id FROM snapshot WHERE (kind = 'observed' AND epoch "
                   "> ? AND epoch <= ?) OR (kind IN ('run', 'process', 'node') "
                   "AND epoch = ?) ORDER BY id"};
  rows.bind(after).bind(snapshot.number).bind(snapshot.number);
  read_snapshot_rows(head, rows, result);
  return result;
}

} // namespace

std::vector<run_snapshot>
find_head_snapshots(recording_file& head, std::optional<run_snapshot> latest) {
  std::vector<run_snapshot> result;
  run_snapshot next;
  query rows{head, "SELECT kind, epoch, node, sequence, step FROM snapshot "
                   "WHERE kind IN ('run', 'process', 'node') AND epoch > 0 "
                   "ORDER BY id"};
  while (rows.next()) {
    auto kind = rows.text(0);
    if (kind == run_state_kind::run) {
      next = {};
      next.number = rows.number(1);
      next.elapsed = rows.number(4);
    } else if (kind == run_state_kind::process) {
      next.processes.push_back({static_cast<size_t>(rows.number(2)),
                                rows.number(3),
                                rows.number(4),
                                {}});
    } else if (rows.number(2) + 1
               == std::ssize(head.nodes())) { // the final row
      result.push_back(next);
    }
  }
  if (latest) {
    latest->position = 0;
    result.push_back(std::move(*latest));
  }
  return result;
}

run_snapshot translate_snapshot(const run_snapshot& snapshot,
                                recording_file& head,
                                const std::map<size_t, part_mapping>& mappings,
                                int64_t now, int64_t after) {
  auto shares = read_shares(snapshot, head, after);
  run_snapshot result;
  result.position = snapshot.position;
  result.observed = std::move(shares.observed);
  // Combine the run-level state of the head and of all processes.
  run_state_merger run{now};
  run.add(from_safetensors(shares.run, "the run snapshot"), {});
  std::map<int64_t, const part_mapping*> mapping_by_node;
  for (const auto& process : shares.processes) {
    const auto& mapping = mappings.at(process.process);
    auto file = from_safetensors(process.run, "the run snapshot");
    for (auto id : take_hosted_nodes(file))
      mapping_by_node[id] = &mapping;
    run.add(std::move(file), mapping);
  }
  result.run = std::move(run).result();
  // Translate each node's state with the mapping of the process that hosted it.
  result.nodes = std::move(shares.nodes);
  for (node_id id = 0; auto& state : result.nodes) {
    if (auto hosted = mapping_by_node.find(id); state != absent_node_state) {
      if (hosted == mapping_by_node.end())
        throw data_error(fmt::format("{}: corrupt: no process hosts node {}",
                                     head.path().string(), id));
      state = remap_node_state(state, id, *hosted->second);
    }
    ++id;
  }
  return result;
}

} // namespace caps
