// Opens a recording in the replay debugger, and manages its branches. A branch
// is one open recording: the first is branch 1, and each `fork` command runs
// another with new settings. A position is an event number.

#include "runtime/experiments/analysis/replay_branches.hpp"

#include "messages/base/options.hpp"
#include "messages/base/printable.hpp"
#include "runtime/engine/planning/run_outline.hpp"
#include "runtime/experiments/analysis/fork_process.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/debugger/commands/commands.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/recording/debugger/snapshot_states.hpp"
#include "runtime/recording/debugger/table.hpp"
#include "runtime/recording/debugger/text_plot.hpp"
#include "runtime/recording/format/fork_parent.hpp"
#include "runtime/recording/format/near_miss.hpp"
#include "runtime/recording/format/recorded_rows.hpp"
#include "runtime/recording/replay/divergence.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/recording_diff.hpp"
#include "runtime/recording/replay/rerun_states.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/report/run_summary.hpp"
#include "runtime/run/fork_run.hpp"
#include "runtime/run/resource_estimate.hpp"
#include "runtime/scenario/access_policy.hpp"
#include "runtime/scenario/source_files.hpp"
#include "runtime/scenario/toml_file.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <deque>
#include <utility>

namespace caps {

namespace {

/// A recording that the debugger has open, with its own debugger session.
struct open_branch {
  open_branch(int64_t branch_number, const std::filesystem::path& recording)
    : id(branch_number), file(recording), snapshots(file),
      debugger(file, snapshots),
      scenario_text(file.meta("scenario").value_or("")) {}

  std::filesystem::path folder() const {
    return std::filesystem::absolute(file.path()).parent_path();
  }

  /// Returns `nullopt` for an unfinished run, or a recording that was copied
  /// out of its directory.
  std::optional<run_summary> results() const {
    return file.path().filename() == "run.caps" ? read_run_summary(folder())
                                                : std::nullopt;
  }

