#include "runtime/scenario/topology/edge_list.hpp"

#include "models/base/errors.hpp"
#include "models/base/pinned_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <sstream>
#include <utility>

namespace caps {

namespace {

constexpr auto relabel_advice
  = "relabel the graph with networkx.convert_node_labels_to_integers";

/// Builds a graph and rejects edges that are listed twice.
class edge_collector {
public:
  /// @param unit the name of a position in the list, such as "line"
  edge_collector(graph empty, std::string_view unit)
    : result(std::move(empty)), unit_(unit) {}

  void add(int64_t from, int64_t to, size_t position) {
    add_edge(result, from, to);
    auto edge = result.directed ? std::pair{from, to} : std::minmax({from, to});
    if (auto [known, is_new] = positions_.emplace(edge, position); !is_new)
      throw input_error(fmt::format(
        "edges: edge {0} - {1} is given twice, as {2} {3} and {2} {4}{5}", from,
        to, unit_, known->second, position,
        result.directed ? ""
                        : "; edges are undirected unless directed is set"));
  }

  graph result;

private:
  std::string_view unit_;
  std::map<std::pair<int64_t, int64_t>, size_t> positions_;
};

/// Removes the first field from `line` and returns it; empty if there is none.
std::string_view take_field(std::string_view& line) {
  constexpr auto separators = " \t\r,";
  line.remove_prefix(std::min(line.find_first_not_of(separators), line.size()));
  auto result = line.substr(0, line.find_first_of(separators));
  line.remove_prefix(result.size());
  return result;
}

int64_t parse_endpoint(std::string_view label, int64_t nodes) {
  if (label.empty())
    throw input_error("expected two node ids, found one");
  int64_t result = 0;
  auto last = label.data() + label.size();
  auto [end, failure] = std::from_chars(label.data(), last, result);
  if (failure != std::errc{} || end != last || result < 0)
    throw input_error(fmt::format("expected a node id, found {:?}; {}",
                                  label.substr(0, 40), relabel_advice));
  if (result >= nodes)
    throw input_error(
      fmt::format("there is no node {}, nodes are 0 to {}; raise nodes.count, "
                  "or {}",
                  result, nodes - 1, relabel_advice));
  return result;
}

/// An edge list cannot express isolated nodes, so they indicate a wrong node
/// count or numbering.
void reject_isolated_nodes(const graph& g, const std::string& file) {
  auto in = g.in();
  for (size_t i = 0; i < in.size() && in.size() > 1; ++i)
    if (in[i].empty() && g.out[i].empty())
      throw input_error(fmt::format(
        "{}: node {} has no edge; add one, lower nodes.count, or {}", file, i,
        relabel_advice));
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
      visitor.contradicts("ignore_attributes", "topology.file is not set");
    else
      visitor.contradicts("edges", "it conflicts with topology.file");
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
    edge_collector edges{empty_graph(nodes, directed_), "number"};
    for (size_t i = 0; i < edges_.size(); i += 2)
      edges.add(edges_[i], edges_[i + 1], i / 2 + 1);
    return std::move(edges.result);
  }

  graph from_file(int64_t nodes) const {
    auto text = read_pinned_file(file_, digest_, "an edge list");
    if (text.find('\0') != text.npos)
      throw input_error(fmt::format(
        "{}: contains NUL bytes; expected uncompressed UTF-8 text", file_));
    if (text.starts_with("\xEF\xBB\xBF")) // a byte order mark
      text.erase(0, 3);
    edge_collector edges{empty_graph(nodes, directed_), "line"};
    std::istringstream lines{std::move(text)};
    std::string line;
    for (size_t number = 1; std::getline(lines, line); ++number) {
      try {
        add_line(line, number, edges);
      } catch (const input_error& e) {
        throw input_error(fmt::format("{}:{}: {}", file_, number, e.what()));
      }
    }
    reject_isolated_nodes(edges.result, file_);
    return std::move(edges.result);
  }

  void add_line(std::string_view line, size_t number,
                edge_collector& edges) const {
    line = line.substr(0, line.find('#'));
    auto first = take_field(line);
    if (first.empty())
      return;
    auto from = parse_endpoint(first, edges.result.nodes());
    auto to = parse_endpoint(take_field(line), edges.result.nodes());
    edges.add(from, to, number);
    auto attributes = take_field(line);
    if (attributes == "{}")
      attributes = take_field(line);
    if (!attributes.empty() && !ignore_attributes_)
      throw input_error(
        "weights and other edge attributes are not used; set "
        "topology.ignore_attributes = true, and choose mixing weights with "
        "topology.mixing or edge.weight");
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
