#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/exports.hpp"
#include "tests/runtime/recording/debugger/synthetic_recording.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <sstream>

namespace exports_test {

using namespace caps;
using namespace caps::test;
using json = nlohmann::json;

namespace {

struct fixture {
  fixture() {
    make_ring(made, 2);
    made.metric(21, 22'000'000, -1, 1, "a,\"b\"", std::nullopt);
    made.commit();
    file.emplace(made.file());
  }

  std::string read(const std::string& name) { return read_text(made / name); }

  synthetic_recording made;
  std::optional<recording_file> file;
};

} // namespace

TEST_CASE_METHOD(fixture, "metrics are exported as CSV", "[exports]") {
  CHECK(export_metrics(*file, made / "m.csv") == 4);
  CHECK(read("m.csv")
        == "sequence,time,node,epoch,step,name,value\n"
           "21,22000000,0,1,2,test_loss,1\n"
           "21,22000000,1,1,2,test_loss,1\n"
           "21,22000000,2,1,2,test_loss,1\n"
           "21,22000000,-1,1,2,\"a,\"\"b\"\"\",\n");
}

TEST_CASE_METHOD(fixture, "events are exported as JSON Lines", "[exports]") {
  CHECK(export_events(*file, "", made / "all.jsonl") == 21);
  CHECK(export_events(*file, "staleness = 1", made / "some.jsonl") == 6);
  std::istringstream lines{read("some.jsonl")};
  std::vector<int64_t> sequences;
  for (std::string line; std::getline(lines, line);)
    sequences.push_back(json::parse(line).at("sequence"));
  CHECK(sequences == std::vector<int64_t>{16, 17, 18, 19, 20, 21});
  CHECK_THROWS_AS(export_events(*file, "stale", made / "x"), input_error);
  CHECK_FALSE(std::filesystem::exists(made / "x"));
}

TEST_CASE_METHOD(fixture, "a trace has slices, flows and counters",
                 "[exports]") {
  CHECK(export_trace(*file, made / "trace.json") == 21);
  auto trace = json::parse(read("trace.json")).at("traceEvents");
  auto count = [&](const char* phase) {
    return std::ranges::count_if(
      trace, [&](const json& x) { return x.at("ph") == phase; });
  };
  CHECK(count("M") == 3 * 3);
  CHECK(count("s") == 12);
  CHECK(count("f") == 12);
  CHECK(count("C") == 3);
  CHECK(count("X") == 21 + 6);
  // Both ends of a flow lie in slices that precede it in the file.
  for (auto arrow = trace.begin(); arrow != trace.end(); ++arrow) {
    if (arrow->at("ph") != "s" && arrow->at("ph") != "f")
      continue;
    auto held = std::any_of(trace.begin(), arrow, [&](const json& bar) {
      return bar.at("ph") == "X" && bar.at("pid") == arrow->at("pid")
             && bar.at("tid") == arrow->at("tid")
             && bar.at("ts") <= arrow->at("ts")
             && bar.at("ts").get<double>() + bar.at("dur").get<double>()
                  > arrow->at("ts");
    });
    INFO(arrow->dump());
    CHECK(held);
  }
  // Slices of one thread do not partially overlap.
  for (const auto& a : trace)
    for (const auto& b : trace)
      if (a.at("ph") == "X" && b.at("ph") == "X" && a.at("pid") == b.at("pid")
          && a.at("tid") == b.at("tid") && a.at("ts") < b.at("ts")) {
        CHECK(a.at("ts").get<double>() + a.at("dur").get<double>()
              <= b.at("ts"));
      }
}

TEST_CASE_METHOD(fixture, "a failed export names the file", "[exports]") {
  CHECK_THROWS_WITH(export_metrics(*file, made / "none/m.csv"),
                    contains("none/m.csv"));
}

} // namespace exports_test
