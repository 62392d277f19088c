// Executes the commands of a launched program, such as a rank of a
// `torch.distributed` script, on its simulated node. The program runs in a
// Python subprocess, and blocks only in the command "wait". Each `execute`
// returns whether the next command can follow at once. `occupy` keeps the node
// busy for a simulated time.

#include "runtime/bridge/programs/program_role.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

program_role::program_role(node_context& node, std::string_view protocol_name,
                           const program_factory& options, std::string name)
  : dynamic_role(node, protocol_name), options_(options),
    name_(std::move(name)), timer_(node) {
  on("program.proceed", &program_role::proceed);
  on("program.computed", &program_role::end_work);
  on("program.wake", &program_role::end_wait);
}

program_role::~program_role() {
  if (process_ && !has_exited_)
    process_->kill();
}

void program_role::start() {
  if (is_late_joiner())
    return fail(error_code::node_lost,
                name_ + " has restarted, and the state of its program is lost");
  process_ = options_.start_process();
  process_->post(
    program_wire::run_program{options_.settings(node()),
                              node().role() == node_role::parameter_server},
    options_.timeout());
  // Read the first command in a later event, so that all nodes start their
  // processes before any of them blocks on one.
  after({}, "program.proceed");
}

void program_role::proceed() {
  using any_command
    = std::variant<program_wire::start_operation, program_wire::compute,
                   program_wire::count_step, program_wire::log_metrics,
                   program_wire::wait, program_wire::end_node>;
  auto execute_any
    = [this](auto command) { return execute(std::move(command)); };
  try {
    while (
      !is_finished()
      && std::visit(execute_any, process_->next_message().as<any_command>()))
      continue;
  } catch (const error& e) {
    fail(error_code::fault, fmt::format("{}: {}", name_, e.what()));
  }
}

bool program_role::execute(program_wire::start_operation command) {
  begin_operation(std::move(command));
  return true;
}

bool program_role::execute(program_wire::count_step) {
  finish_step();
  return true;
}

bool program_role::execute(const program_wire::log_metrics& command) {
  for (const auto& [metric, value] : command.metrics)
    node().count_metrics({{metric, value}});
  return true;
}

bool program_role::execute(const program_wire::end_node& command) {
  for (const auto& text : command.warnings)
    options_.warn_once(node(), text);
  options_.check_file_use(node(), command.files);
  node().skip_to(step() + command.uncounted_steps);
  node().count_steps(command.uncounted_steps);
  has_exited_ = true;
  process_->close();
  finish();
  return false;
}

bool program_role::execute(const program_wire::compute& command) {
  const auto& work = command.work;
  work_.push_back({node().speed().measure
                     ? timer_.measured(work.cpu_seconds)
                     : timer_.modeled(work.steps, work.flops),
                   command.id});
  if (work_.size() == 1)
    occupy({work_.front().time}, "program.computed");
  // With an id, other threads of the program go on meanwhile. Without one,
  // `end_work` continues with the next command.
  return command.id.has_value();
}

void program_role::end_work() {
  auto operation = work_.front().operation;
  work_.pop_front();
  if (!work_.empty())
    occupy({work_.front().time}, "program.computed");
  if (operation)
    complete_operation(*operation, {});
  else
    proceed();
}

bool program_role::execute(const program_wire::wait& command) {
  blocked_ = blocked_call{command, node().now()};
  if (command.seconds)
    blocked_->timer = after(program_duration(*command.seconds), "program.wake");
  // A timed wait without operations is a sleep, which only its timer ends. A
  // wait without either just reads the clock, and ends at once.
  if (!blocked_->operations.empty() || !blocked_->timer)
    end_wait_if_done();
  return false;
}

void program_role::complete_operation(int64_t id,
                                      program_wire::operation_result result) {
  completed_.emplace(id, std::move(result));
  if (blocked_ && !blocked_->operations.empty())
    end_wait_if_done();
}

void program_role::end_wait_if_done() {
  auto& pending = blocked_->operations;
  if (blocked_->is_for_any && std::ranges::any_of(pending, [this](int64_t id) {
        return completed_.contains(id);
      }))
    return end_wait();
  // Drop completed operations from the back, so that `waits` names one that is
  // still pending. Keep at least one for `attribute_wait`.
  while (pending.size() > 1 && completed_.contains(pending.back()))
    pending.pop_back();
  if (pending.empty() || completed_.contains(pending.back()))
    end_wait();
}

void program_role::attribute_wait() {
  const auto& awaited = blocked_->operations;
  // Count only time lost to communication: not a sleep, which has no call text,
  // and not a wait while another thread computes.
  if (awaited.empty() || blocked_->call.empty() || !work_.empty())
    return;
  // If several threads wait, the operation that lets one continue counts.
  auto ended = std::ranges::find_if(awaited, [this](int64_t operation) {
    return completed_.contains(operation);
  });
  count_wait(ended != awaited.end() ? *ended : awaited.front(),
             node().now() - blocked_->since);
}

void program_role::end_wait() {
  attribute_wait();
  if (auto timer = std::exchange(blocked_, std::nullopt)->timer)
    cancel(*timer);
  process_->post(program_wire::resume{node().now().count(),
                                      std::exchange(completed_, {}),
                                      absent_clients()},
                 options_.timeout());
  // Read the next command in a later event. All nodes that resume at this time
  // then get their answers first, and their programs compute in parallel.
  after({}, "program.proceed");
}

std::vector<waiting> program_role::waits() const {
  if (!blocked_ || blocked_->operations.empty())
    return {};
  return {{awaited_node(blocked_->operations.back()), blocked_->call,
           blocked_->since}};
}

} // namespace caps
