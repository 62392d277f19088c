#include "runtime/experiments/study/run_study.hpp"

#include "messages/base/options.hpp"
#include "messages/base/safe_paths.hpp"
#include "runtime/engine/communication_setup.hpp"
#include "runtime/engine/key_checks.hpp"
#include "runtime/engine/plan.hpp"
#include "runtime/experiments/study/study.hpp"
#include "runtime/experiments/study/study_charts.hpp"
#include "runtime/experiments/study/study_executor.hpp"
#include "runtime/experiments/study/study_objective.hpp"
#include "runtime/experiments/study/study_page.hpp"
#include "runtime/experiments/study/study_tables.hpp"
#include "runtime/experiments/study/successive_halving.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/jobs.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/recording/store/recording_level.hpp"
#include "runtime/reporting/outputs/console.hpp"
#include "runtime/reporting/outputs/json_output.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"
#include "runtime/scenario/deprecation_printer.hpp"
#include "runtime/scenario/overrides.hpp"
#include "runtime/scenario/reader.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cmath>
#include <cstdio>
#include <deque>
#include <iterator>
#include <map>
#include <mutex>
#include <optional>
#include <tuple>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

namespace caps {

namespace {

/// An exclusive lock on a study's output directory.
class study_directory_lock {
public:
  /// Creates and locks the directory.
  /// @throws input_error if it is already locked
  explicit study_directory_lock(const std::filesystem::path& folder) {
    ensure_directory(folder);
    handle_ = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    // Other errors are ignored: not every file system supports locking.
    if (handle_ >= 0 && ::flock(handle_, LOCK_EX | LOCK_NB) != 0
        && errno == EWOULDBLOCK) {
      ::close(handle_);
      throw input_error(fmt::format(
        "{}: in use by another study; choose another directory with --out",
        folder.string()));
    }
  }

  ~study_directory_lock() {
    if (handle_ >= 0)
      ::close(handle_);
  }

  study_directory_lock(const study_directory_lock&) = delete;
  study_directory_lock& operator=(const study_directory_lock&) = delete;

private:
  int handle_ = -1;
};

/// Sets the positions between which early stopping compares a run.
/// @param first the first run of the same table
void set_trial_budget(study_run& run, const loaded_scenario& loaded,
                      const study_run& first) {
  const auto& rule = run.table->stopping;
  const auto& x = loaded.content;
  if (run.unit != first.unit)
    throw input_error(fmt::format(
      "{}: stopping: cannot compare runs that count {}", run.cell->name,
      std::max(run.unit, first.unit) == progress_unit::round
        ? "rounds with others; use federated protocols in all or none"
        : "epochs and steps; set training.steps for all or none"));
  if (run.unit == progress_unit::round) { // min_epochs and min_steps count them
    run.length
      = x.rounds > 0 ? x.rounds : make_plan(loaded).environment->length();
    run.first_compared = rule.min_steps > 0 ? rule.min_steps : rule.min_epochs;
    return;
  }
  if (run.unit == progress_unit::epoch) {
    if (rule.min_steps > 0)
      throw input_error(fmt::format("{}: min_steps: the run counts epochs; set "
                                    "training.steps or use min_epochs",
                                    run.cell->name));
    run.length = x.epochs;
    run.first_compared = rule.min_epochs;
    return;
  }
  // Planning loads the data, so do it only if epochs must be converted.
  auto steps_in = [&](int64_t epochs) {
    return epochs * make_plan(loaded).environment->steps_per_epoch;
  };
  run.length = x.steps > 0 ? x.steps : steps_in(x.epochs);
  if (rule.min_steps > 0)
    run.first_compared = rule.min_steps;
  else if (rule.min_epochs == 1 && x.evaluation_every_steps > 0)
    run.first_compared = x.evaluation_every_steps;
  else
    run.first_compared = steps_in(rule.min_epochs);
}

study load_study_with_metric(const study_options& options,
                             const components& known) {
  return load_study(options.file, [&](const study& of, const auto& metric) {
    return find_study_objective(of, metric, options.settings, known);
  });
}

/// Whether early stopping ended a trial whose metric is not finite.
bool stopped_as_diverged(const study_run& run) {
  return run.stopped && !std::isfinite(run.stopped->value);
}

/// Schedules the runs of a study and writes its tables.
class study_runner {
public:
  study_runner(const study_options& options, const components& known)
    : options_(options), known_(known),
      study_(load_study_with_metric(options, known)),
      out_(options.out.empty()
             ? default_location({}, checked_subdirectory("runs", study_.name))
             : options.out),
      jobs_(std::max<size_t>(1, options.jobs)) {
    setup_phase setup{{&interrupted_, true}};
    setup.begin("reading the scenarios");
    deprecations_.print(study_.deprecations);
    check_options();
    own_.emplace(out_);
    auto& seeds = study_.seeds;
    if (options.seeds > 0)
      seeds.resize(static_cast<size_t>(options.seeds));
    for (const auto& table : study_.tables)
      add(table);
  }

