#pragma once

#include <exception>
#include <string>

namespace caps {

/// Returns an exception's message without LibTorch's stack trace.
std::string message_of(const std::exception& e);

} // namespace caps
