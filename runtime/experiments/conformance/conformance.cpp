// The conformance suite behind `caps_runtime test-protocol`. In complete runs,
// it checks that a protocol copes with bad links and faults, converges, is
// deterministic, sends what it declares, and can be resumed and forked.

#include "runtime/experiments/conformance/conformance.hpp"
#include "runtime/recording/format/query.hpp"

#include "runtime/bridge/protocols/python_protocol.hpp"
#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/engine/planning/communication_setup.hpp"
#include "runtime/experiments/conformance/fingerprint.hpp"
#include "runtime/experiments/conformance/isolated_run.hpp"
#include "runtime/experiments/conformance/least_squares_problem.hpp"
#include "runtime/experiments/conformance/option_checks.hpp"
#include "runtime/experiments/conformance/replay_mismatch.hpp"
#include "runtime/os/subprocess.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/replay_check.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"
#include "runtime/reporting/report/final_models.hpp"
#include "runtime/reporting/report/run_summary.hpp"
#include "runtime/run/fork_run.hpp"
#include "runtime/run/resource_estimate.hpp"
#include "runtime/run/run_scenario.hpp"
#include "runtime/scenario/access_policy.hpp"
#include "runtime/scenario/protocol_parts.hpp"
#include "runtime/scenario/writer.hpp"

#include <ATen/ops/stack.h>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>

namespace caps {

namespace {

/// Maximum distance of the nodes to the minimizer and to each other, relative
/// to the minimizer's norm.
constexpr double convergence_tolerance = 0.1;

/// A smaller distance counts as none.
constexpr double negligible_distance = 1e-4;

/// Models have settled if they move by less than this part of their distance.
constexpr double settled_fraction = 0.05;

// The likely mistakes of a protocol that works on ideal links, by check.

constexpr auto order_advice
  = "On these links, messages arrive late and in any order. Do not assume that "
    "a message belongs to the receiver's current step; post() and collect() "
    "match messages by their round.";

constexpr auto loss_advice
  = "These links lose messages, and send() does not repeat one. Use request() "
    "or post() for a message that must arrive.";

constexpr auto fault_advice
  = "Do not assume that every node answers: handle the nodes that a result "
    "lists as missing. A restarted node begins with the initial values of its "
    "state, at a later step.";

constexpr auto process_advice
  = "Processes share no memory, and their messages arrive in any order. Send "
    "all that another node needs in the fields of a message.";

using setting_list = std::vector<std::string>;

/// Keeps messages in flight and randomizes the event order.
const setting_list jitter_settings{"link.latency=\"4ms\"",
                                   "link.jitter=\"3ms\"",
                                   "compute.step_time_std=\"3ms\""};

/// Simulated seconds of computation in `least_squares_scenario`.
constexpr double standard_seconds = 0.6;

/// Exchange schedules and graphs to try, in order. Some protocols require
/// several local steps between exchanges, a tree, or pairs.
const std::vector<setting_list> exchange_candidates{
  {},
  {"communication.kind=\"round\"", "communication.steps=2"},
  {"communication.kind=\"round\"", "communication.steps=8"},
  {"topology.kind=\"chain\""},
  {"topology.kind=\"full\"", "communication.kind=\"random_matching\""},
};

/// The exit status and output paths of one run.
struct conformance_run_outcome {
  std::filesystem::path scenario;
  std::filesystem::path folder;
  std::string command;
  isolated_exit_status end;

  bool succeeded() const { return end.code == exit_code::success; }

  bool is_deadlock() const {
    return end.text.starts_with("the run is deadlocked");
  }

  /// Returns a numeric field of the run's summary.
  double number(const std::string& key) const {
    if (auto summary = read_run_summary(folder))
      if (auto value = summary->number(key))
        return *value;
    throw data_error(fmt::format(
      "{}: the run summary has no numeric field '{}'", folder.string(), key));
  }
};

double largest_row_norm(const at::Tensor& rows) {
  return rows.square().sum(1).max().sqrt().item<double>();
}

/// Where a run of the convergence check has ended.
struct final_position {
  conformance_run_outcome outcome;
  /// The models minus the minimizer, [models, P]. Like the next two, it is
  /// relative to the minimizer's norm.
  at::Tensor errors{};
  /// The largest norm of a row of `errors`.
  double distance = std::numeric_limits<double>::infinity();
  double disagreement = 0;

