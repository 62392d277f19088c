#pragma once

#include "runtime/scenario/reader.hpp"

#include <cstdio>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// Prints the deprecation warnings of one or more files to standard error,
/// each only once.
class deprecation_printer {
public:
  explicit deprecation_printer(bool quiet) : quiet_(quiet) {}

  void print(const loaded_scenario& loaded) {
    print(loaded.places.deprecations());
  }

  void print(const std::vector<std::string>& warnings) {
    for (const auto& warning : warnings)
      if (!quiet_ && printed_.insert(warning).second)
        std::fprintf(stderr, "warning: %s\n", warning.c_str());
  }

private:
  bool quiet_;
  std::set<std::string> printed_;
};

} // namespace caps
