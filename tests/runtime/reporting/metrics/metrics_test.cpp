// Tests the live run status and the Prometheus endpoint.

#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/cluster/transport/socket.hpp"
#include "runtime/reporting/metrics/live_status_tracker.hpp"
#include "runtime/reporting/metrics/metrics_server.hpp"
#include "tests/runtime/support/program.hpp"
#include "tests/support/skip.hpp"

#include <atomic>
#include <csignal>

#include <sys/socket.h>
#include <unistd.h>

namespace metrics_test {

using namespace caps;
using namespace caps::test;
using namespace std::chrono_literals;

namespace {

/// Sends a raw request and returns the response.
std::string response_to(uint16_t port, const std::string& bytes) {
  auto deadline = std::chrono::steady_clock::now() + 10s;
  auto socket = connect_to({"127.0.0.1", port}, deadline);
  static_cast<void>(::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL));
  std::string result;
  char part[4096];
  while (wait_for_socket(socket, false, deadline)) {
    auto count = ::recv(socket, part, sizeof part, 0);
    if (count <= 0)
      break;
    result.append(part, static_cast<size_t>(count));
  }
  ::close(socket);
  return result;
}

std::string get(const std::string& description) {
  return "GET " + description + " HTTP/1.1\r\nHost: here\r\n\r\n";
}

metrics_row row(node_id node, int64_t step) {
  metrics_row result;
  result.node = node;
  result.position = 2;
  result.step = step;
  result.train.set(loss_metric, 0.5);
  result.test.set(accuracy_metric, 0.75);
  result.bytes_sent = 1000;
  result.messages_sent = 10;
  return result;
}

} // namespace

TEST_CASE("the status tracker follows the progress of a run", "[metrics]") {
  null_observer next;
  live_status_tracker board{next, "ring", 3};
  CHECK(board.current_status().phase == "setting up");
  board.notify(run_started{});
  board.notify(step_progress{0, 5});
  board.notify(step_progress{1, 3});
  board.notify(step_progress{2, 7});
  board.notify(step_progress{7, 7}); // unknown node
  auto status = board.current_status();
  CHECK(status.phase == "running");
  CHECK(status.behind == std::vector<node_id>{1});
  CHECK(status.nodes[2].step == 7);
  board.notify(row(1, 4));
  board.notify(node_done{1});
  status = board.current_status();
  CHECK(status.nodes[1].step == 4);
  CHECK(status.nodes[1].finished);
  CHECK(status.behind == std::vector<node_id>{0});
  board.notify(run_end{});
  CHECK(board.current_status().phase == "over");
  auto text = status_text(to_json(board.current_status()));
  CHECK_THAT(text, contains("ring: over"));
  CHECK_THAT(text, contains("slowest"));
  CHECK_THAT(text, contains("1         4      2      0.5000       75.00"));
}

TEST_CASE("the status counts in the unit of the run", "[metrics]") {
  null_observer next;
  live_status_tracker board{next, "ring", 2, progress_unit::round};
  board.notify(row(1, 4));
  auto text = status_text(to_json(board.current_status()));
  CHECK_THAT(text, contains("step  round"));
  CHECK_THAT(text, contains("1         4      2"));
}

TEST_CASE("link statistics combine both endpoints", "[metrics]") {
  null_observer next;
  live_status_tracker board{next, "ring", 2};
  auto before = to_json(board.current_status());
  CHECK(before["links"].empty());
  CHECK_THAT(status_text(before), !contains("waiting"));
  board.notify(
    link_report{0, {{0, 1, 5'000'000, 10, 1, 0}}, {{1, 0, 0.002, 0.1}}});
  board.notify(link_report{0, {{0, 1, 7'000'000, 12, 3, 1}}, {}});
  auto links = to_json(board.current_status())["links"];
  REQUIRE(links.size() == 2);
  CHECK(links[0]
        == nlohmann::json({{"from", 0},
                           {"to", 1},
                           {"bytes", 7'000'000},
                           {"messages", 12},
                           {"waiting", 3},
                           {"retransmissions", 1}}));
  CHECK(links[1]
        == nlohmann::json({{"from", 1},
                           {"to", 0},
                           {"latency_median", 0.002},
                           {"latency_p99", 0.1}}));
  auto text = status_text(to_json(board.current_status()));
  CHECK_THAT(text, contains("0       1         7.0         3           -"));
  CHECK_THAT(text, contains("1       0         0.0         0"
                            "           2         100"));
}

