// Tests `server_group` together with its counterpart, `worker_group`.

#include "tests/support/catch.hpp"

#include "actors/protocols/groups/servers/server_group.hpp"
#include "actors/protocols/groups/servers/worker_group.hpp"
#include "tests/actors/protocols/fake_network.hpp"

#include <ATen/ops/arange.h>

namespace server_group_test {

using namespace caps;
using Catch::Matchers::Contains;
using test::first_weight;

/// Worker 0 always pushes [4, 8], and worker 1 twice as much.
struct pusher final : role {
  pusher(node_context& context, const parameter_server_options& options)
    : role(context, "pusher"), servers(*this, options) {
    declare<&pusher::push>();
  }

  void start() override { servers.pull(&pusher::push); }

  void push() {
    servers.push(at::arange(1, 3, at::kDouble) * 4 * (node().id() + 1), {},
                 &pusher::push);
  }

  server_group servers;
};

/// Subtracts each push if it is asynchronous, and otherwise their aggregate.
struct subtractor final : role {
  subtractor(node_context& context, const parameter_server_options& options)
    : role(context, "subtractor"),
      workers(*this, options,
              options.asynchronous ? &subtractor::apply : &subtractor::store,
              options.asynchronous ? nullptr : &subtractor::update_if_complete),
      pushes(2) {
    state("pushes", pushes);
    declare<&subtractor::apply, &subtractor::store,
            &subtractor::update_if_complete>();
  }

  void apply(const incoming<worker_push>& push) {
    if (workers.update(node().optimizer(),
                       workers.weighted(push.from, push->gradient)))
      workers.reply(push.from);
  }

  void store(const incoming<worker_push>& push) {
    pushes.at(static_cast<size_t>(push.from)) = push->gradient;
    update_if_complete();
  }

  void update_if_complete() {
    for (const auto& worker : workers.members())
      if (worker.is_active() && !worker.request)
        return;
    workers.update(node().optimizer(), workers.aggregate(pushes));
    pushes.assign(2, {});
    workers.reply(0);
    workers.reply(1);
  }

  worker_group workers;
  std::vector<at::Tensor> pushes;
};

/// Workers 0 and 1 have one and three samples, and take three steps. Servers 2
/// and 3 have one parameter each.
struct two_slices {
  void run() {
    network.connect_to_servers({1, 3});
    for (node_id id = 0; id < 4; ++id)
      network[id].steps = id >= 2 && options.asynchronous ? 6 : 3;
    network.run();
  }

  std::unique_ptr<role> make(test::fake_node& node) const {
    if (node.role() == node_role::worker)
      return std::make_unique<pusher>(node.context, options);
    return std::make_unique<subtractor>(node.context, options);
  }

  parameter_server_options options{.servers = 2};
  test::fake_network network{4, std::bind_front(&two_slices::make, this)};
};

TEST_CASE_METHOD(two_slices, "workers get the weighted update of each slice",
                 "[server_group]") {
  options.weighting = GENERATE("samples", "uniform");
  run();
  auto mean = options.weighting == "samples" ? 7 : 6;
  for (node_id id : {0, 1}) {
    CHECK(network[id].parameters().weights().read().equal(
      at::arange(1, 3, at::kDouble) * -3 * mean));
    CHECK(network[id].step() == 3);
  }
  CHECK(network.sent
        == std::map<std::string, int>{
          {"pull", 4}, {"gradient", 12}, {"parameters", 16}});
}

TEST_CASE_METHOD(two_slices, "each push counts once despite loss and snapshots",
                 "[server_group]") {
  options.asynchronous = GENERATE(false, true);
  network.restores_after_each_event = GENERATE(false, true);
  test::make_unreliable(network, GENERATE(range<uint64_t>(1, 4)));
  run();
  auto updates = options.asynchronous ? 6 : 3;
  CHECK(first_weight(network[2]) == -7 * updates);
  CHECK(first_weight(network[3]) == -14 * updates);
  for (node_id id = 0; id < 4; ++id)
    CHECK(network[id].failure == "");
}

TEST_CASE_METHOD(two_slices, "servers need min_workers workers",
                 "[server_group]") {
  network[1].is_running = false;
  SECTION("by default all") {
    run();
    CHECK_THAT(network[2].failure,
               Contains("1 of 2 workers are left, protocol.min_workers is 2"));
  }
  SECTION("the rest is weighted anew") {
    options.min_workers = 1;
    run();
    CHECK_THAT(network[2].log, Contains("continues without worker 1"));
    CHECK(first_weight(network[0]) == -3 * 4);
  }
}

TEST_CASE_METHOD(two_slices, "a worker names the server that it has lost",
                 "[server_group]") {
  network[3].is_running = false;
  run();
  CHECK_THAT(network[0].failure, Contains("parameters from server 3"));
}

} // namespace server_group_test
