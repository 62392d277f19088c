// Tests the link model (`link_traffic`) and the actor that applies it
// (`delay_injector`), on the deterministic scheduler.

#include "tests/support/catch.hpp"

#include "actors/links/delay_injector.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/time_trace.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <fstream>
#include <ostream>

#include <unistd.h>

namespace link_test {

using namespace std::chrono_literals;

using caps::link_model;
using caps::link_traffic;
using duration = link_model::duration;

namespace {

link_traffic traffic_of(link_model link, uint64_t seed = 1) {
  return {std::move(link), caps::random_stream{seed, 0, "link 1"}};
}

/// Sends `count` messages and returns the delay of each one's first copy,
/// omitting dropped messages.
std::vector<double> delays_in_s(link_traffic traffic, int count) {
  std::vector<double> result;
  for (int i = 0; i < count; ++i)
    if (auto x = traffic.send(0s, 1000); x.copies > 0)
      result.push_back(std::chrono::duration<double>(x.delays[0]).count());
  return result;
}

double mean(const std::vector<double>& values) {
  double sum = 0;
  for (auto x : values)
    sum += x;
  return sum / static_cast<double>(values.size());
}

double deviation(const std::vector<double>& values) {
  auto middle = mean(values);
  double sum = 0;
  for (auto x : values)
    sum += (x - middle) * (x - middle);
  return std::sqrt(sum / static_cast<double>(values.size()));
}

/// A temporary trace file.
struct trace_file {
  explicit trace_file(const std::string& text)
    : path((std::filesystem::temp_directory_path()
            / ("caps_link_test_" + std::to_string(::getpid()) + ".csv"))
             .string()) {
    std::ofstream{path} << text;
  }

  ~trace_file() { std::filesystem::remove(path); }

  trace_file(const trace_file&) = delete;
  trace_file& operator=(const trace_file&) = delete;

