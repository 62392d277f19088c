// Lets a cluster run survive the loss of its head (--rendezvous). Several
// candidates elect a leader through etcd. Each leader has a numbered term and
// writes to its own directory. It commits that directory by naming it in etcd,
// and its successor resumes from a copy.

#include "runtime/run/elected_run.hpp"

#include "runtime/cluster/election/leader_election.hpp"
#include "runtime/cluster/election/run_commit.hpp"
#include "runtime/engine/planning/privacy_plan.hpp"
#include "runtime/os/file_descriptors.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/store/recording_level.hpp"
#include "runtime/run/external_observer.hpp"
#include "runtime/run/resume_run.hpp"
#include "runtime/run/run_scenario.hpp"
#include "runtime/run/term_directory.hpp"
#include "runtime/scenario/access_policy.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>

#include <chrono>
#include <future>
#include <mutex>
#include <thread>
#include <utility>

#include <unistd.h>

namespace caps {

namespace {

using namespace std::chrono_literals;

constexpr auto campaign_interval = 250ms;
constexpr auto lease_check_interval = 50ms;

/// Rejects options that would otherwise fail only after an election or a
/// failover. `load_run` may re-execute this process, which is another reason to
/// call it here, before the process holds a lease.
void check_candidate(const run_options& options, const components& registry) {
  if (options.hosts.empty() || options.out.empty())
    throw input_error("--rendezvous requires --hosts, and --out on storage "
                      "that all head candidates share");
  if (options.force || options.viewer)
    throw input_error("--rendezvous cannot be used with --force or --viewer");
  hosts_of(options, job_of(options, /*has_explicit_hosts=*/true));
  auto scenario = load_run(options, registry).scenario;
  if (!release_policy_of(scenario).allows(disclosure::trace))
    throw input_error(
      "--rendezvous: failover resumes from recorded events, which "
      "privacy.level = \"client\" withholds; use one head");
  if (scenario.privacy.is_enabled() && scenario.privacy.ledger.empty())
    throw input_error(
      "--rendezvous: set privacy.ledger, so that epsilon covers "
      "the steps of all terms");
  if (!records_events(scenario.recording))
    throw input_error("--rendezvous: failover resumes from the recording; use "
                      "--record events");
}

/// Blocks until this candidate is elected.
void await_election(leader_election& election, bool quiet) {
  const auto& interrupted = watch_interrupts(false);
  for (std::string reported;; std::this_thread::sleep_for(campaign_interval)) {
    throw_if_interrupted(&interrupted);
    std::string state = "waiting: another head candidate leads the run";
    try {
      if (election.campaign())
        return;
    } catch (const etcd_access_error&) {
      throw;
    } catch (const etcd_error& e) {
      state = fmt::format("warning: {}", e.what());
    }
    if (std::exchange(reported, state) != state && !quiet)
      print_diagnostic("{}\n", state);
  }
}

/// One term as the leader. Ends the process as soon as the lease may have
/// expired, because a run cannot be stopped in an orderly way within that time.
class leadership {
public:
  explicit leadership(const leader_election& election)
    : election_(election), watchdog_([this](const std::stop_token& stop) {
        for (; !stop.stop_requested();
             std::this_thread::sleep_for(lease_check_interval))
          if (!election_.leading())
            step_down();
      }) {}

  int64_t term() const noexcept { return election_.term(); }

  run_commit committed() const {
    return parse_run_commit(retry([&] { return election_.committed(); }));
  }

  void proclaim(const endpoint& address) const {
    retry([&] { election_.proclaim(address.text()); });
  }

  void commit(const run_commit& record) const {
    if (!retry([&] { return election_.commit(record.text()); }))
      step_down();
  }

private:
  /// Calls `f` until etcd serves it or this candidate is deposed.
  template <class F>
  std::invoke_result_t<F> retry(F f) const {
    for (;; std::this_thread::sleep_for(campaign_interval)) {
      try {
        return f();
      } catch (const etcd_error&) {
        if (is_deposed())
          step_down();
      }
    }
  }

  /// Whether etcd no longer lists this candidate as the leader. That can happen
  /// while the lease is still valid, if someone deletes the candidate's key.
  bool is_deposed() const {
    try {
      return election_.leader().value_or(elected_leader{}).term != term();
    } catch (const etcd_error&) {
      return false;
    }
  }

