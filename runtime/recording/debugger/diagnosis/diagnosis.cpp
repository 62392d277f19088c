// Finds out why a recorded run diverged or degraded, by combining the causes in
// training with incidents such as partitions and node failures. Also formats
// the findings as text and JSON.

#include "runtime/recording/debugger/diagnosis/diagnosis.hpp"

#include "runtime/os/subprocess.hpp"
#include "runtime/recording/debugger/diagnosis/incidents.hpp"
#include "runtime/recording/debugger/diagnosis/training_causes.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/recording/format/printable.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <utility>

namespace caps {

namespace {

/// Indexed by `cause_kind`.
constexpr std::array cause_names{
  "data",          "byzantine", "protocol",  "compression",  "staleness",
  "learning_rate", "setting",   "partition", "node_failure", "unknown"};

/// The text shows only the start of a larger batch.
constexpr size_t batch_shown_max = 32;

std::string debugger_command(const diagnosis& run, const finding& found) {
  return fmt::format("{} --at {}", run.command("replay"), found.event);
}

std::string finding_text(const diagnosis& run, const finding& found) {
  auto result = found.summary + "\n";
  auto add = [&](const char* label, const std::vector<std::string>& lines) {
    for (const auto& line : lines)
      if (!line.empty())
        result += fmt::format("  {:<10}{}\n", std::exchange(label, ""), line);
  };
  add("evidence:", found.evidence);
  if (!found.batch.empty())
    add("batch:", {listed("sample", found.batch, batch_shown_max)});
  add("spread:", found.spread);
  add("advice:", {found.advice});
  add("debug:", {debugger_command(run, found)});
  return result;
}

} // namespace

std::string diagnosis::command(const std::string& name) const {
  // Keep the path from looking like an option.
  std::string path = recording.string().starts_with('-') ? "./" : "";
  path += recording.string();
  return fmt::format("caps_runtime {} {}", name, shell_quote(path));
}

std::string diagnosis::text() const {
  std::string result;
  for (const auto& found : findings)
    result += finding_text(*this, found);
  if (!remark.empty())
    result += remark + "\n";
  return result.empty() ? "No abnormal event was found.\n"
                        : printable_lines(std::move(result));
}

nlohmann::ordered_json diagnosis::json() const {
  using object = nlohmann::ordered_json;
  auto nullable = [](const auto& x) { return x ? object(*x) : object(); };
  auto unless_empty
    = [](const std::string& x) { return x.empty() ? object() : object(x); };
  auto all = object::array();
  for (const auto& found : findings)
    all.push_back(
      {{"cause", cause_names.at(static_cast<size_t>(found.cause))},
       {"summary", found.summary},
       {"event", found.event},
       {"node", nullable(found.node)},
       {"step", nullable(found.step)},
       {"layer", unless_empty(found.layer)},
       {"handler", unless_empty(found.handler)},
       {"batch", found.batch},
       {"samples", found.samples},
       {"message", found.message ? to_json(*found.message) : object()},
       {"evidence", found.evidence},
       {"spread", found.spread},
       {"advice", found.advice},
       {"command", debugger_command(*this, found)}});
  return {{"findings", std::move(all)},
          {"remark", unless_empty(remark)},
          {"text", text()}};
}

diagnosis diagnose(recording_file& file, const diagnosis_options& options) {
  diagnosis result{file.path()};
  if (file.events() == 0) {
    result.remark = "A diagnosis needs recorded events; repeat the run with "
                    "--record events.";
    return result;
  }
  add_training_causes(file, options, result);
  add_incidents(file, result.findings);
  std::ranges::stable_sort(result.findings, {}, &finding::event);
  return result;
}

} // namespace caps
