// Tests report tables and the CSV reader.

#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/reporting/report/csv_reader.hpp"
#include "runtime/reporting/report/report_table.hpp"
#include "tests/runtime/support/xml.hpp"
#include "tests/support/files.hpp"

namespace report_table_test {

using namespace caps;
using caps::test::temporary_folder;

namespace {

report_table sample_table() {
  report_table result{
    "t", "A table", {{"run", "run"}, {"acc %", "acc"}, {"sent", "bytes"}}};
  result.add({cell_of(std::string{"a|b, \"c\" & <d>_{e}"}),
              cell_of(0.81234, 2, 100), bytes_cell(1234567)});
  result.add(
    {cell_of(std::string{"plain"}), cell_of(std::nullopt, 2), bytes_cell(0)});
  return result;
}

} // namespace

TEST_CASE("CSV tables have full precision", "[report_table]") {
  CHECK(sample_table().csv()
        == "run,acc,bytes\n"
           "\"a|b, \"\"c\"\" & <d>_{e}\",0.81234,1234567\n"
           "plain,,0\n");
}

TEST_CASE("tables render as Markdown, LaTeX and HTML", "[report_table]") {
  auto x = sample_table();
  CHECK(x.markdown()
        == "| run | acc % | sent |\n"
           "|---|---:|---:|\n"
           "| a\\|b, \"c\" & \\<d>\\_{e} | 81.23 | 1.2 MB |\n"
           "| plain | - | 0 B |\n");
  CHECK(x.latex()
        == "\\begin{tabular}{lrr}\n\\hline\n"
           "run & acc \\% & sent \\\\\n\\hline\n"
           "a|b, \"c\" \\& <d>\\_\\{e\\} & 81.23 & 1.2 MB \\\\\n"
           "plain & - & 0 B \\\\\n"
           "\\hline\n\\end{tabular}\n");
  auto html = x.html();
  auto elements = caps::test::parse_xml(html);
  int cells = 0;
  for (const auto& element : elements)
    cells += element.name == "td" ? 1 : 0;
  CHECK(cells == 6);
  CHECK_THAT(html, contains("a|b, &quot;c&quot; &amp; &lt;d&gt;_{e}"));
}

TEST_CASE("CSV fields are accessed by column name", "[report_table]") {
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

TEST_CASE("CSV errors include their location", "[report_table]") {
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

} // namespace report_table_test
