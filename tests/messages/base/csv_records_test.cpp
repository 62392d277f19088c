#include "tests/support/catch.hpp"

#include "messages/base/csv_records.hpp"

namespace csv_records_test {

namespace {

using table = std::vector<std::vector<std::string>>;

table records_of(std::string_view text, char delimiter) {
  table result;
  for (caps::csv_records records{text, "t.csv", delimiter}; records.next();)
    result.push_back(records.fields());
  return result;
}

} // namespace

TEST_CASE("a space as the delimiter stands for spaces and tabs",
          "[csv_records]") {
  table expected{{"1", "2", "3"}, {"4", "5", "6"}};
  CHECK(records_of("1   2\t3\n 4 \t 5\t\t6 \n", ' ') == expected);
}

TEST_CASE("a tab as the delimiter keeps spaces and empty fields",
          "[csv_records]") {
  table expected{{"a b", "", "c"}};
  CHECK(records_of("a b\t\tc\r\n", '\t') == expected);
}

} // namespace csv_records_test
