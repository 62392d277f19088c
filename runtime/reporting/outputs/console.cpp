// Prints a run's progress: one line per evaluation and a final table of the
// nodes. A row's position is the epoch, step, round or interval of its
// evaluation. Servers have the ids from `training_nodes` on. `has_model` is
// false for a launched program, and `target` is the large model whose costs a
// run simulates.

#include "runtime/reporting/outputs/console.hpp"

#include "messages/base/line_wrap.hpp"
#include "models/kernels/device/device.hpp"
#include "runtime/engine/planning/compute_plan.hpp"
#include "runtime/os/memory_meter.hpp"
#include "runtime/reporting/outputs/availability.hpp"
#include "runtime/reporting/outputs/metric_format.hpp"
#include "runtime/reporting/outputs/privacy_report.hpp"
#include "runtime/reporting/outputs/throughput.hpp"
#include "runtime/reporting/outputs/work_totals.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <utility>

#include <unistd.h>

namespace caps {

namespace {

constexpr double bar_interval_seconds = 0.1;
constexpr int bar_width = 30;

/// Limits the final table, so that the end of a run fits one screen.
constexpr size_t table_rows_max = 8;

/// The columns that the final table has left for test metrics.
constexpr size_t table_metrics_width = console_width - 56;

constexpr size_t printed_warnings_max = 10;

/// The scalar on which a launched script calls `backward`; see _launch/node.py.
constexpr auto backward_loss_metric = "backward_loss";

/// Selects the training loss to print. One that a script logs is preferred.
std::string shown_loss(const metric_names& train) {
  return train.contains(backward_loss_metric) && !train.contains(loss_metric)
           ? backward_loss_metric
           : loss_metric;
}

/// Formats the metrics of a split; empty if there are none. An example is
/// "test loss 0.3960, accuracy 85.55 %".
std::string split_text(std::string_view split, const metric_set& metrics) {
  std::vector<std::string> phrases;
  for (const auto& [name, value] : metrics)
    phrases.push_back(metric_format{name}.phrase(value));
  return phrases.empty()
           ? ""
           : fmt::format("{} {}", split, fmt::join(phrases, ", "));
}

/// Formats the test metrics if there are any, else the validation metrics.
std::string scores_text(const metric_aggregate& aggregate) {
  auto test = aggregate.metrics(csv_columns::test);
  return test.empty()
           ? split_text("val", aggregate.metrics(csv_columns::validation))
           : split_text("test", test);
}

/// Formats the training metrics, or only the loss among them.
std::string training_text(const metric_aggregate& aggregate, bool only_loss) {
  auto train = aggregate.metrics(csv_columns::train);
  auto loss_name = shown_loss(train.names());
  metric_set shown;
  for (const auto& [name, value] : train)
    if (name == loss_name || (!only_loss && name != backward_loss_metric))
      shown.set(name, value);
  return split_text("train", shown);
}

/// Appends `part` to `text`, unless it is empty.
void append_part(std::string& text, std::string_view separator,
                 std::string_view part) {
  if (!part.empty())
    text.append(text.empty() ? "" : separator).append(part);
}

std::string quantity(int64_t n, std::string_view one, std::string_view many) {
  return fmt::format("{} {}", n, n == 1 ? one : many);
}

std::string describe_parallelism(const run_description& run) {
  if (run.processes <= 1)
    return quantity(static_cast<int64_t>(run.threads), "thread", "threads");
  return fmt::format("{} processes, {} membership", run.processes,
                     run.plan.membership ? "elastic" : "fixed");
}

} // namespace

std::string human_bytes(double bytes) {
  constexpr std::array units{"B", "kB", "MB", "GB", "TB", "PB"};
  size_t i = 0;
  for (; bytes >= 1000 && i + 1 < units.size(); ++i)
    bytes /= 1000;
  return i == 0 ? fmt::format("{:.0f} B", bytes)
                : fmt::format("{:.1f} {}", bytes, units[i]);
}

std::string human_seconds(double seconds) {
  if (seconds < 60)
    return fmt::format("{:.1f} s", seconds);
  if (constexpr double day = 86400; seconds >= 100 * day)
    return fmt::format("{:.0f} days", seconds / day);
  auto whole = static_cast<int64_t>(seconds + 0.5);
  if (whole < 3600)
    return fmt::format("{} min {:02} s", whole / 60, whole % 60);
  return fmt::format("{} h {:02} min", whole / 3600, whole / 60 % 60);
}

std::string clock_text(double seconds) {
  return seconds < 3600 ? fmt::format("{:.2f} s", seconds)
                        : fmt::format("{:.2f} h", seconds / 3600);
}

console::console(const run_description& run)
  : run_(run), terminal_(isatty(STDOUT_FILENO) != 0) {}

void console::print_header(const std::filesystem::path& results) {
  const auto& outline = plan_.facts.outline;
  auto subject = plan_.facts.has_model
                   ? fmt::format("{} ({} parameters) on {}", outline.model,
                                 plan_.facts.parameters, outline.dataset)
                   : outline.model;
  print(fmt::format("{}: {}, {}, {}, {} clock, {}\n", plan_.scenario.name,
                    outline.describe_nodes(), plan_.scenario.protocol.name(),
                    subject, plan_.scenario.clock, describe_parallelism(run_)));
  // Wrapping would break a path at its spaces.
  std::printf("results in %s\n", results.c_str());
  std::fflush(stdout);
  if (plan_.training.target)
    print(outline.target_note + "\n");
}

void console::print(std::string_view text) {
  std::fputs(wrapped(text).c_str(), stdout);
  std::fflush(stdout);
}

void console::notify(const run_event& event) {
  match(
    event,
    [&](const run_started&) {
      if (auto devices = describe_devices(); !devices.empty())
        print(fmt::format(
          "{} on {}\n", run_.processes > 1 ? "the head evaluates" : "computing",
          devices));
      stopwatch_ = {};
      draw_bar();
    },
    [&](const step_progress& x) { count_steps(x.node, x.step); },
    [&](const steps_taken& x) {
      steps_taken_[x.node] += x.count;
      recent_steps_ += x.count;
    },
    [&](const run_resumed&) {
      skips_rows_ = false;
      recent_steps_ = 0;
      fraction_restored_ = fraction_done(0);
    },
    [&](const metrics_row& x) { add_row(x); },
    [&](const traffic_sent& x) { metrics_.add(x); },
    [&](const stopping_report& x) { print_stopping(x); },
    [&](const evaluation_wait& x) { evaluation_wait_ = to_seconds(x.time); },
    [&](const run_end& x) { finish(x); });
}

void console::count_steps(node_id node, int64_t step) {
  // If the run counts rounds, progress is the step count of the first server,
  // whose id is `training_nodes`. Otherwise it is the sum of the training
  // nodes' steps.
  if (plan_.facts.rounds ? node != roles_.training_nodes
                         : node >= roles_.training_nodes)
    return;
  auto& last = steps_[node];
  steps_done_ += std::max<int64_t>(0, step - last);
  last = std::max(last, step);
  draw_bar();
}

void console::add_row(const metrics_row& row) {
  seconds_done_ = std::max(seconds_done_, row.time);
  count_steps(row.node, row.step);
  metrics_.add(row);
  if (roles_.servers == 0)
    collect(row);
  else
    collect_with_servers(row);
}

void console::collect_with_servers(const metrics_row& row) {
  if (row.node == roles_.training_nodes && !row.crashed) {
    pending_rows_.insert(pending_rows_.begin(), row);
    print_evaluation(std::exchange(pending_rows_, {}));
  } else if (plan_.result.are_personal && row.is_scored()) {
    std::erase_if(pending_rows_,
                  [&](const metrics_row& x) { return x.node == row.node; });
    pending_rows_.emplace_back(row).train = {}; // the server repeats them
  }
}

void console::collect(const metrics_row& row) {
  // Rows arrive grouped by position.
  if (!pending_rows_.empty() && pending_rows_.front().position != row.position)
    flush_rows();
  pending_rows_.push_back(row);
  if (pending_rows_.size() + crashed_
      == static_cast<size_t>(roles_.training_nodes))
    flush_rows();
}

void console::flush_rows() {
  if (roles_.servers > 0)
    return;
  // The rows of crashed nodes alone are no evaluation.
  auto crashed = std::ranges::count(pending_rows_, true, &metrics_row::crashed);
  crashed_ += static_cast<size_t>(crashed);
  if (crashed < std::ssize(pending_rows_))
    print_evaluation(pending_rows_);
  pending_rows_.clear();
}

void console::finish(const run_end& end) {
  flush_rows();
  clear_bar();
  wall_seconds_ = stopwatch_.seconds();
  excluded_ = end.excluded_nodes;
  auto has_rows = !metrics_.last_rows().empty();
  if (has_rows)
    print_table();
  if (has_rows && models_throughput(plan_))
    print("\n" + to_text(run_.rates.conclude()) + "\n");
  if (evaluation_wait_ >= 1)
    print(
      fmt::format("\ntraining waited {} for evaluations; evaluate less often "
                  "or lower evaluation.test_samples\n",
                  human_seconds(evaluation_wait_)));
  if (run_.attendance != nullptr)
    if (auto costs = run_.attendance->conclude(run_.work.goodput());
        costs.views > 0)
      print("\n" + to_text(costs) + "\n");
  if (plan_.training.target && has_rows)
    print("\n" + plan_.facts.outline.target_note + "\n");
  if (run_.privacy != nullptr)
    print("\n" + run_.privacy->text());
  print_status(end);
}

void console::print_stopping(const stopping_report& report) {
  flush_rows();
  clear_bar();
  auto unit = unit_name(plan_.training.report_unit());
  if (!report.reason.empty())
    print(fmt::format("stopped early at {} {} ({})\n", unit, report.position,
                      report.reason));
  if (const auto& best = report.best)
    print(fmt::format("best {}: {:.4g} at {} {}\n", best->column, best->value,
                      unit, best->position));
}

void console::print_status(const run_end& end) {
  if (end.code == exit_code::success && end.warnings.empty())
    return;
  print(fmt::format("\nstatus: {}\n", run_status(end.code, end.degraded)));
  auto shown = std::min(end.warnings.size(), printed_warnings_max);
  for (size_t i = 0; i < shown; ++i)
    print(fmt::format("warning: {}\n", end.warnings[i]));
  if (shown < end.warnings.size())
    print("... and more warnings: see summary.json\n");
}

double console::fraction_done(double now) const {
  if (plan_.facts.steps_total)
    return static_cast<double>(steps_done_)
           / static_cast<double>(*plan_.facts.steps_total);
  // The run is limited by `training.duration`. Simulated time is known only
  // from evaluations, but on the real clock the bar can advance between them.
  return std::max(seconds_done_, plan_.scenario.clock == "virtual" ? 0.0 : now)
         / to_seconds(plan_.training.times.duration);
}

void console::draw_bar() {
  auto now = stopwatch_.seconds();
  if (!terminal_
      || (!plan_.facts.steps_total && !plan_.training.times.has_duration())
      || now - bar_drawn_at_ < bar_interval_seconds)
    return;
  bar_drawn_at_ = now;
  auto share = std::clamp(fraction_done(now), 0.0, 1.0);
  auto filled = static_cast<int>(std::lround(share * bar_width));
  auto done = plan_.facts.rounds ? steps_done_ : recent_steps_;
  auto text = fmt::format("\r\x1b[K[{:#<{}}{:.<{}}] {:3.0f} %", "", filled, "",
                          bar_width - filled, 100 * share);
  if (auto gained = share - fraction_restored_; gained > 0 && now > 0) {
    auto rate = static_cast<double>(done) / now;
    text += plan_.facts.rounds ? fmt::format("  {:.2f} rounds/s", rate)
                               : fmt::format("  {:.0f} steps/s", rate);
    text += fmt::format("  {} left", human_seconds(now * (1 - share) / gained));
  }
  print(text);
  bar_shown_ = true;
}

void console::clear_bar() {
  if (bar_shown_)
    print("\r\x1b[K");
  bar_shown_ = false;
}

void console::print_evaluation(const std::vector<metrics_row>& rows) {
  if (skips_rows_)
    return;
  clear_bar();
  auto metrics = metrics_.aggregate(rows);
  const auto& first = rows.front();
  // A launched program logs at steps of its own choice, so an evaluation may
  // have nothing to show.
  auto has_metrics
    = [](const metrics_row& x) { return !x.train.empty() || x.is_scored(); };
  if (!plan_.facts.has_model && std::ranges::none_of(rows, has_metrics))
    return;
  auto length
    = plan_.facts.length ? fmt::format("/{}", *plan_.facts.length) : "";
  auto text
    = fmt::format("{} {}{} at {}", unit_name(plan_.training.report_unit()),
                  first.position, length, clock_text(metrics.time));
  // Say so if the means cover only some of the training nodes.
  auto live = std::ranges::count(rows, false, &metrics_row::crashed);
  if (auto nodes = live - (roles_.servers > 0 ? 1 : 0);
      nodes > 0 && nodes < roles_.training_nodes)
    text += fmt::format("  {} of {} nodes", nodes, roles_.training_nodes);
  auto scores = scores_text(metrics);
  append_part(text, "  ", training_text(metrics, !scores.empty()));
  append_part(text, "  ", scores);
  if (auto epsilon = metrics.get(metric_column{csv_columns::epsilon}))
    text += fmt::format("  epsilon {:.4g}", *epsilon);
  print(text + "\n");
  draw_bar();
}

void console::print_table() {
  const auto& last = metrics_.last_rows();
  metric_text_columns train{"train", {}}, test{"test", {}};
  metric_names train_names;
  for (const auto& [node, row] : last) {
    test.names.merge(row.test.names());
    train_names.merge(row.train.names());
  }
  if (auto loss = shown_loss(train_names); train_names.contains(loss))
    train.names.insert(loss);
  // The result shows the mean of the metrics that do not fit here.
  while (test.header().size() > table_metrics_width)
    test.names.erase(std::prev(test.names.end()));
  print(fmt::format("\n{:>6} {:>7} {}{} {:>9} {:>8}\n", "node", "steps",
                    train.header(), test.header(), "sent", "messages"));
  size_t shown = 0;
  for (const auto& [node, row] : last) {
    // Show the first server even beyond the limit, because its row may have the
    // run's test metrics.
    if (shown >= table_rows_max && node != roles_.training_nodes)
      continue;
    ++shown;
    std::string remark;
    auto is_server = node >= roles_.training_nodes;
    if (is_server)
      remark = fmt::format("  {}", roles_.role_of(node));
    if (row.crashed)
      remark += "  crashed";
    else if (std::ranges::binary_search(excluded_, node))
      remark += "  excluded";
    print(fmt::format("{:>6} {:>7} {}{} {:>9} {:>8}{}\n", node,
                      is_server ? row.step : steps_taken_[node],
                      train.row(row.train), test.row(row.test),
                      human_bytes(static_cast<double>(row.bytes_sent)),
                      row.messages_sent, remark));
  }
  if (shown < last.size())
    print(fmt::format("... and {} more nodes: see metrics.csv\n",
                      last.size() - shown));
}

std::string console::result_text() const {
  auto metrics = metrics_.final_values(excluded_);
  auto text = scores_text(metrics);
  if (text.empty())
    text = training_text(metrics, /*only_loss=*/false);
  if (text.empty()
      || (plan_.training.target && plan_.scenario.target.timing_only))
    return "";
  if (auto distance
      = metrics.get(metric_column{csv_columns::consensus_distance});
      distance && roles_.servers == 0 && roles_.training_nodes > 1)
    text += fmt::format(", consensus distance {:.4g}", // never "-nan"
                        std::abs(*distance));
  // If the result is not simply the mean of all nodes, say what it includes.
  auto scored
    = std::ranges::count_if(metrics_.last_rows(), [&](const auto& entry) {
        return plan_.result.includes(entry.first) && entry.second.is_scored()
               && !std::ranges::binary_search(excluded_, entry.first);
      });
  const auto& data = metrics.metrics(csv_columns::test).empty()
                       ? plan_.result.validation
                       : plan_.result.test;
  if (plan_.result.is_joined())
    text += "; joined model";
  else if (plan_.result.are_personal && scored > 0)
    text += fmt::format(
      "; mean of the personal models of {} of {} nodes, on {} data", scored,
      roles_.training_nodes, data.own.empty() ? "common" : "their own");
  // The last evaluation may have included nodes that the final metrics do not.
  else if (!excluded_.empty())
    text += "; mean without "
            + quantity(std::ssize(excluded_), "lost or departed node",
                       "lost or departed nodes");
  return text;
}

std::string console::time_text() const {
  auto text = human_seconds(wall_seconds_) + " on the wall clock";
  // An extrapolated run has simulated only a part of its time.
  if (plan_.scenario.clock == "virtual" && !plan_.facts.extrapolation)
    text = fmt::format("{} simulated, {}",
                       clock_text(metrics_.final_values(excluded_).time), text);
  if (terminal_)
    text += ", peak memory "
            + human_bytes(static_cast<double>(run_.memory.peak_bytes()));
  return text;
}

} // namespace caps
