// Tests a scenario's protocol and topology under random faults on the virtual
// clock. Each seed draws faults and trains a tiny test problem. If a run
// violates an invariant, its faults are reduced to fewer that still cause a
// violation. A run that aborts cleanly because it has lost nodes is counted,
// but is no violation.

#include "runtime/experiments/chaos/chaos.hpp"

#include "runtime/engine/planning/communication_setup.hpp"
#include "runtime/engine/planning/program_plan.hpp"
#include "runtime/experiments/chaos/fault_sampler.hpp"
#include "runtime/experiments/chaos/invariant_checks.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/jobs.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/subprocess.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"
#include "runtime/run/resource_estimate.hpp"
#include "runtime/scenario/overrides.hpp"
#include "runtime/scenario/reader.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <toml++/toml.h>

#include <algorithm>
#include <map>
#include <mutex>
#include <sstream>

#include <unistd.h>

namespace caps {

namespace {

/// Replaces the scenario's training task with a 100-parameter model.
constexpr auto chaos_problem = R"([data]
name = "synthetic"
train = {}
test = 10
height = 3
width = 3
[partition]
kind = "iid"
[model]
name = "logistic"
dtype = "float64"
[training]
epochs = {}
batch_size = {}
[clock]
kind = "virtual"
[evaluation]
every = {}
rounds = {}
)";

/// Samples per node, batch size and number of epochs.
constexpr int64_t chaos_samples = 32, chaos_batch = 16, chaos_epochs = 30;

/// A decaying learning rate lets nodes reach consensus despite gradient noise.
constexpr auto cosine_decay_toml = R"([lr_schedule]
kind = "cosine"
length = {}
)";

/// A run counts as hung after 5 times the fault-free duration. The failure
/// detection timeout is 1/12 of that duration, so that some faults heal before
/// they are detected and others do not.
constexpr int64_t duration_factor = 5, deadlines = 12;

/// Tables of the user's scenario that the test problem replaces.
const std::vector<std::string> replaced_tables{
  "data",  "partition",  "model",     "training",    "clock",
  "fault", "evaluation", "recording", "lr_schedule", "availability"};

void reject_replaced_settings(const std::vector<std::string>& settings) {
  auto reason = "chaos uses its own test problem and faults, and writes no "
                "results; remove this setting";
  reject_settings(settings, replaced_tables, reason);
  reject_settings(settings, {"optimizer.lr", "checkpoint", "report"}, reason);
  reject_settings(settings, {"seed"}, "use --first-seed");
}

/// Returns the scenario as TOML, with its training task replaced.
std::string chaos_scenario_text(scenario& scenario, const used_settings& used) {
  auto all = toml::parse(to_toml(scenario));
  for (const auto& key : replaced_tables)
    all.erase(key);
  if (auto optimizer = all["optimizer"].as_table())
    optimizer->insert_or_assign("lr", 0.05);
  if (!used.optimizer)
    all.erase("optimizer");
  std::ostringstream text;
  text << all << "\n"
       << fmt::format(fmt::runtime(chaos_problem),
                      chaos_samples * scenario.nodes, chaos_epochs, chaos_batch,
                      chaos_epochs, used.consensus ? 1 : 0)
       << (used.optimizer
             ? fmt::format(fmt::runtime(cosine_decay_toml), chaos_epochs)
             : "");
  return text.str();
}

/// A run that violated an invariant.
struct chaos_failure {
  uint64_t seed = 0;
  /// One-line description of the violation.
  std::string violation;
  /// The shrunk set of faults that still causes a violation, as 1-based indices
  /// and as TOML inline tables.
  std::vector<int64_t> faults;
  std::vector<std::string> texts;
};

/// The aggregated results of all runs so far.
struct chaos_summary {
  int64_t runs = 0;
  /// Runs that aborted cleanly because nodes were lost.
  int64_t aborted = 0;
  /// The aborted run with the lowest seed, and its error message.
  struct {
    uint64_t seed = 0;
    std::string text;
  } first_aborted;
  /// Changes of membership (views) and handled events, summed over the runs.
  int64_t views = 0;
  int64_t events = 0;
  /// Number of injected faults by kind.
  std::map<std::string, int64_t> faults;
  /// Sorted by seed.
  std::vector<chaos_failure> failures;
};

/// Shows the progress of a chaos test on a terminal.
class chaos_progress {
public:
  explicit chaos_progress(bool shown)
    : visible_(shown && isatty(STDERR_FILENO) != 0) {}

  ~chaos_progress() {
    if (visible_)
      print_diagnostic("\r\x1b[K");
  }

  chaos_progress(const chaos_progress&) = delete;
  chaos_progress& operator=(const chaos_progress&) = delete;

