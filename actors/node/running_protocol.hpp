#pragma once

#include "actors/node/protocol.hpp"

#include <c10/core/Device.h>

#include <exception>
#include <memory>

namespace caps {

/// Owns a node's protocol instance, and migrates its state when options change
/// mid-run, as in a fork of a recorded run.
class running_protocol {
public:
  using factory_ptr = std::shared_ptr<const protocol_factory>;

  /// Creates a new instance. A node cannot report a failure before it starts,
  /// so an exception is kept until the instance is used.
  void make(factory_ptr factory, node_context& node);

  /// If the factory differs from the current one, creates a new instance and
  /// transfers the state to it.
  /// @returns why the state does not fit the new instance, in which case the
  ///   old one stays; empty if it fits
  /// @throws error if the state cannot be saved
  [[nodiscard]] std::string change(const factory_ptr& factory,
                                   node_context& node, c10::Device device);

  /// Destroys the instance.
  void reset() noexcept { instance_.reset(); }

  /// Whether the last `make` has succeeded.
  explicit operator bool() const noexcept { return instance_ != nullptr; }

  /// Returns the instance, or rethrows the exception of its construction.
  protocol* operator->() const {
    if (failure_)
      std::rethrow_exception(failure_);
    return instance_.get();
  }

  /// Returns the instance, or null.
  protocol* get() const noexcept { return instance_.get(); }

private:
  /// Outlives the instance, which may refer to it.
  factory_ptr factory_;
  std::unique_ptr<protocol> instance_;
  std::exception_ptr failure_;
};

} // namespace caps
