#include "tests/support/catch.hpp"

#include "messages/membership.hpp"
#include "messages/protocol_message.hpp"
#include "messages/run_control.hpp"
#include "messages/traced_message.hpp"
#include "messages/types.hpp"
#include "runtime/cluster/control/authorization.hpp"
#include "runtime/cluster/control/remote_network.hpp"

namespace authorization_test {

using namespace caps;
using caf::make_message;

namespace {

/// Nodes 0 and 2 run in process 0, nodes 1 and 3 in process 1; the head is 2.
const placement where = placement::round_robin(4, 2);
constexpr size_t head = 2;

template <class T>
T from_node(node_id node) {
  T result;
  result.stamp.source = node;
  return result;
}

template <class T>
std::string at_head(size_t process, node_id to, const T& x) {
  return authorization_error_at_head(where, process, to, make_message(x));
}

template <class T>
std::string at_process(size_t process, node_id from, node_id to, const T& x) {
  return authorization_error_at_process(where, process, from, to,
                                        make_message(x));
}

} // namespace

TEST_CASE("a process may send only as itself or its nodes", "[authorization]") {
  CHECK(at_head(1, to_hub, process_joined{1, 7, {}}) == "");
  CHECK(at_head(1, to_hub, process_connected{1}) == "");
  CHECK(at_head(1, to_coordinator, from_node<progress>(3)) == "");
  CHECK(at_head(1, to_coordinator, from_node<node_failed>(1)) == "");
  CHECK(at_head(1, to_evaluator, from_node<evaluation_report>(3)) == "");
  CHECK(at_head(1, to_evaluator, from_node<node_offline>(3)) == "");
  CHECK(at_head(1, to_membership, from_node<view_bound>(3)) == "");
  CHECK(at_head(1, to_membership, from_node<node_joined>(1)) == "");
  CHECK(
    at_head(1, to_hub, link_report{1, {{3, 0, 8, 0, 0, 0}}, {{0, 1, 0.1, 0.2}}})
    == "");

  CHECK_THAT(at_head(1, to_hub, link_report{0, {}, {}}),
             contains("forged source process 0"));
  CHECK_THAT(at_head(1, to_hub, link_report{1, {{2, 0, 8, 1, 0, 0}}, {}}),
             contains("forged source node 2"));
  CHECK_THAT(at_head(1, to_hub, link_report{1, {{3, 9, 8, 1, 0, 0}}, {}}),
             contains("forged source node 3"));
  CHECK_THAT(at_head(1, to_hub, link_report{1, {}, {{0, 2, 0.1, 0.2}}}),
             contains("forged source node 2"));
  CHECK_THAT(at_head(1, to_hub, link_report{1, {}, {{-1, 1, 0.1, 0.2}}}),
             contains("forged source node 1"));
  CHECK_THAT(at_head(1, to_hub, process_joined{0, 7, {}}),
             contains("forged source process 0"));
  CHECK_THAT(at_head(1, to_coordinator, from_node<node_finished>(2)),
             contains("forged source node 2"));
  CHECK_THAT(at_head(1, to_evaluator, from_node<node_report>(0)),
             contains("forged source node 0"));
  CHECK_THAT(at_head(1, to_membership, from_node<view_bound>(2)),
             contains("forged source node 2"));
  CHECK_THAT(at_head(1, to_evaluator, from_node<node_report>(-1)),
             contains("forged source node -1"));
  CHECK_THAT(at_head(1, to_evaluator, from_node<node_report>(4)),
             contains("forged source node 4"));
}

TEST_CASE("only the head may send control messages", "[authorization]") {
  for (auto to :
       {to_hub, to_coordinator, to_evaluator, to_membership, to_network}) {
    CHECK(at_head(1, to, stop_training{}) != "");
    CHECK(at_head(1, to, start_training{}) != "");
    CHECK(at_head(1, to, run_over{}) != "");
    CHECK(at_head(1, to, process_lost{1, ""}) != "");
    CHECK(at_head(1, to, worker_lost{1, ""}) != "");
    CHECK(at_head(1, to, nodes_lost{{3}, ""}) != "");
    CHECK(at_head(1, to, process_rejoined{{3}}) != "");
  }
  CHECK(at_process(head, to_hub, to_host, all_joined{}) == "");
  CHECK(at_process(head, to_hub, to_host, run_over{}) == "");
  CHECK(at_process(head, to_coordinator, 0, start_training{}) == "");
  CHECK(at_process(head, to_coordinator, 0, worker_lost{1, ""}) == "");
  CHECK(at_process(head, to_coordinator, 0, from_node<protocol_message>(1))
        != "");
  CHECK(at_process(1, 1, 0, stop_training{}) != "");
  CHECK(at_process(1, 1, 0, start_training{}) != "");
  CHECK(at_process(1, 1, 0, worker_lost{1, ""}) != "");
  CHECK(at_process(1, 1, 0, node_view{}) != "");
  CHECK(at_process(1, 1, 0, inject_crash{}) != "");
  CHECK(at_process(head, to_membership, 0, node_view{}) == "");
  CHECK(at_process(head, to_membership, 0, abandon_training{}) == "");
  CHECK(at_process(head, to_membership, 0, nodes_lost{}) != "");
  CHECK(at_process(1, to_hub, to_host, run_over{}) != "");
}

TEST_CASE("the head checks each transfer", "[authorization]") {
  using namespace std::chrono_literals;
  auto error_of = [](transfer_request request, send_outcome outcome) {
    return at_head(1, to_network, remote_transfer{{}, request, outcome});
  };
  const transfer_request valid{3, 0, 1000};
  CHECK(error_of(valid, {}) == "");
  CHECK(error_of({1, 2, 0, 24h}, {{1ms, 2ms}, 2}) == "");
  CHECK_THAT(error_of({2, 1}, {}), contains("forged source node 2"));
  CHECK_THAT(error_of({-1, 1}, {}), contains("forged source node -1"));
  const transfer_request invalid[]{{3, 4},
                                   {3, -1},
                                   {3, 0, UINT64_MAX},
                                   {3, 0, 8, -1ns},
                                   {3, 0, 8, std::chrono::nanoseconds::max()}};
  for (const auto& x : invalid)
    CHECK_THAT(error_of(x, {}), contains("out of range"));
  CHECK_THAT(error_of(valid, {{}, 3}), contains("out of range"));
  CHECK_THAT(error_of(valid, {{0ns, -1ns}, 2}), contains("out of range"));
}

TEST_CASE("only the head may release a transfer", "[authorization]") {
  CHECK(at_process(head, to_network, to_network, transfer_due{}) == "");
  CHECK(at_process(head, to_network, to_network, run_over{}) != "");
  CHECK(at_process(1, 1, to_network, transfer_due{}) != "");
  CHECK(at_process(1, 1, 0, transfer_due{}) != "");
}

TEST_CASE("a node cannot impersonate another node", "[authorization]") {
  CHECK(at_process(1, 3, 0, from_node<protocol_message>(3)) == "");
  CHECK_THAT(at_process(1, 2, 0, from_node<protocol_message>(2)),
             contains("forged source node 2"));
  // The source in the message stamp is checked too.
  CHECK_THAT(at_process(1, 3, 0, from_node<protocol_message>(2)),
             contains("forged source node 2"));
  CHECK_THAT(at_process(1, 3, 0, from_node<state_transfer>(2)),
             contains("forged source node 2"));
}

TEMPLATE_TEST_CASE("wrapped messages are authorized recursively",
                   "[authorization]", sent_in_view, traced_message) {
  auto in_view = [](node_id speaker, auto content) {
    TestType wrapper;
    wrapper.stamp.source = speaker;
    wrapper.content = make_message(std::move(content));
    return wrapper;
  };
  CHECK(at_process(1, 3, 0, in_view(3, from_node<protocol_message>(3))) == "");
  CHECK_THAT(at_process(1, 3, 0, in_view(2, from_node<protocol_message>(3))),
             contains("forged source node 2"));
  CHECK_THAT(at_process(1, 3, 0, in_view(3, from_node<protocol_message>(2))),
             contains("forged source node 2"));
  CHECK(at_process(1, 3, 0, in_view(3, stop_training{})) != "");
  CHECK(at_process(1, 3, 0, in_view(3, in_view(3, node_view{}))) != "");
}

} // namespace authorization_test