  int64_t id;
  recording_file file;
  snapshot_states snapshots;
  session debugger;
  std::string scenario_text;
  /// The parent branch and the event of the fork, such as "1 at #40"; empty for
  /// branch 1.
  std::string origin;
  std::vector<std::string> settings;
};

/// Tabulates the final metrics and costs that either run reports.
table final_results_table(const run_summary& first, const run_summary& second) {
  std::vector<std::string> keys;
  auto reported = first.numbers;
  reported.insert(second.numbers.begin(), second.numbers.end());
  for (const auto& entry : reported)
    if (entry.first.starts_with("mean_")
        && !entry.first.starts_with("mean_model_"))
      keys.push_back(entry.first);
  for (const auto* key : {"consensus_distance", "epsilon", "virtual_seconds",
                          "compute_utilization", "steps", "bytes_sent"})
    if (reported.contains(key))
      keys.emplace_back(key);
  table result{{"result", "first", "second", "difference"}};
  for (const auto& key : keys) {
    auto cell_of = [&](const std::optional<double>& value) {
      json_object entry;
      if (value && (key == "steps" || key == "bytes_sent"))
        entry = std::llround(*value);
      else if (value)
        entry = *value;
      return entry;
    };
    auto first_value = first.number(key), second_value = second.number(key);
    result.add({key, cell_of(first_value), cell_of(second_value),
                first_value && second_value
                  ? cell_of(*second_value - *first_value)
                  : json_object(nullptr)});
  }
  return result;
}

std::string status_of_branch(open_branch& branch) {
  auto end = read_run_end(branch.file);
  return end ? run_status(end->code, end->degraded) : "unfinished";
}

/// Plots the aggregate of a metric over time in two branches, with their
/// numbers as marks. Returns "" if there is nothing to plot by default.
/// @param metric empty for the first test score or loss that a branch has
std::string plot_branches(open_branch& first, open_branch& second,
                          std::string metric) {
  std::vector<std::string> names;
  for (const auto* branch : {&first, &second})
    for (const auto& name : branch->file.metrics())
      if (parse_metric_column(name) && !std::ranges::contains(names, name))
        names.push_back(name);
  for (auto usual :
       {"test_acc", "val_acc", "test_loss", "val_loss", "train_loss"})
    if (metric.empty() && std::ranges::contains(names, usual))
      metric = usual;
  if (metric.empty())
    return "";
  if (!std::ranges::contains(names, metric))
    throw input_error(fmt::format("unknown metric '{}'{}; known: {}", metric,
                                  suggestion_for(metric, names),
                                  fmt::join(names, ", ")));
  auto column = parse_metric_column(metric).value();
  std::vector<series> curves;
  for (auto* branch : {&first, &second}) {
    series curve{branch->id, {}};
    // Each point is one evaluation, at the time when its last node reached it.
    for (const auto& [position, aggregate] :
         branch->file.roles().metrics().by_position(
           read_column(branch->file, column)))
      if (auto value = aggregate.get(column); value && std::isfinite(*value))
        curve.points.push_back({aggregate.time, *value});
    if (!curve.points.empty())
      curves.push_back(std::move(curve));
  }
  if (curves.empty())
    return "";
  return text_plot(curves, {metric, label_of(plot_axis::time), "branch"});
}

/// Returns how far two branches agree, and their final results. The JSON also
/// has the output of `caps_runtime diff`.
/// @param plot the text that precedes the results
answer compare_branches(open_branch& first, open_branch& second,
                        const std::string& plot) {
  auto changes = diff(first.file, second.file);
  auto first_results = first.results(), second_results = second.results();
  answer result;
  result.json["compared"] = json_object::array({first.id, second.id});
  result.json["diff"] = json_object::parse(changes.json());
  result.text = fmt::format(
    "{}first: branch {} ({}), second: branch {} ({}); {} events are equal\n",
    plot, first.id, status_of_branch(first), second.id,
    status_of_branch(second),
    changes.same_events() ? "all" : std::to_string(changes.equal));
  result.json["results"] = json_object::array();
  if (first_results && second_results) {
    auto rows = final_results_table(*first_results, *second_results);
    result.text += rows.text();
    result.json["results"] = rows.json();
  }
  if (first.file.meta("clock") != second.file.meta("clock"))
    result.text
      += "\nthe first ran on the real clock and the second is "
         "simulated; to see the effect of the settings alone, compare "
         "with a fork without settings\n";
  return result;
}

/// Implements the debugger's commands `fork`, `branch` and `compare`, and owns
/// the recordings that they open.
class replay_branches final : public branch_set {
public:
  replay_branches(const replay_options& options, const components& registry)
    : options_(options), registry_(registry) {
    current_ = &add(options.recording);
    kernel_warning_ = select_kernels_for(current_->file);
  }

  session& current() override { return current_->debugger; }

  std::optional<int64_t> current_number() const override {
    return all_.size() > 1 ? std::optional{current_->id} : std::nullopt;
  }

  std::vector<std::string> scenario_keys() const override {
    std::vector<std::string> result;
    const auto tables = parse_toml(current_->scenario_text, "scenario");
    for (const auto& [name, content] : tables) {
      if (!content.is_table()) {
        result.push_back(printable(std::string{name.str()}));
        continue;
      }
      for (const auto& [key, value] : *content.as_table())
        result.push_back(
          printable(fmt::format("{}.{}", name.str(), key.str())));
    }
    return result;
  }

  void attach(prompt_user user) override { user_ = std::move(user); }

