// Fuzzes the recording reader. The input describes mutations of a valid
// recording, which is then opened, inspected with the debugger and verified.

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/session.hpp"
#include "runtime/recording/debugger/snapshot_states.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/store/integrity.hpp"
#include "tests/fuzz/fuzzer.hpp"
#include "tests/runtime/recording/debugger/synthetic_recording.hpp"

namespace {

/// Returns the bytes of a valid recording.
std::string valid_recording() {
  caps::test::synthetic_recording made;
  caps::test::make_ring(made, 4);
  made.commit();
  return caps::test::read_text(made.file());
}

/// Consumes a big-endian integer of `bytes` bytes.
size_t take_number(std::string_view& input, size_t bytes) {
  size_t result = 0;
  for (size_t i = 0; i < bytes; ++i)
    result = result * 256 + caps::test::choose(input, 256);
  return result;
}

/// Applies the mutations in `input`. The first byte selects truncation at the
/// offset that follows. Each mutation is a three-byte offset and one byte to
/// add there.
std::string corrupt(std::string recording, std::string_view input) {
  if (caps::test::choose(input, 2) == 1)
    recording.resize(take_number(input, 3) % recording.size());
  while (!input.empty() && !recording.empty()) {
    auto at = take_number(input, 3) % recording.size();
    auto by = caps::test::choose(input, 256);
    recording[at]
      = static_cast<char>(static_cast<unsigned char>(recording[at]) + by);
  }
  return recording;
}

constexpr const char* lines[]
  = {"where",    "nodes",          "show 0",         "step 5",         "back",
     "why",      "messages",       "goto end",       "show 1 a",       "when 0",
     "diff 0 1", "print count(*)", "until loss > 0", "print test_loss"};

} // namespace

void caps::test::fuzz(std::string_view input) {
  static const temporary_folder folder;
  static const auto file = folder / "run.caps";
  static const auto pristine = valid_recording();
  write_text(file, corrupt(pristine, input));
  try {
    recording_file recording{file};
    snapshot_states states{recording};
    session walk{recording, states};
    walk.limit(std::chrono::seconds{1});
    for (auto line : lines) {
      try {
        walk.execute(line);
      } catch (const error&) {}
    }
    check_integrity(recording);
  } catch (const error&) {}
}
