// Reports the versions of the runtime and its libraries.

#pragma once

#include <string>

namespace caps {

/// Versions of this program and of the libraries it runs with. Results and
/// recordings store this text, and the hosts of a cluster run must agree on it.
std::string version_text();

/// Like `version_text`, plus the compiler and the selected CPU kernels, which
/// also affect numerical results.
std::string long_version_text();

} // namespace caps
