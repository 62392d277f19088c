#include "tests/support/catch.hpp"

#include "actors/protocols/groups/dynamic_groups.hpp"
#include "tests/actors/protocols/fake_network.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <vector>

namespace ring_group_test {

using namespace caps;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using test::fake_network;
using test::fake_node;

/// Makes a ring of `members`, and cuts off the other nodes.
void form_ring(fake_network& network, const std::vector<node_id>& members) {
  for (node_id id = 0; id < network[0].nodes(); ++id) {
    network[id].in.clear();
    network[id].out.clear();
    network[id].is_cut_off = std::ranges::count(members, id) == 0;
  }
  for (size_t i = 0; members.size() > 1 && i < members.size(); ++i) {
    auto next = members[(i + 1) % members.size()];
    network[members[i]].out = {next};
    network[next].in = {{members[i], 0.5}};
  }
}

// -- single operations --------------------------------------------------------

/// Runs a script that starts one operation, and keeps its result.
struct single_peer final : dynamic_role {
  using script = std::function<void(single_peer&, node_id)>;

  single_peer(node_context& context, script body)
    : dynamic_role(context, "single"), ring(*this), begin(std::move(body)) {
    on("keep", [this](const event& outcome) { result = outcome; });
    on("other", [this](const event& outcome) { result = outcome; });
    on("begin", [this] { begin(*this, node().id()); });
  }

  void start() override { gradient("begin"); }

