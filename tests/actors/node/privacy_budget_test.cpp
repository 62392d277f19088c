#include "tests/support/catch.hpp"

#include "actors/node/privacy_budget.hpp"
#include "messages/base/errors.hpp"
#include "tests/support/files.hpp"

#include <thread>

namespace caps::test::privacy_budget_test {

/// A limit on the sum of steps / noise^2, as in zero-concentrated DP.
epsilon_limit cost_limit(double most) {
  return [most](const std::vector<privacy_event>& events) {
    double spent = 0, per_step = 0;
    for (const auto& [noise, rate, steps] : events) {
      spent += static_cast<double>(steps) / (noise * noise);
      per_step += 1 / (noise * noise);
    }
    return spent <= most
             ? std::optional{static_cast<int64_t>((most - spent) / per_step)}
             : std::nullopt;
  };
}

/// Two nodes on a host with a budget, whose plan says that they take no step.
struct host_with_budget {
  host_with_budget() {
    config->nodes = {{.noise_multiplier = 1}, {.noise_multiplier = 2}};
    config->run = {.ledger = folder / "run.ledger", .partition = "p"};
    config->host
      = {.ledger = folder / "host.ledger", .spare_steps = cost_limit(10)};
    for (const auto& scope : {config->run, *config->host})
      privacy_ledger::update(scope.ledger, [&](privacy_ledger& ledger) {
        for (node_id id : {0, 1})
          add_steps(ledger.accounts[scope.account_of(id)],
                    config->event_of(id, 0));
      });
  }

  int64_t spend_all(node_id id) const {
    int64_t steps = 0;
    for (privacy_budget budget{config, 0, id}; steps < 100 && budget.spend();)
      ++steps;
    return steps;
  }

  temporary_folder folder;
  std::shared_ptr<privacy_config> config = std::make_shared<privacy_config>();
};

TEST_CASE_METHOD(host_with_budget, "nodes share the budget of their host",
                 "[privacy_budget]") {
  int64_t first = 0;
  std::thread other{[&] { first = spend_all(0); }};
  auto second = spend_all(1);
  other.join();
  CHECK(4 * first + second == 40);
  CHECK(spend_all(1) == 0);
}

TEST_CASE_METHOD(host_with_budget, "a step needs noise and a ledger",
                 "[privacy_budget]") {
  privacy_budget budget{config, 0, 0};
  REQUIRE(budget.spend());
  SECTION("no noise") {
    config->nodes[0].noise_multiplier = 0;
  }
  SECTION("deleted") {
    std::filesystem::remove(config->host->ledger);
  }
  SECTION("truncated") {
    std::filesystem::resize_file(config->run.ledger, 9);
  }
  SECTION("not writable") {
    std::filesystem::create_directories(folder / "host.ledger.tmp/taken");
  }
  CHECK_THROWS_AS(budget.spend(), error);
}

TEST_CASE("another partition counts with its busiest node",
          "[privacy_budget]") {
  privacy_ledger ledger;
  ledger.accounts[{"a", 0}] = {{1, 0.5, 3}};
  ledger.accounts[{"a", 1}] = {{1, 0.5, 7}};
  ledger.accounts[{"b", 0}] = {{1, 0.5, 10}, {2, 1, 1}};
  ledger.accounts[{"b", 1}] = {{1, 0.5, 100}};
  CHECK((ledger.events_of({"b", 0})
         == std::vector<privacy_event>{{1, 0.5, 17}, {2, 1, 1}}));
}

} // namespace caps::test::privacy_budget_test
