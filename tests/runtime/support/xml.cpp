#include "tests/runtime/support/xml.hpp"

#include "tests/support/catch.hpp"

#include <cctype>
#include <cstring>

namespace caps::test {

namespace {

/// A single-pass XML parser.
class xml_reader {
public:
  explicit xml_reader(const std::string& text) : text_(text) {}

  std::vector<xml_element> read() {
    if (starts("<!DOCTYPE html>"))
      at_ += std::strlen("<!DOCTYPE html>");
    while (at_ < text_.size())
      if (text_[at_] == '<')
        tag();
      else
        character();
    if (!open_.empty())
      fail("unclosed <" + result_[open_.back()].name + ">");
    if (result_.empty())
      fail("no element");
    return result_;
  }

private:
  bool starts(const char* what) const {
    return text_.compare(at_, std::strlen(what), what) == 0;
  }

  [[noreturn]] void fail(const std::string& what) const {
    auto from = at_ > 60 ? at_ - 60 : 0;
    FAIL(what << " at byte " << at_ << ": " << text_.substr(from, 120));
    throw 0; // FAIL does not return
  }

  std::string name() {
    auto begin = at_;
    while (at_ < text_.size()
           && (std::isalnum(static_cast<unsigned char>(text_[at_])) != 0
               || std::strchr("-_:", text_[at_]) != nullptr))
      ++at_;
    if (at_ == begin)
      fail("a name is missing");
    return text_.substr(begin, at_ - begin);
  }

  bool skip_space() {
    auto begin = at_;
    while (at_ < text_.size() && (text_[at_] == ' ' || text_[at_] == '\n'))
      ++at_;
    return at_ > begin;
  }

  void expect(const char* what) {
    if (!starts(what))
      fail(std::string{"expected "} + what);
    at_ += std::strlen(what);
  }

  /// Reads one character or entity of text or of an attribute value.
  std::string plain() {
    auto c = static_cast<unsigned char>(text_[at_]);
    if (c == '<' || (c < 0x20 && c != '\n' && c != '\t'))
      fail("invalid character");
    if (c != '&')
      return {text_[at_++]};
    for (auto entity : {"&amp;", "&lt;", "&gt;", "&quot;", "&#39;"})
      if (starts(entity)) {
        at_ += std::strlen(entity);
        return entity;
      }
    fail("unknown entity");
  }

  void character() {
    auto c = plain();
    if (!open_.empty())
      result_[open_.back()].text += c;
    else if (c != "\n")
      fail("text outside of the document");
  }

  void tag() {
    if (starts("</")) {
      at_ += 2;
      auto own = name();
      skip_space();
      expect(">");
      if (open_.empty() || result_[open_.back()].name != own)
        fail("</" + own + "> has no matching start tag");
      open_.pop_back();
      return;
    }
    ++at_;
    if (open_.empty() && !result_.empty())
      fail("a second root");
    xml_element x{name(), {}, {}};
    while (skip_space() && text_[at_] != '>' && text_[at_] != '/')
      attribute(x);
    auto is_empty = starts("/>");
    expect(is_empty ? "/>" : ">");
    if (!is_empty)
      open_.push_back(result_.size());
    result_.push_back(std::move(x));
  }

  void attribute(xml_element& to) {
    auto key = name();
    expect("=\"");
    std::string value;
    while (at_ < text_.size() && text_[at_] != '"')
      value += plain();
    expect("\"");
    if (!to.attributes.emplace(key, value).second)
      fail(key + " is a duplicate attribute");
  }

  const std::string& text_;
  size_t at_ = 0;
  std::vector<xml_element> result_;
  /// Indices of the open elements.
  std::vector<size_t> open_;
};

} // namespace

std::vector<xml_element> parse_xml(const std::string& text) {
  return xml_reader{text}.read();
}

} // namespace caps::test
