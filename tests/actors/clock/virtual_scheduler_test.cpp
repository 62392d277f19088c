// Order of messages and timers under the virtual scheduler.

#include "tests/support/catch.hpp"

#include "actors/clock/virtual_scheduler.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/after.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/send.hpp>

#include <chrono>
#include <stdexcept>
#include <string>
#include <vector>

namespace virtual_scheduler_test {

using namespace std::chrono_literals;

using caps::virtual_scheduler;

namespace {

using numbers = std::vector<int>;

/// Records integers and numeric strings; defers both until it receives `ok`.
class reader final : public caf::event_based_actor {
public:
  reader(caf::actor_config& config, numbers& seen)
    : caf::event_based_actor(config), seen_(seen) {}

  caf::behavior make_behavior() override {
    set_default_handler(caf::skip);
    return {[this](caf::ok_atom) { begin(); }};
  }

private:
  void begin() {
    become([this](int x) { seen_.push_back(x); },
           [this](const std::string& x) { seen_.push_back(std::stoi(x)); },
           [this](caf::tick_atom) {
             quit();
             return -1;
           });
  }

  numbers& seen_;
};

void send_all(const caf::actor& to) {
  caf::anon_send(to, 1);
  caf::anon_send(to, "2");
  caf::anon_send(to, 3);
  caf::anon_send(to, caf::ok_atom::value);
  caf::anon_send(to, 4);
  caf::anon_send(to, "5");
  caf::anon_send(to, 6);
}

class scheduler_fixture {
public:
  scheduler_fixture() : system_(configured(config_)) {}

  ~scheduler_fixture() {
    for (const auto& x : actors_)
      caf::anon_send_exit(x, caf::exit_reason::user_shutdown);
    scheduler().run_ready();
  }

  scheduler_fixture(const scheduler_fixture&) = delete;
  scheduler_fixture& operator=(const scheduler_fixture&) = delete;

  virtual_scheduler& scheduler() { return *virtual_scheduler::of(system_); }

  caf::actor spawn_reader(numbers& seen) {
    return actors_.emplace_back(system_.spawn<reader>(seen));
  }

  template <class F>
  caf::actor spawn(F f) {
    return actors_.emplace_back(system_.spawn(f));
  }

  /// Advances simulated time until no message is scheduled.
  void finish() {
    do
      scheduler().run_ready();
    while (scheduler().clock().deliver_next());
  }

private:
  static caf::actor_system_config&
  configured(caf::actor_system_config& config) {
    virtual_scheduler::configure(config);
    return config;
  }

