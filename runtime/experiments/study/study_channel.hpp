#pragma once

#include "runtime/reporting/outputs/json_output.hpp"

#include <optional>
#include <string>

namespace caps {

/// A socket to the Python process that runs a study (`caps_runtime.studies`),
/// with one JSON value per line. The standard streams are not used, because
/// tasks and plugins may print to them.
class study_channel {
public:
  /// @param descriptor an inherited stream socket, which stays open
  explicit study_channel(int descriptor) : descriptor_(descriptor) {}

  /// Does nothing if the study has ended.
  void send(const json_object& message) const;

  /// Waits for the next line; `nullopt` if the study has ended.
  std::optional<std::string> receive();

private:
  int descriptor_;
  std::string received_;
};

} // namespace caps