  bool is_near() const {
    return distance <= convergence_tolerance
           && disagreement <= convergence_tolerance;
  }
};

/// Implements `check_conformance`. Each check overrides some keys of the base
/// scenario, runs it in a child process, and reports a verdict.
class checker {
public:
  checker(const protocol_test_options& options, const components& registry,
          output_directory& results,
          const std::function<void(conformance_check)>& on_result)
    : options_(options), registry_(registry), results_(results),
      on_result_(on_result) {}

  void run() {
    // Reject invalid settings before the first run.
    stopwatch planning;
    choose_round();
    read_plan();
    // Each run loads the same code and data, perhaps in several processes.
    setup_ = std::chrono::milliseconds{std::llround(4000 * planning.seconds())};
    check_options();
    // The run must end on every kind of link. Its length on ideal links scales
    // the times of the faults, so that they fall within the user's scenario.
    auto ideal = check_finishes("ideal links", "ideal", {}, "");
    works_without_faults_ = ideal.succeeded();
    if (ideal.succeeded() && has_own_scenario())
      time_scale_ = ideal.number("virtual_seconds") / standard_seconds;
    check_finishes("high-latency links", "late",
                   {"link.latency=\"35ms\"", "link.jitter=\"15ms\""},
                   order_advice);
    check_finishes("lossy links", "lossy",
                   {"link.message_loss=0.2", "link.latency=\"2ms\""},
                   loss_advice, /*may_abort=*/true);
    check_finishes(
      "duplicating links", "duplicating",
      {"link.duplicate=0.5", "link.latency=\"2ms\"", "link.jitter=\"1ms\""},
      order_advice);
    check_finishes("reordering links", "reordering",
                   {"link.reorder=0.3", "link.reorder_delay=\"25ms\"",
                    "link.latency=\"2ms\""},
                   order_advice);
    check_faults();
    check_determinism();
    check_convergence();
    check_sizes();
    check_processes();
    check_resume();
    check_forks();
  }

private:
  bool has_own_scenario() const { return !options_.scenario.empty(); }

  loaded_scenario scenario_with(const setting_list& extra_settings) const {
    auto changed = options_;
    auto& all = changed.settings;
    all.insert(all.begin(), round_.begin(), round_.end());
    all.insert(all.end(), extra_settings.begin(), extra_settings.end());
    return conformance_scenario(changed, registry_);
  }

  /// Copies the facts that the checks need from the plan. The plan is then
  /// dropped, because child processes must not inherit its Python executors.
  void read_plan() {
    auto plan = make_plan(scenario_with({}));
    if (plan.training.times.has_duration())
      throw input_error(fmt::format(
        "training.duration: test-protocol checks that the nodes finish by "
        "themselves; add --set training.{}=N",
        plan.facts.rounds ? "rounds" : "steps"));
    check_simulation_memory(plan);
    nodes_ = plan.nodes.size();
    counts_rounds_ = plan.training.unit == progress_unit::round;
    steps_ = plan.training.steps_total();
    if (has_own_scenario())
      return;
    auto factory = plan.scenario.protocol.factory();
    used_ = factory->uses(plan.training.communication);
    steps_between_averages_
      = plan.facts.outline.local_steps * rounds_to_send_all(plan);
    auto objective = factory->objective(
      setting_of(plan, plan.nodes.front(), /*learning_rate=*/0));
    auto parts = parts_of(plan.scenario);
    may_be_biased_ = (objective && !objective->non_iid_bias.empty())
                     || !parts.aggregation.is_mean()
                     || !parts.compressor.empty();
  }

  /// Selects the first exchange schedule or graph that the protocol accepts.
  /// Falls back to the default, whose error is then reported.
  void choose_round() {
    if (has_own_scenario())
      return;
    for (const auto& round : exchange_candidates) {
      round_ = round;
      try {
        make_plan(scenario_with({}));
        return;
      } catch (const input_error&) {}
    }
    round_.clear();
  }

