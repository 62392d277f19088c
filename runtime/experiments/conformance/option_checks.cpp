// Checks for the conformance suite that each option of a protocol is
// documented, each numeric one is bounded, and each default is valid.

#include "runtime/experiments/conformance/option_checks.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

namespace caps {

namespace {

/// Visits a protocol's options, counts them, and keeps the first problem.
class option_inspector final : public option_visitor {
public:
  void boolean(std::string_view name, bool&, std::string_view doc) override {
    check_documented(name, doc);
  }

  void integer(std::string_view name, int64_t& value,
               const interval<int64_t>& range, std::string_view doc) override {
    check_documented(name, doc);
    check_bounds(name, range, {value});
  }

  void real(std::string_view name, double& value, const interval<double>& range,
            std::string_view doc) override {
    check_documented(name, doc);
    check_bounds(name, range, {value});
  }

  void text(std::string_view name, std::string&,
            std::string_view doc) override {
    check_documented(name, doc);
  }

  void choice(std::string_view name, std::string& value,
              const std::vector<std::string_view>& choices,
              std::string_view doc) override {
    check_documented(name, doc);
    if (!std::ranges::contains(choices, value))
      report_problem(
        "the default of '{}', \"{}\", is not among its choices; add it to them",
        name, value);
  }

  void time(std::string_view name, duration&, std::string_view doc) override {
    check_documented(name, doc);
  }

  void integers(std::string_view name, std::vector<int64_t>& value,
                const interval<int64_t>& range, std::string_view doc) override {
    check_documented(name, doc);
    check_bounds(name, range, value);
  }

  void reals(std::string_view name, std::vector<double>& value,
             const interval<double>& range, std::string_view doc) override {
    check_documented(name, doc);
    check_bounds(name, range, value);
  }

  void texts(std::string_view name, std::vector<std::string>&,
             std::string_view doc) override {
    check_documented(name, doc);
  }

  option_schema_result found;

private:
  void check_documented(std::string_view name, std::string_view doc) {
    ++found.options;
    if (doc.empty())
      report_problem(
        "option '{}' has no description; give one in its declaration", name);
  }

  template <class T>
  void check_bounds(std::string_view name, const interval<T>& range,
                    const std::vector<T>& values) {
    if (range.min == std::numeric_limits<T>::lowest()
        && range.max == std::numeric_limits<T>::max())
      report_problem("option '{}' is unbounded; specify a range", name);
    for (auto value : values)
      if (!range.contains(value))
        report_problem(
          "the default of '{}' is out of range; change one of the two", name);
  }

  template <class... Args>
  void report_problem(fmt::format_string<Args...> text, Args&&... args) {
    if (found.text.empty())
      found.text = fmt::format(text, std::forward<Args>(args)...);
  }
};

} // namespace

option_schema_result check_option_schema(protocol_factory& factory) {
  option_inspector inspector;
  factory.describe(inspector);
  return std::move(inspector.found);
}

} // namespace caps
