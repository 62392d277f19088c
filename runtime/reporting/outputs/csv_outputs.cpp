#include "runtime/reporting/outputs/csv_outputs.hpp"

#include "actors/node/node_context.hpp"
#include "actors/observation/link_table.hpp"
#include "messages/base/csv_text.hpp"
#include "messages/base/options.hpp"
#include "runtime/reporting/outputs/csv_file.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <memory>
#include <string>

namespace caps {

void add_edges_csv(observers& all, const std::filesystem::path& file,
                   progress_unit unit) {
  auto out = std::make_shared<csv_file>(
    file,
    fmt::format("{},from,to,distance,bytes_sent,messages_sent,missed,"
                "waiting,replaced,retransmissions,latency_median,latency_p99",
                position_key(unit)));
  auto links = std::make_shared<link_table>();
  all.subscribe(
    [links](const link_report& x) { links->take(x); },
    [out, links](const edge_row& x) {
      auto [sent, received] = links->of(x.from, x.to);
      out->append(fmt::format(
        "{},{},{},{},{},{},{},{},{}\n", x.position, x.from, x.to,
        csv_field(x.distance), x.bytes_sent, x.messages_sent, x.missed,
        sent ? fmt::format("{},{},{}", sent->waiting, sent->replaced,
                           sent->retransmissions)
             : ",,",
        received ? fmt::format("{:.3g},{:.3g}", received->latency_median,
                               received->latency_p99)
                 : ","));
    });
}

void add_rounds_csv(observers& all, const std::filesystem::path& file,
                    std::optional<double> predicted) {
  auto out = std::make_shared<csv_file>(
    file, "step,virtual_time,consensus_distance,contraction,"
          "predicted_contraction");
  double last = 0;
  all.subscribe([out, predicted, last](const round_row& x) mutable {
    auto contraction
      = last > 0 ? std::optional{x.consensus_distance / last} : std::nullopt;
    out->append(fmt::format("{},{},{},{},{}\n", x.step, to_text(x.time),
                            to_text(x.consensus_distance),
                            csv_field(contraction), csv_field(predicted)));
    last = x.consensus_distance;
  });
}

void add_views_csv(observers& all, const std::filesystem::path& file) {
  auto out = std::make_shared<csv_file>(
    file, "view,virtual_time,happened,noticed,from_step,members,living,cause");
  all.subscribe([out](const view_row& x) {
    out->append(fmt::format(
      "{},{},{},{},{},{},{},\"{}\"\n", x.number, to_text(to_seconds(x.time)),
      to_text(to_seconds(x.happened)), to_text(to_seconds(x.caused)),
      x.from_step, x.live_nodes.size(), fmt::join(x.live_nodes, " "), x.cause));
  });
}

void add_protocol_csv(observers& all, const std::filesystem::path& file,
                      progress_unit unit) {
  std::shared_ptr<csv_file> out;
  all.subscribe([file, unit, out](const node_metrics& metrics) mutable {
    if (!out)
      out = std::make_shared<csv_file>(
        file, fmt::format("node,{},step,virtual_time,name,of,at,value",
                          position_key(unit)));
    auto time = static_cast<double>(metrics.time) / 1e9;
    std::string lines;
    for (const auto& y : metrics.values)
      lines
        += fmt::format("{},{},{},{},{},{},{},{}\n", metrics.stamp.source,
                       metrics.position, metrics.stamp.step, to_text(time),
                       y.name, csv_text(y.subject), y.bin, to_text(y.value));
    out->append(lines);
  });
}

} // namespace caps