  /// Writes a scenario with these overrides and runs it.
  conformance_run_outcome run(const std::string& name,
                              const setting_list& extra_settings,
                              size_t threads = 1, size_t processes = 1) const {
    auto loaded = scenario_with(extra_settings);
    normalize_scenario(loaded);
    auto& scenario = loaded.scenario;
    scenario.name = name;
    auto file = results_.path() / (name + ".toml");
    auto out = threads > 1 ? fmt::format("{}-{}-threads", name, threads) : name;
    results_.claim({name + ".toml", name + ".stderr", out});
    write_file(file, to_toml(scenario));
    run_options run;
    run.scenario = file;
    run.out = results_.path() / out;
    run.force = true;
    run.quiet = true;
    run.threads = threads;
    run.processes = processes;
    auto command = fmt::format("caps_runtime --scenario {} --out {} --force "
                               "--threads {}",
                               shell_quote(file.string()),
                               shell_quote(run.out.string()), threads);
    if (processes > 1)
      command += fmt::format(" --processes {}", processes);
    auto end
      = isolated([&] { return run_scenario(run, built_in_components()); },
                 name + ".stderr");
    return {file, run.out, command, end};
  }

  isolated_exit_status isolated(const std::function<exit_code()>& work,
                                const std::string& messages) const {
    return run_isolated(work, results_.path() / messages, limit_, setup_);
  }

  void pass(const std::string& name, const std::string& finding) const {
    on_result_({name, verdict::passed, finding, ""});
  }

  void fail(const std::string& name, const std::string& finding,
            const std::string& command) const {
    on_result_({name, verdict::failed, finding, command});
  }

  void skip(const std::string& name, const std::string& reason) const {
    on_result_({name, verdict::not_checked, reason, ""});
  }

  /// Returns whether the run succeeded, and reports a failed check otherwise.
  bool succeeded(const std::string& check,
                 const conformance_run_outcome& outcome,
                 const std::string& advice = "") const {
    if (!outcome.succeeded())
      fail(check, outcome.end.text + (advice.empty() ? "" : "\n" + advice),
           outcome.command);
    return outcome.succeeded();
  }

  /// Whether the run ended with a diagnosed timeout or node loss rather than a
  /// deadlock. That counts only if a fault is the cause.
  bool aborted_cleanly(const conformance_run_outcome& outcome) const {
    return works_without_faults_ && outcome.end.code == exit_code::lost
           && !outcome.is_deadlock();
  }

  /// Checks that a run with these settings succeeds. With `may_abort`, a clean
  /// abort is neither a pass nor a failure.
  conformance_run_outcome check_finishes(const std::string& check,
                                         const std::string& name,
                                         const setting_list& extra_settings,
                                         const std::string& advice,
                                         bool may_abort = false) const {
    auto outcome = run(name, extra_settings);
    if (may_abort && aborted_cleanly(outcome))
      skip(check, "the run aborts cleanly: " + outcome.end.text);
    else if (may_abort && outcome.end.code == exit_code::bad_input)
      skip(check, outcome.end.text); // as with a compressor on one-way edges
    else if (succeeded(check, outcome, advice))
      pass(check, fmt::format("{:.0f} steps, {:.2f} s of simulated time",
                              outcome.number("steps"),
                              outcome.number("virtual_seconds")));
    return outcome;
  }

  void check_options() const {
    auto is_python = names_python_protocol(options_.protocol);
    auto components = is_python
                        ? with_python_protocol(registry_, {options_.protocol})
                        : registry_;
    auto factory
      = components.protocols->at(entry_point_name(options_.protocol)).factory();
    auto problem = check_option_schema(*factory);
    if (problem.text.empty())
      return pass("options",
                  fmt::format("{} documented and bounded", problem.options));
    fail("options", problem.text,
         is_python
           ? "caps_runtime test-protocol " + shell_quote(options_.protocol)
           : "caps_runtime list protocols " + shell_quote(options_.protocol)
               + plugin_option());
  }

  /// Returns the `--plugin` option for commands that reproduce a failure.
  std::string plugin_option() const {
    return registry_.plugins.empty()
             ? ""
             : " --plugin " + shell_quote(registry_.plugins.back());
  }

  /// Returns a TOML duration. `milliseconds` refers to the standard scenario,
  /// and is stretched to the length of the scenario under test.
  std::string scaled(double milliseconds) const {
    return fmt::format(
      "\"{}us\"",
      std::max(1LL, std::llround(1000 * milliseconds * time_scale_)));
  }

