#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace caps {

/// Immutable bytes that keep their storage alive, which may be a mapped file. A
/// copy shares that storage.
class shared_bytes : public std::string_view {
public:
  shared_bytes() = default;

  /// @param owner keeps `bytes` alive and unchanged
  shared_bytes(std::string_view bytes, std::shared_ptr<const void> owner)
    : std::string_view(bytes), owner_(std::move(owner)) {}

  /// Takes over the string's memory.
  shared_bytes(std::string bytes) {
    auto owner = std::make_shared<std::string>(std::move(bytes));
    *this = {*owner, owner};
  }

  shared_bytes(const shared_bytes&) = default;

  /// Leaves `other` empty.
  shared_bytes(shared_bytes&& other) noexcept { *this = std::move(other); }

  shared_bytes& operator=(const shared_bytes&) = default;

  shared_bytes& operator=(shared_bytes&& other) noexcept {
    view() = std::exchange(other.view(), {});
    owner_ = std::move(other.owner_);
    return *this;
  }

private:
  std::string_view& view() noexcept { return *this; }

  std::shared_ptr<const void> owner_;
};

} // namespace caps
