#pragma once

#include "runtime/scenario/reader.hpp"

#include <cstdio>
#include <set>
#include <string>

namespace caps {

/// Prints the deprecation warnings of one or more scenarios to standard error,
/// each only once.
class deprecation_printer {
public:
  explicit deprecation_printer(bool quiet) : quiet_(quiet) {}

  void print(const loaded_scenario& loaded) {
    for (const auto& warning : loaded.places.deprecations())
      if (!quiet_ && printed_.insert(warning).second)
        std::fprintf(stderr, "warning: %s\n", warning.c_str());
  }

private:
  bool quiet_;
  std::set<std::string> printed_;
};

} // namespace caps