  void check_faults() const {
    auto lasting = [this](std::string_view kind, double milliseconds) {
      return fmt::format("kind=\"{}\", duration={}", kind,
                         scaled(milliseconds));
    };
    auto at_each_node = [this](const std::string& fault) {
      setting_list result;
      for (size_t node = 0; node < nodes_; ++node)
        result.push_back(
          fmt::format("node={}, at={}, {}", node, scaled(105), fault));
      return result;
    };
    // A crash is tested with fixed and with elastic membership. The pauses and
    // partitions outlast the failure timeout, so the other nodes notice them.
    auto crashes = at_each_node("kind=\"crash\"");
    check_survives("crash of any one node", "crash", crashes, {});
    setting_list elastic{"membership.elastic=true",
                         "membership.failure_timeout=" + scaled(25)};
    check_survives("any one node lost", "lost", crashes, elastic);
    check_survives("any one node restarted", "back",
                   at_each_node(lasting("restart", 40)), elastic);
    check_survives("any one node paused", "paused",
                   at_each_node(lasting("pause", 60)), elastic);
    check_survives("any one node partitioned", "cut",
                   at_each_node(lasting("partition", 60)), elastic);
    // On links with latency, these times hit different operations of a round.
    setting_list restarts;
    for (auto at : {3, 62, 79, 131, 217, 344})
      restarts.push_back(
        fmt::format("node=0, at={}, {}", scaled(at), lasting("restart", 50)));
    check_survives("restarts within a round", "restart", restarts,
                   jitter_settings);
  }

  /// Injects each fault in a run of its own. The remaining nodes must finish or
  /// abort cleanly, and the check passes only if some run finishes.
  /// @param faults the TOML fields of each
  void check_survives(const std::string& check, const std::string& name,
                      const setting_list& faults,
                      const setting_list& extra_settings) const {
    auto settings_of = [&](size_t i) {
      auto result = extra_settings;
      result.push_back(fmt::format("fault=[{{{}}}]", faults[i]));
      return result;
    };
    try {
      make_plan(scenario_with(settings_of(0)));
    } catch (const input_error& refusal) {
      return skip(check, refusal.what()); // as without elastic membership
    }
    size_t finished = 0;
    for (size_t i = 0; i < faults.size(); ++i) {
      auto outcome = run(fmt::format("{}{}", name, i), settings_of(i));
      // The error of a deadlock has its own advice.
      if (!outcome.succeeded() && !aborted_cleanly(outcome))
        return fail(
          check,
          fmt::format(
            "With the fault {{{}}}:\n{}{}", faults[i], outcome.end.text,
            outcome.is_deadlock() ? "" : std::string{"\n"} + fault_advice),
          outcome.command);
      finished += outcome.succeeded() ? 1 : 0;
    }
    if (finished == 0)
      return skip(check, fmt::format("all {} runs abort cleanly, so the "
                                     "protocol does not survive this fault",
                                     faults.size()));
    pass(check, fmt::format(
                  "the other nodes finish in {} runs and abort cleanly in {}",
                  finished, faults.size() - finished));
  }

  void check_determinism() const {
    const std::string check = "identical on 1 and 2 threads";
    auto one = run("same", jitter_settings, 1);
    if (!succeeded(check, one))
      return;
    auto two = run("same", jitter_settings, 2);
    if (!succeeded(check, two))
      return;
    if (fingerprint(one.folder) == fingerprint(two.folder))
      return pass(check, "parameters and metrics are identical");
    fail(check,
         fmt::format("Two runs with the same seed end with different "
                     "parameters or metrics.\n{}",
                     nondeterminism_advice),
         fmt::format("{} && {} && diff -rq {} {}", one.command, two.command,
                     shell_quote(one.folder.string()),
                     shell_quote(two.folder.string())));
  }

  /// Returns the number of rounds needed to send every parameter if each
  /// message carries only a subset.
  static int64_t rounds_to_send_all(const run_plan& plan) {
    auto setting = setting_of(plan, plan.nodes.front(), /*learning_rate=*/0);
    auto cost = plan.scenario.protocol.factory()->cost(setting);
    if (cost.vectors <= 0 || cost.vectors >= cost.messages)
      return 1;
    // A message carries at least one parameter.
    return std::min<int64_t>(std::llround(cost.messages / cost.vectors),
                             minimizer(plan).numel());
  }