  void show(const chaos_summary& summary, int64_t runs) {
    if (!visible_ || time_.seconds() < due_)
      return;
    due_ = time_.seconds() + 0.2;
    print_diagnostic("\r\x1b[K{} of {} runs, {} failed", summary.runs, runs,
                     summary.failures.size());
  }

private:
  bool visible_;
  stopwatch time_;
  double due_ = 0;
};

/// Runs all seeds. The constructor runs the baseline without faults, which
/// gives the time span for faults and the limits for all other runs.
class chaos_runner {
public:
  chaos_runner(const chaos_options& options, const components& registry,
               chaos_progress& progress)
    : options_(options), registry_(registry), progress_(progress) {
    reject_replaced_settings(options.settings);
    auto loaded = load_scenario(options.scenario, options.settings, registry);
    reject_launched_program(loaded, "chaos must train its own test problem; "
                                    "choose a built-in protocol or your own");
    normalize_scenario(loaded);
    auto& original = loaded.scenario;
    auto communication = plan_communication(original, loaded.locations).second;
    text_ = chaos_scenario_text(
      original, original.protocol.factory()->uses(communication));
    auto baseline = plan_with({}, options.first_seed);
    check_simulation_memory(baseline);
    // Faults hit only training nodes and the edges between them.
    targets_.nodes = original.nodes;
    for (size_t i = 0; i < baseline.topology.out.size(); ++i)
      for (auto j : baseline.topology.out[i])
        if (static_cast<int64_t>(i) < j && j < original.nodes)
          targets_.edges.emplace_back(static_cast<int64_t>(i), j);
    // A scenario that fails without faults would fail with every seed.
    auto result = run_with_invariant_checks(baseline, 1, {});
    if (!result.violation.empty() || !result.aborted.empty())
      throw input_error(fmt::format(
        "{}: without faults: {}", options.scenario.string(),
        result.violation.empty() ? "the run aborts" : result.violation));
    targets_.duration = result.duration;
    auto drawn = std::ssize(sample_faults(targets_, options.first_seed));
    for (auto number : options.faults)
      if (number > drawn)
        throw input_error(fmt::format("--faults {}: seed {} has faults 1 to {}",
                                      number, options.first_seed, drawn));
    limits_
      = {duration_factor * result.duration, result.max_consensus_distance};
    if (original.failure_timeout == "adaptive")
      deadline_ = to_text(result.duration / deadlines);
  }

  chaos_summary run_all(const std::atomic<bool>& interrupted) {
    run_jobs(static_cast<size_t>(options_.runs), options_.jobs, &interrupted,
             [this](size_t i) { run(options_.first_seed + i); });
    std::ranges::sort(summary_.failures, {}, &chaos_failure::seed);
    return summary_;
  }

private:
  run_plan plan_with(const std::vector<std::string>& faults, uint64_t seed) {
    std::vector<std::string> all{fmt::format("seed={}", seed)};
    if (!faults.empty()) {
      all.push_back(fmt::format("fault=[{}]", fmt::join(faults, ", ")));
      all.emplace_back("membership.elastic=true");
      if (!deadline_.empty())
        all.push_back("membership.failure_timeout=" + deadline_);
    }
    return make_plan(
      parse_scenario(text_, options_.scenario.string(), all, registry_));
  }

  /// Selects faults by 1-based index.
  static std::vector<std::string> chosen(const std::vector<std::string>& all,
                                         const std::vector<int64_t>& numbers) {
    std::vector<std::string> result;
    for (auto i : numbers)
      if (i >= 1 && i <= std::ssize(all))
        result.push_back(all[static_cast<size_t>(i - 1)]);
    return result;
  }

  /// Runs one set of faults on one thread, and then on two to check
  /// determinism.
  chaos_result once(const std::vector<std::string>& faults, uint64_t seed) {
    auto plan = plan_with(faults, seed);
    auto result = run_with_invariant_checks(plan, 1, limits_);
    if (!result.violation.empty())
      return result;
    auto again = plan_with(faults, seed);
    if (run_with_invariant_checks(again, 2, limits_).digest != result.digest)
      result.violation = "results differ between 1 and 2 threads";
    return result;
  }