  exit_code execute() {
    auto due = next_runs();
    size_t to_go = 0;
    for (const auto& x : runs_)
      if (wanted(*x.cell))
        ++(x.is_over() ? done_ : to_go);
    if (!options_.json)
      print(
        "{}: {} of {} runs done, {} remaining, {} at a time; output in {}\n",
        study_.name, done_, done_ + to_go, to_go, jobs_, out_.string());
    std::fflush(stdout);
    for (; !due.empty() && !interrupted_; due = next_runs()) {
      due_ += due.size();
      run_jobs(due.size(), jobs_, &interrupted_,
               [&](size_t i) { execute(*due[i].run, due[i].until); });
    }
    for (const auto& x : runs_)
      record(x);
    if (code_ == exit_code::success && diverged_ > 0 && completed_ == 0)
      code_ = exit_code::diverged;
    auto text = tables() + best_scenarios();
    write_file(out_ / "study.md", text);
    for (const auto& table : study_.tables) {
      ensure_directory(out_ / table.folder());
      write_file(out_ / table.folder() / "results.csv", results_.csv(table));
    }
    write_figures();
    if (interrupted_)
      code_ = exit_code::interrupted;
    if (options_.json) {
      print_json(json());
      return code_;
    }
    print_text("\n" + text);
    flush_standard_output();
    return code_;
  }

private:
  /// A run and its target position; 0 means train to completion.
  struct order {
    study_run* run;
    int64_t until;
  };

  void write_figures() const {
    try {
      write_file(out_ / "study.html", study_page(study_, results_, runs_));
      write_study_charts(study_, results_, out_);
    } catch (const input_error& e) { // gnuplot is missing
      print_diagnostic("warning: no figures and no study.html: {}; a "
                       "rerun adds them without training\n",
                       e.what());
    }
  }

  bool wanted(const study_cell& cell) const {
    return options_.only.empty()
           || std::ranges::any_of(options_.only, [&](const std::string& x) {
                return cell.name_matches(x);
              });
  }

  /// Rejects options that the study would ignore or that would falsify it.
  void check_options() const {
    reject_settings(options_.settings, {"seed"},
                    "a study sets the seed of each run; edit its 'seeds' list");
    if (options_.seeds > std::ssize(study_.seeds))
      throw input_error(fmt::format(
        "--seeds {}: {} lists only {}; extend its 'seeds' list", options_.seeds,
        options_.file.string(), study_.seeds.size()));
    auto unmatched = options_.only;
    for (const auto& table : study_.tables) {
      check_overrides(table);
      for (const auto& cell : table.cells)
        std::erase_if(unmatched,
                      [&](const auto& x) { return cell.name_matches(x); });
    }
    if (!unmatched.empty())
      throw input_error(fmt::format("--only {}: matches no cell name in {}",
                                    join(unmatched, ", "),
                                    options_.file.string()));
  }

  void check_overrides(const study_table& table) const {
    auto overrides = assigned_values(options_.settings);
    std::map<decltype(overrides), const study_cell*> cell_by_values;
    for (const auto& cell : table.cells) {
      if (!wanted(cell))
        continue;
      if (table.folds > 0)
        reject_settings(options_.settings, {"data.fold", "data.folds"},
                        "the study sets the folds; edit its 'folds' key");
      auto own = assigned_values(cell.settings);
      if (own.contains("seed"))
        throw input_error(fmt::format(
          "{}: a cell cannot set the seed; use the study's 'seeds' list",
          cell.name));
      auto effective = overrides;
      effective.insert(own.begin(), own.end());
      auto first = cell_by_values.emplace(effective, &cell).first->second;
      if (assigned_values(first->settings) != own)
        throw input_error(
          fmt::format("--set overrides the keys that distinguish {} from {}; "
                      "remove it, or select one cell with --only",
                      first->name, cell.name));
    }
  }

  // -- planning ---------------------------------------------------------------

