// A graph whose edges are listed in the scenario, or in a file in the format of
// NetworkX's `write_edgelist`: per line two node ids and optional attributes,
// separated by whitespace or commas; `#` starts a comment.

#include "runtime/scenario/topology/edge_list.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/file_digest.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <utility>

namespace caps {

namespace {

constexpr auto relabel_advice
  = "relabel the graph with networkx.convert_node_labels_to_integers";

struct listed_edge {
  int64_t from = 0;
  int64_t to = 0;
  /// The line in a file, or the number in `topology.edges`; from 1.
  size_t position = 0;
};

/// Builds the graph of a list. It is undirected if every edge is listed in both
/// directions.
/// @param file empty for `topology.edges`
graph graph_of_list(const std::vector<listed_edge>& edges, int64_t nodes,
                    bool directed, const std::string& file) {
  auto unit = file.empty() ? "number" : "line";
  auto fail = [&](const listed_edge& edge, std::string_view description) {
    auto place
      = file.empty() ? "" : fmt::format("{}:{}: ", file, edge.position);
    throw input_error(fmt::format("{}{}", place, description));
  };
  std::map<std::pair<int64_t, int64_t>, size_t> positions;
  auto given_twice = [&](const listed_edge& edge, size_t earlier) {
    return fmt::format(
      "edges: edge {0} - {1} is given twice, as {2} {3} and {2} {4}", edge.from,
      edge.to, unit, earlier, edge.position);
  };
  // Refuse self-loops and duplicates, and note the first edge whose reverse is
  // listed too.
  const listed_edge* reversed = nullptr;
  for (const auto& edge : edges) {
    if (edge.from == edge.to)
      fail(edge,
           fmt::format("edge {0} - {0} is a self-loop; remove it, because a "
                       "node always keeps its own parameters",
                       edge.from));
    auto [known, is_new]
      = positions.emplace(std::pair{edge.from, edge.to}, edge.position);
    if (!is_new)
      fail(edge, given_twice(edge, known->second) + "; remove one");
    if (reversed == nullptr && positions.contains({edge.to, edge.from}))
      reversed = &edge;
  }
  // An undirected list has either every edge once or every edge in both
  // directions. A mixture suggests that the user meant a directed graph.
  auto one_way = std::ranges::find_if(edges, [&](const listed_edge& edge) {
    return !positions.contains({edge.to, edge.from});
  });
  if (!directed && reversed != nullptr && one_way != edges.end())
    fail(*reversed,
         fmt::format(
           "{}; edges are undirected unless topology.directed is set, so "
           "list all once or all in both directions ({} - {} has no reverse)",
           given_twice(*reversed, positions.at({reversed->to, reversed->from})),
           one_way->from, one_way->to));
  auto result = empty_graph(nodes, directed && one_way != edges.end());
  for (const auto& edge : edges)
    add_edge(result, edge.from, edge.to);
  return result;
}

/// Removes the first field from `line` and returns it; empty if there is none.
std::string_view take_field(std::string_view& line) {
  constexpr auto separators = " \t\r,";
  line.remove_prefix(std::min(line.find_first_not_of(separators), line.size()));
  auto result = line.substr(0, line.find_first_of(separators));
  line.remove_prefix(result.size());
  return result;
}

/// @param is_first whether no line with data precedes the label's
int64_t parse_endpoint(std::string_view label, bool is_first) {
  if (label.empty())
    throw input_error("expected two node ids, found one; list one edge per "
                      "line, after an optional line with the node count");
  int64_t result = 0;
  auto last = label.data() + label.size();
  auto [end, failure] = std::from_chars(label.data(), last, result);
  if (failure == std::errc{} && end == last && result >= 0
      && result <= std::numeric_limits<int32_t>::max())
    return result;
  auto rest = label.substr(static_cast<size_t>(end - label.data()));
  throw input_error(
    fmt::format("expected a node id, found {:?}; {}{}", label.substr(0, 40),
                rest.starts_with('.')   ? "write ids as integers"
                : rest.starts_with(';') ? "separate ids with spaces or commas"
                                        : relabel_advice,
                is_first ? ", or start a header line with #" : ""));
}

/// Checks that the ids in a file are exactly 0 to `nodes` - 1. An edge list
/// cannot express isolated nodes, so they indicate a wrong count or numbering.
/// @param is_declared whether the file itself has `nodes` as its node count
void check_node_ids(const std::vector<listed_edge>& edges, int64_t nodes,
                    bool is_declared, const std::string& file) {
  std::set<int64_t> ids;
  for (const auto& edge : edges)
    ids.insert({edge.from, edge.to});
  // If the ids have no gaps, only the node count can be wrong. Otherwise the
  // graph needs new labels.
  auto is_consecutive = !ids.empty() && *ids.rbegin() == std::ssize(ids) - 1;
  auto advice
    = !is_consecutive ? std::string{relabel_advice}
      : is_declared
        ? fmt::format("set the count in the file and nodes.count to {}",
                      ids.size())
        : fmt::format("set nodes.count = {}", ids.size());
  auto is_beyond = [nodes](const listed_edge& edge) {
    return std::max(edge.from, edge.to) >= nodes;
  };
  if (auto beyond = std::ranges::find_if(edges, is_beyond);
      beyond != edges.end()) {
    // Some formats start with a line "nodes edges", which parses as an edge.
    if (beyond == edges.begin() && beyond->from == nodes
        && std::ranges::count_if(edges, is_beyond) == 1
        && beyond->to == std::ssize(edges) - 1)
      advice = "if this line has the node and edge counts, start it with #";
    throw input_error(fmt::format(
      "{}:{}: there is no node {}, nodes are 0 to {}; {}", file,
      beyond->position, std::max(beyond->from, beyond->to), nodes - 1, advice));
  }
  for (int64_t i = 0; i < nodes && nodes > 1; ++i)
    if (!ids.contains(i))
      throw input_error(fmt::format("{}: node {} has no edge; add one{}", file,
                                    i, ids.empty() ? "" : ", or " + advice));
}

class listed_edges final : public topology_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integers(
      "edges", edges_, at_least(0),
      "flat list of endpoint pairs: [0, 1, 1, 2] connects 0 to 1 and 1 to 2");
    visitor.file("file", file_,
                 "edge list with two node ids per line, as NetworkX's "
                 "write_edgelist writes it, instead of edges");
    digest_.describe(visitor, "file_digest", "topology.file", file_);
    visitor.boolean("ignore_attributes", ignore_attributes_,
                    "accept a file with weights or other edge attributes, "
                    "which are not used");
    visitor.boolean(
      "directed", directed_,
      "make edges directed, from the first endpoint to the second");
    if (file_.empty())
      visitor.mark_conflicting("ignore_attributes", "topology.file is not set");
    else
      visitor.mark_conflicting("edges", "it conflicts with topology.file");
  }

