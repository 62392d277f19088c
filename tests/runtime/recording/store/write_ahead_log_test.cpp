#include "tests/support/catch.hpp"

#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/format/schema.hpp"
#include "runtime/recording/store/recording_writer.hpp"
#include "runtime/recording/store/write_ahead_log.hpp"
#include "tests/support/files.hpp"

#include <string_view>

namespace write_ahead_log_test {

using namespace caps;
using namespace caps::test;

namespace {

event_row event(int64_t sequence, int64_t wall) {
  event_row result;
  result.sequence = sequence;
  result.time = 10 * sequence;
  result.wall = wall;
  result.kind = "gradient_ready";
  result.destination = 2;
  result.loss = 0.5;
  return result;
}

/// The recording of a process that was killed during its fifth event, with two
/// events committed.
class killed_process {
public:
  killed_process() {
    recording_writer writer{file,
                            {{{"schema", std::to_string(recording_version)}},
                             {{2, "peer", "peer 2", "[]"}}}};
    write_ahead_log last{file};
    for (int64_t i = 1; i <= 5; ++i) {
      last.add(event(i, 0));
      if (i < 5)
        last.add(event(i, 100 * i));
      if (i <= 2)
        writer.add(event(i, 100 * i));
      if (i == 2) {
        writer.commit();
        last.forget(2);
      }
    }
    constexpr std::string_view message{"a view"};
    last.add_payload(4, 2, message);
    last.add(note_row{4, 40, 2, false, "hears of it"});
    // Save the log files as a kill would leave them.
    for (auto ending : write_ahead_log_suffixes)
      std::filesystem::copy_file(file + ending, kept(ending));
  }

  /// Restores the log files that the destructor removed.
  void put_back() const {
    for (auto ending : write_ahead_log_suffixes)
      std::filesystem::copy_file(
        kept(ending), file + ending,
        std::filesystem::copy_options::overwrite_existing);
  }

  std::string kept(const char* ending) const {
    return (folder / (std::string{"kept"} + ending)).string();
  }

  temporary_folder folder;
  std::string file = (folder / "part-0.caps").string();
};

} // namespace

TEST_CASE("uncommitted events are recovered from the write-ahead log",
          "[write_ahead_log]") {
  killed_process killed;
  CHECK(recording_file{killed.file}.events() == 2);
  killed.put_back();
  recover_recording(killed.file);
  recording_file whole{killed.file};
  CHECK(whole.events() == 5);
  query walls{whole, "SELECT wall, loss FROM event ORDER BY sequence"};
  for (int64_t wall : {100, 200, 300, 400, 0}) {
    REQUIRE(walls.next());
    CHECK(walls.integer(0) == wall);
    CHECK(walls.real(1) == 0.5);
  }
  query notes{whole, "SELECT text FROM note"};
  REQUIRE(notes.next());
  CHECK(notes.text(0) == "hears of it");
  CHECK_FALSE(notes.next());
  query payloads{whole, "SELECT sequence FROM payload"};
  REQUIRE(payloads.next());
  CHECK(payloads.integer(0) == 4);
  for (auto ending : write_ahead_log_suffixes)
    CHECK_FALSE(std::filesystem::exists(killed.file + ending));
  // Recovery is idempotent.
  recover_recording(killed.file);
  CHECK(recording_file{killed.file}.events() == 5);
}

TEST_CASE("recovery drops truncated log records", "[write_ahead_log]") {
  killed_process killed;
  killed.put_back();
  for (auto ending : write_ahead_log_suffixes) {
    auto path = killed.file + ending;
    if (auto size = std::filesystem::file_size(path); size > 0)
      std::filesystem::resize_file(path, size / 2);
  }
  recover_recording(killed.file);
  auto events = recording_file{killed.file}.events();
  CHECK(events >= 2);
  CHECK(events < 5);
}

} // namespace write_ahead_log_test
