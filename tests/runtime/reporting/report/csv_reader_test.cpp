#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/reporting/report/csv_reader.hpp"
#include "tests/support/files.hpp"

namespace csv_reader_test {

using namespace caps;
using caps::test::temporary_folder;

TEST_CASE("CSV fields are accessed by column name", "[csv_reader]") {
  temporary_folder folder;
  auto file
    = folder.write_text("x.csv", "a,b,c\n1,2.5,\"x, y\"\n-3,,\nnan\n1,2");
  csv_reader in{file, {"a", "b"}};
  REQUIRE(in.next());
  CHECK(in.integer("a") == 1);
  CHECK(in.real("b") == 2.5);
  CHECK(in.text("c") == "x, y");
  CHECK(in.text("not there") == "");
  CHECK_FALSE(in.real("not there"));
  REQUIRE(in.next());
  CHECK(in.integer("a") == -3);
  CHECK_FALSE(in.real("b"));
  CHECK_THROWS_WITH(in.next(),
                    contains("x.csv:4: malformed CSV: 1 fields, expected 3"));
  // An unterminated line is still being written.
  CHECK_FALSE(in.next());
}

TEST_CASE("CSV errors include their location", "[csv_reader]") {
  temporary_folder folder;
  auto file = folder.write_text("x.csv", "a,b\n1x,2y\n\"1,2\n");
  csv_reader in{file, {"a"}};
  REQUIRE(in.next());
  CHECK_THROWS_WITH(
    in.integer("a"),
    contains("x.csv:2: malformed CSV: a: expected an integer, found '1x'"));
  CHECK_THROWS_WITH(in.real("b"), contains("expected a number, found '2y'"));
  CHECK_THROWS_AS(in.next(), data_error);
  CHECK_THROWS_WITH((csv_reader{file, {"a", "c"}}),
                    contains("missing column 'c'"));
  CHECK_THROWS_AS((csv_reader{folder / "none.csv", {}}), data_error);
}

} // namespace csv_reader_test
