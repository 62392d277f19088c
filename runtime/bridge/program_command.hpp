#pragma once

#include "messages/base/file_digest.hpp"
#include "messages/base/options.hpp"
#include "runtime/bridge/program_wire.hpp"
#include "runtime/scenario/source_files.hpp"

#include <string>
#include <vector>

namespace caps {

/// The program that `caps_runtime launch` simulates, as it would follow
/// `python` on a command line: a script or a module, and its arguments.
class program_command {
public:
  /// Declares its keys of the scenario's [protocol] table.
  void describe(option_visitor& visitor);

  /// Whether none of its keys is set.
  bool empty() const noexcept {
    return script_.empty() && module_.empty() && arguments_.empty();
  }

  /// The module, or the script without its directory.
  std::string name() const;

  /// @throws input_error unless there is either a module or an unchanged script
  void check(const source_files& sources) const;

  void add_to(program_wire::settings& settings) const;

private:
  std::string script_;
  file_digest digest_;
  std::string module_;
  std::vector<std::string> arguments_;
};

} // namespace caps
