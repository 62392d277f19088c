// Implements `caps_runtime test-protocol`: runs the conformance suite on a
// protocol and prints each result, with the likely cause of each failure and a
// command that reproduces it.

#include "runtime/experiments/conformance/test_protocol.hpp"

#include "runtime/experiments/conformance/conformance.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"
#include "runtime/scenario/overrides.hpp"
#include "runtime/scenario/reader.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <sstream>
#include <utility>

namespace caps {

namespace {

/// How a `verdict` is spelled in the JSON and in the text output.
struct verdict_words {
  std::string_view json;
  std::string_view text;
};

verdict_words words_for(verdict result) {
  constexpr verdict_words all[]{
    {"passed", "pass"}, {"failed", "FAIL"}, {"not_checked", "-"}};
  return all[std::to_underlying(result)];
}

/// Selects the CPU kernels before the first run. Selecting them may re-execute
/// the process, so a child process that did it would restart the whole command.
void select_kernels(const protocol_test_options& options,
                    const components& registry) {
  if (!options.scenario.empty())
    return select_kernels_for(conformance_scenario(options, registry).scenario);
  auto settings = options.settings;
  std::erase_if(settings, [](const std::string& setting) {
    return !setting.starts_with("cpu_kernels")
           && !setting.starts_with("intra_op_threads");
  });
  select_kernels_for(
    parse_scenario("", "the command line", settings, registry).scenario);
}

/// Collects the failed checks, and explains each cause only once.
class failure_list {
public:
  /// Returns the text for the check's row in the table.
  std::string add(const conformance_check& check) {
    ++count_;
    auto lines = lines_of(check.finding);
    // A protocol that fails on ideal links fails elsewhere for the same reason.
    auto same = std::ranges::find_if(causes_, [&](const auto& known) {
      return known.first == "ideal links" || known.second == lines.back();
    });
    if (same != causes_.end())
      return fmt::format("see '{}'", same->first);
    causes_.emplace_back(check.name, lines.back());
    text_ += fmt::format("\n{}:\n    {}\n  To reproduce:\n    {}\n", check.name,
                         fmt::join(lines, "\n    "), check.command);
    return "see below";
  }

  size_t count() const noexcept { return count_; }

  const std::string& text() const noexcept { return text_; }

private:
  static std::vector<std::string> lines_of(const std::string& text) {
    std::vector<std::string> lines;
    std::istringstream in{text.empty() ? "failed without a message" : text};
    for (std::string line; std::getline(in, line);)
      lines.push_back(line);
    return lines;
  }

  size_t count_ = 0;
  /// The name and the last line, the remedy, of each explained check.
  std::vector<std::pair<std::string, std::string>> causes_;
  std::string text_;
};

} // namespace

exit_code test_protocol(const protocol_test_options& options,
                        const components& registry) {
  reject_settings(options.settings, {"protocol.name", "protocol.python"},
                  "use --protocol");
  auto name = options.protocol;
  if (name.empty() || name.ends_with(".py"))
    throw input_error("name the protocol to test: --protocol NAME, or "
                      "file.py:Class");
  if (!names_python_protocol(name))
    registry.protocols->at(name); // throws if the name is unknown
  else
    name.erase(0, name.rfind(':') + 1);
  select_kernels(options, registry);
  output_directory results{options.out.empty()
                             ? default_output_directory("test-protocol-" + name)
                             : options.out,
                           options.force};

  stopwatch elapsed;
  if (!options.json)
    print("{}: scenarios and results in {}\n\n{:<31}{:<7}{}\n",
          options.protocol, results.path().string(), "check", "", "found");
  failure_list failures;
  auto checks = json_object::array();
  check_conformance(
    options, registry, results, [&](const conformance_check& check) {
      auto failed = check.result == verdict::failed;
      checks.push_back({{"name", check.name},
                        {"result", words_for(check.result).json},
                        {"found", check.finding},
                        {"command", failed ? json_object(check.command)
                                           : json_object(nullptr)}});
      results.commit();
      auto found = failed ? failures.add(check)
                          : check.finding.substr(0, check.finding.find('\n'));
      if (options.json)
        return;
      print("{:<31}{:<7}{}\n", check.name, words_for(check.result).text, found);
      std::fflush(stdout);
    });
  auto code = failures.count() == 0 ? exit_code::success : exit_code::failure;
  if (options.json) {
    print_json({{"protocol", options.protocol},
                {"folder", results.path().string()},
                {"checks", checks},
                {"failed", failures.count()},
                {"wall_seconds", elapsed.seconds()}});
    return code;
  }
  print("\n{} of {} checks failed; {:.1f} s\n", failures.count(), checks.size(),
        elapsed.seconds());
  print_text(failures.text());
  flush_standard_output();
  return code;
}

} // namespace caps
