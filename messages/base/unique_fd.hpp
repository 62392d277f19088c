#pragma once

#include <utility>

#include <unistd.h>

namespace caps {

/// Owns a file descriptor and closes it on destruction. Move-only.
class unique_fd {
public:
  unique_fd() = default;
  explicit unique_fd(int file) noexcept : file_(file) {}
  ~unique_fd() {
    if (file_ >= 0)
      ::close(file_);
  }

  unique_fd(unique_fd&& other) noexcept
    : file_(std::exchange(other.file_, -1)) {}
  unique_fd& operator=(unique_fd&& other) noexcept {
    std::swap(file_, other.file_);
    return *this;
  }

  /// Returns the descriptor, or -1 if empty.
  int get() const noexcept { return file_; }
  int release() noexcept { return std::exchange(file_, -1); }
  explicit operator bool() const noexcept { return file_ >= 0; }

private:
  int file_ = -1;
};

} // namespace caps
