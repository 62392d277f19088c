// Implements `caps_runtime fork`: repeats a recorded run, the parent, up to an
// event, and continues it with new settings on the virtual clock. If the parent
// ran on the real clock, the fork simulates the step times and latencies that
// were measured, from files called timing traces.

#include "runtime/run/fork_run.hpp"

#include "actors/membership/membership.hpp"
#include "messages/base/safe_paths.hpp"
#include "runtime/engine/planning/client_independence.hpp"
#include "runtime/engine/planning/key_checks.hpp"
#include "runtime/engine/planning/metric_probe.hpp"
#include "runtime/engine/planning/node_data.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/debugger/position.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/recording/format/fork_parent.hpp"
#include "runtime/recording/replay/calibrated_plan.hpp"
#include "runtime/recording/replay/fork.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/run_extension.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/run/fork_outcome.hpp"
#include "runtime/run/reported_run.hpp"
#include "runtime/run/resource_estimate.hpp"
#include "runtime/scenario/access_policy.hpp"
#include "runtime/scenario/overrides.hpp"
#include "runtime/scenario/source_files.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>

#include "runtime/os/directory_lock.hpp"
#include "runtime/recording/format/rounding.hpp"
#include <algorithm>
#include <filesystem>
#include <string>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// Thrown for settings that cannot change during a run, but that a fork at the
/// start would accept.
class late_change_error final : public input_error {
public:
  using input_error::input_error;
};

/// Returns the directory for a fork's timing traces. It is a sibling of the
/// output directory, because the traces are written first.
fs::path fork_trace_directory(const fs::path& out, bool force) {
  throw_if_locked(out); // the traces may be those of a running fork
  auto result = path_beneath(out.parent_path(), out.filename() += "-times");
  if (!force && fs::exists(result))
    throw input_error(fmt::format(
      "{}: already exists; choose another --out, or overwrite it with --force",
      result.string()));
  return result;
}

/// Plans a new run of `parent` with `settings`.
/// @pre the user has allowed the code that `parent` names
run_plan plan_fork_at_start(const scenario& parent,
                            const std::vector<std::string>& settings,
                            const components& registry) {
  reject_settings(settings, {"clock", "cpu_kernels", "intra_op_threads"},
                  "cannot change in a fork; start a new run with --scenario");
  auto text = to_toml(parent);
  auto same_code = with_sources_of(registry, parent);
  // Settings also come from the browser, which must not name code to run.
  same_code.policy = [is_own = trust_code_in(text)](const resource& named) {
    try {
      return is_own(named);
    } catch (const input_error&) {
      throw input_error(
        named.key
        + ": a fork cannot load other code; start a new run with --scenario");
    }
  };
  auto loaded = derive_scenario(parent, settings, same_code);
  reject_overridden_keys(loaded);
  return make_plan(std::move(loaded));
}

/// Prepares and runs one fork.
class fork_builder {
public:
  /// All arguments but `devices` must outlive this object.
  fork_builder(const fork_options& options, const components& registry,
               recording_file& file, setup_phase& setup,
               const std::vector<std::string>& devices)
    : options_(options), registry_(registry), file_(file), setup_(setup),
      plan_(checked_plan_of(file, registry, setup, devices)),
      parent_(plan_.scenario) {
    setup.begin("preparing the fork");
    reports_.out = options.out.empty()
                     ? default_output_directory(parent_.name + "-fork")
                     : options.out;
    reports_.force = options.force;
    reports_.quiet = options.quiet;
    reports_.json = options.json;
    if (options.outcome_fd >= 0)
      reports_.on_training = [&options] {
        fork_outcome{.has_run = true}.write_to(options.outcome_fd);
      };
    if (parent_.clock == "real") {
      traces_ = fork_trace_directory(reports_.out, options.force);
      are_traces_new_ = !fs::exists(traces_);
    }
  }

  void warn(const std::string& text) {
    reports_.warnings.push_back(text);
    if (!options_.quiet)
      print_diagnostic("warning: {}\n", text);
  }

  /// Runs the parent's scenario anew, with the new settings.
  exit_code run_from_start(const run_settings& settings) {
    set_origin(0, options_.settings);
    try {
      simulate_real_clock();
      plan_ = plan_fork_at_start(plan_.scenario, options_.settings, registry_);
      require_independence(plan_);
      check_selected_metrics(plan_);
    } catch (const input_error&) {
      remove_new_traces();
      throw;
    }
    if (!options_.quiet)
      for (const auto& text : plan_.findings.warnings)
        print_diagnostic("warning: {}\n", text);
    if (!changes_of(file_).empty())
      note("the parent is itself a fork; the settings that it changed during "
           "its run do not apply, unless you repeat them");
    check_memory(plan_, 1);
    for (const auto& text : load_all_node_data(plan_))
      warn(text);
    return run_and_report(plan_, settings, reports_,
                          [&](const run_services& services, memory_meter&) {
                            return run_virtual(plan_, settings, services);
                          });
  }

