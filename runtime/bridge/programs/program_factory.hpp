#pragma once

#include "actors/node/protocol.hpp"
#include "messages/base/file_digest.hpp"
#include "messages/base/registry.hpp"
#include "runtime/bridge/programs/file_exchanges.hpp"
#include "runtime/bridge/programs/program_wire.hpp"
#include "runtime/bridge/transport/executor_channel.hpp"
#include "runtime/scenario/network_options.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Protocols whose nodes run an unmodified program of the user, a
// `torch.distributed` script or a Flower app, in a simulation. The adapters are
// in runtime/python/caps_runtime/_launch.

namespace caps {

/// Base class of the protocols of `caps_runtime launch`. It declares their
/// common options, starts their executors, and collects their warnings.
class program_factory : public protocol_factory {
public:
  void describe(option_visitor& visitor) override;
  used_settings uses(const exchange_plan&) const override;
  /// Returns the module, or the script without its directory.
  std::optional<std::string> program() const override;
  /// Returns the copy that one run uses, with fresh state for its nodes to
  /// share.
  std::shared_ptr<const protocol_factory>
  for_execution(size_t threads) const final;

  /// Returns a copy that tells each program which nodes share its host.
  std::shared_ptr<protocol_factory>
  on_hosts(const std::vector<host_options>& hosts) const;

  /// @throws input_error if the program is missing or has changed
  virtual void check_files() const;

  virtual program_wire::settings settings(node_context& node) const;

  /// Starts a Python process. Throws like `executor_channel`.
  std::unique_ptr<executor_channel> start_process() const;

  /// The real time for which a process may send nothing; zero for no limit.
  std::chrono::nanoseconds timeout() const noexcept { return timeout_; }

  /// Adds a warning to the run, unless another node has raised the same one.
  /// @pre this is the result of `for_execution`
  void warn_once(node_context& node, const std::string& text) const;

  /// Warns if nodes exchange data through the files in a node's report.
  /// @pre this is the result of `for_execution`
  void check_file_use(node_context& node,
                      const program_wire::file_report& report) const;

protected:
  /// Declares the command, as it would follow `python` on a command line: a
  /// script or a module, and its arguments. `describe` leaves these keys out,
  /// so that a subclass can choose their position.
  void describe_command(option_visitor& visitor);

  /// Whether any key of the command is set.
  bool has_command() const noexcept {
    return !script_.empty() || !module_.empty() || !arguments_.empty();
  }

  /// Returns a copy with the same options, but with a new instance of any state
  /// that the nodes of one run share. That run has `threads` compute threads.
  virtual std::shared_ptr<program_factory> fresh_copy(size_t threads) const = 0;

  /// @throws input_error unless this is the result of `for_execution`
  void require_execution() const;

  const source_files& sources() const noexcept { return *sources_; }

private:
  std::shared_ptr<source_files> sources_ = source_files::being_parsed();
  std::string script_;
  file_digest digest_;
  std::string module_;
  std::vector<std::string> arguments_;
  std::string directory_;
  std::chrono::nanoseconds timeout_ = std::chrono::minutes{10};
  bool emulates_cuda_ = false;
  /// The nodes of each [[host]].
  std::vector<std::vector<int64_t>> hosts_;
  std::shared_ptr<std::set<std::string>> warnings_;
  std::shared_ptr<file_exchanges> files_;
};

std::unique_ptr<protocol_factory> make_torch_distributed();
std::unique_ptr<protocol_factory> make_flower();

void add_program_protocols(registry<protocol_factory>& protocols);

/// Selects the standard output of the programs that start from now on. By
/// default, it is this process's standard error.
void send_program_output_to(int descriptor);

} // namespace caps
