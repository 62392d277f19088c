#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/event_query.hpp"
#include "runtime/recording/debugger/sql_text.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "tests/runtime/recording/debugger/synthetic_recording.hpp"

#include <atomic>

namespace event_query_test {

using namespace caps;
using namespace caps::test;

namespace {

/// A ring of 8 steps.
struct fixture {
  fixture() {
    make_ring(made, 8);
    made.commit();
    opened.emplace(made.file());
  }

  recording_file& file() { return *opened; }

  int64_t count(const std::string& condition) {
    auto q = event_query{file(), {condition, {}, {}}}.ask("count(*)", "");
    return q.next() ? q.integer(0).value_or(-1) : -1;
  }

  std::string refusal(const std::string& condition) {
    try {
      event_query{file(), {condition, {}, {}}}.ask("1", "").next();
    } catch (const input_error& e) {
      return e.what();
    }
    return "not refused";
  }

  synthetic_recording made;
  std::optional<recording_file> opened;
};

} // namespace

TEST_CASE_METHOD(fixture, "conditions select events", "[event_query]") {
  CHECK(count("") == 75);
  CHECK(count("kind = 'parameters'") == 48);
  CHECK(count("kind = 'parameters' and staleness > 1") == 12);
  CHECK(count("node = 2 and source = 0") == 8);
  CHECK(count("seconds between 0.03 and 0.04") == 9 + 3);
  CHECK(count("event.time - sent > 5e6") == 24);
  CHECK(count("kind like 'grad%' or state is not null") == 24);
  CHECK(count("loss = (select min(loss) from event)") == 3);
}

TEST_CASE_METHOD(fixture, "a further condition applies to both sides of an OR",
                 "[event_query]") {
  event_query either{file(), {"node = 0 or node = 1", {}, {}}};
  auto starts = either.ask("count(*)", "AND kind = 'start'");
  REQUIRE(starts.next());
  CHECK(starts.integer(0) == 2);
}

TEST_CASE_METHOD(fixture, "metrics are columns", "[event_query]") {
  CHECK(count("test_loss < 0.4") == 6);
  CHECK(count("test_loss < 0.4 and node = 1") == 2);
  CHECK(count("epoch = 2") == 3);
  CHECK(count("test_loss is null and kind = 'start'") == 3);
  auto q = event_query{file(), {"test_loss < 0.6", {}, {}}}.ask(
    "sequence", "ORDER BY sequence LIMIT 1");
  REQUIRE(q.next());
  CHECK(q.integer(0) == 3 + 9 * 4);
}

TEST_CASE("metrics may have any name", "[event_query]") {
  synthetic_recording made;
  make_ring(made, 2);
  made.metric(5, 0, 0, 1, "edge.\"distance'.1", 3);
  made.metric(5, 0, 0, 1, "loss", 4);
  made.metric(5, 0, 0, 1, std::string(300, 'x'), 5);
  made.commit();
  recording_file file{made.file()};
  auto first = [&](const std::string& condition) {
    auto q = event_query{file, {condition, {}, {}}}.ask("sequence", "");
    return q.next() ? q.integer(0) : std::nullopt;
  };
  CHECK(first("\"edge.\"\"distance'.1\" = 3") == 5);
  CHECK(first("metric_loss = 4") == 5);
  CHECK_FALSE(first("test_loss > 100"));
}

TEST_CASE_METHOD(fixture, "queries support expressions and aggregates",
                 "[event_query]") {
  event_query sum{file(), {"kind = 'parameters'", "avg(staleness)", ""}};
  CHECK(sum.is_aggregate());
  event_query each{file(), {"", "staleness, max(step, version)", ""}};
  CHECK_FALSE(each.is_aggregate());
  event_query metrics{file(), {"", "min(test_loss)", ""}};
  CHECK(metrics.is_aggregate());
  auto q = metrics.ask("min(test_loss)", "");
  REQUIRE(q.next());
  CHECK(q.real(0) == 0.25);
  CHECK_THROWS_WITH((event_query{file(), {"", "stalenes", ""}}),
                    contains("did you mean 'staleness'?"));
}

TEST_CASE_METHOD(fixture, "invalid conditions give helpful errors",
                 "[event_query]") {
  CHECK_THAT(refusal("stalenes > 4"), contains("did you mean 'staleness'?"));
  CHECK_THAT(refusal("kind = gradient"), contains("single quotes"));
  CHECK_THAT(refusal("kind = \"gradient\""), contains("single quotes"));
  CHECK_THAT(refusal("staleness >"), contains("invalid expression"));
  CHECK_THAT(refusal("test_los < 1"), contains("did you mean 'test_loss'?"));
  CHECK_THAT(refusal("kind = 'x"), contains("unclosed '"));
  CHECK_THAT(refusal("(step = 1"), contains("unclosed ("));
}

TEST_CASE_METHOD(fixture, "conditions are sandboxed", "[event_query]") {
  for (auto text :
       {"1) or (1",
        "1; delete from event",
        "1 -- x",
        "1 /* x */",
        "?",
        ":x",
        "load_extension('x')",
        "readfile('/etc/passwd')",
        "writefile('x', 'y')",
        "randomblob(1000000000)",
        "zeroblob(1000000000) is null",
        "printf('%*d', 900000000, 1)",
        "replace(kind, 'a', kind)",
        "fts3_tokenizer('simple')",
        "sqlite_version() > 3",
        "(select count(*) from sqlite_master) > 0",
        "(select value from meta where key = 'seed') = 1",
        "(select bytes from snapshot) is null",
        "(select 1 from pragma_database_list)",
        "(with recursive x(n) as (select 1 union all select n + 1 from x) "
        "select max(n) from x)"}) {
    INFO(text);
    CHECK_THAT(refusal(text), !contains("not refused"));
  }
  CHECK(count("1") == 75);
}

TEST_CASE_METHOD(fixture, "slow queries time out or can be canceled",
                 "[event_query]") {
  auto slow = "(select count(*) from event a, event b, event c, event d) > 0";
  file().guard().limit(std::chrono::milliseconds{20});
  try {
    count(slow);
    FAIL("was not stopped");
  } catch (const error& e) {
    CHECK_THAT(e.what(), contains("timed out after 20ms"));
    CHECK(e.code() == exit_code::failure);
  }
  file().guard().limit(std::chrono::minutes{1});
  std::atomic<bool> canceled{true};
  file().guard().watch(&canceled);
  try {
    count(slow);
    FAIL("was not canceled");
  } catch (const error& e) {
    CHECK(e.code() == exit_code::interrupted);
  }
  canceled = false;
  CHECK(count("1") == 75);
}

TEST_CASE("SQL keywords are found outside quotes and parentheses",
          "[event_query]") {
  CHECK(find_sql_word("avg(x) at kind = 'a'", "at") == 7);
  CHECK(find_sql_word("avg(x) AT 1", "at") == 7);
  CHECK(find_sql_word("'at' || that || (1 at 2) || \"at\"", "at")
        == std::string_view::npos);
  CHECK(find_sql_word("'open at", "at") == std::string_view::npos);
}

} // namespace event_query_test