  void add(const study_table& table) {
    std::vector<std::vector<halving::setting>> columns(table.columns.size());
    std::map<std::tuple<size_t, int64_t, int64_t>, trials*> searches;
    for (size_t i = 0; i < table.cells.size(); ++i) {
      const auto& cell = table.cells[i];
      auto column = i % table.columns.size();
      halving::setting setting;
      for (auto seed : study_.seeds)
        for (int64_t fold = 0; fold < std::max<int64_t>(1, table.folds);
             ++fold) {
          auto& run = add(table, cell, seed, fold);
          setting.push_back(&run);
          if (table.stopping.what != stopping_rule::kind::median)
            continue;
          auto& others = searches[{column, seed, fold}];
          if (others == nullptr)
            others = &trials_.emplace_back(interrupted_);
          executor_.compare(run, *others, wanted(cell));
        }
      if (wanted(cell))
        columns[column].push_back(std::move(setting));
    }
    if (table.stopping.what == stopping_rule::kind::halving)
      for (auto& x : columns)
        halvings_.emplace_back(table.stopping, std::move(x), study_.objective);
  }

  loaded_scenario load(const study_cell& cell,
                       const std::vector<std::string>& settings) const {
    try {
      return load_scenario(study_.base, settings, known_);
    } catch (const input_error& e) {
      throw input_error(fmt::format("{}: {}", cell.name, e.what()));
    }
  }

  /// Loads a run's scenario, so that all are validated before the first run.
  study_run& add(const study_table& table, const study_cell& cell, int64_t seed,
                 int64_t fold) {
    auto name = fmt::format("seed-{}", seed);
    if (table.folds > 0)
      name += fmt::format("-fold-{}", fold);
    auto& run = runs_.emplace_back();
    run.table = &table;
    run.cell = &cell;
    run.seed = seed;
    run.fold = fold;
    run.out = path_beneath(out_, cell.name + "/" + name);
    auto settings = executor_.settings_of(run);
    auto loaded = load(cell, settings.all_settings());
    deprecations_.print(loaded);
    reject_overridden_keys(loaded);
    normalize_scenario(loaded);
    auto& content = loaded.content;
    if (wanted(cell))
      kernels_.select_for(content, cell.name);
    run.scenario = to_toml(content);
    run.unit = content.unit();
    if (run.table->stopping)
      set_trial_budget(run, loaded,
                       *std::ranges::find(runs_, run.table, &study_run::table));
    auto has_servers = content.protocol.factory()->servers().servers > 0;
    run.measured = has_servers ? 1 : static_cast<size_t>(content.nodes);
    run.has_events
      = parse_recording_level(content.recording) >= recording_level::events;
    run.selection = content.evaluation_metric;
    read_results(study_, run);
    return run;
  }

  /// Returns the runs that are ready to start; empty once the study is
  /// complete.
  std::vector<order> next_runs() {
    std::vector<order> result;
    for (auto& x : runs_)
      if (x.table->stopping.what != stopping_rule::kind::halving
          && wanted(*x.cell) && !x.is_over())
        result.push_back({&x, 0});
    for (auto& x : halvings_)
      for (auto run : x.next())
        result.push_back({run, x.until()});
    return result;
  }

  // -- called from job threads ------------------------------------------------

  void execute(study_run& run, int64_t until) {
    executor_.make(run, until);
    if (!interrupted_ || run.is_over())
      report_progress(run);
  }

  void report_progress(const study_run& run) {
    std::lock_guard guard{mutex_};
    ++made_;
    if (run.outcome && !run.outcome->is_final() && code_ == exit_code::success)
      code_ = run.outcome->code;
    if (options_.json)
      return;
    auto part = run.table->folds > 0 ? fmt::format(" fold {}", run.fold) : "";
    print("[{}/{}] {} seed {}{}: {}\n", made_, due_, run.cell->name, run.seed,
          part, text_of(run));
    std::fflush(stdout);
  }

  std::string text_of(const study_run& run) const {
    auto shown = [&](double x) {
      sample one;
      one.add(x);
      return one.text(study_.scale, static_cast<int>(study_.digits));
    };
    if (stopped_as_diverged(run))
      return "diverged (NC)";
    if (run.stopped)
      return fmt::format("{} after {} {}, stopped", shown(run.stopped->value),
                         unit_name(run.unit), run.stopped->position);
    if (!run.outcome)
      return run.values.empty()
               ? "not evaluated"
               : fmt::format("{} after {} {}",
                             shown(run.values.rbegin()->second),
                             unit_name(run.unit), run.values.rbegin()->first);
    const auto& x = *run.outcome;
    auto what = x.value      ? shown(*x.value)
                : x.diverged ? "diverged (NC)"
                             : "failed: " + x.failure;
    if (x.degraded)
      what += ", degraded";
    return fmt::format("{}, {}", what, human_seconds(x.wall_seconds));
  }

