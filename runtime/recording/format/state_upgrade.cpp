// Upgrades the states of stored run snapshots. Each schema version has one
// function, which leads to the next released version. It finds a component by
// one of its fields, and gives each new field the value with which the run
// continues as the old program would have.

#include "runtime/recording/format/state_upgrade.hpp"

#include "actors/observation/run_snapshot.hpp"
#include "actors/protocols/core/peer_record.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/parse_number.hpp"
#include "messages/types.hpp"
#include "runtime/os/recording_version.hpp"
#include "runtime/recording/format/snapshot_fields.hpp"

#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <fmt/format.h>

#include <array>
#include <limits>
#include <set>

namespace caps {

namespace {

/// Copies a field in CAF's binary format, and changes its values on the way.
class serialized_editor {
public:
  explicit serialized_editor(std::string bytes)
    : bytes_(std::move(bytes)), source_(nullptr, bytes_.data(), bytes_.size()),
      sink_(nullptr, result_) {}

  template <class T>
  T take() {
    T value{};
    check(source_(value));
    return value;
  }

  /// CAF's serializer needs a mutable value.
  template <class T>
  void add(T value) { // NOLINT(performance-unnecessary-value-param)
    check(sink_(value));
  }

  template <class... Ts>
  void keep() {
    (add(take<Ts>()), ...);
  }

  /// Calls `edit` for each value of a map by node.
  void each_node(auto edit) {
    size_t size = 0;
    check(source_.begin_sequence(size));
    check(sink_.begin_sequence(size));
    for (; size > 0; --size) {
      keep<node_id>();
      edit();
    }
  }

  /// Ends with the bytes that have not been read.
  std::string result() const {
    return std::string{result_.begin(), result_.end()}
           + bytes_.substr(bytes_.size() - source_.remaining());
  }

private:
  static void check(const caf::error& problem) {
    if (problem)
      throw data_error("a snapshot field cannot be deserialized");
  }

