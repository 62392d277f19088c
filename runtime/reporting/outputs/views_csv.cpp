#include "runtime/reporting/outputs/views_csv.hpp"

#include "actors/node/node_context.hpp"
#include "models/base/options.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace caps {

views_csv::views_csv(const std::filesystem::path& file)
  : out_(file,
         "view,virtual_time,happened,noticed,from_step,members,living,cause") {}

void views_csv::on_view(const view_row& x) {
  out_.append(fmt::format(
    "{},{},{},{},{},{},{},\"{}\"\n", x.number, to_text(to_seconds(x.time)),
    to_text(to_seconds(x.happened)), to_text(to_seconds(x.caused)), x.from_step,
    x.live_nodes.size(), fmt::join(x.live_nodes, " "), x.cause));
}

} // namespace caps