  /// Removes faults one at a time as long as an invariant is still violated.
  chaos_failure shrink_failure(chaos_failure failure,
                               const std::vector<std::string>& all) {
    for (size_t i = 0;
         i < failure.faults.size() && failure.faults.size() > 1;) {
      auto fewer = failure.faults;
      fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(i));
      auto result = once(chosen(all, fewer), failure.seed);
      if (result.violation.empty()) {
        ++i;
        continue;
      }
      failure.faults = std::move(fewer);
      failure.violation = result.violation;
    }
    failure.texts = chosen(all, failure.faults);
    return failure;
  }

  void run(uint64_t seed) {
    auto all = sample_faults(targets_, seed);
    auto numbers = options_.faults;
    if (numbers.empty())
      for (int64_t i = 1; i <= std::ssize(all); ++i)
        numbers.push_back(i);
    auto faults = chosen(all, numbers);
    auto result = once(faults, seed);
    std::optional<chaos_failure> failure;
    if (!result.violation.empty())
      failure = shrink_failure({seed, result.violation, numbers, faults}, all);
    // Seeds run concurrently, and all add to the same summary.
    std::lock_guard lock{mutex_};
    ++summary_.runs;
    if (!result.aborted.empty()) {
      ++summary_.aborted;
      if (summary_.first_aborted.text.empty()
          || seed < summary_.first_aborted.seed)
        summary_.first_aborted = {seed, result.aborted};
    }
    summary_.views += result.views;
    summary_.events += result.events;
    for (const auto& fault : faults) {
      // The kind is the first quoted string, as in {kind="crash", ...}.
      auto kind = fault.substr(fault.find('"') + 1);
      ++summary_.faults[kind.substr(0, kind.find('"'))];
    }
    if (failure)
      summary_.failures.push_back(std::move(*failure));
    progress_.show(summary_, options_.runs);
  }

  const chaos_options& options_;
  const components& registry_;
  chaos_progress& progress_;
  std::string text_;
  fault_targets targets_;
  chaos_limits limits_;
  /// Failure detection timeout; empty if the scenario sets its own.
  std::string deadline_;
  std::mutex mutex_;
  chaos_summary summary_;
};

/// Returns a command line that reproduces the failure.
std::string command_of(const chaos_options& options,
                       const chaos_failure& failure) {
  auto result
    = fmt::format("caps_runtime chaos {} --first-seed {} --runs 1 --faults {}",
                  shell_quote(options.scenario.string()), failure.seed,
                  fmt::join(failure.faults, ","));
  for (const auto& setting : options.settings)
    result += fmt::format(" --set {}", shell_quote(setting));
  for (const auto& plugin : options.plugins)
    result += fmt::format(" --plugin {}", shell_quote(plugin.string()));
  return result;
}

json_object json_of(const chaos_options& options, const chaos_summary& summary,
                    double seconds) {
  auto failures = json_object::array();
  for (const auto& failure : summary.failures)
    failures.push_back({{"seed", failure.seed},
                        {"broken", failure.violation},
                        {"faults", failure.texts},
                        {"command", command_of(options, failure)}});
  return {{"scenario", options.scenario.string()},
          {"runs", summary.runs},
          {"gave_up", summary.aborted},
          {"first_gave_up", summary.first_aborted.text},
          {"views", summary.views},
          {"events", summary.events},
          {"faults", summary.faults},
          {"failures", failures},
          {"wall_seconds", seconds}};
}

void print_chaos_summary(const chaos_options& options,
                         const chaos_summary& summary, double seconds) {
  for (const auto& failure : summary.failures) {
    print("seed {}: {}\n", failure.seed, failure.violation);
    for (const auto& fault : failure.texts)
      print("  {}\n", fault);
    print_verbatim("  " + command_of(options, failure) + "\n\n");
  }
  if (summary.aborted > 0)
    print("seed {} aborted: {}\n", summary.first_aborted.seed,
          summary.first_aborted.text);
  int64_t faults = 0;
  for (const auto& [kind, count] : summary.faults)
    faults += count;
  print("{} runs: {} failed, {} aborted cleanly; {} faults, {} views, {} "
        "events; {:.1f} s, {:.0f} runs per minute\n",
        summary.runs, summary.failures.size(), summary.aborted, faults,
        summary.views, summary.events, seconds,
        60. * static_cast<double>(summary.runs) / seconds);
}

} // namespace

exit_code run_chaos(const chaos_options& options, const components& registry) {
  const auto& interrupted = watch_interrupts(true);
  auto loaded = load_scenario(options.scenario, options.settings, registry);
  select_kernels_for(loaded.scenario);
  stopwatch elapsed;
  chaos_summary totals;
  {
    chaos_progress progress{!options.json};
    totals = chaos_runner{options, registry, progress}.run_all(interrupted);
  }
  if (options.json)
    print_json(json_of(options, totals, elapsed.seconds()));
  else
    print_chaos_summary(options, totals, elapsed.seconds());
  flush_standard_output();
  if (!totals.failures.empty())
    return exit_code::failure;
  return interrupted ? exit_code::interrupted : exit_code::success;
}

} // namespace caps