  std::string bytes_;
  caf::binary_serializer::container_type result_;
  caf::binary_deserializer source_;
  caf::binary_serializer sink_;
};

void edit_serialized(snapshot_fields& state, const std::string& name,
                     auto edit) {
  serialized_editor field{state.bytes(name)};
  edit(field);
  state.set_bytes(name, field.result());
}

namespace state_9 {

using duration = std::chrono::nanoseconds;

void upgrade_channel(snapshot_fields& state, const std::string& channel) {
  edit_serialized(state, channel + "peers", [](serialized_editor& peers) {
    peers.each_node([&] {
      peers.keep<std::array<uint64_t, 16>, uint64_t, int64_t, int64_t, int64_t,
                 duration>();
      peers.add(duration{0}); // silent_from
      peers.keep<latency_window, int64_t, bool, bool, bool,
                 decltype(peer_record::posts), decltype(peer_record::requests),
                 int64_t>();
      peers.add(std::numeric_limits<int64_t>::max()); // tracked_after
      peers.add(std::set<int64_t>{});                 // canceled
      peers.keep<std::set<int64_t>>();
    });
  });
  for (auto id : state.integers(channel + "waits.keys")) {
    auto wait = fmt::format("{}waits.{}.", channel, id);
    state.set_integer(wait + "timeout", state.has(wait + "ends.value")
                                          ? state.integer(wait + "ends.value")
                                              - state.integer(wait + "since")
                                          : 0);
    edit_serialized(state, wait + "members", [](serialized_editor& members) {
      members.each_node([&] {
        members.keep<message_body, duration, duration, duration, bool, int64_t,
                     uint8_t>();
        members.add(int64_t{0}); // received_before
      });
    });
  }
}

/// Residuals did not follow the learning rate, so no earlier rate is known.
void upgrade_compression(snapshot_fields& state) {
  for (const auto& codec : state.scopes_of("sums.keys")) {
    if (!state.has(codec + "streams.keys"))
      continue;
    auto receivers = state.integers(codec + "streams.keys");
    state.set_integers(codec + "server_rates.keys", receivers);
    for (auto to : receivers) {
      state.set_real(fmt::format("{}server_rates.{}.rate", codec, to),
                     std::numeric_limits<double>::quiet_NaN());
      auto fields = fmt::format("{}streams.{}.fields.", codec, to);
      for (int i = 0; state.has(fields + std::to_string(i)); ++i)
        for (auto rate : {"inner_rate", "outer_rate"})
          state.set_real(fmt::format("{}{}.{}", fields, i, rate), 0);
    }
  }
  for (const auto& ring : state.scopes_of("ring_has_compressed"))
    state.set_integers(ring + "ring_residuals.quantities.keys", {});
  for (const auto& operation : state.scopes_of("is_compressed"))
    if (state.has(operation + "then.handler")
        && state.integer(operation + "is_compressed") != 0) {
      state.set_integer(operation + "residual_scale.present", 1);
      state.set_real(operation + "residual_scale.value", 1);
    }
}

/// Returns the receivers of a node's links.
std::set<node_id> links_of(const snapshot_fields& state) {
  std::set<node_id> result;
  for (std::string_view link : state.scopes_of("messages_sent"))
    if (link.starts_with("to "))
      if (auto to = parse_number<node_id>(link.substr(3, link.size() - 4)))
        result.insert(*to);
  return result;
}

/// A peer did not save whether its algorithm has called the optimizer and the
/// average. They only serve to refuse a faulty algorithm in its first step.
void upgrade_peer(snapshot_fields& state) {
  auto is_peer = state.has_scope("protocol.state.neighbors.latest");
  // Without neighbors, only the handler of its gradient shows the role.
  if (constexpr auto handler = "protocol.computation.value.then.handler";
      state.has(handler) && links_of(state).empty())
    is_peer = is_peer || state.bytes(handler) == "exchange";
  if (is_peer)
    for (std::string name : {"optimizer", "average"})
      state.set_integer("protocol.state.used." + name, 1);
}

void upgrade_protocol(snapshot_fields& state) {
  upgrade_peer(state);
  for (const auto& channel : state.scopes_of("next_resend"))
    if (channel.ends_with("channel."))
      upgrade_channel(state, channel);
  upgrade_compression(state);
  // A server did not count the pushes that await its reply. Only too low a
  // count is an error.
  for (const auto& worker : state.scopes_of("was_away"))
    if (state.has(worker + "replied_at"))
      state.set_integer(worker + "replies_owed", 1);
  // A federated client took its last learning rate for that of the round.
  for (const auto& round : state.scopes_of("is_unchanged"))
    if (state.has(round + "is_training")) {
      auto has_rate = state.has("optimizer.learning_rate");
      state.set_integer(round + "gradients",
                        has_rate ? state.integer(round + "steps") : 0);
      state.set_real(round + "mean_rate",
                     has_rate ? state.real("optimizer.learning_rate") : 0);
    }
  for (const auto& transfer : state.scopes_of("merge_at"))
    if (state.has(transfer + "progress"))
      state.set_integer(transfer + "percent",
                        state.has("percent") ? state.integer("percent") : 0);
}

void upgrade_node(snapshot_fields& state) {
  // Only servers had this field. The coordinator has not counted the steps of
  // the other nodes, so they report them all.
  auto is_server = state.has("warned_of_late_score");
  state.erase("warned_of_late_score");
  state.set_integer("unreported_steps", is_server ? 0 : state.integer("step"));
  state.set_integer("snapshot_time", 0);
  if (state.has("last_percent")) {
    for (auto name : {"ring_percent", "next_ring_percent"})
      state.set_integer(name, state.integer("percent"));
    for (auto name : {"follows_ring", "local_step"})
      state.set_integer(name, 0);
  }
  if (state.has("pending.batch_count"))
    state.set_integer("pending.ends_after", 0);
  // A server had a link to each client from the start.
  edit_serialized(state, "added_links", [&](serialized_editor& added) {
    added.take<std::vector<node_id>>();
    added.add(links_of(state));
  });
  upgrade_protocol(state);
}

/// A row of metrics.csv stored ten of its columns by position.
void upgrade_metrics_row(snapshot_fields& state, const std::string& row) {
  constexpr std::array columns{"train_loss",
                               "train_acc",
                               "val_loss",
                               "val_acc",
                               "test_loss",
                               "test_acc",
                               "lr",
                               "mean_model_test_acc",
                               "consensus_distance",
                               "mean_model_test_loss"};
  constexpr size_t fixed = 9;
  auto integers = state.integers(row + "integers");
  auto reals = state.integers(row + "reals"); // bit patterns
  if (integers.size() != fixed + columns.size()
      || reals.size() != 1 + columns.size())
    return;
  std::string names;
  std::vector<int64_t> values;
  if (state.has(row + "metrics.names")) {
    names = state.bytes(row + "metrics.names");
    values = state.integers(row + "metrics.values");
  }
  for (size_t i = 0; i < columns.size(); ++i)
    if (integers[fixed + i] != 0) {
      names += fmt::format("\"{}\"", columns[i]);
      values.push_back(reals[1 + i]);
    }
  state.set_bytes(row + "metrics.names", names);
  state.set_integers(row + "metrics.values", values);
  integers.resize(fixed);
  state.set_integers(row + "integers", integers);
  state.set_integers(row + "reals", {reals.front()});
}

/// A report named a task's metrics, instead of their columns.
void upgrade_report(serialized_editor& field) {
  auto report = field.take<evaluation_report>();
  for (auto& metric : report.columns)
    if (metric.name.starts_with("test:") || metric.name.starts_with("val:"))
      metric.name[metric.name.find(':')] = '_';
    else
      metric.name = "train_" + metric.name;
  field.add(std::move(report));
}

/// The network did not report the progress of slow transfers.
void upgrade_network(snapshot_fields& state) {
  // Inserts `queued_message::reported_until` into each record of a field.
  auto widen = [&](const std::string& name, size_t size, size_t offset) {
    auto old = state.bytes(name);
    std::string records;
    for (size_t i = 0; i + size <= old.size(); i += size)
      records += old.substr(i, size).insert(offset, sizeof(duration), '\0');
    state.set_bytes(name, records);
  };
  widen("network.messages", 40, 40);
  widen("network.connections", 144, 136);
  state.set_integer("network.next_report.present", 0);
}

void upgrade_head(snapshot_fields& state) {
  if (state.has("coordinator.lost_server"))
    for (auto name : {"coordinator.steps", "coordinator.first_steps"})
      state.set_integers(name, {});
  if (state.has("evaluator.servers.fallback")) {
    state.erase("evaluator.servers.fallback");
    state.set_integers("evaluator.scored_models.keys", {});
  }
  for (auto name : {"part", "report", "server_model"})
    for (const auto& scope : state.scopes_of(name))
      if (scope.starts_with("evaluator.servers."))
        edit_serialized(state, scope + name, upgrade_report);
  if (state.has("network.messages"))
    upgrade_network(state);
}

void upgrade_observations(snapshot_fields& state) {
  constexpr int64_t node_event = 3, evaluation_report = 5, node_loss = 6;
  for (const auto& entry : state.scopes_of("kind")) {
    auto kind = state.integer(entry + "kind");
    if (kind == evaluation_report)
      edit_serialized(state, entry + "content", upgrade_report);
    if (kind == node_event || kind == node_loss)
      edit_serialized(state, entry + "content", [](serialized_editor& event) {
        event.keep<message_stamp, int64_t, std::string, event_severity>();
        event.add(no_node); // absent
      });
  }
}

void upgrade(snapshot_fields& state, std::string_view kind) {
  if (kind == "node")
    return upgrade_node(state);
  for (const auto& row : state.scopes_of("reals"))
    if (state.has(row + "integers"))
      upgrade_metrics_row(state, row);
  if (kind == "observed")
    upgrade_observations(state);
  else
    upgrade_head(state);
}

} // namespace state_9

} // namespace

std::string upgrade_state(std::string state, std::string_view kind,
                          int64_t version) {
  if (version >= recording_version || state.empty()
      || state == absent_node_state)
    return state;
  snapshot_fields fields{from_safetensors(state, "the state")};
  if (version <= 9)
    state_9::upgrade(fields, kind);
  return to_safetensors(std::move(fields).file());
}

tensor_file upgrade_snapshot_file(tensor_file file, int64_t version) {
  if (version >= recording_version)
    return file;
  snapshot_fields fields{std::move(file)};
  if (version <= 9) { // it had every node
    std::vector<int64_t> nodes;
    while (fields.has(fmt::format("nodes.{}", nodes.size())))
      nodes.push_back(std::ssize(nodes));
    fields.set_integers("nodes.saved", nodes);
  }
  return std::move(fields).file();
}

} // namespace caps
