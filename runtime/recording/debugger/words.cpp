// Tokenizes a debugger command line.

#include "runtime/recording/debugger/words.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/parse_number.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

constexpr std::string_view spaces = " \t\r\n";

std::optional<int64_t> to_number(std::string_view text) {
  auto result = parse_number<int64_t>(text);
  return result >= 0 && result <= number_max ? result : std::nullopt;
}

} // namespace

std::string_view trimmed(std::string_view text) {
  auto first = std::min(text.find_first_not_of(spaces), text.size());
  text.remove_prefix(first);
  return text.substr(0, text.find_last_not_of(spaces) + 1);
}

words::words(std::string_view line) : rest_(trimmed(line)) {}

std::string_view words::next() const {
  return rest_.substr(0, rest_.find_first_of(spaces));
}

void words::drop(size_t bytes) {
  rest_ = trimmed(rest_.substr(bytes));
}

std::string words::word(std::string_view description) {
  if (done())
    throw input_error(fmt::format("{} is missing", description));
  auto quote = rest_.front();
  if (quote != '\'' && quote != '"') {
    std::string result{next()};
    drop(result.size());
    return result;
  }
  auto end = rest_.find(quote, 1);
  if (end == std::string_view::npos)
    throw input_error(fmt::format("{} is not closed: {}", quote, rest_));
  if (end == 1)
    throw input_error(fmt::format("{} is empty", description));
  std::string result{rest_.substr(1, end - 1)};
  drop(end + 1);
  return result;
}

bool words::accept(std::string_view word) {
  if (next() != word)
    return false;
  drop(word.size());
  return true;
}

int64_t words::number(std::string_view description) {
  if (done())
    throw input_error(fmt::format("{} is missing", description));
  if (auto result = accept_number())
    return *result;
  throw input_error(fmt::format("{} must be a non-negative integer, found '{}'",
                                description, next()));
}

std::optional<int64_t> words::accept_number() {
  auto text = next();
  if (text.starts_with('#')) // events are displayed as #N
    text.remove_prefix(1);
  auto result = to_number(text);
  if (result)
    drop(next().size());
  return result;
}

std::string words::rest() {
  return std::string{std::exchange(rest_, {})};
}

void words::finish() const {
  if (!done())
    throw input_error(fmt::format("unexpected argument '{}'", rest_));
}

} // namespace caps
