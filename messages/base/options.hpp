#pragma once

#include "messages/base/run_interval.hpp"

#include <any>
#include <chrono>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

// Declaration of scenario options, and `factory`, the base class through which
// a scenario configures and creates a component.

namespace caps {

/// Upper limit of counts and sizes. Their sums over a million nodes fit in 64
/// bits; products need `checked_product`.
inline constexpr int64_t count_max = 1'000'000'000'000;

/// Upper limit of durations and of the simulated time: 30 years. Up to nine
/// such durations can be added without overflow; products need
/// `bounded_duration`.
inline constexpr std::chrono::nanoseconds duration_max
  = std::chrono::days{30 * 365};

/// The valid range of a numeric option. An open end excludes its bound.
template <class T>
struct interval {
  T min = std::numeric_limits<T>::lowest();
  T max = std::numeric_limits<T>::max();
  bool min_open = false;
  bool max_open = false;

  bool contains(T value) const {
    return (min_open ? value > min : value >= min)
           && (max_open ? value < max : value <= max);
  }
};

/// Greater than zero.
inline interval<double> positive() {
  return {.min = 0, .min_open = true};
}

/// Zero or more.
inline interval<double> non_negative() {
  return {.min = 0};
}

/// From `min` to `max`, both included.
inline interval<double> between(double min, double max) {
  return {.min = min, .max = max};
}

/// From `min` to `max`, the upper bound excluded.
inline interval<double> between_open(double min, double max) {
  return {.min = min, .max = max, .max_open = true};
}

/// A count or size: from `min` to `count_max`.
inline interval<int64_t> at_least(int64_t min) {
  return {.min = min, .max = count_max};
}

/// Visitor over a component's options. The component declares each option's
/// name, type, range and description once, in `describe(option_visitor&)`.
/// Parsing a scenario, writing the resolved scenario and listing options are
/// all visitors, so they stay consistent.
///
/// An option's value before the visit is its default. Declare every path with
/// `file`, and all code with `code_file` or `entry_point`. A host's security
/// policy and `--trust` find such options only by their declaration, so they
/// would miss a path that is declared as `text`.
class option_visitor {
public:
  using duration = std::chrono::nanoseconds;

  virtual ~option_visitor() = default;

  virtual void boolean(std::string_view name, bool& value, std::string_view doc)
    = 0;

  virtual void integer(std::string_view name, int64_t& value,
                       const interval<int64_t>& range, std::string_view doc)
    = 0;

  virtual void real(std::string_view name, double& value,
                    const interval<double>& range, std::string_view doc) = 0;

  virtual void text(std::string_view name, std::string& value,
                    std::string_view doc) = 0;

  /// The path of a file or directory to read; empty for none. Parsing resolves
  /// a relative path against the scenario file that sets it.
  virtual void file(std::string_view name, std::string& value,
                    std::string_view doc) {
    text(name, value, doc);
  }

  /// Like `file`, for a file whose content is executed.
  virtual void code_file(std::string_view name, std::string& value,
                         std::string_view doc) {
    file(name, value, doc);
  }

  /// "file.py:function", with the path resolved as for `file`, or
  /// "module:function".
  virtual void entry_point(std::string_view name, std::string& value,
                           std::string_view doc) {
    text(name, value, doc);
  }

  /// A table with arbitrary keys; `value` is its text in inline TOML syntax.
  /// If that starts with "[", the option is an array of such tables.
  virtual void inline_table(std::string_view name, std::string& value,
                            std::string_view doc) {
    text(name, value, doc);
  }

  /// One of `choices`.
  virtual void choice(std::string_view name, std::string& value,
                      const std::vector<std::string_view>& choices,
                      std::string_view doc) = 0;

  /// A duration from 0 to `duration_max` with a unit, such as "30ms" or "1.5s".
  virtual void time(std::string_view name, duration& value,
                    std::string_view doc) = 0;

  /// How often something happens, such as "100 steps" or "4s". It accepts
  /// "auto" only if that is its default.
  virtual void frequency(std::string_view name, run_interval& value,
                         std::string_view doc) {
    auto words = to_text(value);
    text(name, words, doc);
    value = parse_interval(words);
  }

  virtual void integers(std::string_view name, std::vector<int64_t>& value,
                        const interval<int64_t>& range, std::string_view doc)
    = 0;

  virtual void reals(std::string_view name, std::vector<double>& value,
                     const interval<double>& range, std::string_view doc) = 0;

  virtual void texts(std::string_view name, std::vector<std::string>& value,
                     std::string_view doc) = 0;

  /// Marks the already declared option `name` as having no effect with the
  /// current values, and gives the reason ("momentum is 0"). The parser warns
  /// if it has a non-default value.
  virtual void mark_ineffective(std::string_view /*name*/,
                                std::string_view /*reason*/) {}

  /// Like `mark_ineffective`, for an option that conflicts with another: a
  /// non-default value is an error.
  virtual void mark_conflicting(std::string_view /*name*/,
                                std::string_view /*reason*/) {}

  /// Declares that the options just visited configure a standard part of a
  /// protocol, such as its `compressor_choice`. Planning recognizes a part by
  /// its type, never by the names of its options; see `protocol_parts`.
  virtual void declare_part(const std::any& /*part*/) {}
};

/// A configurable factory for `Product`. Options are set through `describe`
/// before `make` is called. `make` throws `input_error` if individually valid
/// options conflict with each other or with its arguments.
template <class Product, class... Context>
class factory {
public:
  virtual ~factory() = default;

  /// Declares all options to the visitor.
  virtual void describe(option_visitor&) {}

  virtual Product make(Context... context) const = 0;
};

/// Converts a duration to seconds, the unit of user-facing output.
inline double to_seconds(std::chrono::nanoseconds time) {
  return std::chrono::duration<double>(time).count();
}

/// Formats a number as the shortest text that round-trips. Used in messages,
/// tables and scenarios.
std::string to_text(double value);

/// Formats a duration in the largest unit that represents it exactly.
std::string to_text(std::chrono::nanoseconds time);

/// Parses a duration such as "30ms", "1.5 s", "250us" or "2min".
/// @throws input_error if the text is invalid or exceeds `duration_max`
std::chrono::nanoseconds parse_duration(std::string_view text);

} // namespace caps