  /// Trains with full batches, and compares the models with the minimizer.
  /// @param speed multiplies the learning rate
  /// @param length multiplies the number of epochs
  final_position converge(int64_t speed, int64_t length) const {
    // Nodes drift apart in proportion to the learning rate and to the steps
    // between two averages of a parameter. So a protocol that averages rarely
    // gets a lower rate and more epochs.
    auto epochs = 300 * length * steps_between_averages_;
    setting_list settings{fmt::format("training.epochs={}", epochs),
                          fmt::format("evaluation.every={}", epochs),
                          "training.batch_size=0"};
    if (used_.optimizer)
      settings.push_back(fmt::format(
        "optimizer.lr={}", 0.001 * static_cast<double>(speed)
                             / static_cast<double>(steps_between_averages_)));
    auto name = speed * length == 1
                  ? "convergence"
                  : fmt::format("convergence-{}-{}", speed, length);
    final_position result{run(name, settings)};
    if (!result.outcome.succeeded())
      return result;
    auto plan = make_plan(scenario_with(settings));
    auto goal = minimizer(plan);
    auto goal_norm = goal.norm().item<double>();
    std::vector<at::Tensor> errors;
    for (const auto& model : read_final_models(
           plan, run_reader::without_recording(result.outcome.folder)))
      errors.push_back(model.weights.to(at::kDouble).sub(goal).div(goal_norm));
    if (errors.empty())
      return result;
    result.errors = at::stack(errors);
    result.distance = largest_row_norm(result.errors);
    result.disagreement
      = result.outcome.number("consensus_distance") / goal_norm;
    return result;
  }

  /// Checks that the nodes agree on the known least-squares solution.
  void check_convergence() const {
    const std::string check = "convergence";
    if (has_own_scenario())
      return skip(check, "needs a known minimizer; run without --scenario");
    int64_t speed = 1;
    auto found = converge(speed, /*length=*/1);
    auto first_distance = found.distance;
    // The nodes agree but have not come far. A step along the gradient's sign
    // moves only by the learning rate, so retry with a higher one.
    if (found.outcome.succeeded() && !found.is_near() && used_.optimizer
        && found.disagreement == 0)
      found = converge(speed = 20, /*length=*/1);
    auto advice = fmt::format(
      "{}. If an option is a step size or a penalty, adapt it with --set to a "
      "loss with a curvature of up to 100.",
      found.distance < 1
        ? "Check that each update uses what the other nodes have sent, that "
          "dual variables are updated, and that the result is assigned to the "
          "weights (in Python, average() only returns it)"
        : "Check that the nodes adopt the weights that they receive, and the "
          "sign and scale of each update");
    if (speed > 1 && found.distance == first_distance)
      advice = "The learning rate has no effect on the models. Check that each "
               "gradient is applied, as with optimizer_step().";
    auto has_diverged = found.outcome.end.code == exit_code::diverged;
    if (!succeeded(check, found.outcome, has_diverged ? advice : ""))
      return;
    auto finding = fmt::format("consensus distance {:.2g}, distance to the "
                               "minimizer {:.2g} (relative to its norm)",
                               found.disagreement, found.distance);
    if (!found.is_near())
      return fail(check,
                  fmt::format("{}, expected at most {}\n{}", finding,
                              convergence_tolerance, advice),
                  found.outcome.command);
    if (auto settled = settles_elsewhere(found, speed))
      return fail(
        check,
        fmt::format(
          "The models settle at a distance of {:.2g} from the minimizer "
          "(relative to its norm), whatever the learning rate and the length "
          "of the run.\nThe usual cause is a dual variable or other correction "
          "that is never updated or applied, or unequal weights of the nodes. "
          "If the method itself is biased, declare non_iid_bias: in C++ in "
          "objective(), in Python as a class attribute.",
          settled->distance),
        settled->outcome.command);
    pass(check, finding);
  }

  /// Looks for a wrong fixed point near the minimizer, such as that of an ADMM
  /// without its dual update. Its distance may be as small as that of a correct
  /// method. But the error of a correct method depends on the learning rate, as
  /// in D-SGD, or shrinks in a longer run, as in ADMM.
  /// @param last the result at the learning rate `speed`
  std::optional<final_position> settles_elsewhere(final_position last,
                                                  int64_t speed) const {
    if (may_be_biased_ || last.distance < negligible_distance)
      return {};
    // The first run may not have reached the fixed point, so go further.
    auto further = used_.optimizer ? converge(4 * speed, /*length=*/1)
                                   : converge(speed, /*length=*/2);
    if (further.distance < negligible_distance
        || further.distance > 1.5 * last.distance)
      return {};
    last = converge(used_.optimizer ? 2 * speed : speed, /*length=*/4);
    if (last.outcome.succeeded()
        && largest_row_norm(last.errors.sub(further.errors))
             < settled_fraction * last.distance)
      return last;
    return {};
  }

