// Tests the classes of the simulated network. test_network.py compares whole
// runs with SimGrid.

#include "tests/support/catch.hpp"

#include "actors/network/network_model.hpp"
#include "messages/base/errors.hpp"
#include "models/io/state_archive.hpp"

#include <cmath>
#include <map>

namespace network_model_test {

using namespace caps;
using namespace std::chrono_literals;

using duration = std::chrono::nanoseconds;
using route = std::vector<link_id>;

double seconds(duration x) {
  return std::chrono::duration<double>(x).count();
}

bool is_close(double x, double expected, double tolerance = 1e-6) {
  return std::abs(x - expected) <= tolerance * expected;
}

/// Returns the bytes that a flow sends in the millisecond after `now`, per
/// second.
double rate_of(const flow_model& model, size_t id, duration now = 0s) {
  return (model.remaining(id, now) - model.remaining(id, now + 1ms)) * 1e3;
}

std::shared_ptr<const network_topology>
network_of(size_t hosts, double capacity, duration latency = 0s,
           double packet_loss = 0, transport_settings transport = {},
           host_costs costs = {}) {
  network_description network;
  for (size_t i = 0; i < hosts; ++i) {
    network.hosts.push_back({std::to_string(i), {{capacity}, {capacity}}});
    network.host_of_node.push_back(i);
  }
  network.paths = {{unlimited, latency, packet_loss}};
  network.transport = transport;
  network.costs = costs;
  return std::make_shared<const network_topology>(std::move(network));
}

/// Returns the arrival times of all queued messages, by ticket.
std::map<uint64_t, duration> drain(network_model& model) {
  while (auto next = model.next_event())
    model.advance(*next);
  std::map<uint64_t, duration> result;
  for (auto x : model.take_arrivals())
    result[x.ticket] = x.time;
  return result;
}

/// Returns the seconds that a message takes on an otherwise idle network.
double transfer_time(network_model& model, duration now, uint64_t bytes) {
  auto ticket = model.send(now, {0, 1, bytes});
  return seconds(drain(model).at(ticket) - now);
}

void send_random_messages(network_model& model, duration from) {
  random_stream stream{7};
  for (int i = 0; i < 60; ++i) {
    auto sender = static_cast<node_id>(stream.below(5));
    auto receiver = (sender + 1 + static_cast<node_id>(stream.below(4))) % 5;
    model.send(from + i * 5ms, {sender, receiver, stream.below(80'000)});
  }
}

tensor_file state_of(network_model& model, duration now) {
  state_writer writer;
  model.visit_state(writer, now);
  return writer.contents();
}

TEST_CASE("bandwidths need a unit", "[network_model]") {
  CHECK(parse_bandwidth("20Mbit/s") == 2.5e6);
  CHECK(parse_bandwidth("20 Mbps") == 2.5e6);
  CHECK(parse_bandwidth("2.5MB/s") == 2.5e6);
  CHECK(parse_bandwidth("1KiB/s") == 1024);
  CHECK(parse_bandwidth("unlimited") == unlimited);
  CHECK(bandwidth_text(2.5e6) == "20Mbit/s");
  for (auto text : {"", "20", "20Mb/s", "Mbit/s", "0bit/s", "-1MB/s", "nanB/s",
                    "infB/s", "1e308Tbit/s"})
    CHECK_THROWS_AS(parse_bandwidth(text), input_error);
}

TEST_CASE("flows get max-min fair rates", "[network_model]") {
  flow_model model{{{3e6}, {3e6}}};
  model.start(0, route{0, 1}, 1e9);
  model.start(1, route{0}, 1e9);
  model.start(2, route{0}, 1e9);
  model.start(3, route{1}, 1e9);
  model.update_rates(0s);
  for (size_t id : {0u, 1u, 2u})
    CHECK(is_close(rate_of(model, id), 1e6));
  CHECK(is_close(rate_of(model, 3), 2e6));
  SECTION("a capped flow leaves its share to the others") {
    model.start(4, route{1}, 1e9, 0.5e6);
    model.update_rates(0s);
    CHECK(is_close(rate_of(model, 4), 0.5e6));
    CHECK(is_close(rate_of(model, 3), 1.5e6));
  }
  SECTION("shares are proportional to weights") {
    model.start(4, route{0}, 1e9, unlimited, 3);
    model.update_rates(0s);
    CHECK(is_close(rate_of(model, 4), 1.5e6));
    CHECK(is_close(rate_of(model, 3), 2.5e6));
  }
}

TEST_CASE("local updates give the rates of a global solution",
          "[network_model]") {
  struct flow {
    route links;
    double max_rate;
    double weight;
  };
  random_stream stream{1};
  std::vector<link_properties> links(30);
  for (auto& x : links)
    x.capacity = 1e6 * (1 + 9 * stream.uniform());
  flow_model model{links};
  std::map<size_t, flow> running;
  duration now{0};
  for (size_t id = 0; id < 400; ++id) {
    if (running.size() > 40) {
      now = *model.next_finish();
      for (auto finished : model.finish_next())
        running.erase(finished);
    }
    const auto& transfer = running[id]
      = {{stream.below(10), 10 + stream.below(10), 20 + stream.below(10)},
         stream.below(4) == 0 ? 3e5 : unlimited,
         0.5 + stream.uniform()};
    model.start(id, transfer.links, 1e7 * (1 + stream.uniform()),
                transfer.max_rate, transfer.weight);
    model.update_rates(now);
    flow_model fresh{links};
    for (const auto& [i, y] : running)
      fresh.start(i, y.links, model.remaining(i, now), y.max_rate, y.weight);
    fresh.update_rates(now);
    for (const auto& [i, y] : running)
      REQUIRE(is_close(rate_of(model, i, now), rate_of(fresh, i, now)));
  }
}

TEST_CASE("slow start doubles the window and restarts after idling",
          "[network_model]") {
  // 140 segments take windows of 10, 20, 40 and 80.
  constexpr uint64_t bytes = 200'000;
  network_model cubic{network_of(2, unlimited, 50ms), 1};
  CHECK(is_close(transfer_time(cubic, 0s, bytes), 0.35));
  CHECK(is_close(transfer_time(cubic, 500ms, bytes / 2), 0.05));
  CHECK(is_close(transfer_time(cubic, 60s, bytes), 0.35));
  network_model bbr{
    network_of(2, unlimited, 50ms, 0, {congestion_control::bbr}), 1};
  CHECK(is_close(transfer_time(bbr, 0s, bytes), 0.35));
  CHECK(is_close(transfer_time(bbr, 60s, bytes / 2), 0.05));
}

TEST_CASE("the socket buffers limit a long path", "[network_model]") {
  network_model model{network_of(2, 1.25e9, 50ms), 1};
  auto rate = 3e9 / transfer_time(model, 0s, 3'000'000'000);
  CHECK(is_close(rate, (3 << 20) / 0.1, 0.02));
}

TEST_CASE("packet loss gives the throughput of Mathis et al.",
          "[network_model]") {
  for (auto loss : {0.003, 0.01, 0.03}) {
    network_model model{network_of(2, 1.25e9, 10ms, loss), 1};
    auto rate = 1e8 / transfer_time(model, 0s, 100'000'000);
    INFO(loss << ": " << rate);
    CHECK(is_close(rate, 1448 / 0.02 * std::sqrt(1.5 / loss), 0.25));
  }
}

TEST_CASE("a connection delivers all messages in order", "[network_model]") {
  network_model model{network_of(2, 1e6, 5ms, 0.3), 1};
  for (uint64_t i = 0; i < 300; ++i)
    model.send(static_cast<int64_t>(i) * 40ms, {0, 1, i * 37 % 5000});
  auto arrivals = drain(model);
  REQUIRE(arrivals.size() == 300);
  for (uint64_t i = 1; i < 300; ++i)
    REQUIRE(arrivals[i] >= arrivals[i - 1]);
}

TEST_CASE("small messages leave a host one after another", "[network_model]") {
  auto alone = packetize(12'000).wire_bytes / 1e6;
  for (auto is_fair : {false, true}) {
    network_model model{
      network_of(4, 1e6, 0s, 0, {.is_fair_queueing = is_fair}), 1};
    for (node_id to : {1, 2, 3})
      model.send(0s, {0, to, 12'000});
    for (auto [ticket, time] : drain(model))
      CHECK(is_close(seconds(time),
                     alone * (is_fair ? 3 : static_cast<double>(ticket + 1)),
                     0.03));
  }
}

TEST_CASE("a host prepares one message at a time", "[network_model]") {
  network_model model{network_of(3, unlimited, 0s, 0, {}, {4s, 1s, 1e3}), 1};
  model.send(0s, {.from = 0, .to = 1, .bytes = 2000, .round = 0});
  model.send(0s, {.from = 0, .to = 2, .bytes = 1000, .round = 0});
  model.send(0s, {.from = 1, .to = 2, .bytes = 1000});
  model.send(20s, {.from = 0, .to = 1, .bytes = 1000, .round = 0});
  model.send(30s, {.from = 0, .to = 1, .bytes = 1000, .round = 1});
  std::vector<double> times;
  for (auto [ticket, time] : drain(model))
    times.push_back(seconds(time));
  CHECK(times == std::vector<double>{7, 9, 2, 22, 36});
}

TEST_CASE("rounded ends stay close to exact ones", "[network_model]") {
  constexpr size_t hosts = 26;
  auto last_finish = [](bool is_exact) {
    flow_model model{std::vector<link_properties>(2 * hosts, {1e6}), is_exact};
    random_stream stream{1};
    for (size_t i = 0; i < hosts * hosts; ++i)
      model.start(i, route{i / hosts, hosts + i % hosts}, 1e6, unlimited,
                  1 + stream.uniform());
    duration now{0};
    for (model.update_rates(now); model.next_finish();
         model.update_rates(now)) {
      now = *model.next_finish();
      model.finish_next();
    }
    return seconds(now);
  };
  auto exact = last_finish(true), rounded = last_finish(false);
  CHECK(rounded != exact);
  CHECK(is_close(rounded, exact, 0.01));
}

TEST_CASE("a snapshot continues exactly", "[network_model]") {
  auto network
    = network_of(5, 1e6, 5ms, 0.05, {}, {.per_message = 1ms, .rate = 5e5});
  auto changes = GENERATE(false, true);
  auto next = changes ? network_of(5, 3e6, 1ms) : network;
  auto now = GENERATE(300ms, 450ms, 700ms);
  network_model original{network, 1};
  send_random_messages(original, 0s);
  original.advance(now);
  original.take_arrivals();
  auto untouched = original;
  state_reader reader{state_of(original, now), "snapshot"};
  network_model restored{next, 1};
  restored.visit_state(reader, now);
  reader.finish();
  auto finish = [&](network_model& model) {
    model.change(next, now);
    send_random_messages(model, now);
    return drain(model);
  };
  auto expected = finish(untouched);
  CHECK(expected.size() > 60);
  CHECK(finish(original) == expected);
  CHECK(finish(restored) == expected);
}

TEST_CASE("a snapshot of a larger network is refused", "[network_model]") {
  network_model original{network_of(5, 1e6), 1};
  send_random_messages(original, 0s);
  original.advance(300ms);
  state_reader reader{state_of(original, 300ms), "snapshot"};
  network_model smaller{network_of(3, 1e6), 1};
  CHECK_THROWS_AS(smaller.visit_state(reader, 300ms), input_error);
}

} // namespace network_model_test
