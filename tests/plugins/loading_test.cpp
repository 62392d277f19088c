// End-to-end tests of plugin lookup and load errors.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"

#include <sys/stat.h>

#include <filesystem>

using caps::test::cli_sandbox;
using caps::test::process_options;
using caps::test::process_result;
using caps::test::read_text;
using caps::test::tiny_scenario;
using caps::test::write_text;

namespace {

std::string plugin(const std::string& name) {
  return std::string{CAPS_TEST_PLUGINS} + "/" + name + ".so";
}

process_result list_with(const std::string& file,
                         const std::string& fault = "") {
  process_options options;
  options.environment = {"CAPS_TEST_FAULT=" + fault};
  return cli_sandbox{}.caps({"list", "optimizers", "--plugin", file}, options);
}

void check_rejected(const process_result& got, const std::string& expected) {
  CHECK(got.err == "error: " + expected + "\n");
  CHECK(got.out == "");
  CHECK(got.code == 2);
}

} // namespace

TEST_CASE("files that are not plugins are rejected", "[loading]") {
  cli_sandbox sandbox;
  auto load = [&](const std::string& file) {
    return sandbox.caps({"list", "models", "--plugin", file});
  };
  check_rejected(load("none.so"), "plugin none.so cannot be read: No such file "
                                  "or directory");
  check_rejected(load("."),
                 "plugin . is not a regular file, expected a shared library");
  mkfifo((sandbox / "pipe.so").c_str(), 0600);
  check_rejected(
    load("pipe.so"),
    "plugin pipe.so is not a regular file, expected a shared library");
  check_rejected(load("scenario.toml"),
                 "plugin scenario.toml is not a shared library");
  write_text(sandbox / "empty.so", "");
  check_rejected(load("empty.so"), "plugin empty.so is not a shared library");
  write_text(sandbox / "short.so", "\x7f"
                                   "ELF and nothing else");
  check_rejected(load("short.so"), "plugin short.so is truncated");
  auto whole = read_text(plugin("fails_to_register"));
  // Truncate the loadable segments; the trailing debug symbols are optional.
  for (auto part : {0.01, 0.1, 0.25}) {
    auto size = static_cast<double>(whole.size()) * part;
    write_text(sandbox / "cut.so", whole.substr(0, static_cast<size_t>(size)));
    check_rejected(load("cut.so"), "plugin cut.so is truncated");
  }
  auto other = whole;
  other[16] = 1; // an object file
  write_text(sandbox / "other.so", other);
  check_rejected(
    load("other.so"),
    "plugin other.so is not a shared library for this architecture");
  // A valid shared library without the ABI marker.
  other = whole;
  for (size_t i; (i = other.find("caps plugin abi")) != std::string::npos;)
    other[i] = 'C';
  write_text(sandbox / "other.so", other);
  check_rejected(load("other.so"), "plugin other.so has no entry point "
                                   "caps_plugin(); define it with CAPS_PLUGIN");
}

TEST_CASE("a plugin for another version is rejected before loading",
          "[loading]") {
  auto file = plugin("other_version");
  check_rejected(list_with(file),
                 "plugin " + file
                   + " has an incompatible ABI (caps is 0.0.1 in the plugin "
                     "and 0.1.0 in the runtime); rebuild it for this runtime");
}

TEST_CASE("a plugin with missing symbols is rejected", "[loading]") {
  auto file = plugin("missing_function");
  check_rejected(list_with(file),
                 "plugin " + file
                   + " cannot be loaded: undefined symbol: caps::removed(char "
                     "const*, double)");
  file = plugin("no_entry");
  check_rejected(list_with(file), "plugin " + file
                                    + " cannot be loaded: undefined symbol: "
                                      "caps_plugin");
}

TEST_CASE("a plugin that fails to register is rejected", "[loading]") {
  auto file = plugin("fails_to_register");
  auto fails = "plugin " + file + " failed to register its components";
  check_rejected(list_with(file, "twice"),
                 fails + ": optimizer 'twin' is registered twice");
  check_rejected(list_with(file, "taken"),
                 fails + ": protocol 'dsgd' is registered twice");
  check_rejected(list_with(file, "message"),
                 fails
                   + ": message type 'caps::tensor_payload' is registered "
                     "twice");
  check_rejected(list_with(file, "throws"), fails + ": injected failure");
  check_rejected(list_with(file, "throws a number"),
                 fails + ": unknown exception");
}

TEST_CASE("list includes the components of a plugin", "[loading]") {
  auto got = list_with(plugin("fails_to_register"));
  CHECK(got.code == 0);
  CHECK_THAT(got.out, contains("\ntwin  "));
  CHECK_THAT(cli_sandbox{}.caps({"list", "optimizers"}).out, !contains("twin"));
}

