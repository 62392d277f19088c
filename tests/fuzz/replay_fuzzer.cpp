// Fuzzes debugger commands and event conditions on a valid recording.

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/session.hpp"
#include "runtime/recording/debugger/snapshot_states.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "tests/fuzz/fuzzer.hpp"
#include "tests/runtime/recording/debugger/synthetic_recording.hpp"

namespace {

struct open_recording {
  open_recording() {
    caps::test::make_ring(made, 6);
    made.commit();
  }

  caps::test::synthetic_recording made;
};

/// Returns whether a command might write a file and must be skipped.
bool may_write(std::string_view line) {
  auto start = line.find_first_not_of(" \t\r");
  if (start == std::string_view::npos)
    return false;
  line.remove_prefix(start);
  return line.front() == 'e' || line.starts_with("pl");
}

} // namespace

void caps::test::fuzz(std::string_view input) {
  static const open_recording open;
  static recording_file recording{open.made.file()};
  static snapshot_states states{recording};
  session walk{recording, states};
  walk.limit(std::chrono::milliseconds{200});
  while (!input.empty()) {
    auto end = std::min(input.find('\n'), input.size());
    auto line = input.substr(0, end);
    input.remove_prefix(std::min(end + 1, input.size()));
    if (may_write(line))
      continue;
    try {
      walk.completions(line);
      walk.execute(line);
    } catch (const error&) {}
  }
}
