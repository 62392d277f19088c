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

std::string_view json_word(verdict x) {
  switch (x) {
    case verdict::passed:
      return "passed";
    case verdict::failed:
      return "failed";
    case verdict::not_checked:
      return "not_checked";
  }
  return "?";
}

std::string_view word(verdict x) {
  switch (x) {
    case verdict::passed:
      return "pass";
    case verdict::failed:
      return "FAIL";
    case verdict::not_checked:
      return "-";
  }
  return "?";
}

/// Selects the kernels in advance, or each forked run would re-execute the
/// whole command.
void select_kernels(const conformance_options& options,
                    const components& registry) {
  if (!options.scenario.empty())
    return select_kernels_for(conformance_scenario(options, registry).scenario);
  auto settings = options.settings;
  std::erase_if(settings, [](const std::string& x) {
    return !x.starts_with("cpu_kernels") && !x.starts_with("intra_op_threads");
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
    registry.protocols->at(name);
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

  stopwatch all;
  if (!options.json)
    print("{}: scenarios and results in {}\n\n{:<31}{:<7}{}\n",
          options.protocol, conformance_settings.folder.string(), "check", "",
          "found");
  std::vector<std::string> commands;
  auto checks = json_object::array();
  check_conformance(
    conformance_settings, registry, [&](const conformance_check& x) {
      auto failed = x.result == verdict::failed;
      checks.push_back(
        {{"name", x.name},
         {"result", json_word(x.result)},
         {"found", x.finding},
         {"command", failed ? json_object(x.command) : json_object(nullptr)}});
      results.commit();
      if (failed)
        commands.push_back(fmt::format("{}:\n  {}\n", x.name, x.command));
      if (options.json)
        return;
      print("{:<31}{:<7}{}\n", x.name, word(x.result), x.finding);
      std::fflush(stdout);
    });
  auto code = commands.empty() ? exit_code::success : exit_code::failure;
  if (options.json) {
    print_json({{"protocol", options.protocol},
                {"folder", conformance_settings.folder.string()},
                {"checks", checks},
                {"failed", commands.size()},
                {"wall_seconds", all.seconds()}});
    return code;
  }
  print("\n{} of {} checks failed; {:.1f} s\n", commands.size(), checks.size(),
        all.seconds());
  for (const auto& x : commands)
    print("\n{}", x);
  flush_standard_output();
  return code;
}

} // namespace caps