  dynamic_ring_group ring;
  script begin;
  std::optional<event> result;
};

fake_network::role_maker single(single_peer::script body) {
  return [body](fake_node& node) {
    return std::make_unique<single_peer>(node.context, body);
  };
}

const std::optional<event>& result_at(fake_node& node) {
  return static_cast<single_peer&>(*node.behavior).result;
}

TEST_CASE("a ring averages vectors of any length", "[ring_group]") {
  auto length = GENERATE(1, 3, 7);
  fake_network network{3, single([&](single_peer& self, node_id id) {
                         self.ring.average(
                           at::ones({length}).cumsum(0) * id * id * 3, "keep");
                       })};
  form_ring(network, {0, 2, 1});
  network.run();
  for (auto id : {0, 1, 2})
    CHECK(result_at(network[id])
            .value()["mean"]
            .equal(at::ones({length}).cumsum(0) * 5));
  CHECK(network.sent["ring_chunk"] == 3 * 4);
}

TEST_CASE("a ring gathers values in the order of ids", "[ring_group]") {
  fake_network network{3, single([](single_peer& self, node_id id) {
                         self.ring.all_gather({{"items", at::ones({id + 1})}},
                                              "keep");
                       })};
  form_ring(network, {0, 2, 1});
  network.run();
  for (auto id : {0, 1, 2}) {
    const auto& members = result_at(network[id]).value().received;
    REQUIRE(members.size() == 3);
    for (node_id from = 0; const auto& member : members) {
      CHECK(member.from == from++);
      CHECK(member["items"].numel() == from);
    }
  }
}

TEST_CASE("a ring completes no mismatched operations", "[ring_group]") {
  auto mistake = GENERATE(as<std::string>{}, "an average for 'other' in step 0",
                          "an average for 'keep' in step 1",
                          "an all_gather for 'keep' in step 0");
  fake_network network{
    3, single([&](single_peer& self, node_id id) {
      auto makes = [&](const char* word) {
        return id == 1 && mistake.find(word) != std::string::npos;
      };
      if (makes("step 1"))
        self.finish_step();
      if (makes("all_gather"))
        self.ring.all_gather({}, "keep");
      else
        self.ring.average(self.weights(), makes("other") ? "other" : "keep");
    })};
  form_ring(network, {0, 1, 2});
  // Its predecessor's message arrives after or before it begins.
  network[1].gradient_time = GENERATE(5ms, 20ms);
  network.run();
  CHECK_THAT(network[1].failure,
             Contains("node 1 starts " + mistake
                      + ", but node 0 starts an average for 'keep' in step 0"));
  for (auto id : {0, 1, 2})
    CHECK_FALSE(result_at(network[id]).has_value());
}

TEST_CASE("a timeout says that a node may have skipped the operation",
          "[ring_group]") {
  fake_network network{2, single([](single_peer& self, node_id id) {
                         if (id == 1)
                           self.finish();
                         else
                           self.ring.average(self.weights(), "keep");
                       })};
  form_ring(network, {0, 1});
  network.run();
  CHECK_THAT(network[0].failure, Contains("from node 1"));
  CHECK_THAT(network[0].failure, Contains("finished without taking part"));
}

TEST_CASE("a ring starts from the weights of node 0", "[ring_group]") {
  fake_network network{3, single([](single_peer& self, node_id) {
                         self.ring.average(self.weights(), "keep");
                       })};
  form_ring(network, {0, 1, 2});
  for (auto id : {0, 1, 2}) {
    network[id].has_shared_init = false;
    network[id].parameters().weights().writable().fill_(id + 4);
  }
  network.run();
  CHECK(result_at(network[2]).value()["mean"][0].item<double>() == 4);
}

// -- views --------------------------------------------------------------------

/// A round has two steps and an average. In every second one, a timer and an
/// all-gather follow. With `overlaps`, the next steps run meanwhile.
struct rounds_peer final : dynamic_role {
  rounds_peer(node_context& context, bool overlaps)
    : dynamic_role(context, "rounds"), ring(*this) {
    on("join", [this, overlaps] {
      if (--pending > 0)
        return;
      round_ends.push_back(static_cast<double>(step()));
      auto own = at::zeros({3}, at::kDouble);
      own[node().id()] = round();
      ++contributed;
      pending = overlaps && !node().is_last_step() ? 2 : 1;
      ring.average(own, {"averaged", {{"round", round()}}});
      if (pending == 2)
        train(2, "join");
    });
    on("averaged", [this](const event& result) {
      const auto& mean = result["mean"];
      auto members = mean.count_nonzero().item<double>();
      CHECK(mean.equal(mean.sign() * result.kept.scalar("round") / members));
      sizes.push_back(members);
      if (round_ends.size() % 2 == 0)
        after(3ms, "gather");
      else
        resume("next");
    });
    on("gather", [this] {
      ring.all_gather({{"mark", round() * 10 + node().id()}}, "gathered");
    });
    on("gathered", [this](const event& result) {
      for (const auto& member : result.received)
        CHECK(member.values.scalar("mark") == round() * 10 + member.from);
      sizes.push_back(static_cast<double>(result.received.size()));
      resume("next");
    });
    on("next", [this, overlaps] {
      if (overlaps && round_ends.back() < 11)
        resume("join");
      else
        train(2, "join");
    });
    state("pending", pending);
    state("round_ends", round_ends);
    state("sizes", sizes);
    state("contributed", contributed, never_copied);
  }

  void start() override {
    pending = 1;
    train(2, "join");
  }

  double round() const { return static_cast<double>(round_ends.size()); }

  dynamic_ring_group ring;
  int64_t pending = 0;
  std::vector<double> round_ends;
  /// The number of contributions to each operation.
  std::vector<double> sizes;
  int64_t contributed = 0;
};

/// Three `rounds_peer`s of different speeds that take 12 steps.
struct elastic_ring : fake_network {
  explicit elastic_ring(bool overlapping)
    : fake_network(3,
                   [overlapping](fake_node& node) {
                     return std::make_unique<rounds_peer>(node.context,
                                                          overlapping);
                   }),
      overlaps(overlapping) {
    resets_edges = true;
    form_ring(*this, {0, 1, 2});
    for (auto id : {0, 1, 2}) {
      (*this)[id].view_number = 0;
      (*this)[id].steps = 12;
      (*this)[id].gradient_time = 5ms - id * 1ms;
    }
  }

  rounds_peer& peer(node_id id) {
    return static_cast<rounds_peer&>(*(*this)[id].behavior);
  }

