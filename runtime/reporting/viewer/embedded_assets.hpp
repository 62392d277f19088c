#pragma once

#include <string_view>

namespace caps {

/// A static file of the viewer, embedded in the executable.
struct embedded_asset {
  /// URL path, such as "/page.js"; "/" for the HTML page.
  std::string_view target;
  /// Content type, such as "text/javascript; charset=utf-8".
  std::string_view type;
  std::string_view content;
};

/// Returns the asset at a URL path; null if there is none.
const embedded_asset* find_embedded_asset(std::string_view target);

} // namespace caps