  /// Compares the measured traffic with the cost per round that the factory
  /// declares. The model has 512 parameters, so that they outweigh the headers.
  void check_sizes() const {
    const std::string check = "message sizes";
    if (has_own_scenario())
      return skip(check, "needs a known model; run without --scenario");
    auto epochs = 50 * steps_between_averages_;
    setting_list settings{"training.batch_size=0", "data.features=512",
                          fmt::format("training.epochs={}", epochs),
                          fmt::format("evaluation.every={}", epochs)};
    auto outcome = run("sizes", settings);
    if (!succeeded(check, outcome))
      return;
    // Add up the traffic that the protocol declares for the whole run.
    auto plan = make_plan(scenario_with(settings));
    auto steps = plan.training.steps_total(); // or federated rounds
    constexpr double vector_bytes = 512 * sizeof(double);
    double messages = 0, vectors = 0, round_messages = 0, round_vectors = 0;
    for (const auto& node : plan.nodes) {
      auto cost = plan.scenario.protocol.factory()->cost(
        setting_of(plan, node, /*learning_rate=*/0));
      auto count = static_cast<double>(steps / cost.steps);
      cost.vectors += cost.bytes / vector_bytes;
      messages += cost.messages * count;
      vectors += cost.vectors * count;
      round_messages += cost.messages;
      round_vectors += cost.vectors;
    }
    // Leave out the probes that the runtime sends during a long wait, because a
    // protocol cannot declare them.
    recording_file file{outcome.folder / "run.caps"};
    query probes{file, "SELECT total(1), total(bytes) FROM event WHERE kind IN "
                       "('probe', 'probe_answer')"};
    probes.next();
    auto sent = outcome.number("messages_sent") - probes.real(0).value_or(0);
    auto bytes = outcome.number("bytes_sent") - probes.real(1).value_or(0);
    auto declared_bytes = vectors * vector_bytes;
    auto finding = fmt::format(
      "{:.0f} messages of {:.0f} bytes; declared cost: {:.0f} of {:.0f}", sent,
      sent > 0 ? bytes / sent : 0, messages,
      messages > 0 ? declared_bytes / messages : 0);
    // Allow for one round more or less, and for message headers. Bytes have
    // only an upper limit, because the declared cost ignores compression.
    constexpr double tolerance = 0.05, header_allowance = 512;
    auto allowed = std::max(tolerance * messages, round_messages);
    auto bytes_allowed
      = std::max(tolerance * declared_bytes, round_vectors * vector_bytes);
    if (std::abs(sent - messages) <= allowed
        && bytes <= declared_bytes + bytes_allowed
                      + header_allowance * (messages + allowed))
      pass(check, finding);
    else
      fail(check,
           finding
             + "\nDeclare what a node sends: in a peer algorithm with "
               "message_vectors, and otherwise with cost(), which includes "
               "replies. If the declared cost is right, the protocol sends too "
               "much or too little.",
           "caps_runtime check --trust "
             + shell_quote(outcome.scenario.string()) + " && "
             + outcome.command);
  }

  void check_processes() const {
    const std::string check = "across processes";
    setting_list settings{"clock.kind=real"};
    if (!has_own_scenario())
      settings.emplace_back("training.epochs=1");
    auto outcome = run("processes", settings, /*threads=*/1, /*processes=*/2);
    if (succeeded(check, outcome, process_advice))
      pass(check, "runs on 2 processes");
  }

  /// Re-executes a run and replaces all nodes with copies restored from
  /// snapshots, at 25%, 50% and 75% of the events.
  void check_resume() const {
    const std::string check = "resume from a snapshot";
    auto outcome = run("resume", jitter_settings);
    if (!succeeded(check, outcome))
      return;
    auto path = outcome.folder / "run.caps";
    auto events = recording_file{path}.last();
    results_.claim({"resume-check.stderr"});
    for (auto at : {events / 4, events / 2, 3 * events / 4}) {
      auto end
        = isolated([&] { return verify(path, at); }, "resume-check.stderr");
      if (end.code == exit_code::bad_input)
        return skip(check, end.text);
      if (end.code != exit_code::success)
        return fail(
          check, end.text,
          fmt::format("{} && caps_runtime replay {} --verify --resume-at "
                      "{}{}",
                      outcome.command, shell_quote(path.string()), at,
                      plugin_option()));
    }
    pass(check,
         fmt::format(
           "{} events; nodes restored at 25%, 50% and 75% behave identically",
           events));
  }