  void enter_view(const std::vector<node_id>& members) {
    form_ring(*this, members);
    for (auto id : {0, 1, 2}) {
      auto& node = (*this)[id];
      ++*node.view_number;
      edge_changes::positions reset(node.in.size());
      if (node.is_running)
        node.behavior->neighbors_changed({reset, reset});
    }
  }

  void crash_node_1() {
    (*this)[1].is_running = false;
    enter_view({0, 2});
  }

  /// Without a donor, it begins at `step` with no phase, as from a checkpoint.
  void restart_node_1(node_id donor, int64_t step = 0) {
    enter_view({0, 1, 2});
    auto& node = (*this)[1];
    node.is_running = true;
    node.behavior = std::make_unique<rounds_peer>(node.context, overlaps);
    node.skip_to(donor != no_node ? (*this)[donor].step() : step);
    if (donor != no_node) {
      state_writer writer;
      peer(donor).share_state(writer);
      state_reader reader{writer.contents(), "the transfer"};
      node.behavior->share_state(reader);
      reader.finish();
    }
    node.behavior->process_start(now);
  }

  void run_in_phase(const std::vector<node_id>& members) {
    run();
    for (auto id : members) {
      CAPTURE(id);
      REQUIRE((*this)[id].failure == "");
      CHECK((*this)[id].step() == 12);
      CHECK(peer(id).round_ends == std::vector<double>{1, 3, 5, 7, 9, 11});
      REQUIRE(peer(id).sizes.size() == 9);
      CHECK(peer(id).sizes == peer(0).sizes);
    }
  }

  bool overlaps;
};

TEST_CASE("a ring tolerates lost and duplicated messages", "[ring_group]") {
  elastic_ring ring{GENERATE(false, true)};
  test::make_unreliable(ring, 1);
  ring.run_in_phase({0, 1, 2});
  CHECK(ring.peer(0).sizes == std::vector<double>(9, 3));
}

TEST_CASE("the survivors of a ring skip no handler", "[ring_group]") {
  auto overlaps = GENERATE(false, true);
  auto results_sent = 0;
  for (auto time = 10500us; time < 40ms; time += 1ms) {
    CAPTURE(overlaps, time.count());
    elastic_ring ring{overlaps};
    ring.at(time, [&] { ring.crash_node_1(); });
    ring.run_in_phase({0, 2});
    CHECK(ring.peer(0).contributed == 6);
    CHECK(ring.peer(2).contributed == 6);
    results_sent += ring.sent["ring_replica"];
  }
  CHECK(results_sent > 0);
}

TEST_CASE("a node enters a ring in phase at any time", "[ring_group]") {
  auto origin = GENERATE(as<std::string>{}, "donor", "earlier step",
                         "later step", "partition");
  elastic_ring ring{GENERATE(false, true)};
  auto time = GENERATE(range(20, 48));
  CAPTURE(origin, ring.overlaps, time);
  ring.restores_after_each_event = time % 16 == 0;
  ring.at(8500us, [&] {
    if (origin == "partition")
      ring.enter_view({0, 2});
    else
      ring.crash_node_1();
  });
  ring.at(time * 1ms + 250us, [&] {
    if (origin == "partition")
      ring.enter_view({0, 1, 2});
    else
      ring.restart_node_1(origin == "donor" ? 2 : no_node,
                          origin == "later step" ? 10 : 0);
  });
  ring.run_in_phase({0, 1, 2});
  CHECK(ring.peer(1).sizes.front() == 2);
  CHECK(ring.peer(1).sizes.back() == 3);
  if (origin != "partition")
    CHECK(ring.peer(1).contributed < 6);
}

TEST_CASE("a ring starts again if no node has a phase", "[ring_group]") {
  elastic_ring ring{false};
  ring.at(5ms, [&] { ring.crash_node_1(); });
  ring.at(20ms, [&] {
    ring.restart_node_1(no_node, 6);
    ring[0].is_running = ring[2].is_running = false;
    ring.enter_view({1});
  });
  ring.run();
  CHECK(ring[1].step() == 12);
  CHECK(ring.peer(1).round_ends == std::vector<double>{7, 9, 11});
}

} // namespace ring_group_test
