#include "tests/support/catch.hpp"

#include "actors/clock/virtual_scheduler.hpp"
#include "actors/membership/membership.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>

#include <chrono>
#include <memory>
#include <utility>

namespace rejoin_timeout_test {

using namespace caps;
using namespace std::chrono_literals;

TEST_CASE("each outage of a parameter server gets the full rejoin timeout",
          "[rejoin_timeout]") {
  caf::actor_system_config config;
  virtual_scheduler::configure(config);
  caf::actor_system system{config};
  auto& scheduler = *virtual_scheduler::of(system);
  auto start = scheduler.clock().now();
  auto rules = std::make_shared<membership_rules>();
  rules->graph.in = rules->graph.out = {{1}, {0}};
  null_observer observer;
  membership_config settings;
  settings.rules = rules;
  settings.nodes = {{0, {}}, {1, {}}}; // null handles discard messages
  settings.servers = {1};
  settings.observer = &observer;
  // A process that is still loading gets further minutes.
  auto loads_slowly = GENERATE(false, true);
  settings.is_process_loading
    = [&] { return loads_slowly && scheduler.clock().now() - start < 200s; };
  auto service = system.spawn(membership, std::move(settings));
  std::chrono::nanoseconds failed_at{0};
  auto head = system.spawn([&](caf::event_based_actor* self) -> caf::behavior {
    self->send(service, start_training{});
    self->send(service, nodes_lost{{1}, "killed"});
    self->delayed_send(service, 10s, process_rejoined{{1}});
    self->delayed_send(service, 50s, nodes_lost{{1}, "killed"});
    return {
      [&](const node_failed&) { failed_at = scheduler.clock().now() - start; }};
  });
  do
    scheduler.run_ready();
  while (scheduler.clock().deliver_next());
  caf::anon_send_exit(service, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(head, caf::exit_reason::user_shutdown);
  scheduler.run_ready();
  CHECK(failed_at == 50s + (loads_slowly ? 3min : 1min));
}

} // namespace rejoin_timeout_test
