// The debugger's cursor, which moves through a recording by event, step, round,
// epoch, time or condition. Its position is the sequence number of the last
// handled event. A move past either end stops there and returns false.

#include "runtime/recording/debugger/cursor.hpp"

#include "actors/observation/start_sequence.hpp"
#include "messages/base/errors.hpp"
#include "runtime/engine/planning/run_outline.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/scenario/toml_file.hpp"

#include <fmt/format.h>
#include <toml++/toml.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <sstream>
#include <utility>

namespace caps {

namespace {

constexpr std::array strides{
  std::pair{"event", stride::event}, std::pair{"step", stride::step},
  std::pair{"round", stride::round}, std::pair{"epoch", stride::epoch}};

std::string_view name_of(stride unit) {
  return std::ranges::find(strides, unit, [](auto x) { return x.second; })
    ->first;
}

/// Guards against arbitrary values in a corrupt scenario.
constexpr int64_t round_steps_max = 1'000'000;

/// Returns the length of a round of `communication.kind`, or 1 for schedules
/// without rounds.
int64_t schedule_length_of(recording_file& file) {
  auto text = file.meta("scenario").value_or("");
  toml::table scenario;
  try {
    scenario = parse_toml(text, "scenario");
  } catch (const input_error& e) {
    throw data_error(
      fmt::format("{}: corrupt: cannot parse the recorded scenario: {}",
                  file.path().string(), e.what()));
  }
  auto communication = scenario["communication"];
  auto kind = communication["kind"].value_or(std::string{});
  auto key = kind == "round" ? "steps" : kind == "rotation" ? "interval" : "";
  return std::clamp<int64_t>(communication[key].value_or(int64_t{1}), 1,
                             round_steps_max);
}

/// Returns how many steps a node that marks progress takes in one round. Each
/// step of the exchange schedule stands for the protocol's local steps.
int64_t steps_per_round_of(recording_file& file) {
  if (file.unit() == progress_unit::round) // a federated server counts rounds
    return 1;
  int64_t local_steps = 1;
  if (auto text = file.meta(outline_key))
    local_steps = run_outline::parse(*text, file.path().string()).local_steps;
  local_steps = std::min(local_steps, round_steps_max);
  return std::min(schedule_length_of(file) * local_steps, round_steps_max);
}

/// Returns, by node id, the first event at which a node crashed, started as a
/// late joiner, or was missing from a membership view.
std::map<int64_t, int64_t> first_absences(recording_file& file) {
  std::map<int64_t, int64_t> result;
  auto add = [&](int64_t node, int64_t sequence) {
    auto& first = result.try_emplace(node, sequence).first->second;
    first = std::min(first, sequence);
  };
  query events{file, "SELECT destination, sequence FROM event WHERE kind IN "
                     "('crash', 'down') OR (kind = 'start' AND message = ?)"};
  events.bind(static_cast<int64_t>(late_join_sequence));
  while (events.next())
    add(events.integer(0).value_or(-1), events.number(1));
  // A view is a note such as "view 2 from step 14: nodes 0 2; ...".
  query views{file, "SELECT sequence, substr(text, instr(text, 'nodes') + 5) "
                    "FROM note WHERE node = -1 AND text LIKE 'view %'"};
  while (views.next()) {
    std::istringstream ids{views.text(1)};
    std::set<int64_t> live(std::istream_iterator<int64_t>{ids},
                           std::istream_iterator<int64_t>{});
    for (const auto& node : file.nodes())
      if (!live.contains(node.id))
        add(node.id, views.number(0));
  }
  return result;
}

} // namespace

std::optional<stride> stride_of(std::string_view text) {
  if (text.ends_with('s'))
    text.remove_suffix(1);
  auto found = std::ranges::find(strides, text, [](auto x) { return x.first; });
  if (found == strides.end())
    return std::nullopt;
  return found->second;
}

cursor::cursor(recording_file& file)
  : file_(file), index_(file), position_(file.first() - 1),
    steps_per_round_(steps_per_round_of(file)),
    is_federated_(file.unit() == progress_unit::round) {}

bool cursor::marks_progress(const recorded_node& node) const {
  return (node.role == "parameter_server") == is_federated_;
}

int64_t cursor::time() {
  auto event = find_event(file_, position_);
  return event ? event->time : 0;
}

bool cursor::move(int64_t n, stride unit) {
  switch (unit) {
    case stride::event: {
      auto distance = std::clamp(n, start() - position_, end() - position_);
      position_ += distance;
      return distance == n;
    }
    case stride::step:
      return n > 0 ? forward_steps(n) : back_steps(-n);
    case stride::round:
      return move_rounds(n);
    case stride::epoch:
      return move_epochs(n);
  }
  return false;
}

void cursor::to_event(int64_t sequence) {
  if (file_.events() == 0)
    throw input_error("this recording has no events: its level is "
                      + file_.meta("level").value_or("unknown"));
  if (sequence < file_.first() || sequence > file_.last())
    throw input_error(fmt::format("event {} does not exist: expected {} to {}",
                                  sequence, file_.first(), file_.last()));
  position_ = sequence;
}

void cursor::to_time(std::chrono::nanoseconds time) {
  // Use a binary search, because the table has no index on the time.
  auto low = start(), high = end();
  while (low < high) {
    auto middle = low + (high - low + 1) / 2;
    auto event = find_event(file_, middle);
    if (event && event->time > time.count())
      high = middle - 1;
    else
      low = middle;
  }
  position_ = low;
}

void cursor::to(int64_t n, stride unit) {
  if (n < 0)
    throw input_error(
      fmt::format("{} {}: expected 0 or more", name_of(unit), n));
  if (n == 0)
    return to_start();
  if (unit == stride::event)
    return to_event(n);
  if (unit == stride::epoch) {
    auto found = std::ranges::find(epoch_ends(), n, &epoch_end::epoch);
    if (found == epoch_ends().end())
      throw input_error(fmt::format(
        "no metrics were recorded for epoch {}{}", n,
        epoch_ends().empty() ? ""
                             : fmt::format("; the last recorded epoch is {}",
                                           epoch_ends().back().epoch)));
    position_ = found->sequence;
    return;
  }
  auto steps = unit == stride::round ? n * steps_per_round_ : n;
  if (auto sequence = find_step_completion(steps)) {
    position_ = *sequence;
    return;
  }
  // The step was never completed. Name the node that holds the run back.
  auto last = index_.at(end());
  auto completed = completed_steps(last);
  for (size_t i = 0; i < last.size(); ++i)
    if (marks_progress(file_.nodes()[i]) && last[i].step == completed)
      throw input_error(
        fmt::format("{} {} was not finished: node {} completed only {} steps",
                    name_of(unit), n, file_.nodes()[i].id, completed));
  throw input_error("this recording has no training nodes");
}

bool cursor::until(const event_query& filter) {
  return move_to_match(filter, "AND sequence > ? ORDER BY sequence LIMIT 1");
}

bool cursor::until_back(const event_query& filter) {
  return move_to_match(filter,
                       "AND sequence < ? ORDER BY sequence DESC LIMIT 1");
}

bool cursor::move_to_match(const event_query& filter, std::string_view order) {
  auto found = filter.ask("sequence", order).bind(position_).first_integer();
  position_ = found.value_or(position_);
  return found.has_value();
}

int64_t cursor::rounds_at(int64_t position) {
  return completed_steps(index_.at(position)) / steps_per_round_;
}

int64_t cursor::epochs() {
  int64_t result = 0;
  for (const auto& boundary : epoch_ends())
    if (boundary.sequence <= position_)
      result = std::max(result, boundary.epoch);
  return result;
}

bool cursor::forward_steps(int64_t n) {
  auto left = n;
  index_.steps_between(position_, end(), [&](int64_t sequence) {
    position_ = sequence;
    return --left > 0;
  });
  if (left > 0)
    to_end();
  return left == 0;
}

bool cursor::back_steps(int64_t n) {
  // The index scans only forward, so go back one block at a time.
  auto high = position_ - 1;
  while (high > start()) {
    auto low = std::max(start(), high - index_.spacing());
    std::vector<int64_t> found;
    index_.steps_between(low, high, [&](int64_t sequence) {
      found.push_back(sequence);
      return true;
    });
    auto count = static_cast<int64_t>(found.size());
    if (count >= n) {
      position_ = found[static_cast<size_t>(count - n)];
      return true;
    }
    n -= count;
    high = low;
  }
  to_start();
  return false;
}

bool cursor::move_rounds(int64_t n) {
  // The first move back goes to the last end of a round before this event.
  auto target = n < 0 && position_ > start() ? rounds_at(position_ - 1) + 1 + n
                                             : rounds() + n;
  if (target <= 0) {
    to_start();
    return target == 0;
  }
  auto sequence = find_step_completion(target * steps_per_round_);
  position_ = sequence.value_or(end());
  return sequence.has_value();
}

bool cursor::move_epochs(int64_t n) {
  const auto& ends = epoch_ends();
  if (n > 0) {
    for (const auto& end : ends)
      if (end.sequence > position_ && --n == 0) {
        position_ = end.sequence;
        return true;
      }
    to_end();
    return false;
  }
  for (auto boundary = ends.rbegin(); boundary != ends.rend(); ++boundary)
    if (boundary->sequence < position_ && ++n == 0) {
      position_ = boundary->sequence;
      return true;
    }
  to_start();
  // The start of the recording counts as one more boundary.
  return n == -1;
}

std::optional<int64_t> cursor::find_step_completion(int64_t n) {
  if (std::ranges::none_of(file_.nodes(),
                           [this](const auto& x) { return marks_progress(x); }))
    return std::nullopt;
  return index_.first_where([&](const std::vector<node_progress>& nodes) {
    return completed_steps(nodes) >= n;
  });
}

/// A node that returns may be far behind the others. Counting it again would
/// let the run's progress decrease, so it stays left out.
int64_t cursor::completed_steps(const std::vector<node_progress>& nodes) {
  if (!absences_)
    absences_ = first_absences(file_);
  auto position = start();
  for (const auto& node : nodes)
    position = std::max(position, node.sequence);
  std::optional<int64_t> slowest;
  int64_t fastest = 0;
  for (size_t i = 0; i < nodes.size(); ++i) {
    const auto& node = file_.nodes()[i];
    if (!marks_progress(node))
      continue;
    auto step = nodes[i].step;
    fastest = std::max(fastest, step);
    if (auto absence = absences_->find(node.id);
        absence == absences_->end() || position < absence->second)
      slowest = std::min(step, slowest.value_or(step));
  }
  return slowest.value_or(fastest);
}

/// Returns the last event of each epoch. If nodes report separately, the last
/// report ends the epoch.
const std::vector<cursor::epoch_end>& cursor::epoch_ends() {
  if (file_.report_unit() != progress_unit::epoch)
    throw input_error(fmt::format(
      "this run counts {} instead of epochs; use a time, step or round",
      unit_plural(file_.report_unit())));
  if (epoch_ends_)
    return *epoch_ends_;
  epoch_ends_.emplace();
  query rows{file_, "SELECT epoch, max(sequence) FROM metric WHERE epoch > 0 "
                    "GROUP BY epoch ORDER BY epoch"};
  while (rows.next())
    // In a truncated recording, the events may end earlier.
    epoch_ends_->push_back(
      {rows.number(0), std::clamp(rows.number(1), start(), end())});
  return *epoch_ends_;
}

} // namespace caps
