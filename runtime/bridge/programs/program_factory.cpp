// The options, Python processes and warnings that the protocols of
// `caps_runtime launch` have in common. That command simulates an unmodified
// `torch.distributed` script or Flower app. Every run, whichever command starts
// it, calls `for_execution` for its own copy of the factory, which holds the
// state that its nodes share. That state needs no lock, because programs run
// only on the virtual clock.

#include "runtime/bridge/programs/program_factory.hpp"

#include "actors/compute/compute_model.hpp"
#include "models/kernels/device/device.hpp"
#include "runtime/bridge/programs/program_timer.hpp"

#include <atomic>
#include <filesystem>

#include <unistd.h>

namespace caps {

namespace {

/// The descriptor that receives the program's standard output.
std::atomic<int> program_output{STDERR_FILENO};

} // namespace

void program_factory::describe(option_visitor& visitor) {
  visitor.file("directory", directory_,
               "working directory of the program; empty: the current one");
  visitor.time("python_timeout", timeout_,
               "real time for which the program may run without a step or a "
               "communication call; \"0s\": no limit");
  visitor.boolean("emulate_cuda", emulates_cuda_,
                  "show the program one GPU for each node of its host, and "
                  "compute on the CPU");
}

void program_factory::describe_command(option_visitor& visitor) {
  visitor.code_file("script", script_, "the Python file to run");
  // The scenario stores the script's digest, so that `check_files` can tell
  // whether the script has changed since.
  digest_.describe(visitor, "script_digest", "protocol.script", script_);
  visitor.entry_point("module", module_,
                      "a module to run instead of a script, as with python -m");
  visitor.texts("arguments", arguments_, "its command line arguments");
}

std::optional<std::string> program_factory::program() const {
  return module_.empty() ? std::filesystem::path{script_}.filename().string()
                         : module_;
}

void program_factory::check_files() const {
  if (script_.empty() && module_.empty())
    throw input_error("protocol.script: is not set; expected a Python file");
  if (module_.empty())
    sources_->check(script_, digest_, "a Python script");
  else if (!script_.empty())
    throw input_error(
      "protocol.module: conflicts with protocol.script; remove one of them");
}

used_settings program_factory::uses(const exchange_plan&) const {
  return {.topology = false,
          .mixing = false,
          .optimizer = false,
          .communication = false,
          .shared_init = false,
          .consensus = false};
}

std::shared_ptr<const protocol_factory>
program_factory::for_execution(size_t threads) const {
  auto result = fresh_copy(threads);
  result->warnings_ = std::make_shared<std::set<std::string>>();
  result->files_ = std::make_shared<file_exchanges>();
  return result;
}

/// Guards against creating a node from the plan's factory, which lacks the
/// shared state. `make_node_environment` supplies the right copy.
void program_factory::require_execution() const {
  if (!warnings_)
    throw input_error("a program runs only with `caps_runtime launch`");
}

std::shared_ptr<protocol_factory>
program_factory::on_hosts(const std::vector<host_options>& hosts) const {
  auto result = fresh_copy(/*threads=*/0); // a plan's factory runs no node
  result->hosts_.clear();
  for (const auto& host : hosts)
    result->hosts_.push_back(host.nodes); // a list of node ids
  return result;
}

void program_factory::warn_once(node_context& node,
                                const std::string& text) const {
  if (warnings_->insert(text).second)
    node.warn(text);
}

void program_factory::check_file_use(
  node_context& node, const program_wire::file_report& report) const {
  for (const auto& line : files_->add(node.id(), report))
    warn_once(
      node, line
              + ": reads a file that another node writes; that takes "
                "no simulated time, and repeats only if the nodes synchronize");
}

program_wire::settings program_factory::settings(node_context& node) const {
  return {.node = node.id(),
          .nodes = node.nodes() - std::ssize(node.servers()),
          .seed = node.shared_seed("program"),
          .directory = directory_,
          .start_time = files_->start_time(),
          .hosts = hosts_,
          .timeout = to_seconds(timeout_),
          .emulate_cuda = emulates_cuda_,
          .measure = node.speed().measure,
          .seconds_per_flop = seconds_per_flop(node.speed()),
          .arguments = arguments_,
          .script = script_,
          .module = module_,
          .device_slot
          = own_device_share().slot(static_cast<size_t>(node.id()))};
}

std::unique_ptr<executor_channel> program_factory::start_process() const {
  return std::make_unique<executor_channel>(
    executor_role::program, program_output.load(), sources_, timeout_);
}

void add_program_protocols(registry<protocol_factory>& protocols) {
  protocols.add({"torch_distributed",
                 "your torch.distributed script; see `caps_runtime launch`",
                 make_torch_distributed});
  protocols.add(
    {"flower", "your Flower app; see `caps_runtime launch`", make_flower});
}

void send_program_output_to(int descriptor) {
  program_output = descriptor;
}

} // namespace caps
