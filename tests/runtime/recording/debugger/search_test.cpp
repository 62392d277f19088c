#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/session.hpp"
#include "runtime/recording/debugger/snapshot_states.hpp"
#include "tests/runtime/recording/debugger/synthetic_recording.hpp"

#include <cmath>
#include <limits>
#include <map>
#include <utility>

namespace search_test {

using namespace caps;
using namespace caps::test;
using json = nlohmann::ordered_json;

namespace {

using changes = std::map<std::pair<int64_t, int64_t>, std::vector<double>>;

/// Node states in which layer "a" (two elements) accumulates the given changes
/// and layer "b" (one element) is constant.
class scripted_states final : public node_states {
public:
  explicit scripted_states(const changes& all) : all_(all) {}

  std::optional<node_state> find(state_kind kind, int64_t node,
                                 int64_t position) override {
    if (kind != state_kind::weights)
      return std::nullopt;
    node_state result{node, position, 0, true, {}};
    std::vector<double> a(2);
    for (const auto& [where, change] : all_)
      if (where.first == node && where.second <= position) {
        a[0] += change[0];
        a[1] += change[1];
      }
    result.parts = {{"a", {2}, a}, {"b", {1}, {1}}};
    return result;
  }

private:
  const changes& all_;
};

/// A ring run of 4 steps. Node i writes its parameters at events 4 + i + 9k.
struct fixture {
  fixture() {
    make_ring(made, 4);
    made.commit();
    file.emplace(made.file());
    states.emplace(*file);
    walk.emplace(*file, *states);
    walk->set_exact_provider(
      [this] { return std::make_unique<scripted_states>(moves); });
  }

  json ask(const std::string& line) { return walk->execute(line).json; }

  std::string refusal(const std::string& line) {
    try {
      walk->execute(line);
    } catch (const input_error& e) {
      return e.what();
    }
    return "not refused";
  }

  changes moves;
  synthetic_recording made;
  std::optional<recording_file> file;
  std::optional<snapshot_states> states;
  std::optional<session> walk;
};

} // namespace

TEST_CASE_METHOD(
  fixture, "bisect finds the first event at which a state condition holds",
  "[search]") {
  moves = {{{1, 14}, {3, 4}}, {{1, 23}, {3, 4}}, {{2, 24}, {0, 30}}};
  auto found = ask("bisect norm(1.a) > 4");
  CHECK(found["found"] == true);
  CHECK(found["position"] == 14);
  CHECK(found["before"]["norm(1.a)"] == 0);
  CHECK(found["after"]["norm(1.a)"] == 5);
  CHECK(ask("bisect norm(1.a) > 5")["position"] == 23);
  CHECK(ask("bisect norm(1) > 9 and largest(2.a) = 30")["position"] == 24);
  CHECK(ask("bisect largest(any.a) > 3.5")["position"] == 14);
  CHECK(ask("bisect distance(0, 1.a) >= 10")["position"] == 23);
  // Distance to the mean of the three nodes, overall and for one layer.
  CHECK(ask("bisect distance(0) > 1")["position"] == 14);
  CHECK(ask("bisect distance(0.b) = 0")["position"] == 1);
  CHECK(ask("bisect norm(1.a) > 2 * abs(-2)")["position"] == 14);
}

TEST_CASE_METHOD(fixture, "bisect finds non-finite values", "[search]") {
  moves = {{{0, 13}, {std::nan(""), 1}},
           {{2, 33}, {std::numeric_limits<double>::infinity(), 1}}};
  CHECK(ask("bisect nan(any.a)")["position"] == 13);
  CHECK(ask("bisect nan(2)")["position"] == 33);
  // Comparisons with NaN are false.
  CHECK(ask("bisect norm(0) > 0")["found"] == false);
  CHECK(ask("bisect largest(0) > 0")["found"] == false);
}

TEST_CASE_METHOD(fixture, "bisect reports a condition that is false at the end",
                 "[search]") {
  moves = {{{1, 14}, {3, 4}}, {{1, 23}, {-3, -4}}};
  ask("goto 7");
  auto answer = ask("bisect norm(1.a) > 4");
  CHECK(answer["found"] == false);
  CHECK(answer["position"] == 7);
  CHECK_THAT(answer["note"].get<std::string>(),
             contains("is false after the last event")
               && contains("norm(1.a) = 0"));
  CHECK(answer["after"]["norm(1.a)"] == 0);
}

TEST_CASE("bisect uses run snapshots to examine fewer states", "[search]") {
  fixture searched;
  for (int64_t at : {9, 18, 27, 36})
    searched.made.snapshot(at, -1, 0, "run", {1});
  searched.made.commit();
  searched.moves = {{{1, 23}, {3, 4}}};
  auto found = searched.ask("bisect norm(1.a) > 4");
  CHECK(found["position"] == 23);
  // The end, the snapshots at 27 and 18, 18 again, and the write after it.
  CHECK(found["states"] <= 6);
}

TEST_CASE_METHOD(fixture, "invalid state conditions are rejected", "[search]") {
  CHECK_THAT(refusal("bisect"), contains("expected a condition"));
  CHECK_THAT(refusal("bisect loss > 2"),
             contains("the condition must use norm(...)"));
  CHECK_THAT(refusal("bisect norm(7) > 1"), contains("node 7 does not exist"));
  CHECK_THAT(refusal("bisect norm(x) > 1"), contains("invalid node 'x'"));
  CHECK_THAT(refusal("bisect norm() > 1"), contains("invalid node ''"));
  CHECK_THAT(refusal("bisect norm(1.c) > 1"), contains("unknown tensor 'c'"));
  CHECK_THAT(refusal("bisect norm(1) >"),
             contains("invalid expression 'norm(1) >'"));
  CHECK_THAT(refusal("bisect norm(1) > loss"),
             contains("no such column: loss; only state functions"));
  CHECK_THAT(refusal("bisect norm(1"), contains("unclosed ("));
  CHECK_THAT(refusal("bisect [norm(0.]"),
             contains("the condition must use norm(...)"));
  CHECK_THAT(refusal("bisect [a\"b] = norm(1)"),
             contains("the condition must use norm(...)"));
  // Quoted text is not a state function.
  CHECK_THAT(refusal("bisect kind = 'norm(1)'"),
             contains("the condition must use norm(...)"));
}

} // namespace search_test
