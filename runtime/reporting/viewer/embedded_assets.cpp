// Embeds the viewer's page in the executable, so that serving it needs no
// installed files. The build sets `CAPS_PAGE` to ui/page, which holds the
// bundle made from ui/src.

#include "runtime/reporting/viewer/embedded_assets.hpp"

#include <algorithm>
#include <array>

// Embeds a file verbatim with the assembler's `.incbin`.
#define CAPS_EMBED(name, file)                                                 \
  asm(".pushsection .rodata\n"                                                 \
      "caps_" #name "_begin: .incbin \"" CAPS_PAGE "/" file "\"\n"             \
      "caps_" #name "_end:\n"                                                  \
      ".popsection\n");                                                        \
  extern "C" __attribute__((visibility("hidden")))                             \
  const char caps_##name##_begin[];                                            \
  extern "C" __attribute__((visibility("hidden")))                             \
  const char caps_##name##_end[]

CAPS_EMBED(page_html, "page.html");
CAPS_EMBED(page_css, "page.css");
CAPS_EMBED(page_js, "page.js");
CAPS_EMBED(licenses, "licenses.txt");

namespace caps {

const embedded_asset* find_embedded_asset(std::string_view target) {
  static const std::array files{
    embedded_asset{"/",
                   "text/html; charset=utf-8",
                   {caps_page_html_begin, caps_page_html_end}},
    embedded_asset{"/page.css",
                   "text/css; charset=utf-8",
                   {caps_page_css_begin, caps_page_css_end}},
    embedded_asset{"/page.js",
                   "text/javascript; charset=utf-8",
                   {caps_page_js_begin, caps_page_js_end}},
    // License notices that the bundled packages require.
    embedded_asset{"/licenses.txt",
                   "text/plain; charset=utf-8",
                   {caps_licenses_begin, caps_licenses_end}}};
  auto i = std::ranges::find(files, target, &embedded_asset::target);
  return i == files.end() ? nullptr : &*i;
}

} // namespace caps
