#include "tests/support/catch.hpp"

#include "actors/protocols/core/role.hpp"
#include "actors/protocols/presets/state_containers.hpp"
#include "tests/actors/protocols/fake_network.hpp"

#include <ATen/ops/full.h>

#include <chrono>
#include <limits>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

namespace typed_role_test {

using namespace caps;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using ids = std::vector<node_id>;

enum class color : uint8_t { red, green };

struct plain {
  int64_t count = 0;
  uint64_t seed = 0;
  bool flag = false;
  color shade = color::red;
  float rate = 0;
  role::duration delay{0};
  std::optional<double> loss{};
  std::string text{};
  ids path{};
  std::vector<double> shares{};

  bool operator==(const plain&) const = default;
};
CAPS_MESSAGE(plain, count, seed, flag, shade, rate, delay, loss, text, path,
             shares)

struct share {
  at::Tensor value{};
  node_id origin = 0;
  model_buffers buffers{};
};
CAPS_MESSAGE(share, value, origin, buffers)

struct ask {
  using reply = share;
  int64_t steps = 0;
};
CAPS_MESSAGE(ask, steps)

TEST_CASE("fields keep their values in messages and snapshots",
          "[typed_role]") {
  using limits = std::numeric_limits<int64_t>;
  constexpr auto edge = int64_t{1} << 53;
  auto count = GENERATE_COPY(limits::min(), -edge - 1, -edge, edge - 1,
                             edge + 1, limits::max());
  plain full{count,  0xfedcba9876543211, true, color::green, 0.1F, 3ns, 0.5,
             "text", {2, no_node},       {0.1}};
  for (auto sent : {full, plain{}}) {
    CHECK(from_fields<plain>(to_values(to_body(to_fields(sent)), at::kCPU))
          == sent);
    state_writer writer;
    visit_value(writer, "sent", sent);
    state_reader reader{writer.contents(), "the message"};
    plain restored{.loss = 7, .text = "old"};
    visit_value(reader, "sent", restored);
    CHECK(restored == sent);
  }
  CHECK(to_fields(plain{}).fields().size() == 6);
}

TEST_CASE("named scalars keep their types and values", "[typed_role]") {
  constexpr auto seed = (int64_t{1} << 62) + 12345;
  named_values sent{{"seed", seed},
                    {"tensor", at::full({}, seed, at::kLong)},
                    {"flag", true},
                    {"real", 3.0}};
  auto values = to_values(to_body(sent), at::kCPU);
  CHECK(values.integer("seed") == seed);
  CHECK(values.integer("tensor") == seed);
  CHECK(values["flag"].scalar_type() == at::kBool);
  CHECK(values["real"].scalar_type() == at::kDouble);
}

TEST_CASE("values that do not fit a struct are refused", "[typed_role]") {
  auto values = to_fields(share{at::ones({2}), 1, {at::ones({1})}});
  CHECK(values.contains("@buffers"));
  CHECK_NOTHROW(check_fields(values, {field_with_shape(&share::value, {2})}));
  CHECK_THROWS_WITH(
    check_fields(values, {field_with_shape(&share::value, {3})}),
    Contains("'value' is float32 [2]"));
  values.set({"origin", 0.5});
  CHECK_THROWS_WITH(from_fields<share>(values), Contains("not an integer"));
  values.set({"origin", 1e10});
  CHECK_THROWS_WITH(from_fields<share>(values), Contains("cannot hold"));
  values.erase("origin");
  CHECK_THROWS_WITH(from_fields<share>(values), Contains("no field 'origin'"));
}

struct remark {
  std::string text{};
  std::optional<double> loss{};
};
CAPS_MESSAGE(remark, text, loss)

struct containers {
  std::vector<at::Tensor> momenta{};
  std::map<node_id, std::deque<double>> losses{};
  std::deque<incoming<remark>> queue{};
  std::optional<ids> chosen{};

  void visit_state(state_visitor& visitor) {
    state_list declared;
    declared.add("momenta", momenta);
    declared.add("losses", losses);
    declared.add("queue", queue);
    declared.add("chosen", chosen);
    declared.visit(visitor);
  }
};

TEST_CASE("containers are restored, and show only their elements",
          "[typed_role]") {
  containers saved{.momenta = {at::Tensor{}, at::ones({2})},
                   .chosen = ids{4, 5}};
  saved.losses[3] = {0.5, 0.25};
  saved.queue.emplace_back(
    message{.from = 7, .values = to_fields(remark{"late", 2})});
  state_writer writer;
  saved.visit_state(writer);

  containers restored;
  restored.losses[1] = {9};
  restored.queue.resize(3);
  state_reader reader{writer.contents(), "the role"};
  restored.visit_state(reader);
  reader.finish();

  state_inspector inspector;
  restored.visit_state(inspector);
  std::ostringstream shown;
  for (const auto& field : inspector.fields())
    if (field.text)
      shown << field.name << '=' << *field.text << ' ';
    else
      shown << field.name << '=' << field.value.sum().item<double>() << ' ';
  CHECK(shown.str()
        == "momenta.1=2 losses.3.0=0.5 losses.3.1=0.25 queue.0.@from=7 "
           "queue.0.text=late queue.0.loss=2 chosen=9 ");
}

/// Node 0 runs `begin`. The others train as they are asked, or decline 0 steps.
struct asker final : role {
  using script = void (*)(asker&);

  asker(node_context& context, script first)
    : role(context, "asker"), begin(first) {
    on<ask>(&asker::work);
    declare<&asker::answer, &asker::take, &asker::try_take, &asker::take_all>();
    declare<&asker::note>("renamed");
    state("replies", replies);
  }

