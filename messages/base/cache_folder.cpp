#include "messages/base/cache_folder.hpp"

#include <cstdlib>

namespace caps {

std::filesystem::path cache_folder() {
  auto variable = [](const char* name) -> std::filesystem::path {
    auto value = std::getenv(name);
    return value == nullptr ? "" : value;
  };
  if (auto own = variable("XDG_CACHE_HOME"); own.is_absolute())
    return own / "caps";
  if (auto home = variable("HOME"); home.is_absolute())
    return home / ".cache" / "caps";
  return {};
}

} // namespace caps
