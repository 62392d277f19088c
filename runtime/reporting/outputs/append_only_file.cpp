// An unbuffered, append-only file that other processes can read during a run.

#include "runtime/reporting/outputs/append_only_file.hpp"

#include "messages/base/atomic_file.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/safe_paths.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace caps {

namespace {

error write_failure(const std::filesystem::path& file) {
  return error(
    fmt::format("cannot write {}: {}", file.string(), std::strerror(errno)));
}

} // namespace

append_only_file::append_only_file(std::filesystem::path file)
  : file_(std::move(file)), descriptor_(create_file(file_)) {
  if (!descriptor_)
    throw write_failure(file_);
}

append_only_file::append_only_file(std::filesystem::path file,
                                   std::string_view bytes)
  : file_(std::move(file)) {
  replace(bytes);
}

void append_only_file::append(std::string_view bytes) {
  auto end = size_ + static_cast<off_t>(bytes.size());
  for (auto at = size_; at < end;) {
    auto left = bytes.substr(static_cast<size_t>(at - size_));
    auto written = ::pwrite(descriptor_.get(), left.data(), left.size(), at);
    if (written < 0 && errno == EINTR)
      continue;
    if (written < 0) {
      auto problem = write_failure(file_);
      // Remove the partial append, so that the file ends with a complete
      // record.
      static_cast<void>(::ftruncate(descriptor_.get(), size_));
      throw problem;
    }
    at += written;
  }
  size_ = end;
}

void append_only_file::replace(std::string_view bytes) {
  write_file(file_, bytes);
  descriptor_ = unique_fd{::open(file_.c_str(), O_WRONLY | O_CLOEXEC)};
  if (!descriptor_)
    throw write_failure(file_);
  size_ = static_cast<off_t>(bytes.size());
}

} // namespace caps