  graph make(int64_t nodes, random_stream&) const override {
    return file_.empty() ? from_scenario(nodes) : from_file(nodes);
  }

private:
  graph from_scenario(int64_t nodes) const {
    if (edges_.size() % 2 != 0)
      throw input_error(
        fmt::format("edges must list pairs of endpoints, but has {} entries",
                    edges_.size()));
    std::vector<listed_edge> edges;
    for (size_t i = 0; i < edges_.size(); i += 2)
      edges.push_back({edges_[i], edges_[i + 1], i / 2 + 1});
    return graph_of_list(edges, nodes, directed_, "");
  }

  graph from_file(int64_t nodes) const {
    auto text = read_pinned_file(file_, digest_, "an edge list");
    if (text.contains('\0'))
      throw input_error(fmt::format(
        "{}: contains NUL bytes; expected uncompressed UTF-8 text", file_));
    if (text.starts_with("\xEF\xBB\xBF")) // a byte order mark
      text.erase(0, 3);
    std::vector<listed_edge> edges;
    std::optional<int64_t> count;
    std::istringstream lines{std::move(text)};
    std::string line;
    for (size_t number = 1; std::getline(lines, line); ++number) {
      try {
        read_line(line, number, edges, count);
      } catch (const input_error& e) {
        throw input_error(fmt::format("{}:{}: {}", file_, number, e.what()));
      }
    }
    if (count && count != nodes)
      throw input_error(
        fmt::format("{0}: the file starts with the node count {1}, but the "
                    "scenario has {2} nodes; set nodes.count = {1}",
                    file_, *count, nodes));
    check_node_ids(edges, nodes, count.has_value(), file_);
    return graph_of_list(edges, nodes, directed_, file_);
  }

  /// Appends the line's edge to `edges`. A single number before the first edge
  /// is the node count, and goes to `count`.
  void read_line(std::string_view line, size_t number,
                 std::vector<listed_edge>& edges,
                 std::optional<int64_t>& count) const {
    line = line.substr(0, line.find('#'));
    auto first = take_field(line);
    if (first.empty())
      return;
    auto is_first = edges.empty() && !count;
    auto from = parse_endpoint(first, is_first);
    auto second = take_field(line);
    if (is_first && second.empty()) {
      count = from;
      return;
    }
    edges.push_back({from, parse_endpoint(second, is_first), number});
    auto attributes = take_field(line);
    // NetworkX writes {} for an edge without attributes.
    if (attributes == "{}")
      attributes = take_field(line);
    if (!attributes.empty() && !ignore_attributes_)
      throw input_error(
        "weights and other edge attributes are not used; set "
        "topology.ignore_attributes = true, and choose mixing weights with "
        "topology.mixing or edge.weight; convert an adjacency list or matrix "
        "to one edge per line");
  }

  std::vector<int64_t> edges_;
  std::string file_;
  file_digest digest_;
  bool ignore_attributes_ = false;
  bool directed_ = false;
};

} // namespace

std::unique_ptr<topology_factory> edge_list() {
  return std::make_unique<listed_edges>();
}

} // namespace caps