TEST_CASE("plugin paths are relative to the scenario file", "[loading]") {
  cli_sandbox sandbox;
  std::filesystem::create_directories(sandbox / "base/lib");
  std::filesystem::copy_file(plugin("fails_to_register"),
                             sandbox / "base/lib/twin.so");
  auto use = "[optimizer]\nname = \"twin\"\nlr = 0.01\n";
  // A path in an included file is relative to that file.
  write_text(sandbox / "base/base.toml",
             tiny_scenario + "[plugins]\nload = [\"lib/twin.so\"]\n");
  write_text(sandbox / "scenario.toml",
             std::string{"include = \"base/base.toml\"\n"} + use);
  auto got = sandbox.train();
  CHECK(got.err == "");
  REQUIRE(got.code == 0);
  // The resolved scenario works from any directory.
  auto absolute = std::filesystem::canonical(sandbox / "base/lib/twin.so");
  auto resolved = read_text(sandbox / "out/scenario.toml");
  CHECK_THAT(resolved,
             contains("[plugins]\nload = [\"" + absolute.string() + "\"]"));
  write_text(sandbox / "base/scenario.toml", resolved);
  CHECK(sandbox.caps({"check", "--trust", "base/scenario.toml"}).code == 0);
  // On the command line it is relative to the working directory.
  write_text(sandbox / "scenario.toml", tiny_scenario + use);
  CHECK(sandbox.caps({"check", "scenario.toml"}).code == 2);
  for (const std::string option : {"--plugin=base/lib/twin.so",
                                   "--set=plugins.load=['base/lib/twin.so']"}) {
    auto checked = sandbox.caps({"check", "--trust", "scenario.toml", option});
    CHECK(checked.err == "");
    CHECK_THAT(checked.out, contains(absolute.string()));
  }
  // A plugin named in both places is loaded once.
  write_text(sandbox / "scenario.toml", tiny_scenario + use
                                          + "[plugins]\nload = "
                                            "[\"base/lib/twin.so\"]\n");
  CHECK(sandbox.caps({"check", "scenario.toml", "--plugin", "base/lib/twin.so"})
          .code
        == 0);
  CHECK(sandbox.train({"--force", "--processes", "2"}).code == 0);
}

TEST_CASE("errors in [plugins] include their location", "[loading]") {
  auto check = [](const std::string& list, const std::string& expected) {
    cli_sandbox sandbox{"[plugins]\nload = " + list + "\n"};
    check_rejected(sandbox.caps({"check", "--trust", "scenario.toml"}),
                   expected);
  };
  check("[\"none.so\"]", "scenario.toml:2:9: plugins.load: plugin none.so "
                         "cannot be read: No such file or directory");
  check("[7]", "scenario.toml:2:9: plugins.load: expected strings, found 7 "
               "(integer)");
  check("\"none.so\"", "scenario.toml:2:8: plugins.load: expected an array, "
                       "found \"none.so\" (string)");
}

TEST_CASE("a recording never loads a plugin without consent", "[loading]") {
  cli_sandbox sandbox{tiny_scenario
                      + "[optimizer]\nname = \"twin\"\nlr = 0.01\n"};
  auto file = plugin("fails_to_register");
  REQUIRE(sandbox.train({"--plugin", file, "--record", "events"}).code == 0);
  const std::string recording = "out/run.caps";
  const std::vector<std::vector<std::string>> commands{
    {"replay", recording, "--verify"},
    {"fork", recording, "--at", "5", "--out", "fork", "--force", "--quiet"}};
  for (auto command : commands) {
    check_rejected(
      sandbox.caps(command),
      recording + " (scenario):7:9: plugins.load: loading " + file
        + " would execute its code; pass --trust if you trust its source");
    command.insert(command.end(), {"--plugin", file});
    CHECK(sandbox.caps(command).code == 0);
    command.resize(command.size() - 2);
    command.emplace_back("--trust");
    CHECK(sandbox.caps(command).code == 0);
  }
  auto replay = [&](const std::vector<std::string>& more) {
    std::vector<std::string> command{"replay",   recording,   "--command",
                                     "exact on", "--command", "step 5"};
    command.insert(command.end(), more.begin(), more.end());
    return sandbox.caps(command);
  };
  CHECK_THAT(replay({}).err, contains("pass --trust"));
  CHECK(replay({"--trust"}).code == 0);
  // Commands that do not execute plugin code need no consent.
  CHECK(sandbox.caps({"replay", recording, "--command", "step 5"}).code == 0);
}

TEST_CASE("a plugin keeps the loader of Python protocols", "[loading]") {
  cli_sandbox sandbox{std::string{"protocol.python = 'absent.py:Class'\n"}};
  auto got = sandbox.caps({"check", "--trust", "scenario.toml", "--plugin",
                           plugin("fails_to_register")});
  CHECK_THAT(got.err, contains("protocol.python: "));
  CHECK(got.code == 2);
}