  /// Repeats the parent up to event `requested`, and then changes the settings.
  exit_code run_after(int64_t requested, run_settings settings) {
    auto point = choose_point(requested);
    set_origin(point.after, {});
    try {
      change_plan(point.after);
    } catch (const input_error& e) {
      refuse(e.what());
    }
    check_memory(plan_, 1);
    // A run snapshot saves re-executing the events before it.
    if (point.from) {
      reports_.original = &file_;
      settings.from = &*point.from;
    }
    auto spec = fork_spec(file_, plan_, point.after, settings.from);
    if (spec.compare_until < point.after)
      note(fmt::format(
        "{}; so events {} to {} are computed anew, and may "
        "differ from the parent's",
        describe_other_rounding(file_, spec.compare_until).value_or(""),
        spec.compare_until + 1, point.after));
    reports_.prefix_length = spec.order_until;
    auto execute = [&](const run_services& services, memory_meter&) {
      auto end = resimulation{file_, plan_, settings, spec}.run(services);
      // Only a running protocol finds out that its state does not fit.
      if (end.has_refused_change)
        throw late_change_error(end.text);
      return end;
    };
    try {
      return run_and_report(plan_, settings, reports_, execute);
    } catch (const late_change_error&) {
      // Only the debugger's fork removes the refused run. Another caller, such
      // as the viewer, may have opened it by now.
      if (options_.outcome_fd >= 0)
        remove_refused_run();
      throw;
    }
  }

private:
  void note(const std::string& text) const {
    if (!options_.quiet)
      print_diagnostic("note: {}\n", text);
  }

  /// Returns the latest point at or before event `requested` at which the
  /// settings can change, and says so if that is an earlier event.
  fork_point choose_point(int64_t requested) {
    check_fork(file_, requested);
    auto latest
      = last_with_equal_replicas(file_, plan_, requested, options_.settings);
    auto point = find_fork_point(file_, plan_, latest, options_.from_start);
    if (point.after < latest)
      note(
        fmt::format("--at {}: forking after event {} instead, because the "
                    "membership changes next; to keep that change, choose an "
                    "event after the following run snapshot",
                    options_.at, point.after));
    else if (point.after < requested)
      note(fmt::format("--at {}: forking after event {} instead, so that all "
                       "replicas get the new settings in the same step",
                       options_.at, point.after));
    if (point.after == file_.last() && file_.meta("ended")
        && !options_.settings.empty())
      warn(fmt::format("--at {}: the run has ended by then, so the settings "
                       "may have no effect; choose an earlier position",
                       options_.at));
    return point;
  }

  void set_origin(int64_t after, const std::vector<std::string>& settings) {
    reports_.parent = describe_parent(file_, after, reports_.out, settings);
    reports_.origin = fmt::format("from {}, forked after event {}",
                                  options_.recording.string(), after);
  }

  /// Changes the plan so that the new settings apply after event `after`.
  void change_plan(int64_t after) {
    require_independence(plan_.scenario, options_.settings);
    auto changes = options_.settings;
    // A new length applies to the whole plan. The other settings become a
    // change that takes effect during the run.
    if (auto length = take_length_settings(changes); !length.empty()) {
      auto last = last_before_final_rounds(file_, plan_);
      plan_ = extended_plan(file_, plan_, length, registry_);
      if (after > last)
        throw input_error(fmt::format(
          "--at {}: the run's length cannot change in its final rounds, "
          "which begin at event {}; choose an earlier event, or use 'resume'",
          options_.at, last + 1));
    }
    simulate_real_clock();
    reports_.changes = fork_changes(file_, after, changes);
    auto parent_rules = final_rules();
    plan_ = with_changes(std::move(plan_), reports_.changes, registry_);
    if (parent_rules && changes_tables(changes, {"fault"}))
      warn_of_repeated_fault(*parent_rules, after);
    if (plan_.changes)
      for (const auto& text : plan_.changes->warnings())
        warn(text);
  }

  /// Returns the faults of an elastic run after all changes; otherwise null.
  std::shared_ptr<const membership_rules> final_rules() const {
    auto changed = plan_.changes ? plan_.changes->final_rules() : nullptr;
    return changed ? changed : plan_.membership;
  }

  /// A fault whose time has passed happens at once. That is a surprise if the
  /// user has copied the parent's list of faults in order to add one.
  void warn_of_repeated_fault(const membership_rules& parent, int64_t after) {
    auto event = find_event(file_, after);
    auto rules = final_rules();
    if (!event || !rules)
      return;
    for (const auto& fault : rules->faults)
      if (fault.at.count() <= event->time
          && std::ranges::contains(parent.faults, fault))
        warn(fmt::format(
          "fault: the parent has already had the {} at {}, and it happens "
          "again at the fork point; list only the faults that are still to "
          "come",
          to_string(fault.kind), time_text(fault.at.count())));
  }