  // -- results ----------------------------------------------------------------

  void record(const study_run& run) {
    if (!run.is_over())
      return;
    if (run.stopped && !stopped_as_diverged(run)) {
      results_.add(*run.cell, *run.stopped);
      return;
    }
    auto x = run.stopped ? study_outcome{} : *run.outcome;
    x.diverged = x.diverged || stopped_as_diverged(run);
    results_.add(*run.cell, x);
    if (wanted(*run.cell) && x.is_final())
      ++(x.diverged ? diverged_ : completed_);
    if (x.wall_seconds > 0)
      wall_.add(x.wall_seconds);
    longest_ = std::max(longest_, x.wall_seconds);
  }

  json_object json() const {
    return {{"study", study_.name},
            {"folder", out_.string()},
            {"exit_code", static_cast<int>(code_)},
            {"value", study_.metric},
            {"scale", study_.scale},
            {"seeds", study_.seeds},
            {"tolerance", study_.tolerance},
            {"runs_made", made_},
            {"runs_before", done_},
            {"tables", results_.json()},
            {"wall_seconds", json_sample(wall_)}};
  }

  std::string tables() const {
    auto result = results_.markdown();
    auto to = std::back_inserter(result);
    fmt::format_to(
      to,
      "Mean ± standard deviation over seeds {} (published values in "
      "parentheses); NC: did not converge; *: differs from the published value "
      "by at least {} and by more than two standard errors.\n",
      fmt::join(study_.seeds, ", "), to_text(study_.tolerance));
    if (!wall_.empty())
      fmt::format_to(
        to, "{} runs: {} on average, {} at most, {} in total.\n", wall_.size(),
        human_seconds(wall_.mean()), human_seconds(longest_),
        human_seconds(wall_.mean() * static_cast<double>(wall_.size())));
    if (diverged_ > 0)
      fmt::format_to(to, "{} of {} finished runs diverged.\n", diverged_,
                     diverged_ + completed_);
    return result + missing_metric_notes();
  }

  /// Names the secondary metrics that no completed run has in its summary.
  std::string missing_metric_notes() const {
    std::string result;
    for (size_t i = 0; i < study_.secondary_metrics.size(); ++i) {
      const auto& metric = study_.secondary_metrics[i];
      auto has_value = [i](const study_run& x) {
        return x.outcome && i < x.outcome->secondary_metrics.size()
               && x.outcome->secondary_metrics[i].has_value();
      };
      if (completed_ > 0 && !metric.needs_target()
          && std::ranges::none_of(runs_, has_value))
        result
          += fmt::format("No run has a value for '{}'; secondary metrics are "
                         "fields of summary.json, such as mean_test_loss.\n",
                         metric.name);
    }
    return result;
  }

  /// Writes each search's best configuration as a scenario file and returns a
  /// summary.
  std::string best_scenarios() const {
    std::string result;
    for (const auto& table : study_.tables) {
      auto best = table.is_search ? results_.best_of(table) : nullptr;
      if (best == nullptr)
        continue;
      auto settings = best->settings;
      settings.insert(settings.end(), options_.settings.begin(),
                      options_.settings.end());
      auto loaded = load_scenario(study_.base, settings, known_);
      normalize_scenario(loaded);
      auto file = out_ / table.folder() / "best.toml";
      write_file(file, to_toml(loaded.content));
      result += fmt::format("Best configuration of {}: {}.\n", table.title,
                            file.string());
    }
    return result;
  }

  const study_options& options_;
  const components& known_;
  study study_;
  deprecation_printer deprecations_{options_.quiet};
  study_executor executor_{study_, options_, known_};
  study_tables results_{study_};
  std::filesystem::path out_;
  std::optional<study_directory_lock> own_;
  size_t jobs_;
  const std::atomic<bool>& interrupted_ = watch_interrupts();
  shared_kernels kernels_;
  /// The runs of all cells, in row-major order.
  std::deque<study_run> runs_;
  std::deque<trials> trials_;
  std::vector<halving> halvings_;
  /// Number of runs completed earlier, and number scheduled so far.
  size_t done_ = 0;
  size_t due_ = 0;
  /// Number of selected runs that ended with a value, and that diverged.
  size_t completed_ = 0;
  size_t diverged_ = 0;
  sample wall_;
  double longest_ = 0;

  // -- shared between threads -------------------------------------------------

  std::mutex mutex_;
  size_t made_ = 0;
  exit_code code_ = exit_code::success;
};

} // namespace

exit_code run_study(const study_options& options, const components& known) {
  ignore_sigpipe();
  return study_runner{options, known}.execute();
}

} // namespace caps
