#include "tests/runtime/support/report.hpp"

#include "tests/runtime/support/xml.hpp"
#include "tests/support/catch.hpp"

#include <set>

namespace caps::test {

using nlohmann::json;

namespace {

/// Returns the URLs that a page links to or loads.
std::set<std::string> references_in(const std::string& page) {
  std::set<std::string> result;
  for (const auto& x : parse_xml(page))
    for (const auto& [key, value] : x.attributes)
      if (key == "href" || key == "src" || key == "data" || key == "action"
          || key.ends_with(":href"))
        result.insert(value);
  return result;
}

} // namespace

const std::string reported_scenario = R"(name = "small"
[nodes]
count = 3
[data]
name = "fashion_mnist"
samples_per_node = 160
[model]
name = "logistic"
[training]
epochs = 2
batch_size = 16
[optimizer]
lr = 0.02
[evaluation]
test_samples = 300
)";

json report(const cli_sandbox& sandbox, std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "report");
  arguments.insert(arguments.end(), {"--json", "--force"});
  auto got = sandbox.caps(arguments);
  CHECK(got.err == "");
  REQUIRE(got.code == 0);
  return json::parse(got.out);
}

json summary_of(const cli_sandbox& sandbox, const std::string& folder) {
  return json::parse(read_text(sandbox / folder / "summary.json"));
}

void check_self_contained(const std::string& page) {
  std::set<std::string> ids;
  for (const auto& x : parse_xml(page)) {
    for (auto name : {"script", "link", "iframe", "object", "img", "image",
                      "embed", "form", "base"})
      CHECK(x.name != name);
    for (const auto& [key, value] : x.attributes)
      CHECK_FALSE(key.starts_with("on"));
    if (auto id = x.attributes.find("id"); id != x.attributes.end())
      CHECK(ids.insert(id->second).second);
  }
  for (auto part : {"url(", "@import", "javascript:"})
    CHECK(page.find(part) == std::string::npos);
  for (const auto& x : references_in(page)) {
    CHECK(x.starts_with("#"));
    CHECK(ids.count(x.substr(1)) == 1);
  }
}

} // namespace caps::test
