// The syntax of a position in a recording, for `goto` and every `--at`. A
// position is the last handled event, which the user names by number, time,
// step, round, epoch or bookmark.

#include "runtime/recording/debugger/position.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/options.hpp"
#include "runtime/recording/debugger/words.hpp"

#include <fmt/format.h>

#include <cctype>

namespace caps {

namespace {

void move_to_time(cursor& place, const std::string& text) {
  auto time = parse_duration(text);
  auto before = place.position();
  place.to_end();
  if (auto last = std::chrono::nanoseconds{place.time()}; time > last) {
    place.to_position(before);
    throw input_error(
      fmt::format("the recording ends at {}; choose an earlier time, or 'end'",
                  to_text(last)));
  }
  place.to_time(time);
}

} // namespace

void move_to_position(cursor& place, std::string_view text,
                      const std::map<std::string, int64_t>& bookmarks) {
  words in{text};
  // A bare number is an event. If a unit follows, as in "30 ms", it is a time.
  if (auto event = in.accept_number()) {
    if (in.done())
      place.to(*event, stride::event);
    else
      move_to_time(place, fmt::format("{} {}", *event, in.rest()));
    return;
  }
  auto word = in.word("position");
  auto unit = stride_of(word);
  if (word == "start")
    place.to_start();
  else if (word == "end")
    place.to_end();
  else if (unit)
    place.to(in.number(word), *unit);
  else if (auto mark = bookmarks.find(word); mark != bookmarks.end())
    place.to_position(mark->second);
  else if (std::isdigit(static_cast<unsigned char>(word.front())) != 0)
    move_to_time(place, word + in.rest());
  else
    throw input_error(
      fmt::format("invalid position '{}': expected a time (1.5s), event N, "
                  "step N, round N, epoch N, {}start or end",
                  word, bookmarks.empty() ? "" : "the name of a mark, "));
  in.finish();
}

int64_t event_at_position(recording_file& file, std::string_view text,
                          std::string_view option) {
  cursor place{file};
  try {
    move_to_position(place, text);
  } catch (const input_error& e) {
    throw input_error(fmt::format("{} {}: {}", option, text, e.what()));
  }
  return place.position();
}

} // namespace caps
