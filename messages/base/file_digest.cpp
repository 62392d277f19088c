// Pins a file that a scenario references by its SHA-256. A scenario without a
// digest gets that of the file's current content. The run saves it with the
// resolved scenario, so a replay or another host either reads the same content
// or fails.

#include "messages/base/file_digest.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>

#include <array>
#include <filesystem>
#include <span>

namespace caps {

void file_digest::describe(option_visitor& visitor, std::string_view name,
                           std::string_view file_option,
                           const std::string& file) {
  std::error_code unknown;
  if (value_.empty() && std::filesystem::is_regular_file(file, unknown))
    if (auto content = text_of_file(file); !content.empty())
      value_ = sha256_text(content);
  visitor.text(name, value_,
               fmt::format("expected SHA-256 of {}, as sha256sum prints it; "
                           "empty: that of its content when the run starts",
                           file_option));
  if (file.empty())
    visitor.mark_conflicting(name, fmt::format("{} is not set", file_option));
}

void file_digest::check(std::string_view content,
                        const std::string& file) const {
  if (value_.empty() || content.empty())
    return; // unreadable files are reported elsewhere
  if (auto found = sha256_text(content); found != value_)
    throw input_error(fmt::format(
      "{}: content does not match the scenario: its SHA-256 is {}, expected "
      "{}; restore the file, or start a new run from a scenario without the "
      "checksum",
      file, found, value_));
}

std::string sha256_text(std::string_view content) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> bytes{};
  unsigned int size = 0;
  if (EVP_Digest(content.data(), content.size(), bytes.data(), &size,
                 EVP_sha256(), nullptr)
      != 1)
    throw error("OpenSSL cannot compute SHA-256");
  return fmt::format("{:02x}", fmt::join(std::span{bytes}.first(size), ""));
}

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
