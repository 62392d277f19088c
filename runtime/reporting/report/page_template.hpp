#pragma once

#include <string>
#include <vector>

namespace caps {

/// A titled section of an HTML report.
struct page_section {
  std::string id;
  std::string title;
  /// HTML; the section is omitted if this is empty.
  std::string content;
};

/// Renders a navigation bar followed by the sections.
std::string joined(const std::vector<page_section>& parts);

/// Renders a self-contained HTML page that is also well-formed XML and uses no
/// scripts or external resources.
/// @param title plain text
/// @param subtitle plain text; may be empty
/// @param content HTML
/// @param made_by program name and version
std::string render_html_page(const std::string& title,
                             const std::string& subtitle,
                             const std::string& content,
                             const std::string& made_by);

} // namespace caps