  /// Replays a run, and restores its nodes after event `at`, or else from each
  /// of its run snapshots.
  /// @throws error that explains the first mismatch
  exit_code verify(const std::filesystem::path& path,
                   std::optional<int64_t> at) const {
    recording_file file{path};
    auto components = registry_;
    components.policy = trust_all; // the recording is the suite's own
    auto plan = plan_of(file, components);
    auto report = check_replay(file, plan, {.threads = 1}, at);
    if (!report.first)
      return exit_code::success;
    throw error(explain_mismatch(file, plan, *report.first,
                                 at ? at : report.faulty_snapshot));
  }

  /// Forks a run without changes, at 25%, 50% and 75% of the events.
  void check_forks() const {
    const std::string check = "unchanged fork";
    auto settings = jitter_settings;
    if (!counts_rounds_)
      settings.push_back(fmt::format("recording.snapshot_every={} steps",
                                     std::max<int64_t>(1, steps_ / 8)));
    auto parent = run("parent", settings);
    if (!succeeded(check, parent))
      return;
    fork_options branch;
    branch.recording = parent.folder / "run.caps";
    branch.out = results_.path() / "fork";
    branch.force = true;
    branch.quiet = true;
    branch.threads = 1;
    auto trusting = registry_;
    trusting.policy = trust_all; // the recording is the suite's own
    auto events = recording_file{branch.recording}.last();
    results_.claim({"fork", "fork.stderr"});
    for (auto at : {events / 4, events / 2, 3 * events / 4}) {
      branch.at = std::to_string(at);
      auto command = fmt::format(
        "{0} && caps_runtime fork {1} --at {2} --trust --out {3} --force && "
        "caps_runtime diff {1} {3}",
        parent.command, shell_quote(parent.folder.string()), at,
        shell_quote(branch.out.string()));
      auto end
        = isolated([&] { return fork_run(branch, trusting); }, "fork.stderr");
      auto has_ended = end.code == exit_code::success;
      if (has_ended && fingerprint(branch.out) == fingerprint(parent.folder))
        continue;
      // A replay finds the first node that behaves differently.
      auto cause = isolated(
        [&] { return verify(branch.recording, std::nullopt); }, "fork.stderr");
      if (cause.code != exit_code::success)
        return fail(check, cause.text, command);
      return fail(
        check,
        fmt::format("A fork at event {} does not end like its "
                    "parent: {}\n{}",
                    at, has_ended ? "parameters or metrics differ" : end.text,
                    nondeterminism_advice),
        command);
    }
    pass(check, "forks at 25%, 50% and 75% end like their parent");
  }

  const protocol_test_options& options_;
  const components& registry_;
  output_directory& results_;
  const std::function<void(conformance_check)>& on_result_;
  /// See `run_isolated`.
  std::chrono::seconds limit_{options_.timeout_seconds};
  std::chrono::milliseconds setup_{0};
  bool works_without_faults_ = false;
  size_t nodes_ = 0;
  bool counts_rounds_ = false;
  int64_t steps_ = 0;
  /// The length of a run without faults, relative to `standard_seconds`.
  double time_scale_ = 1;
  /// Exchange schedule of all scenarios, unless the user overrides it.
  setting_list round_;
  used_settings used_;
  /// Local steps between two averages of the same parameter.
  int64_t steps_between_averages_ = 1;
  /// Whether the protocol or its options are declared to miss the minimizer.
  bool may_be_biased_ = false;
};

} // namespace

loaded_scenario conformance_scenario(const protocol_test_options& options,
                                     const components& registry) {
  auto key = names_python_protocol(options.protocol) ? "python" : "name";
  setting_list all{
    fmt::format("protocol.{}={}", key, toml_string(options.protocol))};
  all.insert(all.end(), options.settings.begin(), options.settings.end());
  if (options.scenario.empty())
    return parse_scenario(least_squares_scenario, "the conformance scenario",
                          all, registry);
  all.insert(all.begin(),
             {"clock.kind=virtual", "recording.level=events", "fault=[]"});
  return load_scenario(options.scenario, all, registry);
}

void check_conformance(
  const protocol_test_options& options, const components& registry,
  output_directory& results,
  const std::function<void(conformance_check)>& on_result) {
  checker{options, registry, results, on_result}.run();
}

} // namespace caps
