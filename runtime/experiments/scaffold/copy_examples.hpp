#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"

#include <filesystem>

namespace caps {

/// The options of the command that gives users of an installation or wheel an
/// editable copy of the example scenarios.
struct copy_examples_options : common_options {
  /// The directory to create.
  std::filesystem::path out = "scenarios";
};

/// Copies the example scenarios of an installation or wheel.
/// @throws input_error if the program is not installed, or the directory exists
/// @throws error if copying fails
exit_code copy_examples(const copy_examples_options& options);

} // namespace caps
