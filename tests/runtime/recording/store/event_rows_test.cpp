#include "tests/support/catch.hpp"

#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/format/schema.hpp"
#include "runtime/recording/store/integrity.hpp"
#include "runtime/recording/store/recording_writer.hpp"
#include "tests/support/files.hpp"

#include <SQLiteCpp/Column.h>
#include <SQLiteCpp/Database.h>

#include <limits>

namespace event_rows_test {

using namespace caps;
using namespace caps::test;

/// Integers around all sizes that SQLite has for them.
std::vector<int64_t> integers() {
  std::vector<int64_t> result{0, std::numeric_limits<int64_t>::min()};
  for (int bits = 0; bits < 63; ++bits)
    for (int64_t more = -1; more <= 1; ++more) {
      auto x = (int64_t{1} << bits) + more;
      result.insert(result.end(), {x, -x});
    }
  return result;
}

/// Rows that differ in all columns.
event_row row(int64_t sequence) {
  static const auto values = integers();
  auto next = [i = static_cast<size_t>(sequence)]() mutable {
    return values[++i % values.size()];
  };
  auto next_if = [&](int64_t divisor) -> std::optional<int64_t> {
    auto x = next();
    return sequence % divisor == 0 ? std::optional{x} : std::nullopt;
  };
  event_row event;
  event.sequence = sequence;
  event.time = next();
  event.wall = next();
  event.kind = std::string(static_cast<size_t>(sequence % 97), 'k');
  event.source = static_cast<node_id>(next() & 1023);
  event.destination = static_cast<node_id>(next() & 1023);
  event.message = next();
  event.step = next();
  event.version = next();
  event.staleness = next_if(2);
  event.bytes = next();
  event.digest = next();
  event.state = next_if(3);
  event.node_step = next();
  if (sequence % 4 != 0)
    event.loss = 1. / static_cast<double>(sequence % 9 - 4);
  if (sequence % 5 != 0)
    event.norm = static_cast<double>(sequence % 7 - 3);
  event.cause = next_if(5);
  event.sent = next_if(7);
  return event;
}

TEST_CASE("a recording gives back every event as it was", "[event_rows]") {
  constexpr int64_t events = 3000;
  temporary_folder folder;
  auto path = folder / "run.caps";
  recording_writer writer{path,
                          {{{"schema", std::to_string(recording_version)}},
                           {{0, "peer", "peer 0", "[]"}}}};
  for (int64_t i = 1; i <= events; ++i) {
    writer.add(row(i));
    if (i % 1999 == 0)
      writer.commit();
  }
  writer.finish({{"ended", "{}"}});

  recording_file file{path};
  event_reader rows{file};
  event_row event;
  for (int64_t i = 1; i <= events; ++i) {
    REQUIRE(rows.next(event));
    REQUIRE(event == row(i));
  }
  CHECK_FALSE(rows.next(event));
  CHECK(check_integrity(file).events == events);
  SQLite::Database plain{path};
  CHECK(plain.execAndGet("PRAGMA integrity_check").getString() == "ok");
}

} // namespace event_rows_test