TEST_CASE("metrics use the Prometheus text format", "[metrics]") {
  null_observer next;
  live_status_tracker board{next, "ring", 2};
  board.notify(run_started{});
  board.notify(row(1, 4));
  board.notify(link_report{0, {{0, 1, 5'000'000, 10, 1, 0}}, {}});
  board.notify(link_report{1, {}, {{0, 1, 0.002, 0.1}}});
  metrics_server server{0, [&] { return board.current_status(); }};
  auto response = response_to(server.port(), get("/metrics"));
  auto text = response.substr(response.find("\r\n\r\n") + 4);
  CHECK_THAT(text, contains("# TYPE caps_steps_total counter\n"
                            "caps_steps_total{node=\"0\"} 0\n"
                            "caps_steps_total{node=\"1\"} 4\n"));
  // Node 0 has no loss yet.
  CHECK_THAT(text, contains("# TYPE caps_train_loss gauge\n"
                            "caps_train_loss{node=\"1\"} 0.5\n"));
  CHECK_THAT(text, contains("# TYPE caps_link_bytes_total counter\n"
                            "caps_link_bytes_total{from=\"0\",to=\"1\"} "
                            "5000000\n"));
  CHECK_THAT(text, contains("caps_link_latency_p99_seconds{from=\"0\","
                            "to=\"1\"} 0.1\n"));
  constexpr auto promtool = "/usr/bin/promtool";
  if (::access(promtool, X_OK) != 0) {
    report_skip(
      "not checked with promtool, which is missing (Debian: prometheus)");
    return;
  }
  temporary_folder folder;
  auto file = folder.write_text("metrics", text);
  auto got = run(
    {"/bin/sh", "-c", std::string{promtool} + " check metrics < " + file});
  CHECK(got.code == 0);
  CHECK(got.err + got.out == "");
}

TEST_CASE("metrics are served on localhost", "[metrics]") {
  std::atomic<int> asked = 0;
  metrics_server server{0, [&] {
                          ++asked;
                          live_status status;
                          status.phase = "running";
                          return status;
                        }};
  auto got = response_to(server.port(), get("/metrics"));
  CHECK_THAT(got, contains("HTTP/1.1 200 OK"));
  CHECK_THAT(got, contains("text/plain; version=0.0.4"));
  CHECK_THAT(got, contains("\ncaps_running 1\n"));
  CHECK_THAT(response_to(server.port(), get("/")), contains("404"));
  CHECK_THAT(
    response_to(server.port(), "POST /metrics HTTP/1.1\r\nHost: here\r\n\r\n"),
    contains("405"));
  CHECK(
    response_to(server.port(), std::string(100'000, 'x')).find("caps_running")
    == std::string::npos);
  CHECK(asked.load() == 1);
  CHECK_THROWS_WITH(metrics_server(server.port(), [] { return live_status{}; }),
                    contains("--metrics: cannot listen on 127.0.0.1"));
}

TEST_CASE("a run serves live metrics", "[metrics]") {
  cli_sandbox sandbox;
  auto listener = listen_on({"127.0.0.1", 0});
  auto port = port_of(listener);
  ::close(listener);
  auto run = sandbox.start({"--metrics", std::to_string(port), "--set",
                            "training.epochs=1000000", "--clock", "real"});
  REQUIRE(wait_until([&] {
    return read_text(sandbox / "out" / "log.txt").find("epoch 3")
           != std::string::npos;
  }));
  auto text = response_to(port, get("/metrics"));
  CHECK_THAT(text, contains("caps_running 1\n"));
  const std::string series = "caps_test_accuracy_ratio{node=\"2\"} ";
  REQUIRE_THAT(text, contains(series));
  auto accuracy = std::stod(text.substr(text.find(series) + series.size()));
  CHECK(accuracy > 0);
  CHECK(accuracy <= 1);
  CHECK(text.find("caps_steps_total{node=\"0\"} 0\n") == std::string::npos);
  run->send_signal(SIGINT);
  CHECK(run->wait().code == 130);
}

} // namespace metrics_test
