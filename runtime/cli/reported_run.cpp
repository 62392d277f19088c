#include "runtime/cli/reported_run.hpp"

#include "actors/node/first_values.hpp"
#include "models/norms.hpp"
#include "runtime/cli/made_reports.hpp"
#include "runtime/cli/merged_parts.hpp"
#include "runtime/cli/onlooker.hpp"
#include "runtime/identity/certificate.hpp"
#include "runtime/process/setup_phase.hpp"
#include "runtime/process/standard_streams.hpp"
#include "runtime/process/version.hpp"
#include "runtime/recording/recorder.hpp"
#include "runtime/recording/recording_facts.hpp"
#include "runtime/recording/recording_part.hpp"
#include "runtime/report/checkpoint_files.hpp"
#include "runtime/report/console.hpp"
#include "runtime/report/metrics_csv.hpp"
#include "runtime/report/output_folder.hpp"
#include "runtime/report/protocol_csv.hpp"
#include "runtime/report/rounds_csv.hpp"
#include "runtime/report/run_log.hpp"
#include "runtime/report/status_tracker.hpp"
#include "runtime/report/summary.hpp"
#include "runtime/report/views_csv.hpp"
#include "runtime/report/weights_files.hpp"
#include "runtime/run/data_metadata.hpp"
#include "runtime/run/run_estimate.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <cmath>
#include <cstdio>

#include <unistd.h>

namespace caps {

namespace {

run_facts summary_facts(const run_plan& plan, const run_settings& settings) {
  const auto& x = plan.content;
  return {x.name,
          static_cast<uint64_t>(x.seed),
          x.clock,
          x.protocol.name(),
          x.model.name(),
          settings.threads,
          settings.processes,
          plan.model->layout().numel(),
          x.nodes};
}

/// What mixing alone does to the consensus distance between two lines of
/// rounds.csv, where every edge mixes after every step.
std::optional<double> predicted_contraction(const run_plan& plan) {
  const auto& gap = plan.mixing_facts.spectral_gap;
  const auto& schedule = *plan.environment->swaps.schedule;
  if (!gap || schedule.round() != 1 || schedule.in_groups())
    return std::nullopt;
  return std::pow(1 - *gap, plan.content.rounds_every);
}

double initial_weight_norm(const node_environment& environment) {
  auto weights = environment.first->of(environment, 0).weights;
  return caps::norm(weights, {0, weights.numel()});
}

console::options console_options(const run_plan& plan) {
  const auto& e = *plan.environment;
  auto nodes = plan.content.nodes;
  return {nodes, e.epochs, nodes * e.epochs * e.steps_per_epoch,
          !e.servers.empty()};
}

std::string count(size_t n, std::string_view one, std::string_view many) {
  return fmt::format("{} {}", n, n == 1 ? one : many);
}

std::string header(const run_plan& plan, const run_settings& settings,
                   const std::filesystem::path& out) {
  const auto& x = plan.content;
  auto nodes = static_cast<size_t>(x.nodes);
  auto servers = plan.environment->servers.size();
  auto who
    = servers == 0
        ? fmt::format("{} ({})", count(nodes, "node", "nodes"),
                      x.topology.name())
        : fmt::format("{}, {}", count(nodes, "worker", "workers"),
                      count(servers, "parameter server", "parameter servers"));
  auto where = settings.processes > 1
                 ? count(settings.processes, "process", "processes")
                 : count(settings.threads, "thread", "threads");
  return fmt::format("{}: {}, {}, {} ({} parameters) on {}, {} clock, {}\n"
                     "results in {}\n",
                     x.name, who, x.protocol.name(), x.model.name(),
                     plan.model->layout().numel(), x.data.name(), x.clock,
                     where, out.string());
}

/// The weights are what a run writes last: a disk that has no room for them
/// would take the result of hours.
void refuse_a_full_disk(const run_plan& plan,
                        const std::filesystem::path& folder) {
  auto needed = weights_bytes(plan);
  auto free = static_cast<double>(std::filesystem::space(folder).available);
  if (needed > free)
    throw error(fmt::format("{}: the weights of {} nodes take {}, and {} are "
                            "free there",
                            folder.string(), plan.nodes.size(),
                            human_bytes(needed), human_bytes(free)));
}

/// Keeps the new results, and not the earlier ones, once the run has started;
/// where it is a run that is continued, once it has come as far as these.
class keeps_results final : public run_observer {
public:
  keeps_results(output_folder& folder, const report_options& options,
                size_t nodes)
    : folder_(folder), resumes_(options.original != nullptr),
      caught_up_(options.caught_up) {
    if (!caught_up_)
      return;
    staying_ = names_of_weights(nodes);
    staying_.emplace_back("summary.json");
  }

  void watch(const recorder* recording) { recording_ = recording; }

  void on_start() override {
    if (!resumes_ && !caught_up_)
      folder_.keep();
  }

