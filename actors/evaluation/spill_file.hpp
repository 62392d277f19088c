#pragma once

#include "messages/tensor_payload.hpp"

#include <memory>

namespace caps {

/// Keeps vectors in an unnamed temporary file until they are needed. The disk
/// space of each is reused once its last payload is destroyed. Not thread-safe.
class spill_file {
public:
  /// Returns an equal payload whose bytes are in the file. Returns `vector`
  /// itself if it is small, or if the file cannot be written.
  tensor_payload store(const tensor_payload& vector);

  /// Returns an equal payload whose bytes are not in a file.
  /// @throws error if the file cannot be read
  static tensor_payload load(const tensor_payload& vector);

private:
  struct open_file;
  class extent;

  std::weak_ptr<open_file> file_;
};

} // namespace caps