  std::string path;
};

} // namespace

TEST_CASE("an ideal link changes nothing", "[link]") {
  link_model link;
  CHECK(link.ideal());
  auto delivery = traffic_of(link).send(5s, 1'000'000);
  CHECK(delivery.copies == 1);
  CHECK(delivery.delays[0] == 0s);
}

TEST_CASE("any impairment makes a link non-ideal", "[link]") {
  auto with = [](auto set) {
    link_model link;
    set(link);
    return link.ideal();
  };
  CHECK(!with([](auto& x) { x.latency = 1ns; }));
  CHECK(!with([](auto& x) { x.jitter = 1ns; }));
  CHECK(!with([](auto& x) { x.bandwidth = 1e12; }));
  CHECK(!with([](auto& x) { x.drop = 1e-9; }));
  CHECK(!with([](auto& x) { x.duplicate = 1e-9; }));
  CHECK(!with([](auto& x) { x.reorder = 1e-9; }));
  CHECK(!with([](auto& x) { x.trace = "x.csv"; }));
}

TEST_CASE("gaussian latencies have the configured mean and standard deviation",
          "[link]") {
  auto delays
    = delays_in_s(traffic_of({.latency = 60ms, .jitter = 5ms}), 20'000);
  // Five standard errors.
  CHECK(mean(delays) == Approx(0.06).margin(5 * 0.005 / std::sqrt(20'000)));
  CHECK(deviation(delays) == Approx(0.005).epsilon(0.03));
  // Clamping at 0 affects half of the samples.
  delays = delays_in_s(traffic_of({.jitter = 5ms}), 20'000);
  CHECK(*std::min_element(delays.begin(), delays.end()) == 0);
  auto zeros
    = static_cast<double>(std::count(delays.begin(), delays.end(), 0.0));
  CHECK(zeros / 20'000 == Approx(0.5).margin(0.02));
}

TEST_CASE("uniform latencies fill their range", "[link]") {
  auto delays = delays_in_s(
    traffic_of({.latency = 60ms, .jitter = 20ms, .distribution = "uniform"}),
    20'000);
  CHECK(*std::min_element(delays.begin(), delays.end())
        == Approx(0.04).margin(1e-4));
  CHECK(*std::max_element(delays.begin(), delays.end())
        == Approx(0.08).margin(1e-4));
  CHECK(mean(delays) == Approx(0.06).margin(5 * 0.0116 / std::sqrt(20'000)));
  CHECK(deviation(delays) == Approx(0.02 / std::sqrt(3)).epsilon(0.03));
}

TEST_CASE("messages of one link queue behind each other", "[link]") {
  auto traffic = traffic_of({.latency = 10ms, .bandwidth = 1e6});
  CHECK(traffic.send(0s, 1000).delays[0] == 11ms);
  CHECK(traffic.send(0s, 2000).delays[0] == 13ms);
  // At 2 ms, the first two messages need another 1 ms to transmit.
  CHECK(traffic.send(2ms, 500).delays[0] == 11'500us);
  // Long after, the link is free again.
  CHECK(traffic.send(1s, 500).delays[0] == 10'500us);
}

TEST_CASE("the slowest link does not overflow time", "[link]") {
  auto traffic
    = traffic_of({.latency = 24h, .bandwidth = 1e-300, .duplicate = 1});
  for (int i = 0; i < 100; ++i) {
    auto delivery = traffic.send(i * 1h, size_t{1} << 40);
    REQUIRE(delivery.copies == 2);
    for (auto delay : delivery.delays)
      REQUIRE((delay > 24h * 300 && delay < 24h * 366 * 31));
  }
}

TEST_CASE("drops, duplicates and reordering occur at the configured rates",
          "[link]") {
  auto traffic = traffic_of({.latency = 1ms,
                             .drop = 0.1,
                             .duplicate = 0.2,
                             .reorder = 0.3,
                             .reorder_delay = 50ms});
  constexpr int count = 20'000;
  int lost = 0, twice = 0, held_back = 0, delivered = 0;
  for (int i = 0; i < count; ++i) {
    auto delivery = traffic.send(0s, 1);
    lost += delivery.copies == 0 ? 1 : 0;
    delivered += delivery.copies > 0 ? 1 : 0;
    twice += delivery.copies == 2 ? 1 : 0;
    held_back += delivery.copies > 0 && delivery.delays[0] == 51ms ? 1 : 0;
    REQUIRE((delivery.copies == 0 || delivery.delays[0] == 1ms
             || delivery.delays[0] == 51ms));
  }
  auto share
    = [](int part, int whole) { return static_cast<double>(part) / whole; };
  // Five standard errors are 0.016 at most.
  CHECK(share(lost, count) == Approx(0.1).margin(0.011));
  CHECK(share(twice, delivered) == Approx(0.2).margin(0.016));
  CHECK(share(held_back, delivered) == Approx(0.3).margin(0.017));
  CHECK(traffic_of({.drop = 1}).send(0s, 1).copies == 0);
}

TEST_CASE("dropped messages consume bandwidth", "[link]") {
  auto traffic = traffic_of({.bandwidth = 1e6, .drop = 0.5});
  for (int i = 1; i <= 100; ++i)
    CHECK(traffic.send(0s, 1000).delays[0] == i * 1ms);
}

TEST_CASE("each message has independent random draws", "[link]") {
  // Raising the drop rate does not change the delays.
  link_model rarely{.latency = 9ms, .jitter = 1ms, .drop = 0.01};
  auto often = rarely;
  often.drop = 0.5;
  auto a = traffic_of(rarely);
  auto b = traffic_of(often);
  for (int i = 0; i < 1000; ++i) {
    auto delivery = a.send(0s, 1);
    auto other_delivery = b.send(0s, 1);
    REQUIRE(delivery.delays[0] == other_delivery.delays[0]);
    REQUIRE(other_delivery.copies <= delivery.copies);
  }
}

TEST_CASE("the same seed gives the same traffic", "[link]") {
  link_model link{.latency = 9ms,
                  .jitter = 3ms,
                  .drop = 0.1,
                  .duplicate = 0.1,
                  .reorder = 0.1,
                  .reorder_delay = 1s};
  CHECK(delays_in_s(traffic_of(link, 7), 500)
        == delays_in_s(traffic_of(link, 7), 500));
  CHECK(delays_in_s(traffic_of(link, 7), 500)
        != delays_in_s(traffic_of(link, 8), 500));
}

TEST_CASE("a latency trace repeats cyclically", "[link]") {
  trace_file file{"# measured\n0.25\n\n 1e-3 # fast\r\n0\n"};
  link_model link{.bandwidth = 1e6, .duplicate = 1, .trace = file.path};
  REQUIRE_NOTHROW(link.check());
  link.read_trace();
  auto traffic = traffic_of(link);
  for (auto expected : {250ms, 1ms, 0ms, 250ms, 1ms}) {
    auto delivery = traffic.send(0s, 0);
    CHECK(delivery.delays[0] == expected);
    CHECK(delivery.delays[1] == expected);
  }
  link.trace_start = 2;
  CHECK(traffic_of(link).send(0s, 0).delays[0] == 0ms);
}

TEST_CASE("a bad trace names file and line", "[link]") {
  auto refuse = [](const std::string& text, const std::string& description) {
    trace_file file{text};
    CHECK_THROWS_AS(caps::read_times(file.path), caps::input_error);
    CHECK_THROWS_WITH(caps::read_times(file.path),
                      contains(file.path + description));
  };
  refuse("0.1\nfast\n", ":2: 'fast' is not a valid duration");
  refuse("0.1\n0.2,0.3\n", ":2: '0.2,0.3' is not a valid duration");
  refuse("0,1\n0,2\n", ":1: has 2 columns");
  refuse("time\n0,1\n1.200\n", ":3: '1.200' is not a valid duration");
  refuse("0.1\n\n-0.1", ":3: '-0.1' is not a valid duration");
  refuse("nan", ":1: 'nan' is not a valid duration");
  refuse("inf", ":1: 'inf'");
  refuse("86401", ":1: '86401' is not a valid duration: expected a number of "
                  "seconds from 0 to 86400");
  refuse("# nothing\n\n", ": the file contains no durations");
  refuse("", ": cannot read the trace: the file is empty");
  CHECK_THROWS_WITH(caps::read_times("/nowhere/trace.csv"),
                    contains("No such file"));
  CHECK_THROWS_WITH(caps::read_times("/tmp"), contains("Is a directory"));
}

TEST_CASE("conflicting link options are rejected", "[link]") {
  auto check = [](const link_model& link) { link.check(); };
  CHECK_THROWS_WITH(check({.latency = 5ms, .trace = "x.csv"}),
                    contains("replaces latency"));
  CHECK_THROWS_WITH(check({.jitter = 5ms, .trace = "x.csv"}),
                    contains("jitter 5ms"));
  CHECK_THROWS_WITH(check({.reorder = 0.1}), contains("reorder_delay is 0s"));
  CHECK_THROWS_WITH(check({.latency = 25h}), contains("latency is 25h"));
  CHECK_THROWS_WITH(check({.reorder_delay = 48h}), contains("48h"));
  CHECK_NOTHROW(check({.reorder = 0.1, .reorder_delay = 1ms}));
}

namespace {

struct arrival {
  duration time;
  int number;

  bool operator==(const arrival&) const = default;

  friend std::ostream& operator<<(std::ostream& out, const arrival& x) {
    return out << x.number << " at " << x.time.count();
  }
};

/// The received messages, with arrival times relative to the start.
struct receiver_state {
  std::vector<arrival> arrivals;
  std::vector<caf::strong_actor_ptr> senders;
};

caf::behavior receiver(caf::stateful_actor<receiver_state>* self) {
  auto start = self->clock().now();
  return {
    [self, start](int number) {
      self->state.arrivals.push_back({self->clock().now() - start, number});
      self->state.senders.push_back(self->current_sender());
    },
  };
}

/// A sender, a link, and a receiver.
class link_fixture {
public:
  explicit link_fixture(link_model link)
    : system_(configure(config_)),
      scheduler_(
        dynamic_cast<caf::scheduler::test_coordinator&>(system_.scheduler())),
      receiver_(system_.spawn(receiver)),
      injector_(system_.spawn(
        caps::delay_injector, traffic_of(std::move(link)), caps::node_id{0},
        /*progress_interval=*/std::chrono::nanoseconds::max())),
      sender_(system_) {
    run();
  }

  ~link_fixture() {
    caf::anon_send_exit(receiver_, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(injector_, caf::exit_reason::user_shutdown);
    run();
  }

  void send(int number, size_t bytes = 1) {
    sender_->send(injector_,
                  caps::envelope{receiver_, caf::make_message(number), bytes});
    run();
  }

  void advance(duration time) {
    scheduler_.advance_time(time);
    run();
  }

  /// Advances time until no message is in flight.
  void finish() {
    while (scheduler_.trigger_timeout())
      run();
  }

  const std::vector<arrival>& arrivals() { return state().arrivals; }

  bool all_from_sender() {
    return std::all_of(state().senders.begin(), state().senders.end(),
                       [this](const auto& x) { return x == sender_.ptr(); });
  }

private:
  static caf::actor_system_config& configure(caf::actor_system_config& config) {
    config.set("scheduler.policy", caf::atom("testing"));
    return config;
  }

  void run() {
    while (scheduler_.try_run_once())
      ;
  }

  receiver_state& state() {
    return dynamic_cast<caf::stateful_actor<receiver_state>&>(
             *caf::actor_cast<caf::abstract_actor*>(receiver_))
      .state;
  }

  caf::actor_system_config config_;
  caf::actor_system system_;
  caf::scheduler::test_coordinator& scheduler_;
  caf::actor receiver_;
  caps::delay_injector_actor injector_;
  caf::scoped_actor sender_;
};

} // namespace

TEST_CASE("the injector delivers on time and preserves the sender", "[link]") {
  link_fixture fixture{{.latency = 30ms}};
  fixture.send(1);
  fixture.advance(10ms);
  fixture.send(2);
  CHECK(fixture.arrivals().empty());
  fixture.advance(20ms);
  CHECK(fixture.arrivals() == std::vector<arrival>{{30ms, 1}});
  fixture.finish();
  CHECK(fixture.arrivals() == std::vector<arrival>{{30ms, 1}, {40ms, 2}});
  CHECK(fixture.all_from_sender());
}

TEST_CASE("without jitter messages arrive in order", "[link]") {
  auto link = GENERATE(
    link_model{.latency = 30ms}, link_model{.latency = 30ms, .bandwidth = 1e5},
    link_model{.bandwidth = 1e5}, link_model{.latency = 30ms, .drop = 0.3},
    link_model{.drop = 0.3}, link_model{.latency = 30ms, .duplicate = 0.3});
  link_fixture fixture{link};
  caps::random_stream stream{1};
  for (int i = 0; i < 300; ++i) {
    fixture.send(i, 1 + stream.below(2000));
    if (stream.below(3) == 0)
      fixture.advance(duration{static_cast<int64_t>(stream.below(20'000'000))});
  }
  fixture.finish();
  CHECK(fixture.arrivals().size() >= 150);
  CHECK(std::is_sorted(fixture.arrivals().begin(), fixture.arrivals().end(),
                       [](auto& a, auto& b) { return a.number < b.number; }));
}

TEST_CASE("jitter reorders messages", "[link]") {
  link_fixture fixture{{.latency = 30ms, .jitter = 10ms}};
  for (int i = 0; i < 100; ++i)
    fixture.send(i);
  fixture.finish();
  CHECK(fixture.arrivals().size() == 100);
  CHECK(!std::is_sorted(fixture.arrivals().begin(), fixture.arrivals().end(),
                        [](auto& a, auto& b) { return a.number < b.number; }));
}

TEST_CASE("the injector drops, duplicates and reorders messages", "[link]") {
  link_fixture fixture{
    {.drop = 0.2, .duplicate = 0.2, .reorder = 0.2, .reorder_delay = 1s}};
  // The same traffic, without actors.
  auto expected = traffic_of(
    {.drop = 0.2, .duplicate = 0.2, .reorder = 0.2, .reorder_delay = 1s});
  std::vector<arrival> all;
  for (int i = 0; i < 200; ++i) {
    fixture.send(i);
    auto send_outcome = expected.send(0s, 1);
    for (size_t k = 0; k < send_outcome.copies; ++k)
      all.push_back({send_outcome.delays[k], i});
  }
  fixture.finish();
  std::stable_sort(all.begin(), all.end(),
                   [](auto& a, auto& b) { return a.time < b.time; });
  CHECK(fixture.arrivals() == all);
}

TEST_CASE("injected delays are deterministic", "[link]") {
  auto run = [] {
    link_fixture fixture{
      {.latency = 30ms, .jitter = 10ms, .bandwidth = 1e6, .drop = 0.1}};
    for (int i = 0; i < 100; ++i) {
      fixture.send(i, static_cast<size_t>(100 * i));
      fixture.advance(1ms);
    }
    fixture.finish();
    return fixture.arrivals();
  };
  CHECK(run() == run());
}

} // namespace link_test
