// Matches the names of a model's tensors against glob patterns.

#pragma once

#include <string>
#include <string_view>

#include <fnmatch.h>

namespace caps {

/// Whether `pattern` matches `name`. PyTorch prints the names of a compiled
/// model with "_orig_mod.", which our names lack, so a pattern may contain it.
inline bool matches_tensor_name(std::string pattern, const std::string& name) {
  constexpr std::string_view wrapper = "_orig_mod.";
  if (!name.contains(wrapper)) // as the end of another module's name
    for (size_t i; (i = pattern.find(wrapper)) != pattern.npos;)
      pattern.erase(i, wrapper.size());
  return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
}

} // namespace caps
