// Implements `caps_runtime test-protocol`: runs the conformance suite on a
// protocol and prints each result, with a command that reproduces each failure.

#include "runtime/experiments/conformance/test_protocol.hpp"

#include "runtime/bridge/python_protocol.hpp"
#include "runtime/experiments/conformance/conformance.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/reporting/outputs/json_output.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"
#include "runtime/scenario/overrides.hpp"
#include "runtime/scenario/reader.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

std::string_view json_word(verdict result) {
  switch (result) {
    case verdict::passed:
      return "passed";
    case verdict::failed:
      return "failed";
    case verdict::not_checked:
      return "not_checked";
  }
  return "?";
}

std::string_view word(verdict result) {
  switch (result) {
    case verdict::passed:
      return "pass";
    case verdict::failed:
      return "FAIL";
    case verdict::not_checked:
      return "-";
  }
  return "?";
}

/// Selects the CPU kernels before the first run. Selecting them may re-execute
/// the process, so a child process that did it would restart the whole command.
void select_kernels(const conformance_options& options,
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

} // namespace

exit_code test_protocol(const protocol_test_options& options,
                        const components& registry) {
  reject_settings(options.settings, {"protocol.name", "protocol.python"},
                  "use --protocol");
  conformance_options conformance_settings;
  conformance_settings.protocol = options.protocol;
  conformance_settings.scenario = options.scenario;
  conformance_settings.settings = options.settings;
  auto name = options.protocol;
  if (name.empty() || name.ends_with(".py"))
    throw input_error("name the protocol to test: --protocol NAME, or "
                      "file.py:Class");
  if (!names_python_protocol(name))
    registry.protocols->at(name); // throws if the name is unknown
  else
    name.erase(0, name.rfind(':') + 1);
  select_kernels(conformance_settings, registry);
  output_directory results{options.out.empty()
                             ? default_output_directory("test-protocol-" + name)
                             : options.out,
                           options.force};
  conformance_settings.folder = results.path();
  conformance_settings.claim
    = [&](const std::vector<std::string>& names) { results.claim(names); };
  conformance_settings.limit = std::chrono::seconds{options.timeout_seconds};

  stopwatch elapsed;
  if (!options.json)
    print("{}: scenarios and results in {}\n\n{:<31}{:<7}{}\n",
          options.protocol, conformance_settings.folder.string(), "check", "",
          "found");
  std::vector<std::string> commands;
  auto checks = json_object::array();
  check_conformance(
    conformance_settings, registry, [&](const conformance_check& check) {
      auto failed = check.result == verdict::failed;
      checks.push_back({{"name", check.name},
                        {"result", json_word(check.result)},
                        {"found", check.finding},
                        {"command", failed ? json_object(check.command)
                                           : json_object(nullptr)}});
      results.commit();
      if (failed)
        commands.push_back(
          fmt::format("{}:\n  {}\n", check.name, check.command));
      if (options.json)
        return;
      print("{:<31}{:<7}{}\n", check.name, word(check.result), check.finding);
      std::fflush(stdout);
    });
  auto code = commands.empty() ? exit_code::success : exit_code::failure;
  if (options.json) {
    print_json({{"protocol", options.protocol},
                {"folder", conformance_settings.folder.string()},
                {"checks", checks},
                {"failed", commands.size()},
                {"wall_seconds", elapsed.seconds()}});
    return code;
  }
  print("\n{} of {} checks failed; {:.1f} s\n", commands.size(), checks.size(),
        elapsed.seconds());
  for (const auto& command : commands)
    print("\n{}", command);
  flush_standard_output();
  return code;
}

} // namespace caps