  void start() override {
    if (node().id() == 0)
      begin(*this);
  }

  void work(const incoming<ask>& asked) {
    if (asked->steps == 0)
      return reply(asked, no_fields{});
    train(asked->steps, {&asker::answer, asked.content});
  }

  void answer(const batch_totals& batches, const ask& asked) {
    CHECK(batches.steps == asked.steps);
    reply(current_request(), share{weights(), node().id()});
  }

  void take(const incoming<share>& one) { replies.push_back(one); }

  void try_take(const std::optional<incoming<share>>& one) {
    node().note(one ? "some" : "none");
  }

  void take_all(const gathered<share>& all) {
    replies = all.received;
    after(1s, {&asker::note, "declined by ", all.declined.at(0)});
  }

  void note(const std::string& text, node_id id) const {
    node().note(text + std::to_string(id));
  }

  script begin;
  std::vector<incoming<share>> replies;
};

test::fake_network askers(asker::script begin) {
  return {3, [begin](test::fake_node& node) {
            return std::make_unique<asker>(node.context, begin);
          }};
}

/// Answers all requests so far whenever one arrives.
struct repeater final : role {
  explicit repeater(node_context& node) : role(node, "repeater") {
    on<ask>(&repeater::answer_all);
    declare<&repeater::start>("again");
    state("held", held);
  }

  void start() override {
    if (node().id() == 0)
      request(1, ask{}, &repeater::start);
  }

  void answer_all(const incoming<ask>& asked) {
    held.push_back(asked);
    for (const auto& each : held)
      reply(each, share{weights()});
  }

  std::vector<incoming<ask>> held;
};

TEST_CASE("a second reply to a request is an error", "[typed_role]") {
  test::fake_network network{2, [](test::fake_node& node) {
                               return std::make_unique<repeater>(node.context);
                             }};
  network.restores_after_each_event = GENERATE(false, true);
  CHECK_THROWS_WITH(network.run(),
                    Contains("in ask: second reply to one request of node 0"));
}

TEST_CASE("a restored role finds its continuations and kept values",
          "[typed_role]") {
  auto network = askers([](asker& self) {
    self.gather_each(
      {1, 2}, [](node_id id) { return ask{id == 1 ? 0 : 3}; },
      &asker::take_all);
  });
  network.restores_after_each_event = GENERATE(false, true);
  network.run();
  const auto& replies = dynamic_cast<asker&>(*network[0].behavior).replies;
  REQUIRE(replies.size() == 1);
  CHECK(replies[0].from == 2);
  CHECK(replies[0]->origin == 2);
  CHECK(replies[0]->value[0].item<double>() == -3);
  CHECK(network[0].log == "declined by 1\n");
  CHECK(network.sent
        == std::map<std::string, int>{{"ask", 2}, {"reply", 1}, {"share", 1}});
}

TEST_CASE("only an optional reply may be absent", "[typed_role]") {
  auto network = askers([](asker& self) {
    self.request(1, ask{0}, &asker::try_take);
    self.request(2, ask{1}, &asker::try_take);
  });
  network.run();
  CHECK(network[0].log == "none\nsome\n");
  auto strict
    = askers([](asker& self) { self.request(1, ask{0}, &asker::take); });
  CHECK_THROWS_WITH(strict.run(), Contains("take a std::optional"));
}

TEST_CASE("an undeclared continuation fails where it is named",
          "[typed_role]") {
  auto network = askers([](asker& self) { self.after(1h, &asker::start); });
  CHECK_THROWS_WITH(
    network.run(),
    Contains("typed_role_test.cpp:")
      && Contains("declared: answer, take, try_take, take_all, renamed"));
  CHECK(network.now < 1h);
}

struct forged_request {
  using reply = no_fields;
  std::optional<at::Tensor> weights{};
  std::optional<int64_t> extra{};
};
CAPS_NAMED_MESSAGE(forged_request, "pair_request", weights, extra)

struct forged_sum {
  double y = 0;
  int64_t view = 0;
  int64_t since_view = 0;
};
CAPS_NAMED_MESSAGE(forged_sum, "running_sum", y, view, since_view)

/// Node 0 runs `begin` against a node of a built-in protocol.
void confront(std::string_view name, asker::script begin) {
  auto victim = built_in_protocols().at(name).factory();
  auto make = [&](test::fake_node& node) -> std::unique_ptr<role_base> {
    if (node.id() == 0)
      return std::make_unique<asker>(node.context, begin);
    return std::unique_ptr<role_base>{
      static_cast<role_base*>(victim->make(node.context).release())};
  };
  test::fake_network{2, make}.run();
}

TEST_CASE("built-in roles refuse malformed messages", "[typed_role]") {
  auto no_weights = [](asker& self) { self.request(1, forged_request{}, {}); };
  CHECK_THROWS_WITH(confront("ad_psgd", no_weights),
                    Contains("no field 'weights'"));
  auto extra_field = [](asker& self) {
    self.request(1, forged_request{self.weights(), 1}, {});
  };
  CHECK_THROWS_WITH(confront("ad_psgd", extra_field),
                    Contains("'extra' is not declared"));
  auto negative_view
    = [](asker& self) { self.send(1, forged_sum{.view = -1}); };
  CHECK_THROWS_WITH(confront("push_sum", negative_view),
                    Contains("node 0 sent the invalid view -1"));
}

} // namespace typed_role_test
