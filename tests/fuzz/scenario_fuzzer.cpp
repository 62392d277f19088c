// Fuzzes the scenario parser. Accepted scenarios must round-trip through
// `to_toml`.

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/scenario/plugin/components.hpp"
#include "runtime/scenario/reader.hpp"
#include "runtime/scenario/writer.hpp"
#include "tests/fuzz/fuzzer.hpp"

void caps::test::fuzz(std::string_view input) {
  // Skip inputs that may refer to other files.
  for (auto key : {"include", "plugins", "python"})
    if (input.find(key) != std::string_view::npos)
      return;
  static const auto registry = built_in_components();
  auto read = [](std::string_view text) {
    return parse_scenario(text, "input", {}, registry).scenario;
  };
  std::string text;
  try {
    auto parsed = read(input);
    text = to_toml(parsed);
  } catch (const error&) {
    return;
  }
  auto again = read(text);
  require(to_toml(again) == text, "the scenario round-trips");
}