  answer fork(branch_request request) override {
    auto& parent = *current_;
    if (request.out.empty())
      request.out = default_output_directory(
        parent.file.meta("scenario_name").value_or("run") + "-fork");
    reject_open_folder(request.out);
    reject_replaced_recording();
    run_or_offer_start(request, approve_recorded_code());
    auto& branch = add(request.out / "run.caps");
    restart_guards();
    // The fork may have had to begin earlier than requested.
    auto after = find_parent(branch.file).value_or(fork_parent{}).event;
    branch.origin = after == 0 ? fmt::format("{} at the start", parent.id)
                               : fmt::format("{} at #{}", parent.id, after);
    branch.settings = request.settings;
    // Up to the fork, both branches have the same events, so the parent's marks
    // remain valid there.
    for (const auto& mark : parent.debugger.marks())
      if (mark.second <= after)
        branch.debugger.marks().insert(mark);
    auto result = compare_branches(parent, branch, /*plot=*/"");
    parent.debugger.place().to_position(request.after);
    result.json.update(switch_to(branch.id).json);
    result.text += fmt::format("now in branch {}, {}\n'branch {}' switches "
                               "back, and 'compare' plots both\n",
                               branch.id, request.out.string(), parent.id);
    return result;
  }

  answer list() override {
    restart_guards();
    table rows{{"branch", "status", "from", "settings", "recording"}};
    for (auto& branch : all_)
      rows.add({branch.id, status_of_branch(branch), branch.origin,
                fmt::format("{}", fmt::join(branch.settings, " ")),
                branch.file.path().string()});
    answer result;
    result.text = rows.text();
    result.json["branch"] = current_->id;
    result.json["branches"] = rows.json();
    return result;
  }

  answer switch_to(int64_t branch) override {
    auto& next = numbered(branch);
    restart_guards();
    if (&next != current_) {
      next.debugger.exact(current().is_exact());
      next.debugger.breakpoints() = current().breakpoints();
      align(next);
      previous_ = std::exchange(current_, &next);
    }
    auto result = describe_position(next.debugger);
    result.json["branch"] = next.id;
    result.json["recording"] = next.file.path().string();
    return result;
  }

  answer compare(std::optional<int64_t> branch,
                 const std::string& metric) override {
    auto* other = branch ? &numbered(*branch) : previous_;
    if (other == nullptr || other == current_)
      throw input_error("expected another branch than the current one; 'fork' "
                        "creates one, and 'branch' lists them");
    restart_guards();
    auto& first = other->id < current_->id ? *other : *current_;
    auto& second = other->id < current_->id ? *current_ : *other;
    return compare_branches(first, second,
                            plot_branches(first, second, metric));
  }

private:
  open_branch& add(const std::filesystem::path& recording) {
    auto& branch = all_.emplace_back(std::ssize(all_) + 1, recording);
    // Exact states of the nodes come from re-executing the run, which needs its
    // plan. So the plan is built only when the user asks for them.
    branch.debugger.set_exact_provider([this, &branch] {
      if (kernel_warning_)
        print_diagnostic("warning: {}\n", *kernel_warning_);
      auto plan = plan_of(branch.file, registry_);
      check_simulation_memory(plan);
      return std::make_unique<states_on_demand>(branch.file, std::move(plan),
                                                options_.thread_count());
    });
    if (!options_.time_limit.empty())
      branch.debugger.limit(parse_duration(options_.time_limit));
    // A Python cursor belongs to one run.
    if (options_.channel_fd < 0)
      branch.debugger.join(*this);
    return branch;
  }

  open_branch& numbered(int64_t branch) {
    if (branch < 1 || branch > std::ssize(all_))
      throw input_error(fmt::format(
        "branch {} does not exist: expected 1 to {}", branch, all_.size()));
    return all_[static_cast<size_t>(branch - 1)];
  }

  /// Restarts the time limit of every recording, so that this command can read
  /// them all. Otherwise each would keep the deadline of the last command that
  /// ran in its own session.
  void restart_guards() {
    for (auto& branch : all_) {
      branch.file.guard().limit(branch.debugger.limit());
      branch.file.guard().watch(user_.canceled);
    }
  }

