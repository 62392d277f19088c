#include "runtime/experiments/runner/standby.hpp"

#include "runtime/cluster/control/launch.hpp"
#include "runtime/cluster/control/link_config.hpp"
#include "runtime/reporting/metrics/live_status_tracker.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <cstdio>
#include <utility>

#include <unistd.h>

namespace caps {

namespace {

report_options options_from(const std::string& text) {
  auto x = nlohmann::json::parse(text);
  report_options result;
  result.out = x.at("out").get<std::string>();
  result.origin = x.at("origin");
  result.log_level = x.at("log level");
  result.quiet = x.at("quiet");
  result.json = x.at("json");
  result.takes_over = true;
  return result;
}

} // namespace

std::string text_of(const report_options& x) {
  return nlohmann::json{{"out", std::filesystem::absolute(x.out).string()},
                        {"origin", x.origin},
                        {"log level", x.log_level},
                        {"quiet", x.quiet},
                        {"json", x.json}}
    .dump();
}

exit_code stand_by_head(run_plan& plan, run_settings settings,
                        const launch_spec& order, standby_post& post,
                        const std::filesystem::path& scenario_file,
                        std::shared_ptr<fork_server> copies) {
  auto left = post.wait();
  if (!left)
    return exit_code::success;
  std::fputs(fmt::format("note: the head of this run is gone; process {} takes "
                         "its place, and ends the run with `kill -INT {}`\n",
                         ::getpid(), ::getpid())
               .c_str(),
             stderr);
  if (!order.part.empty())
    settings.parts
      = {std::filesystem::path{order.part}.parent_path(), order.run};
  settings.reports = order.standby->reports;
  auto reports = options_from(order.standby->reports);
  if (const auto& out = order.standby->out; !out.empty())
    reports.out = out;
  return run_and_report(plan, settings, reports, [&](run_observer& observer) {
    live_status_tracker board{observer, plan.content.name,
                              plan.environment->nodes, plan.environment->unit};
    return take_over(plan, settings, order, scenario_file, std::move(*left),
                     std::move(copies), board);
  });
}

void refuse_idle_standby(const run_plan& plan, const run_settings& settings) {
  if (head_failover(plan) && plan.content.clock != "virtual"
      && settings.processes == 1)
    throw input_error("membership.standby: there is one process, and nobody "
                      "else whose head could die; give --processes or leave it "
                      "out");
}

} // namespace caps
