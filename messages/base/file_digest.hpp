#pragma once

#include "messages/base/options.hpp"

#include <string>
#include <string_view>

namespace caps {

/// Pins a file that a scenario references by its SHA-256. The resolved scenario
/// includes the digest, so a replay or another host either uses identical
/// content or fails.
class file_digest {
public:
  /// Declares the digest option `name` for the file option `file_option`. It
  /// defaults to the file's current digest.
  void describe(option_visitor& visitor, std::string_view name,
                std::string_view file_option, const std::string& file);

  /// Throws `input_error` if `content` does not match the digest. Empty content
  /// passes, because the caller reports an unreadable file.
  void check(std::string_view content, const std::string& file) const;

  const std::string& text() const noexcept { return value_; }

private:
  std::string value_;
};

/// SHA-256 as `sha256sum` prints it.
std::string sha256_text(std::string_view content);

/// Returns the content of a file after verifying its digest.
/// @param expected the kind of file, for error messages
/// @throws input_error if the file is missing or has another digest
std::string read_pinned_file(const std::string& file, const file_digest& digest,
                             std::string_view expected);

} // namespace caps
