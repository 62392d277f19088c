#pragma once

#include "actors/protocols/core/dynamic_role.hpp"
#include "runtime/bridge/programs/program_factory.hpp"
#include "runtime/bridge/programs/program_timer.hpp"

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// The role of a node that runs a launched program in an executor of its own: a
/// rank of a `torch.distributed` script, or a Flower server.
///
/// The executor sends commands (see program_wire.hpp), which the node executes
/// in order and in simulated time. Only the command "wait" blocks the program,
/// so the programs of several nodes compute in parallel. A subclass implements
/// the communication operations, such as an all-reduce.
class program_role : public dynamic_role {
public:
  /// @param options must outlive the role
  /// @param name what errors call the node, such as "rank 3"
  program_role(node_context& node, std::string_view protocol_name,
               const program_factory& options, std::string name);

  ~program_role() override;

  void start() override;
  std::vector<waiting> waits() const override;

protected:
  virtual void begin_operation(program_wire::start_operation command) = 0;

  /// Returns a node that a pending operation waits for; `no_node` for any.
  virtual node_id awaited_node(int64_t /*operation*/) const { return no_node; }

  /// Called after the program has waited for an operation while none of its
  /// threads was computing. `rank_role` adds the time to the waiting time of
  /// the call that started the operation.
  virtual void count_wait(int64_t /*operation*/, duration /*time*/) {}

  /// For a Flower server: the clients that are currently unavailable. The
  /// answer to each "wait" lists them.
  virtual std::vector<node_id> absent_clients() const { return {}; }

  /// Keeps an operation's result for the answer to the current or next "wait".
  void complete_operation(int64_t id, program_wire::operation_result result);

private:
  /// A "wait" command in progress.
  struct blocked_call : program_wire::wait {
    duration since{0};
    /// The timer of its time limit, if any.
    std::optional<wait_id> timer{};
  };

  /// A "compute" command.
  struct queued_work {
    duration time{0};
    /// Set if the program's other threads continue in the meantime.
    std::optional<int64_t> operation{};
  };

  /// Executes commands until one takes simulated time.
  void proceed();
  /// Each returns whether the next command can follow at once.
  bool execute(program_wire::start_operation command);
  bool execute(const program_wire::compute& command);
  bool execute(program_wire::count_step);
  bool execute(const program_wire::log_metrics& command);
  bool execute(const program_wire::wait& command);
  bool execute(const program_wire::end_node& command);
  void end_work();
  void end_wait_if_done();
  void end_wait();
  /// Passes the duration of the wait that is ending to `count_wait`.
  void attribute_wait();

  const program_factory& options_;
  std::string name_;
  std::unique_ptr<executor_channel> process_;
  program_timer timer_;
  /// The program's threads share one simulated device, so their computations
  /// queue here. The first entry is in progress.
  std::deque<queued_work> work_;
  std::optional<blocked_call> blocked_;
  std::map<int64_t, program_wire::operation_result> completed_;
  bool has_exited_ = false;
};

} // namespace caps