  caf::actor_system_config config_;
  caf::actor_system system_;
  std::vector<caf::actor> actors_;
};

} // namespace

TEST_CASE("message order matches CAF's test scheduler", "[virtual_scheduler]") {
  numbers usual;
  {
    caf::actor_system_config config;
    config.set("scheduler.policy", caf::atom("testing"));
    caf::actor_system system{config};
    CHECK(virtual_scheduler::of(system) == nullptr);
    auto& scheduler
      = dynamic_cast<caf::scheduler::test_coordinator&>(system.scheduler());
    auto one = system.spawn<reader>(usual);
    send_all(one);
    scheduler.run();
    caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
    scheduler.run();
  }
  CHECK(usual == numbers{1, 2, 3, 4, 5, 6});
  numbers here;
  scheduler_fixture fixture;
  send_all(fixture.spawn_reader(here));
  fixture.scheduler().run_ready();
  CHECK(here == usual);
}

TEST_CASE("a system shuts down although an actor has not run yet",
          "[virtual_scheduler]") {
  numbers received;
  {
    caf::actor_system_config config;
    virtual_scheduler::configure(config);
    caf::actor_system system{config};
    send_all(system.spawn<reader>(received));
  }
  CHECK(received.size() == 6);
}

TEST_CASE(
  "an actor drains its mailbox one message at a time before the next runs",
  "[virtual_scheduler]") {
  numbers seen;
  scheduler_fixture fixture;
  auto a = fixture.spawn_reader(seen);
  auto b = fixture.spawn_reader(seen);
  for (const auto& to : {a, b})
    caf::anon_send(to, caf::ok_atom::value);
  fixture.scheduler().run_ready();
  CHECK_FALSE(fixture.scheduler().run_one());
  caf::anon_send(a, 1);
  caf::anon_send(b, 3);
  caf::anon_send(a, 2);
  for (const auto& expected : {numbers{1}, numbers{1, 2}, numbers{1, 2, 3}}) {
    CHECK(fixture.scheduler().run_one());
    CHECK(seen == expected);
  }
  CHECK_FALSE(fixture.scheduler().run_one());
}

TEST_CASE("the clock advances to the next scheduled message",
          "[virtual_scheduler]") {
  numbers seen;
  std::vector<std::chrono::nanoseconds> times;
  scheduler_fixture fixture;
  auto& clock = fixture.scheduler().clock();
  auto start = clock.now();
  auto one = fixture.spawn([&](caf::event_based_actor* self) -> caf::behavior {
    return {[&, self](int number) {
      seen.push_back(number);
      times.push_back(self->clock().now() - start);
    }};
  });
  caf::delayed_anon_send(one, 20ms, 3);
  caf::delayed_anon_send(one, 10ms, 1);
  caf::delayed_anon_send(one, 20ms, 4);
  caf::delayed_anon_send(one, 10ms, 2);
  auto scheduled = clock.pending_deliveries();
  REQUIRE(scheduled.size() == 4);
  CHECK(scheduled[0]->element->content().get_as<int>(0) == 1);
  CHECK(scheduled[3]->element->content().get_as<int>(0) == 4);
  fixture.scheduler().run_ready();
  CHECK(seen.empty());
  fixture.finish();
  CHECK(seen == numbers{1, 2, 3, 4});
  CHECK(times == std::vector<std::chrono::nanoseconds>{10ms, 10ms, 20ms, 20ms});
  CHECK_FALSE(clock.deliver_next());
  CHECK_THROWS_AS(clock.schedule_message(clock.now(), caf::group{}, nullptr,
                                         caf::make_message(1)),
                  std::logic_error);
}

TEST_CASE("an idle timeout fires once", "[virtual_scheduler]") {
  numbers seen;
  scheduler_fixture fixture;
  auto one = fixture.spawn([&](caf::event_based_actor* self) -> caf::behavior {
    auto give_up = [&, self] {
      seen.push_back(0);
      self->quit();
    };
    return {[&](int number) { seen.push_back(number); },
            caf::after(15ms) >> give_up};
  });
  // The second message arrives before the restarted timeout expires.
  caf::delayed_anon_send(one, 10ms, 1);
  caf::delayed_anon_send(one, 20ms, 2);
  caf::delayed_anon_send(one, 90ms, 3);
  fixture.finish();
  CHECK(seen == numbers{1, 2, 0});
}

TEST_CASE("every request ends in a reply, an error or a timeout",
          "[virtual_scheduler]") {
  numbers read, seen;
  scheduler_fixture fixture;
  auto unresponsive
    = fixture.spawn([](caf::event_based_actor* self) -> caf::behavior {
        self->set_default_handler(caf::skip);
        return {[](caf::ok_atom) {}};
      });
  auto leaving = fixture.spawn_reader(read);
  caf::anon_send(leaving, caf::ok_atom::value);
  fixture.spawn([&](caf::event_based_actor* self) -> caf::behavior {
    auto failed = [&](int number) {
      return [&seen, number](caf::error&) { seen.push_back(number); };
    };
    self->request(leaving, 30ms, caf::tick_atom::value)
      .then([&](int answer) { seen.push_back(answer); }, failed(-2));
    // The receiver quits after the first request.
    self->request(leaving, 30ms, caf::tick_atom::value)
      .then([](int) {}, failed(-3));
    self->request(unresponsive, 30ms, 1).then([](int) {}, failed(-4));
    return {[](caf::ok_atom) {}};
  });
  fixture.scheduler().run_ready();
  CHECK(seen == numbers{-1, -3});
  fixture.finish();
  CHECK(seen == numbers{-1, -3, -4});
}

TEST_CASE("an exception in an actor notifies its monitors",
          "[virtual_scheduler]") {
  numbers seen;
  scheduler_fixture fixture;
  auto failing = fixture.spawn([](caf::event_based_actor*) -> caf::behavior {
    return {[](int) { throw std::runtime_error("no"); }};
  });
  fixture.spawn([&](caf::event_based_actor* self) -> caf::behavior {
    self->monitor(failing);
    self->set_down_handler([&](caf::down_msg&) { seen.push_back(1); });
    return {[](caf::ok_atom) {}};
  });
  fixture.scheduler().run_ready();
  caf::anon_send(failing, 1);
  fixture.scheduler().run_ready();
  CHECK(seen == numbers{1});
}

} // namespace virtual_scheduler_test