  [[noreturn]] void step_down() const {
    print_diagnostic("error: term {} has ended: this head lost its lease "
                     "in etcd; another candidate can resume the run\n",
                     term());
    ::_exit(static_cast<int>(exit_code::lost));
  }

  const leader_election& election_;
  std::jthread watchdog_;
};

/// Commits the leader's directory after the first training step. Until then, a
/// successor uses the previous commit.
class term_committer final : public run_observer {
public:
  term_committer(const leadership& leader, const candidate_options& options)
    : leader_(leader), options_(options) {}

  void notify(const run_event& event) override {
    if (std::holds_alternative<step_progress>(event))
      std::call_once(started_, [this] {
        first_commit_ = std::async(std::launch::async, [this] { commit({}); });
      });
  }

  /// Commits the outcome. Call this after the last event.
  void finish(exit_code outcome) {
    if (first_commit_.valid())
      first_commit_.wait();
    commit(outcome);
  }

private:
  void commit(std::optional<exit_code> outcome) const {
    auto folder = term_directory(options_.out, leader_.term());
    // Syncing each file would release this process's locks on the recording.
    sync_file_system(folder);
    leader_.commit({leader_.term(), outcome});
    if (!options_.quiet && !outcome)
      print_diagnostic("term {}: committed {}\n", leader_.term(),
                       folder.string());
  }

  const leadership& leader_;
  const candidate_options& options_;
  std::once_flag started_;
  std::future<void> first_commit_;
};

/// Continues the run of an earlier term in `options.out`.
exit_code resume_term(const std::filesystem::path& previous,
                      const run_options& options, const components& registry) {
  copy_term_directory(previous, options.out);
  resume_options resume;
  static_cast<execution_options&>(resume) = options;
  resume.recording = options.out;
  // Another candidate wrote the recording, so it may name other code.
  auto own = load_run(options, registry);
  auto trusting = registry;
  trusting.policy = trust_code_in(to_toml(own.scenario));
  return resume_run(resume, trusting);
}

/// Starts or resumes the run, and commits its outcome if it finishes.
exit_code lead(const leadership& leader, int64_t previous_term,
               const candidate_options& options, const components& registry) {
  auto committer = std::make_shared<term_committer>(leader, options);
  external_observer observer{[&](const run_plan&) { return committer; }};
  run_options own = options;
  own.out = term_directory(options.out, leader.term());
  own.extra_observer = &observer;
  own.term = {leader.term(), [&](const endpoint& x) { leader.proclaim(x); }};
  // This run has not finished, so an existing link names another run's results.
  for (const auto& path : {own.out, final_term_link(options.out)})
    if (std::filesystem::exists(std::filesystem::symlink_status(path)))
      throw input_error(fmt::format(
        "{} belongs to another run; choose a new --out", path.string()));
  if (!options.quiet)
    print_diagnostic("term {}: elected as the head\n", leader.term());
  auto code = previous_term == 0
                ? run_scenario(own, registry)
                : resume_term(term_directory(options.out, previous_term), own,
                              registry);
  // Commit only an outcome that resuming could not change. After any other
  // failure, another candidate takes over and may succeed.
  if (is_final(code)) {
    committer->finish(code);
    link_final_term(options.out, leader.term());
  }
  return code;
}

} // namespace

exit_code run_as_candidate(const candidate_options& options,
                           const components& registry) {
  leader_election election{parse_etcd_url(options.rendezvous)};
  check_candidate(options, registry);
  ignore_sigpipe();
  await_election(election, options.quiet);
  leadership leader{election};
  // The last commit says how far earlier leaders got; term 0 means that none
  // began to train.
  auto last = leader.committed();
  auto folder = term_directory(options.out, last.term);
  if (last.term != 0 && !std::filesystem::exists(folder))
    throw input_error(fmt::format(
      "--rendezvous: etcd refers to {}, which does not exist; share "
      "--out among the candidates, and give each run a new name",
      folder.string()));
  if (!last.outcome)
    return lead(leader, last.term, options, registry);
  link_final_term(options.out, last.term);
  if (!options.quiet)
    print_diagnostic("the run has finished with exit code {}; results "
                     "in {}\n",
                     static_cast<int>(*last.outcome), folder.string());
  return *last.outcome;
}

} // namespace caps
