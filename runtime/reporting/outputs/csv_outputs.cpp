// Writes four of a run's CSV files as its events arrive: edges.csv (traffic per
// edge and evaluation), rounds.csv (consensus distance per round), views.csv
// (each change of the set of live nodes) and protocol.csv (the protocol's own
// metrics).

#include "runtime/reporting/outputs/csv_outputs.hpp"

#include "actors/observation/link_table.hpp"
#include "messages/base/csv_text.hpp"
#include "messages/base/options.hpp"
#include "runtime/reporting/outputs/append_only_file.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <memory>
#include <string>

namespace caps {

namespace {

std::shared_ptr<append_only_file> create_csv(const std::filesystem::path& file,
                                             const std::string& columns) {
  auto result = std::make_shared<append_only_file>(file);
  result->append(columns + '\n');
  return result;
}

} // namespace

/// The columns from `waiting` on describe the real transport. They are empty
/// unless the edge joins two processes.
void add_edges_csv(observers& all, const std::filesystem::path& file,
                   progress_unit unit) {
  auto out = create_csv(
    file, fmt::format("{},from,to,distance,bytes_sent,messages_sent,missed,"
                      "waiting,retransmissions,latency_median,latency_p99",
                      position_key(unit)));
  auto links = std::make_shared<link_table>();
  all.subscribe(
    [links](const link_report& x) { links->take(x); },
    [out, links](const edge_row& row) {
      auto [sent, received] = links->of(row.from, row.to);
      out->append(fmt::format(
        "{},{},{},{},{},{},{},{},{}\n", row.position, row.from, row.to,
        csv_field(row.distance), row.bytes_sent, row.messages_sent, row.missed,
        sent ? fmt::format("{},{}", sent->waiting, sent->retransmissions) : ",",
        received ? fmt::format("{:.3g},{:.3g}", received->latency_median,
                               received->latency_p99)
                 : ","));
    });
}

/// The contraction is the ratio of two successive consensus distances.
void add_rounds_csv(observers& all, const std::filesystem::path& file,
                    std::optional<double> predicted) {
  auto out
    = create_csv(file, "step,virtual_time,consensus_distance,contraction,"
                       "predicted_contraction");
  double last = 0;
  all.subscribe([out, predicted, last](const round_row& row) mutable {
    auto contraction
      = last > 0 ? std::optional{row.consensus_distance / last} : std::nullopt;
    out->append(fmt::format("{},{},{},{},{}\n", row.step, to_text(row.time),
                            to_text(row.consensus_distance),
                            csv_field(contraction), csv_field(predicted)));
    last = row.consensus_distance;
  });
}

void add_views_csv(observers& all, const std::filesystem::path& file) {
  auto out = create_csv(
    file, "view,virtual_time,happened,noticed,from_step,members,living,cause");
  all.subscribe([out](const view_row& view) {
    out->append(fmt::format(
      "{},{},{},{},{},{},{},\"{}\"\n", view.number,
      to_text(to_seconds(view.time)), to_text(to_seconds(view.happened)),
      to_text(to_seconds(view.caused)), view.from_step, view.live_nodes.size(),
      fmt::join(view.live_nodes, " "),
      boost::replace_all_copy(view.cause, "\"", "\"\"")));
  });
}

void add_protocol_csv(observers& all, const std::filesystem::path& file,
                      progress_unit unit) {
  std::shared_ptr<append_only_file> out;
  all.subscribe([file, unit, out](const node_metrics& metrics) mutable {
    if (!out)
      out = create_csv(file,
                       fmt::format("node,{},step,virtual_time,name,of,at,value",
                                   position_key(unit)));
    auto time = static_cast<double>(metrics.time) / 1e9;
    std::string lines;
    for (const auto& metric : metrics.values)
      lines += fmt::format("{},{},{},{},{},{},{},{}\n", metrics.stamp.source,
                           metrics.position, metrics.stamp.step, to_text(time),
                           csv_text(metric.name), csv_text(metric.subject),
                           metric.bin, to_text(metric.value));
    out->append(lines);
  });
}

} // namespace caps
