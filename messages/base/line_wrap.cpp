// Fits text to the width of the console. The Python commands follow the same
// convention; see caps_runtime/_console.py.

#include "messages/base/line_wrap.hpp"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <vector>

namespace caps {

namespace {

/// A line may end this many columns early, in order to end with a phrase.
constexpr size_t phrase_slack = 20;

/// A word, or several that must stay on one line.
struct text_chunk {
  /// The spaces before the text.
  std::string_view gap;
  std::string_view text;
};

/// Whether `next` belongs to `word`, as a unit to its number, or a value to its
/// command-line option.
bool belongs_to(std::string_view word, std::string_view next) {
  auto unit = next.substr(0, next.find_first_of(",;:.)/"));
  if (std::isdigit(static_cast<unsigned char>(word.back())) != 0)
    return unit == "%" || unit == "s" || unit == "ms" || unit == "min"
           || unit == "h" || (unit.size() <= 3 && unit.ends_with('B'));
  return word == "--set";
}

std::vector<text_chunk> chunks_of(std::string_view line) {
  std::vector<text_chunk> result;
  std::string_view previous;
  size_t joined_until = 0;
  for (size_t end = 0, begin = 0;
       (begin = line.find_first_not_of(' ', end)) != line.npos;) {
    auto gap = line.substr(end, begin - end);
    end = std::min(line.find(' ', begin), line.size());
    auto word = line.substr(begin, end - begin);
    if (begin < joined_until
        || (gap == " " && !previous.empty() && belongs_to(previous, word)))
      result.back().text = {result.back().text.data(), line.data() + end};
    else
      result.push_back({gap, word});
    // A command ends with its backticks, or with its line if it starts a
    // column. Otherwise it is part of a sentence, and ends with its phrase.
    if (begin >= joined_until) {
      if (std::ranges::count(word, '`') == 1) {
        if (auto closing = line.find('`', end); closing != line.npos)
          joined_until = closing + 1;
      } else if (word.ends_with("caps_runtime")) {
        joined_until = previous.empty() || gap.size() > 1
                         ? line.npos
                         : line.find_first_of(",;:()'", end);
      }
    }
    previous = word;
  }
  return result;
}

/// Returns the start of a line's continuation lines.
std::string hanging_indent(std::string_view line) {
  // The last gap in the left half is the line's indentation, or precedes the
  // last column of a table.
  auto left = line.substr(0, console_width / 2 + 1);
  auto gap = left.substr(0, left.find_last_not_of(' ')).rfind("  ");
  auto column = gap == line.npos ? 0 : columns_of(line.substr(0, gap + 2));
  auto is_comment = line.starts_with("# ");
  // Near the margin, a continuation would look like a new line.
  if (column < 4)
    column += is_comment ? 4 : 2;
  std::string result(column, ' ');
  if (is_comment)
    result[0] = '#';
  return result;
}

/// Returns the index of the first chunk of the next line, if the current line
/// has the chunks from `first` on, and they start at `column`. The next line
/// would start at `indent`.
size_t line_end(const std::vector<text_chunk>& chunks, size_t first,
                size_t column, size_t indent) {
  column += columns_of(chunks[first].text);
  size_t phrase_end = 0;
  for (auto i = first + 1; i < chunks.size(); ++i) {
    const auto& [gap, text] = chunks[i];
    if (column + phrase_slack >= console_width
        && (gap.size() > 1 || text.starts_with('(')
            || std::string_view{",;:"}.find(chunks[i - 1].text.back())
                 != text.npos))
      phrase_end = i;
    // A long command stays beside its label, where it has as much room.
    auto gains_room = column + gap.size() > indent;
    column += gap.size() + columns_of(text);
    // A line that continues needs one more column, for its final space.
    if (gains_room && column + (i + 1 < chunks.size() ? 1 : 0) > console_width)
      return phrase_end > 0 ? phrase_end : i;
  }
  return chunks.size();
}

std::string wrapped_line(std::string_view line) {
  // A line with a carriage return is redrawn in place, like a progress bar.
  if (columns_of(line) <= console_width || line.find('\r') != line.npos)
    return std::string{line};
  auto chunks = chunks_of(line);
  auto indent = hanging_indent(line);
  std::string result;
  for (size_t first = 0, end = 0; first < chunks.size(); first = end) {
    auto start = first == 0 ? chunks[0].gap : std::string_view{indent};
    end = line_end(chunks, first, start.size(), indent.size());
    const auto& last = chunks[end - 1].text;
    result.append(start).append(chunks[first].text.data(),
                                last.data() + last.size());
    // The line may be one that another process has already broken.
    if (end < chunks.size() || line.ends_with(' '))
      result += end < chunks.size() ? " \n" : " ";
  }
  return result;
}

std::string unwrapped(std::string_view text) {
  std::string result;
  for (size_t end = 0; (end = text.find(" \n  ")) != text.npos;) {
    result += text.substr(0, end + 1);
    text.remove_prefix(
      std::min(text.find_first_not_of(' ', end + 2), text.size()));
  }
  return result.append(text);
}

} // namespace

size_t columns_of(std::string_view text) {
  return static_cast<size_t>(
    std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
}

std::string wrapped(std::string_view text) {
  if (std::getenv("CAPS_NO_WRAP") != nullptr)
    return std::string{text};
  std::string result;
  for (size_t end = 0; (end = text.find('\n')) != text.npos;
       text.remove_prefix(end + 1))
    result += wrapped_line(text.substr(0, end)) + '\n';
  return result + wrapped_line(text);
}

std::optional<std::string> last_error_in(std::string_view output) {
  constexpr std::string_view prefix = "\nerror: ";
  auto text = "\n" + unwrapped(output);
  auto start = text.rfind(prefix);
  if (start == text.npos)
    return std::nullopt;
  text.erase(0, start + prefix.size());
  text
    = text.substr(0, std::min(text.find("\nnote: "), text.find("\nwarning: ")));
  return text.substr(0, text.find_last_not_of(" \n") + 1);
}

} // namespace caps
