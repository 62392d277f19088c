#include "runtime/bridge/program_factory.hpp"

#include "actors/compute/compute_model.hpp"

#include <atomic>

#include <unistd.h>

namespace caps {

namespace {

std::atomic<int> program_output{STDERR_FILENO};

} // namespace

void program_factory::describe(option_visitor& visitor) {
  visitor.file("directory", directory_,
               "working directory of the program; empty: the current one");
  visitor.time("python_timeout", timeout_,
               "real time for which the program may run without a step or a "
               "communication call; \"0s\": no limit");
}

used_settings program_factory::uses(const exchange_plan&) const {
  return {.topology = false,
          .mixing = false,
          .optimizer = false,
          .communication = false,
          .shared_init = false,
          .consensus = false};
}

nlohmann::json program_factory::settings(node_context& node) const {
  return {{"node", node.id()},
          {"nodes", node.nodes() - std::ssize(node.servers())},
          {"seed", node.shared_seed("program")},
          {"directory", directory_},
          {"measure", node.speed().measure}};
}

std::unique_ptr<worker_channel> program_factory::start_process() const {
  return std::make_unique<worker_channel>(
    worker_role::program, program_output.load(), sources_, timeout_);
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
