// Reads `network.matrix`, a CSV file with the latency, bandwidth and packet
// loss between pairs of simulated hosts or sites.

#include "runtime/engine/planning/network_matrix.hpp"

#include "messages/base/checked_arithmetic.hpp"
#include "messages/base/csv_rows.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/registry.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

namespace caps {

namespace {

struct matrix_row {
  link_properties link;
  int64_t line = 0;
};

/// The rows by the names of their two ends.
using matrix_rows = std::map<std::pair<std::string, std::string>, matrix_row>;

double parse_packet_loss(std::string_view text) {
  auto result = parse_csv_number(text);
  if (!result || *result < 0 || *result > 0.5)
    throw input_error(fmt::format(
      "'{}' is not a valid packet loss: expected a number from 0 to 0.5",
      text));
  return *result;
}

/// Parses the rows of a matrix file. Errors have no location.
class matrix_parser {
public:
  matrix_parser(const network_options& options,
                const network_description& network)
    : options_(options), defaults_(network.paths.front()) {
    for (const auto& host : network.hosts)
      hosts_.insert(host.name);
    for (const auto& site : network.sites)
      sites_.insert(site.name);
  }

  void add(const csv_rows& row) {
    std::pair<std::string, std::string> ends;
    auto link = defaults_;
    for (const auto& column : row.header()) {
      auto is_name = column == "from" || column == "to";
      auto text = is_name ? std::string{row[column]} : row.value(column);
      if (text.empty())
        throw input_error(fmt::format(
          "{} is missing; fill in every field, or remove the column", column));
      if (column == "from")
        ends.first = checked_name(text);
      else if (column == "to")
        ends.second = checked_name(text);
      else if (column == "latency")
        link.latency = delay_of(text);
      else if (column == "rtt")
        link.latency = delay_of(text) / 2;
      else if (column == "bandwidth")
        link.capacity = parse_bandwidth(text) * options_.matrix_bandwidth_scale;
      else if (column == "connection_rate")
        link.connection_rate = parse_bandwidth(text);
      else
        link.packet_loss = parse_packet_loss(text);
    }
    if (ends.first == ends.second && hosts_.contains(ends.first))
      throw input_error(fmt::format(
        "host '{}' has no link to itself; remove this row", ends.first));
    if (auto [known, is_new] = rows.emplace(ends, matrix_row{link, row.line()});
        !is_new)
      throw input_error(fmt::format("line {} already describes the link from "
                                    "'{}' to '{}'; remove one of them",
                                    known->second.line, ends.first,
                                    ends.second));
  }

  matrix_rows rows;

private:
  std::chrono::nanoseconds delay_of(const std::string& text) const {
    return checked_delay(
      bounded_duration(parse_duration(text) * options_.matrix_latency_scale));
  }

  std::string checked_name(const std::string& name) const {
    if (hosts_.contains(name) || sites_.contains(name))
      return name;
    // A host that is named after its node may have been saved as "0.0".
    if (auto id = parse_csv_integer(name); id && std::to_string(*id) != name)
      return checked_name(std::to_string(*id));
    std::vector<std::string> valid_names{hosts_.begin(), hosts_.end()};
    valid_names.insert(valid_names.end(), sites_.begin(), sites_.end());
    auto close = nearest(name, valid_names);
    throw input_error(fmt::format(
      "unknown host or site '{}'{}; add a [[host]] or [[site]] with this name, "
      "or remove its rows",
      name, close.empty() ? "" : fmt::format(" (did you mean '{}'?)", close)));
  }

  const network_options& options_;
  link_properties defaults_;
  std::set<std::string> hosts_;
  std::set<std::string> sites_;
};

matrix_rows read_matrix(const network_options& options,
                        const network_description& network) {
  csv_rows file{options.matrix,
                options.matrix_digest,
                {.required = {"from", "to"},
                 .optional = {"latency", "rtt", "bandwidth", "connection_rate",
                              "packet_loss"},
                 .mistaken_names = {{"bw", "bandwidth"},
                                    {"capacity", "bandwidth"},
                                    {"delay", "latency"},
                                    {"loss", "packet_loss"},
                                    {"ping", "rtt"},
                                    {"rate", "bandwidth"},
                                    {"speed", "bandwidth"},
                                    {"throughput", "bandwidth"}}}};
  if (file.header().size() < 3)
    file.fail("expected a header such as from,to,latency,bandwidth");
  if (file.has("latency") && file.has("rtt"))
    file.fail("latency and rtt conflict; remove one of these columns");
  matrix_parser parser{options, network};
  file.for_each([&] { parser.add(file); });
  return std::move(parser.rows);
}

/// Returns the first line that has each name.
std::map<std::string, int64_t> first_lines(const matrix_rows& rows) {
  std::map<std::string, int64_t> result;
  for (const auto& [ends, row] : rows)
    for (const auto& name : {ends.first, ends.second}) {
      auto& line = result.try_emplace(name, row.line).first->second;
      line = std::min(line, row.line);
    }
  return result;
}

/// Assigns each host a place, which is a row and column of the matrix. The
/// place is the host's site, unless the matrix names the host itself or the
/// host has no site.
void assign_places(const std::map<std::string, int64_t>& named,
                   network_description& network) {
  std::map<std::string, size_t> index;
  network.places.clear();
  for (auto& host : network.hosts) {
    const auto& name = host.site && !named.contains(host.name)
                         ? network.sites[*host.site].name
                         : host.name;
    auto [entry, is_new] = index.try_emplace(name, network.places.size());
    if (is_new)
      network.places.push_back(name);
    host.place = entry->second;
  }
}

} // namespace

void apply_network_matrix(const network_options& options,
                          network_description& network) {
  const auto& file = options.matrix;
  auto rows = read_matrix(options, network);
  auto named = first_lines(rows);
  assign_places(named, network);
  for (const auto& [name, line] : named)
    if (!std::ranges::contains(network.places, name))
      throw input_error(fmt::format("{}:{}: all hosts of site '{}' have their "
                                    "own rows; remove the site's rows",
                                    file, line, name));
  // Fill the square table of paths. A missing direction takes the reverse row.
  auto defaults = network.paths.front();
  network.paths.clear();
  for (const auto& from : network.places)
    for (const auto& to : network.places) {
      auto row = rows.find({from, to});
      if (row == rows.end())
        row = rows.find({to, from});
      if (row == rows.end() && from != to)
        throw input_error(fmt::format(
          "{}:{}: no row connects '{}' and '{}'; add one for each pair{}", file,
          std::max({named[from], named[to], int64_t{1}}), from, to,
          named[from] > 0 && named[to] > 0
            ? ""
            : ", or put the host into a site; a node or server without a "
              "[[host]] is a host named after its id"));
      network.paths.push_back(row != rows.end() ? row->second.link : defaults);
    }
}

std::chrono::nanoseconds checked_delay(std::chrono::nanoseconds delay) {
  if (delay > std::chrono::hours{24})
    throw input_error(
      fmt::format("{} exceeds the maximum of one day", to_text(delay)));
  return delay;
}

} // namespace caps
