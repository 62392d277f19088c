#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace caps {

/// Strips leading and trailing whitespace.
std::string_view trimmed(std::string_view text);

/// Tokenizes a debugger command line. Words are separated by whitespace; single
/// or double quotes allow spaces within a word.
class words {
public:
  explicit words(std::string_view line);

  /// Whether all input has been consumed.
  bool done() const noexcept { return rest_.empty(); }

  /// Consumes the next word.
  /// @param description the argument's name, for error messages
  /// @throws input_error if the word is missing or empty, or a quote is
  ///   unclosed
  std::string word(std::string_view description);

  /// Consumes the next word if it equals `word`.
  bool accept(std::string_view word);

  /// Consumes a non-negative integer.
  /// @throws input_error if the next word is not one
  int64_t number(std::string_view description);

  /// Consumes the next word if it is a non-negative integer, as N or #N.
  std::optional<int64_t> accept_number();

  /// Consumes the remaining input and returns it verbatim.
  std::string rest();

  /// @throws input_error if unconsumed input remains
  void finish() const;

private:
  std::string_view next() const;
  void drop(size_t bytes);

  std::string_view rest_;
};

/// The largest integer accepted in a command. A larger one is treated like a
/// word that is not a number.
inline constexpr int64_t number_max = 1'000'000'000'000;

} // namespace caps
