#pragma once

#include <map>
#include <string>
#include <vector>

namespace caps::test {

/// An XML element, without its children.
struct xml_element {
  std::string name;
  std::map<std::string, std::string> attributes;
  /// Text directly inside the element; entities are not decoded.
  std::string text;
};

/// Returns all elements in document order. Fails the test on unbalanced tags,
/// duplicate or unquoted attributes, invalid characters or entities, comments,
/// and declarations other than a leading DOCTYPE.
std::vector<xml_element> parse_xml(const std::string& text);

} // namespace caps::test
