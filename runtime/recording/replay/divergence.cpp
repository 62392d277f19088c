// Compares a replayed event with the recorded one, and describes a mismatch.
// "Divergence" here means such a mismatch, not an exploding loss.

#include "runtime/recording/replay/divergence.hpp"

#include "actors/observation/event_sink.hpp"
#include "messages/base/options.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>

namespace caps {

namespace {

template <class T>
std::string value_text(const T& value) {
  if constexpr (std::is_same_v<T, double>)
    return to_text(value);
  else if constexpr (std::is_same_v<T, std::chrono::nanoseconds>)
    return time_text(value.count());
  else
    return fmt::to_string(value);
}

template <class T>
std::string value_text(const std::optional<T>& value) {
  return value ? value_text(*value) : "none";
}

} // namespace

std::string divergence::text() const {
  return fmt::format("{}: {} (recorded, replayed)", event_text(recorded),
                     fmt::join(differences, "; "));
}

error divergence_error(const std::filesystem::path& recording,
                       const divergence& mismatch) {
  return error(fmt::format("{}: replay diverges from the recording at {}",
                           recording.string(), mismatch.text()));
}

std::vector<std::string> differences(const event_row& recorded,
                                     const event_row& now) {
  std::vector<std::string> result;
  auto compare
    = [&](const char* name, const auto& expected, const auto& actual) {
        if (!(expected == actual))
          result.push_back(fmt::format("{}: {}, {}", name, value_text(expected),
                                       value_text(actual)));
      };
  using time = std::optional<std::chrono::nanoseconds>;
  compare("sequence", recorded.sequence, now.sequence);
  compare("time", time{recorded.time}, time{now.time});
  compare("kind", recorded.kind, now.kind);
  compare("source", recorded.source, now.source);
  compare("destination", recorded.destination, now.destination);
  compare("message", recorded.message, now.message);
  compare("step", recorded.step, now.step);
  compare("version", recorded.version, now.version);
  compare("bytes", recorded.bytes, now.bytes);
  compare("cause", recorded.cause, now.cause);
  compare("sent", time{recorded.sent}, time{now.sent});
  // The process was killed, or the node failed, during this event. The
  // remaining columns are its results, which are thus unknown.
  if (is_incomplete(recorded))
    return result;
  compare("staleness", recorded.staleness, now.staleness);
  compare("digest", recorded.digest, now.digest);
  compare("state", recorded.state, now.state);
  compare("node_step", recorded.node_step, now.node_step);
  compare("loss", recorded.loss, now.loss);
  compare("norm", recorded.norm, now.norm);
  return result;
}

std::string event_text(const event_row& event) {
  auto description
    = is_between_nodes(event)
        ? fmt::format("{} from node {} to node {}", event.kind, event.source,
                      event.destination)
        : fmt::format("{} at node {}", event.kind, event.destination);
  return fmt::format("event {} ({})", event.sequence, description);
}

std::optional<divergence> compare_event(const event_row& recorded,
                                        const event_end& replayed) {
  auto row = row_of(replayed, recorded.wall);
  auto found = differences(recorded, row);
  if (found.empty())
    return std::nullopt;
  return divergence{recorded, std::move(row), std::move(found)};
}

} // namespace caps
