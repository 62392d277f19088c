#include "tests/support/catch.hpp"

#include "actors/protocols/core/dynamic_role.hpp"
#include "tests/actors/protocols/fake_network.hpp"

#include <chrono>
#include <memory>
#include <vector>

namespace role_test {

using namespace caps;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using test::fake_network;
using test::fake_node;
using test::first_weight;
using test::make_unreliable;

/// Makes the roles of a network from a function that declares their handlers.
/// The handler "begin" starts a node.
fake_network::role_maker scripted(std::function<void(dynamic_role&)> declare) {
  struct scripted_role final : dynamic_role {
    explicit scripted_role(node_context& node)
      : dynamic_role(node, "scripted") {}

    void start() override { resume("begin"); }
  };
  return [declare = std::move(declare)](fake_node& node) {
    auto result = std::make_unique<scripted_role>(node.context);
    declare(*result);
    return result;
  };
}

/// In each of its steps, node 0 has all others train and adds up their weights.
void declare_rounds(dynamic_role& self) {
  self.on("begin", [&] {
    if (self.node().id() == 0)
      self.gather(self.node().out_neighbors(), "fit", {}, "add");
  });
  self.on_message("fit", [&] { self.train(2, "upload"); });
  self.on("upload", [&](const event& trained) {
    self.reply(trained.request, {{"weights", self.weights()}});
  });
  self.on("add", [&](const event& round) {
    for (const auto& upload : round.received)
      self.set_weights(self.weights() + upload["weights"]);
    if (self.finish_step())
      self.resume("begin");
  });
}

/// In each step, a node adds the weights of its predecessor on a ring, plus 1.
void declare_ring(dynamic_role& self) {
  self.declare_message("weights");
  self.on("begin", [&] {
    auto id = self.node().id();
    auto nodes = self.node().nodes();
    self.post({(id + 1) % nodes}, "weights", self.step(),
              {{"weights", self.weights()}});
    self.collect({(id + nodes - 1) % nodes}, "weights", self.step(), "add",
                 {.required = true});
  });
  self.on("add", [&](const event& round) {
    self.set_weights(self.weights() + round.received.at(0)["weights"] + 1);
    if (self.finish_step())
      self.resume("begin");
  });
}

TEST_CASE("a run without faults sends no control messages", "[role]") {
  fake_network network{3, scripted(declare_rounds)};
  network[0].steps = 3;
  network.run();
  CHECK(first_weight(network[0]) == -2 * (2 + 4 + 6));
  CHECK(network.sent == std::map<std::string, int>{{"fit", 6}, {"reply", 6}});
}

TEST_CASE("each request is executed once despite loss and duplicates",
          "[role]") {
  fake_network network{3, scripted(declare_rounds)};
  make_unreliable(network, GENERATE(range<uint64_t>(1, 9)));
  network.plan.adaptive = GENERATE(false, true);
  network[0].steps = 5;
  network.run();
  CHECK(first_weight(network[0]) == -2 * (2 + 4 + 6 + 8 + 10));
  CHECK(network[0].log.empty());
  CHECK(network.sent["probe"] > 0);
}

TEST_CASE("a message that outlasts many probes is sent once", "[role]") {
  auto is_ring = GENERATE(false, true);
  fake_network network{2, scripted(is_ring ? declare_ring : declare_rounds)};
  network.plan.loses_messages = true;
  network.plan.adaptive = GENERATE(false, true);
  network.latency = 1200ms;
  network[0].steps = network[1].steps = 20;
  if (!is_ring)
    network[1].steps = 1000;
  network.run();
  // A node repeats its last message at most eight times while it closes.
  CHECK(network.sent[is_ring ? "weights" : "reply"] <= (is_ring ? 56 : 20));
  CHECK(network.sent["fit"] == (is_ring ? 0 : 20));
  CHECK(network[0].log.empty());
}

TEST_CASE("posts are collected in order despite loss, also the last ones",
          "[role]") {
  fake_network network{4, scripted(declare_ring)};
  make_unreliable(network, GENERATE(range<uint64_t>(1, 9)));
  for (node_id id = 0; id < 4; ++id)
    network[id].steps = 6;
  network.run();
  for (node_id id = 0; id < 4; ++id) {
    CHECK(network[id].failure.empty());
    CHECK(network[id].step() == 6);
    CHECK(first_weight(network[id]) == 63);
  }
}

TEST_CASE("the end of a node does not overtake its last post", "[role]") {
  fake_network network{2, scripted([](dynamic_role& self) {
                         self.announce_end();
                         self.declare_message("weights");
                         self.on("begin", [&] {
                           if (self.node().id() == 0) {
                             self.collect({1}, "weights", 0, "take");
                             return;
                           }
                           self.post({0}, "weights", 0,
                                     {{"weights", self.weights() + 7}});
                           self.finish();
                         });
                         self.on("take", [&](const event& round) {
                           self.set_weights(round.received.at(0)["weights"]);
                         });
                       })};
  network.data_delay = std::chrono::milliseconds{5};
  network.restores_after_each_event = true;
  network.run();
  CHECK(first_weight(network[0]) == 7);
  CHECK_FALSE(network[0].behavior->peers().is_available(1));
}

TEST_CASE("pending operations survive a snapshot after any event", "[role]") {
  auto declare = GENERATE(declare_rounds, declare_ring);
  auto run = [&](bool restores) {
    fake_network network{3, scripted(declare)};
    make_unreliable(network, 1);
    network.restores_after_each_event = restores;
    for (node_id id = 0; id < 3; ++id)
      network[id].steps = id == 0 || declare == declare_ring ? 4 : 100;
    network.run();
    return std::tuple{first_weight(network[0]), network.now, network.sent};
  };
  CHECK(run(true) == run(false));
}

TEST_CASE("a hold and kept values of any name survive a snapshot", "[role]") {
  double kept = 0;
  fake_network network{1, scripted([&](dynamic_role& self) {
                         self.on("begin", [&] {
                           self.hold_computation(true);
                           self.after(1ms, {"compute", {{"size", 7}}});
                         });
                         self.on("compute", [&](const event& timer) {
                           kept = timer.kept.scalar("size");
                           self.train(1, {});
                         });
                       })};
  network.restores_after_each_event = true;
  network.run();
  CHECK(kept == 7);
  CHECK(first_weight(network[0]) == 0);
}

TEST_CASE("a round that takes a thousand timeouts is no failure", "[role]") {
  fake_network network{3, scripted(declare_rounds)};
  network[0].steps = 1;
  network[2].gradient_time = 500s;
  network.run();
  CHECK(first_weight(network[0]) == -4);
  CHECK(network[0].log.empty());
  CHECK(network[0].missed == 0);
}

TEST_CASE("a silent node is given up, and used again once it answers",
          "[role]") {
  fake_network network{3, scripted(declare_rounds)};
  network[0].steps = 4;
  network[1].gradient_time = 1s;
  network.copies = [&](const protocol_message&, node_id to) {
    return to == 2 && network.now < 5s ? 0 : 1;
  };
  network.run();
  CHECK_THAT(network[0].log, Contains("stops waiting for node 2"));
  CHECK_THAT(network[0].log, Contains("node 2 is responding again"));
  CHECK(first_weight(network[1]) == -8);
  CHECK(first_weight(network[2]) == -2);
}

TEST_CASE("a node that waits for a dead one is not taken for dead", "[role]") {
  fake_network network{4, scripted(declare_ring)};
  network[1].is_running = false;
  // Timers of a resumed run may fire early.
  network.first_timers_advance = GENERATE(0ms, 20ms);
  network.at(5s, [&] {
    CHECK_THAT(network[2].failure, Contains("'weights'") && Contains("node 1"));
    CHECK(network[3].failure.empty());
    CHECK(network[0].failure.empty());
  });
  network.run();
}

TEST_CASE("a deadlock names who waited for what", "[role]") {
  fake_network network{3, scripted([](dynamic_role& self) {
                         self.declare_message("token");
                         self.on("begin", [&] {
                           self.collect({(self.node().id() + 1) % 3}, "token",
                                        7, {});
                         });
                       })};
  network.run();
  CHECK_THAT(network[0].failure + network[1].failure + network[2].failure,
             Contains("deadlocked") && Contains("'token' message of round 7"));
}

TEST_CASE("a gather ends at its quorum or deadline", "[role]") {
  auto options
    = GENERATE(wait_options{.quorum = 2}, wait_options{.deadline = 500ms});
  std::vector<node_id> answered;
  std::vector<node_id> missing;
  fake_network network{
    4, scripted([&](dynamic_role& self) {
      self.on("begin", [&] {
        if (self.node().id() == 0)
          self.gather({1, 2, 3}, "work", {}, {"done", {{"round", 5}}}, options);
      });
      self.on_message("work", [&] { self.gradient("answer"); });
      self.on("answer", [&](const event& done) { self.reply(done.request); });
      self.on("done", [&](const event& round) {
        CHECK(round.kept.count("round") == 5);
        for (const auto& reply : round.received)
          answered.push_back(reply.from);
        missing = round.missing;
      });
    })};
  network[1].gradient_time = 100ms; // it answers after node 3
  network[2].gradient_time = 700ms;
  network.run();
  CHECK(answered == std::vector<node_id>{1, 3});
  CHECK(missing == std::vector<node_id>{2});
}

TEST_CASE("a gather ends a grace time after its quorum", "[role]") {
  // The nodes 1 to 4 answer after 100, 200, 300 and 400 ms.
  auto [options, answers] = GENERATE(table<wait_options, size_t>({
    {{.quorum = 1, .grace = 150ms}, 2}, // the second answer does not extend it
    {{.quorum = 2, .grace = 150ms}, 3},
    {{.quorum = 1, .grace = 900ms}, 4},
    {{.quorum = 1, .grace = 900ms, .deadline = 250ms}, 2},
    {{.quorum = 1, .grace = 50ms, .deadline = 900ms}, 1},
    {{.quorum = 1, .grace = 150ms, .minimum = 3}, 3},
  }));
  std::vector<size_t> received;
  fake_network network{
    5, scripted([&](dynamic_role& self) {
      self.on("begin", [&] {
        if (self.node().id() == 0)
          self.gather({1, 2, 3, 4}, "work", {}, "done", options);
      });
      self.on_message("work", [&] { self.gradient("answer"); });
      self.on("answer", [&](const event& done) { self.reply(done.request); });
      self.on("done", [&](const event& round) {
        received.push_back(round.received.size());
      });
    })};
  for (node_id id = 1; id <= 4; ++id)
    network[id].gradient_time = id * 100ms;
  network.run();
  CHECK(received == std::vector{answers});
}

TEST_CASE("a best-effort wait times out, and the next one gets the late post",
          "[role]") {
  std::vector<std::vector<int64_t>> rounds;
  fake_network network{2, scripted([&](dynamic_role& self) {
                         self.declare_message("news");
                         auto collect = [&self](int64_t round) {
                           self.collect({1}, "news", round, "read",
                                        {.best_effort = true});
                         };
                         self.on("begin", [&self, collect] {
                           if (self.node().id() == 0)
                             collect(0);
                           else
                             self.after(1500ms, "write");
                         });
                         self.on("write", [&self] {
                           for (auto round : {0, 1, 2})
                             self.post({0}, "news", round, {}, true);
                         });
                         self.on("read", [&rounds, collect](const event& news) {
                           rounds.emplace_back();
                           for (const auto& post : news.received)
                             rounds.back().push_back(post.round);
                           if (rounds.size() == 1)
                             collect(1);
                         });
                       })};
  network.run();
  CHECK(rounds == std::vector<std::vector<int64_t>>{{}, {0, 1}});
  CHECK(network[0].missed == 1);
}

TEST_CASE("only a persistent request outlasts the removal of its edge",
          "[role]") {
  auto persistent = GENERATE(false, true);
  int executed = 0;
  std::vector<node_id> missing;
  fake_network network{2, scripted([&](dynamic_role& self) {
                         self.on("begin", [&] {
                           if (self.node().id() == 0)
                             self.request(1, "work", {}, "done",
                                          {.persistent = persistent});
                         });
                         self.on_message("work", [&](const event& call) {
                           ++executed;
                           self.reply(call.request);
                         });
                         self.on("done", [&](const event& reply) {
                           missing = reply.missing;
                           self.finish();
                         });
                       })};
  network.copies = [&](const protocol_message&, node_id to) {
    return to == 0 && network.now < 100s ? 0 : 1;
  };
  auto& node = network[0];
  node.view_number = 0;
  network.at(500ms, [&] {
    node.in = {};
    node.out = {};
    node.behavior->neighbors_changed({});
  });
  network.at(100s, [&] {
    node.in = {{1, 0.5}};
    node.out = {1};
    if (node.is_running)
      node.behavior->neighbors_changed({{std::nullopt}, {std::nullopt}});
  });
  network.run();
  CHECK(executed == 1);
  CHECK_FALSE(node.is_running);
  CHECK(missing.size() == (persistent ? 0 : 1));
}

TEST_CASE("train leaves its last step uncounted and stops with the run",
          "[role]") {
  std::vector<std::pair<int64_t, int64_t>> rounds;
  fake_network network{
    1, scripted([&](dynamic_role& self) {
      self.on("begin", [&] { self.evaluate(2, "measured"); });
      self.on("measured", [&](const event& measured) {
        CHECK(measured.batches.loss() == 2);
        CHECK(measured.batches.samples == 8);
        self.train(3, "trained");
      });
      self.on("trained", [&](const event& trained) {
        rounds.emplace_back(self.step(), trained.batches.steps);
        self.train(3, "trained");
      });
    })};
  network[0].steps = 7;
  network.run();
  CHECK(rounds == decltype(rounds){{2, 3}, {5, 3}, {6, 1}});
  CHECK(first_weight(network[0]) == -7);
  CHECK(network[0].step() == 7);
}

TEST_CASE("a gradient cannot be read while it is computed", "[role]") {
  fake_network network{1, scripted([](dynamic_role& self) {
                         self.on("begin", [&] {
                           self.gradient("begin");
                           self.last_gradient();
                         });
                       })};
  CHECK_THROWS_WITH(network.run(), Contains("while a computation is pending"));
}

TEST_CASE("a mistake names the protocol, the handler and the field", "[role]") {
  auto run = [](std::function<void(dynamic_role&)> begin) {
    fake_network network{
      2, scripted([&](dynamic_role& self) {
        self.on("begin", [&] { begin(self); });
        self.on_message("take",
                        [](const event& call) { call["values"].add_(1); },
                        {.fields = {{{"values", {4}, at::kBFloat16, true}}}});
      })};
    network.run();
  };
  auto sends = [](std::string handler, named_values values) {
    return [=](dynamic_role& self) {
      self.send(1 - self.node().id(), handler, values);
    };
  };
  auto short_vector = at::zeros({3}, at::kBFloat16);
  CHECK_THROWS_WITH(run([](dynamic_role& self) { self.train(1, "typo"); }),
                    Contains("protocol 'scripted', in begin")
                      && Contains("no handler 'typo'"));
  CHECK_THROWS_WITH(run(sends("begin", {})), Contains("no such handler"));
  CHECK_THROWS_WITH(run(sends("take", {})), Contains("no field 'values'"));
  CHECK_THROWS_WITH(
    run(sends("take", {{"values", at::zeros({5}, at::kBFloat16)}})),
    Contains("'take' message from node 0")
      && Contains("'values' is bfloat16 [5]")
      && Contains("at most bfloat16 [4]"));
  CHECK_THROWS_WITH(run(sends("take", {{"values", short_vector}})),
                    Contains("in take") && Contains("modified in place"));
}

} // namespace role_test
