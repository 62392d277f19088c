#include "tests/support/catch.hpp"

#include "actors/clock/virtual_scheduler.hpp"
#include "actors/node/messaging/outbox.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>

#include <chrono>
#include <map>
#include <memory>

namespace outbox_test {

using namespace caps;
using namespace std::chrono_literals;

TEST_CASE("a link added at run time follows a change of the default model",
          "[outbox]") {
  caf::actor_system_config config;
  virtual_scheduler::configure(config);
  caf::actor_system system{config};
  auto& scheduler = *virtual_scheduler::of(system);
  auto start = scheduler.clock().now();
  std::map<node_id, std::chrono::nanoseconds> latency;
  auto sender
    = system.spawn([&](caf::event_based_actor* self) -> caf::behavior {
        auto handle = caf::actor_cast<caf::actor>(self);
        auto links = std::make_shared<outbox>(*self, node_id{0}, uint64_t{1},
                                              std::chrono::seconds{1});
        links->open({{1, handle}}, [handle](node_id) { return handle; }, {});
        links->extend({2, 3}, {}, {});
        links->change({{3, link_model{.latency = 7ms}}}, {.latency = 5ms});
        for (node_id to : {1, 2, 3})
          links->deliver(*links->find(to), caf::make_message(to), 4, 0, true,
                         no_round);
        // Keep the outbox alive: unreferenced injectors exit and stop their
        // owner.
        return {[&, links](node_id to) {
          latency[to] = scheduler.clock().now() - start;
        }};
      });
  do
    scheduler.run_ready();
  while (scheduler.clock().deliver_next());
  caf::anon_send_exit(sender, caf::exit_reason::user_shutdown);
  scheduler.run_ready();
  CHECK(latency.at(1) == 0ms);
  CHECK(latency.at(2) == 5ms);
  CHECK(latency.at(3) == 7ms);
}

} // namespace outbox_test
