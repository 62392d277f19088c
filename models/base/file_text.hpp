#pragma once

#include <array>
#include <filesystem>
#include <fstream>
#include <string>

namespace caps {

/// Returns the contents of a file, or an empty string if it cannot be read.
inline std::string text_of_file(const std::filesystem::path& file) {
  std::ifstream in{file, std::ios::binary};
  std::string result;
  std::array<char, 1 << 14> block{};
  while (auto count = in.rdbuf()->sgetn(block.data(), block.size()))
    result.append(block.data(), static_cast<size_t>(count));
  return result;
}

} // namespace caps
