#include "tests/support/catch.hpp"

#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/format/schema.hpp"
#include "runtime/recording/store/recorder.hpp"
#include "runtime/recording/store/recording_writer.hpp"
#include "tests/support/files.hpp"

namespace recording_writer_test {

using namespace caps;
using namespace caps::test;

TEST_CASE("a recording can be finalized while a reader has it open",
          "[recording_writer]") {
  temporary_folder folder;
  auto path = folder / "run.caps";
  recording_writer writer{path,
                          {{{"schema", std::to_string(recording_version)}},
                           {{0, "peer", "peer 0", "[]"}}}};
  recording_file reader{path};
  event_row event;
  event.sequence = 1;
  event.kind = "start";
  event.destination = 0;
  writer.add(event);
  writer.finish({{"ended", "{}"}});
  CHECK(reader.refresh());
  CHECK(reader.events() == 1);
  recording_file later{path};
  CHECK(later.events() == 1);
  CHECK(later.meta("ended") == "{}");
}

TEST_CASE("resuming a real-clock run does not duplicate metrics",
          "[recording_writer]") {
  temporary_folder folder;
  recording_metadata metadata{
    {{"schema", std::to_string(recording_version)}, {"clock", "real"}},
    {{0, "peer", "peer 0", "[]"}}};
  auto before = folder / "before.caps";
  {
    recording_writer writer{before, metadata};
    event_row event;
    event.sequence = 1;
    event.kind = "start";
    event.destination = 0;
    writer.add(event);
    writer.add(recorded_metric{1, 0, 0, 1, 5, "bytes_sent", 7.});
    writer.finish({{"ended", "{}"}});
  }
  recording_file original{before};
  recorder_options options;
  options.file = folder / "run.caps";
  options.original = &original;
  options.after = 1;
  recorder again{options, metadata};
  // The snapshot predates the first evaluation, which is therefore repeated.
  again.notify(run_resumed{});
  metrics_row row;
  row.node = 0;
  for (row.position = 1, row.step = 5; row.position <= 2;
       ++row.position, row.step += 5)
    again.notify(row);
  again.notify(run_end{});
  recording_file whole{options.file};
  query rows{whole, "SELECT epoch FROM metric WHERE name = 'bytes_sent' ORDER "
                    "BY id"};
  std::vector<int64_t> epochs;
  while (rows.next())
    epochs.push_back(rows.integer(0).value_or(0));
  CHECK(epochs == std::vector<int64_t>{1, 2});
}

} // namespace recording_writer_test