  void on_resumed() override {
    if (!caught_up_)
      folder_.keep();
  }

  void on_progress(node_id, int64_t) override {
    if (!looked_ && has_caught_up()) {
      looked_ = true;
      folder_.keep_with(staying_);
    }
  }

  /// The run has ended, and all of it is written.
  void end(const run_end& x) {
    if (!caught_up_)
      return;
    if (x.code == exit_code::interrupted && !has_caught_up())
      throw error(fmt::format("interrupted before the run had come to where it "
                              "was; {} is as before",
                              folder_.path().string()),
                  x.code);
    folder_.keep();
    folder_.drop_carried();
  }

private:
  bool has_caught_up() const {
    return caught_up_ && recording_ != nullptr
           && caught_up_(recording_->written());
  }

  output_folder& folder_;
  bool resumes_;
  std::function<bool(int64_t)> caught_up_;
  std::vector<std::string> staying_;
  const recorder* recording_ = nullptr;
  bool looked_ = false;
};

/// The results of the run that this one goes on with; empty for none.
std::filesystem::path results_before(const output_folder& results,
                                     const report_options& options) {
  if (options.caught_up)
    return results.earlier();
  return options.original != nullptr
           ? std::filesystem::absolute(options.original->path()).parent_path()
           : std::filesystem::path{};
}

/// Keeps log and terminal from saying again what another process has said.
class hush final : public run_observer {
public:
  /// `terminal` may be null.
  hush(std::shared_ptr<spdlog::logger> log, console* terminal)
    : log_(std::move(log)), level_(log_->level()), terminal_(terminal) {
    log_->set_level(spdlog::level::off);
    if (terminal_ != nullptr)
      terminal_->mute(true);
  }