  /// Replaces a real clock by the virtual one, with the measured times.
  void simulate_real_clock() {
    if (parent_.clock != "real")
      return;
    plan_ = make_calibrated_plan(std::move(plan_), file_, traces_, registry_,
                                 &setup_);
    simulated_parent_ = plan_.scenario;
    reports_.origin += fmt::format("; real clock up to the fork, then virtual "
                                   "clock with the timing traces in {}",
                                   traces_.string());
    if (changes_tables(options_.settings,
                       {"network", "host", "site", "devices"}))
      warn(
        "the recorded delays stay in effect, and the new network settings add "
        "to them; to predict another network, use 'calibrate'");
    if (auto keys = assigned_values(options_.settings);
        keys.contains("compute.trace") && !keys.contains("node.trace")
        && !keys.contains("node"))
      warn(
        "compute.trace: has no effect, because each node keeps the step times "
        "that it had on the real clock; set node.trace to the same value");
  }

  /// Removes the timing traces of a refused fork, because they would block the
  /// next attempt.
  void remove_new_traces() const {
    if (std::error_code ignored; are_traces_new_)
      fs::remove_all(traces_, ignored);
  }

  /// Deletes the results of a refused fork, but no other files in its
  /// directory.
  void remove_refused_run() const {
    output_directory{reports_.out, true}.commit();
    std::error_code not_empty;
    if (fs::is_directory(fs::symlink_status(reports_.out)))
      fs::remove(reports_.out, not_empty);
    remove_new_traces();
  }

  /// Throws an error that tells whether a fork at the start would succeed.
  [[noreturn]] void refuse(std::string reason) const {
    auto works_at_start = !options_.settings.empty();
    try {
      if (works_at_start)
        plan_fork_at_start(simulated_parent_.value_or(parent_),
                           options_.settings, registry_);
    } catch (const error& e) {
      works_at_start = false;
      // No other reason matters for a key that does not exist.
      if (std::string_view{e.what()}.contains(": unknown key "))
        reason = e.what();
      else if (reason != e.what())
        reason += fmt::format("; a fork at the start fails too: {}", e.what());
    }
    remove_new_traces();
    if (works_at_start)
      throw late_change_error(reason);
    throw input_error(reason);
  }

  const fork_options& options_;
  const components& registry_;
  recording_file& file_;
  setup_phase& setup_;
  run_plan plan_;
  scenario parent_;
  /// A real-clock parent with its measured times.
  std::optional<scenario> simulated_parent_;
  report_options reports_;
  /// The directory of the timing traces; empty unless the clock was real.
  fs::path traces_;
  bool are_traces_new_ = false;
};

exit_code execute_fork(fork_options options, const components& registry) {
  auto is_changed = !options.settings.empty();
  auto devices = take_device_settings(options.settings);
  run_settings settings;
  settings.threads = options.thread_count();
  settings.interrupted = &watch_interrupts();
  ignore_sigpipe();
  setup_phase setup{{settings.interrupted, !options.quiet}};
  settings.setup = &setup;
  recording_file file{options.recording};
  auto kernel_warning = select_kernels_for(file);
  fork_builder builder{options, registry, file, setup, devices};
  if (kernel_warning)
    builder.warn(*kernel_warning);
  auto after = event_at_position(file, options.at);
  // New settings at the start make a new run, in which nearly all keys may
  // differ.
  return after == 0 && is_changed ? builder.run_from_start(settings)
                                  : builder.run_after(after, settings);
}

/// Runs a fork in the debugger's child process, which has no terminal. It opens
/// the recording anew, so it must not trust more than the approved code.
exit_code fork_for_debugger(const fork_options& options, components registry) {
  if (!options.trust)
    registry.policy = [&options](const resource& named) {
      return std::ranges::contains(options.approved_code, named.name)
             || refuse_code(named);
    };
  try {
    return execute_fork(options, registry);
  } catch (const late_change_error& e) {
    fork_outcome{.needs_start = true, .failure = e.what()}.write_to(
      options.outcome_fd);
    return e.code();
  } catch (const error& e) {
    auto outcome = fork_outcome::read_from(options.outcome_fd);
    outcome.failure = e.what();
    outcome.write_to(options.outcome_fd);
    return e.code();
  }
}

} // namespace

exit_code fork_run(const fork_options& options, const components& registry) {
  if (options.outcome_fd >= 0)
    return fork_for_debugger(options, registry);
  try {
    return execute_fork(options, registry);
  } catch (const late_change_error& e) {
    throw input_error(fmt::format("{}{}", e.what(), fork_at_start_advice));
  }
}

} // namespace caps