  /// Moves `next` to the event that the user last moved to, or to that event's
  /// time if `next` lacks it. Aligning with the current position instead would
  /// drift backward with each switch.
  void align(open_branch& next) {
    if (auto position = current().place().position(); position != arrived_at_)
      anchor_ = find_event(current_->file, position);
    auto& place = next.debugger.place();
    if (!anchor_)
      place.to_start();
    else if (auto same_event = find_event(next.file, anchor_->sequence);
             same_event && same_event->time == anchor_->time
             && differences(*anchor_, *same_event).empty())
      place.to_position(same_event->sequence);
    else
      place.to_time(std::chrono::nanoseconds{anchor_->time});
    arrived_at_ = place.position();
  }

  void reject_open_folder(const std::filesystem::path& out) const {
    for (const auto& branch : all_)
      if (std::error_code missing;
          std::filesystem::equivalent(out, branch.folder(), missing))
        throw input_error(
          fmt::format("--out {}: holds branch {}; choose another directory",
                      out.string(), branch.id));
  }

  /// Throws if another run has overwritten the current recording. The fork's
  /// process opens the file by its path, and would fork the wrong run.
  void reject_replaced_recording() const {
    auto& opened = current_->file;
    recording_file on_disk{opened.path()};
    for (const auto* key : {"started", "scenario", "changes"})
      if (on_disk.meta(key) != opened.meta(key))
        throw error(
          fmt::format(
            "{}: another run has replaced this recording; open it again",
            opened.path().string()),
          exit_code::bad_input);
  }

  /// Returns the names of the recorded code once the user has approved them.
  /// The fork's process has no terminal, so it cannot ask.
  std::set<std::string> approve_recorded_code() {
    std::set<std::string> approved;
    if (options_.trust)
      return approved;
    auto asking = registry_;
    asking.policy = [&](const resource& named) {
      auto is_allowed
        = registry_.policy ? registry_.policy(named) : refuse_code(named);
      if (is_allowed && named.type == resource::kind::code)
        approved.insert(named.name);
      return is_allowed;
    };
    // Parse the scenario and its changes only to make the policy see all their
    // code.
    auto& file = current_->file;
    try {
      auto loaded
        = load_recorded(current_->scenario_text, file.path().string(), asking);
      make_changes(file, changes_of(file),
                   with_sources_of(asking, loaded.scenario));
    } catch (const input_error& e) {
      // The debugger would add the command's usage to an `input_error`.
      throw error(e.what(), e.code());
    }
    return approved;
  }

  /// Runs the fork, or one at the start if only that is possible and the user
  /// agrees. A fork that diverges is not an error: it can be debugged.
  void run_or_offer_start(branch_request request,
                          const std::set<std::string>& approved_code) {
    auto outcome = run_fork_process(current_->file.path(), request, options_,
                                    approved_code, user_.canceled);
    auto& failure = outcome.failure;
    if (outcome.needs_start && user_.agrees) {
      print_diagnostic("{}\n", failure);
      if (!user_.agrees("Run it from the start as the other branch?"))
        throw error("canceled", exit_code::interrupted);
      request.after = 0;
      return run_or_offer_start(std::move(request), approved_code);
    }
    if (outcome.needs_start)
      failure += fork_at_start_advice;
    if (!outcome.has_run)
      throw error(failure, exit_code::bad_input);
    if (!failure.empty())
      print_diagnostic("error: {}\n", failure);
  }

  const replay_options& options_;
  const components& registry_;
  std::optional<std::string> kernel_warning_;
  prompt_user user_;
  std::deque<open_branch> all_;
  open_branch* current_ = nullptr;
  open_branch* previous_ = nullptr;
  /// The event that the user last moved to; `nullopt` for the start.
  std::optional<event_row> anchor_;
  /// The position in the current branch right after the last switch.
  int64_t arrived_at_ = 0;
};

} // namespace

std::unique_ptr<branch_set> open_branches(const replay_options& options,
                                          const components& registry) {
  return std::make_unique<replay_branches>(options, registry);
}

} // namespace caps
