#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/reporting/viewer/cluster_status_recorder.hpp"
#include "tests/support/files.hpp"

#include <atomic>
#include <thread>

namespace cluster_status_recorder_test {

using namespace caps;
using namespace caps::test;

namespace {

nlohmann::json status(const char* phase, double seconds, int64_t step) {
  nlohmann::json node{{"node", 0},        {"step", step},
                      {"epoch", 1},       {"finished", false},
                      {"test_acc", 0.5},  {"train_loss", nullptr},
                      {"bytes_sent", 10}, {"messages_sent", 1}};
  return {{"scenario", "far"},
          {"phase", phase},
          {"seconds", seconds},
          {"steps_per_second", 7},
          {"behind", nlohmann::json::array()},
          {"nodes", {node}},
          {"links", {{{"from", 0}, {"to", 1}}}}};
}

std::string ended(recording_file& file) {
  for (int i = 0; i < 1000 && !file.meta("ended"); ++i)
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
  return file.meta("ended").value_or("");
}

} // namespace

TEST_CASE("the status of a cluster head is written to a recording",
          "[cluster_status_recorder]") {
  temporary_folder folder;
  auto path = folder / "head.caps";
  SECTION("the run ends") {
    std::atomic<int> asked{0};
    cluster_status_recorder head{[&] {
                                   return ++asked < 3
                                            ? status("running", asked, 5)
                                            : status("over", 9, 30);
                                 },
                                 path};
    recording_file file{path};
    CHECK_THAT(ended(file), contains("the run has ended"));
    CHECK(file.meta("scenario_name") == "far");
    CHECK(file.nodes().at(0).neighbors == std::vector<int64_t>{1});
    query last{file,
               "SELECT time, value FROM metric WHERE name = 'steps' ORDER "
               "BY id DESC"};
    REQUIRE(last.next());
    CHECK(last.integer(0) == 9'000'000'000);
    CHECK(last.real(1) == 30);
  }
  SECTION("the head stops responding") {
    std::atomic<int> asked{0};
    cluster_status_recorder head{[&] {
                                   if (++asked > 1)
                                     throw error("head unreachable");
                                   return status("running", 1, 5);
                                 },
                                 path};
    recording_file file{path};
    CHECK_THAT(ended(file), contains("head unreachable"));
  }
  SECTION("the head never responds") {
    CHECK_THROWS_WITH(
      cluster_status_recorder(
        []() -> nlohmann::json { throw error("head unreachable"); }, path),
      "head unreachable");
  }
}

} // namespace cluster_status_recorder_test
