// Provides node parameters and buffers from the periodic snapshots in a
// recording. The debugger and the viewer use them unless "exact" mode
// re-executes the run. A position is an event's sequence number. An event's
// `state` column is set only if the event replaced the node's parameters.

#include "runtime/recording/debugger/snapshot_states.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace caps {

snapshot_states::snapshot_states(recording_file& file) : file_(file) {
  auto refuse = [&] {
    return data_error(fmt::format(
      "{}: corrupt: cannot parse the parameter layout", file_.path().string()));
  };
  auto json = nlohmann::json::parse(file_.meta("layout").value_or("[]"),
                                    nullptr, false);
  if (!json.is_array())
    throw refuse();
  try {
    for (const auto& item : json) {
      entry parsed{item.at("name").get<std::string>(),
                   item.at("shape").get<std::vector<int64_t>>(),
                   item.at("offset").get<int64_t>(),
                   item.at("numel").get<int64_t>()};
      auto& part = item.at("kind") == "buffer" ? buffers_ : parameters_;
      // Entries must be contiguous so that none lies out of bounds.
      auto end = part.empty() ? 0 : part.back().offset + part.back().numel;
      if (parsed.offset != end || parsed.numel < 0
          || parsed.numel > INT64_MAX / 16 - end)
        throw refuse();
      part.push_back(std::move(parsed));
    }
  } catch (const nlohmann::json::exception&) {
    throw refuse();
  }
}

std::optional<node_state> snapshot_states::find(state_kind kind, int64_t node,
                                                int64_t position) {
  if (kind != state_kind::weights && kind != state_kind::buffers)
    throw input_error(fmt::format("snapshots contain only weights and buffers; "
                                  "use 'exact on' to inspect '{}'",
                                  to_text(kind)));
  auto name = kind == state_kind::weights ? "parameters" : "buffers";
  query latest{file_, "SELECT id FROM snapshot WHERE node = ? AND kind = ? AND "
                      "sequence <= ? ORDER BY sequence DESC, id DESC LIMIT 1"};
  latest.bind(node).bind(name).bind(position);
  if (!latest.next())
    return std::nullopt;
  auto row = read_snapshot(file_, latest.number(0));
  auto wide = vector_of(file_, row).to(at::kDouble);
  std::span values{wide.data_ptr<double>(), static_cast<size_t>(wide.numel())};
  // The snapshot is still current if no event has replaced the parameters
  // since.
  query writes{file_, "SELECT sequence FROM event WHERE sequence <= ? AND "
                      "destination = ? AND state IS NOT NULL ORDER BY sequence "
                      "DESC LIMIT 1"};
  auto write = writes.bind(position).bind(node).first_integer();
  auto is_exact = !write || *write <= row.sequence;
  auto weights = kind == state_kind::weights;
  return node_state{node, row.sequence, row.step, is_exact,
                    weights ? cut(values, parameters_, first_element(node))
                            : cut(values, buffers_, 0)};
}

/// Returns the node's offset in the parameter vector, which is split across
/// the parameter servers in id order; 0 for other nodes.
int64_t snapshot_states::first_element(int64_t node) {
  if (file_.node(node).role != "parameter_server")
    return 0;
  int64_t result = 0;
  for (const auto& server : file_.nodes()) {
    if (server.id >= node || server.role != "parameter_server")
      continue;
    query row{file_, "SELECT id FROM snapshot WHERE node = ? AND kind = "
                     "'parameters' ORDER BY id LIMIT 1"};
    if (!row.bind(server.id).next())
      continue;
    result += vector_of(file_, read_snapshot(file_, row.number(0))).numel();
  }
  return result;
}

/// Splits a vector that starts at offset `first` of the layout into named
/// tensors. Elements beyond the layout are named "(rest)".
std::vector<state_tensor> snapshot_states::cut(std::span<const double> values,
                                               const std::vector<entry>& layout,
                                               int64_t first) {
  std::vector<state_tensor> result;
  auto end = first + static_cast<int64_t>(values.size());
  int64_t done = first;
  auto take = [&](std::string name, std::vector<int64_t> shape, int64_t from,
                  int64_t until) {
    auto begin = values.begin() + (from - first);
    if (!name.empty()) // not the encoded attributes of a Python model
      result.push_back({std::move(name), std::move(shape),
                        std::vector<double>(begin, begin + (until - from))});
    done = until;
  };
  for (const auto& tensor : layout) {
    auto from = std::max(tensor.offset, first);
    auto until = std::min(tensor.offset + tensor.numel, end);
    if (from >= until)
      continue;
    // A server's slice may hold only a part of a tensor, which is then flat.
    auto whole = until - from == tensor.numel;
    take(tensor.name, whole ? tensor.shape : std::vector{until - from}, from,
         until);
  }
  if (done < end)
    take("(rest)", {end - done}, done, end);
  return result;
}

} // namespace caps
