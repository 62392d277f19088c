// Extracts an exception's message for the user, without the stack trace that
// LibTorch appends.

#include "messages/base/errors.hpp"

#include <algorithm>

namespace caps {

std::string message_of(const std::exception& e) {
  std::string result = e.what();
  // The stack trace starts with one of two markers.
  result.resize(std::min({result.size(), result.find("\nException raised from"),
                          result.find("\nframe #")}));
  return result;
}

} // namespace caps
