#include "messages/base/pinned_file.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/file_text.hpp"

#include <fmt/format.h>

namespace caps {

std::string read_pinned_file(const std::string& file, const file_digest& digest,
                             std::string_view expected) {
  std::error_code unknown;
  if (!std::filesystem::is_regular_file(file, unknown))
    throw input_error(
      fmt::format("{}: is not a regular file, expected {}", file, expected));
  auto result = text_of_file(file);
  digest.check(result, file);
  return result;
}

} // namespace caps
