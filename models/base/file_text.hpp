#pragma once

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

namespace caps {

/// Returns the contents of a file, or an empty string if it cannot be read.
inline std::string text_of_file(const std::filesystem::path& file) {
  std::ifstream in{file, std::ios::binary};
  return {std::istreambuf_iterator<char>{in}, {}};
}

} // namespace caps