  void on_taken_over(std::chrono::nanoseconds) override {
    log_->set_level(level_);
    log_->warn("process {} has taken the place of the head of this run",
               ::getpid());
    if (terminal_ != nullptr)
      terminal_->mute(false);
  }

private:
  std::shared_ptr<spdlog::logger> log_;
  spdlog::level::level_enum level_;
  console* terminal_;
};

/// How much the scenario wants to be recorded, wherever that is.
recorder_options recording_options(const run_plan& plan) {
  recorder_options result;
  result.level = parse_recording_level(plan.content.recording);
  result.snapshots = {plan.content.recording_snapshots,
                      plan.content.recording_snapshots_per_epoch};
  result.snapshot_steps = plan.content.recording_steps;
  result.budget = plan.content.recording_budget;
  return result;
}

/// The recording of a run as the scenario wants it; null for none.
recorder* record(run_plan& plan, const run_settings& settings,
                 const report_options& options,
                 const std::shared_ptr<spdlog::logger>& log, observers& all) {
  auto keep = recording_options(plan);
  keep.file = options.out / "run.caps";
  keep.on_failure = [log](const std::string& why) {
    log->error("the recording ends: {}", why);
    std::fputs(
      fmt::format("error: the recording ends: {}; the run goes on\n", why)
        .c_str(),
      stderr);
  };
  if (settings.from != nullptr) {
    keep.original = options.original;
    keep.after = settings.from->position;
  }
  if (keep.level == recording_level::off)
    return nullptr;
  if (settings.processes > 1 && keep.level > recording_level::metrics) {
    keep.level = recording_level::metrics;
    keep.file = settings.parts.file(settings.processes);
    keep.part = part_text(settings.parts.run, settings.processes,
                          settings.processes, {});
  }
  auto facts = facts_of(plan);
  if (!options.changes.empty())
    facts.meta["changes"] = to_json(options.changes);
  if (!plan.warnings.empty())
    facts.meta["warnings"]
      = nlohmann::json(plan.warnings)
          .dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  if (options.told > 0)
    facts.meta["told"] = std::to_string(options.told);
  auto& result = all.add<recorder>(std::move(keep), std::move(facts));
  // The head of several processes has no nodes, but coordinator and evaluator
  // are parts of the run's states.
  if (result.wants_events() || settings.parts)
    plan.environment->events = &result;
  return &result;
}

} // namespace

recording_parts parts_of(const run_plan& plan, size_t processes,
                         const std::filesystem::path& out) {
  auto has_events
    = parse_recording_level(plan.content.recording) >= recording_level::events;
  if (processes == 1 || !has_events)
    return {};
  return {out, random_secret(8)};
}

std::unique_ptr<recorder> record_part(run_plan& plan, const join_order& order) {
  if (order.part.empty())
    return nullptr;
  auto keep = recording_options(plan);
  auto processes = order.where.processes();
  keep.file = order.part;
  keep.part = part_text(order.run, order.process, processes,
                        order.where.nodes_of(order.process));
  keep.nodes = order.where.nodes_of(order.process);
  keep.goes_on = order.life > 0;
  keep.budget /= static_cast<int64_t>(processes);
  keep.on_failure = [i = order.process](const std::string& why) {
    std::fputs(fmt::format("process {}: error: its recording ends: {}; the run "
                           "goes on\n",
                           i, why)
                 .c_str(),
               stderr);
  };
  auto result = std::make_unique<recorder>(std::move(keep), facts_of(plan));
  plan.environment->events = result.get();
  return result;
}

exit_code run_and_report(run_plan& plan, const run_settings& settings,
                         const report_options& options,
                         const run_driver& execute) {
  auto& x = plan.content;
  const auto& out = options.out;
  // Another host has none of the results so far.
  auto goes_on = options.takes_over && is_listed(out, "log.txt");
  output_folder results = goes_on ? output_folder::taken_over(out)
                                  : output_folder{out, options.force};
  refuse_a_full_disk(plan, out);
  results.claim(names_of_results(plan.nodes.size()));
  if (settings.parts)
    results.claim(names_of_parts(settings.parts, settings.processes));
  if (!goes_on)
    write_file(out / "scenario.toml", to_toml(x));
  if (options.caught_up
      && std::filesystem::exists(results.earlier() / "log.txt"))
    std::filesystem::copy_file(results.earlier() / "log.txt", out / "log.txt");
  auto log = open_log(out / "log.txt", options.log_level);
  log->info("{} runs scenario {} with {} threads", version_text(),
            options.origin, settings.threads);
  if (settings.from != nullptr)
    log->info("it goes on from the state of the run after event {}",
              settings.from->position);
  if (!plan.mixing_facts.not_doubly_stochastic.empty())
    log->warn("the mixing weights are not doubly stochastic: {}",
              plan.mixing_facts.not_doubly_stochastic);

  status_tracker all{[&] { return initial_weight_norm(*plan.environment); }};
  for (const auto& text : plan.warnings) {
    log->warn("{}", text);
    all.warn(text);
  }
  if (const auto& why = plan.mixing_facts.not_doubly_stochastic;
      !why.empty() && x.protocol.recipe()->uses(plan.environment->swaps).mixing)
    all.warn("the mixing weights are not doubly stochastic: " + why);
  auto& earlier = all.add<keeps_results>(results, options, plan.nodes.size());
  auto recording = record(plan, settings, options, log, all);
  earlier.watch(recording);
  all.add<metrics_csv>(out / "metrics.csv");
  all.add<edges_csv>(out / "edges.csv");
  if (x.rounds_every > 0)
    all.add<rounds_csv>(out / "rounds.csv", predicted_contraction(plan));
  const attendance* comings = nullptr;
  if (plan.membership != nullptr) {
    all.add<views_csv>(out / "views.csv");
    comings = &all.add<attendance>(x.nodes, plan.membership->absent,
                                   !plan.environment->servers.empty());
  }
  all.add<protocol_csv>(out / "protocol.csv");
  auto events = x.report_tensorboard ? &write_events(plan, out, all) : nullptr;
  auto run_metadata = data_metadata(plan);
  run_metadata["scenario"] = x.name;
  all.add<weights_files>(out, plan.model->layout_ptr(), run_metadata);
  if (checkpoint_options keep{x.checkpoint_every, x.evaluation_every,
                              x.checkpoint_keep, x.checkpoint_best,
                              plan.nodes.size()};
      keep.wanted())
    all.add<checkpoint_files>(out, results_before(results, options), keep,
                              plan.model->layout_ptr(), run_metadata);
  auto& outcome
    = all.add<summary>(out / "summary.json", summary_facts(plan, settings));
  if (recording != nullptr)
    outcome.tell_of(*recording);
  if (comings != nullptr)
    outcome.tell_of(*comings);
  all.add<run_log>(log);
  if (options.looks_on != nullptr)
    all.add(options.looks_on->observer);
  console* terminal = nullptr;
  if (!options.quiet && !options.json) {
    terminal = &all.add<console>(stdout, console_options(plan));
    if (comings != nullptr)
      terminal->tell_of(*comings);
    if (!options.takes_over)
      terminal->print(header(plan, settings, out));
  }
  if (options.takes_over)
    all.add<hush>(log, terminal);
  auto end = all.assess(execute(all));
  if (settings.parts && recording != nullptr)
    outcome.tell_of_merged(
      merge_parts(settings.parts, settings.processes, out / "run.caps",
                  parse_recording_level(x.recording), *log, options.quiet));
  earlier.end(end);
  if (events != nullptr)
    add_staleness(*events, out, *log);
  if (x.report_html)
    write_report(plan, settings, options, *log);
  auto was_enough = end.code == exit_code::interrupted
                    && options.looks_on != nullptr && options.looks_on->enough;
  if (!end.text.empty() && !was_enough)
    std::fputs(fmt::format("error: {}\n", end.text).c_str(), stderr);
  if (options.json) {
    print("{}", outcome.json());
    flush_standard_output();
  }
  return end.code;
}

} // namespace caps
