#pragma once

#include "messages/tensor_payload.hpp"

#include <memory>

namespace caps {

/// Moves flat vectors to an unnamed temporary file, so that models that wait in
/// the evaluator do not fill the memory. A vector's disk space is reused once
/// its last payload is destroyed. Not thread-safe.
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
