#include "tests/support/catch.hpp"

#include "runtime/reporting/viewer/viewer_api.hpp"
#include "tests/runtime/recording/debugger/synthetic_recording.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <random>

namespace speed_test {

using namespace caps;
using namespace caps::test;

namespace {

constexpr int64_t events = 2'000'001;

double seconds(const std::function<void()>& f) {
  auto begin = std::chrono::steady_clock::now();
  f();
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin)
    .count();
}

} // namespace

// Hidden: takes half a minute and needs an idle machine.
// Run with: tests_web "[.speed]"
TEST_CASE("the viewer stays responsive with two million events", "[.speed]") {
  synthetic_recording made;
  make_ring(made, (events - 3) / 9);
  made.commit();
  std::atomic<bool> canceled{false};
  viewer_api api{{{made.file()}}, canceled};
  nlohmann::ordered_json run;
  fmt::print("read in {:.2f} s\n", seconds([&] {
               while (api.run(0).load_more() == viewed_run::progress::reading)
                 continue;
               run = api.answer("run", nlohmann::json::object());
             }));
  auto end = run["end"].get<int64_t>();
  std::mt19937_64 random{1};
  for (std::string endpoint_name : {"lanes", "traffic", "moment", "curves"}) {
    // Warm up: the curve is loaded on first use.
    if (endpoint_name == "curves")
      api.answer(
        endpoint_name,
        {{"from", 0}, {"to", end}, {"columns", 700}, {"metric", "loss"}});
    std::vector<double> times;
    for (int i = 0; i < 60; ++i) {
      // From the whole run down to a millisecond.
      auto width = end >> (i % 20);
      auto from
        = std::uniform_int_distribution<int64_t>{0, end - width}(random);
      nlohmann::json request_body{{"from", from},     {"to", from + width + 1},
                                  {"columns", 700},   {"limit", 4000},
                                  {"metric", "loss"}, {"time", from}};
      times.push_back(
        seconds([&] { api.answer(endpoint_name, request_body).dump(); }));
    }
    std::ranges::sort(times);
    fmt::print("{:<8} p95 {:7.2f} ms, longest {:7.2f} ms\n", endpoint_name,
               1e3 * times[56], 1e3 * times.back());
    CHECK(times.back() < 0.2);
  }
}

} // namespace speed_test
