#include "tests/runtime/support/report.hpp"

#include "tests/support/catch.hpp"

namespace caps::test {

using nlohmann::json;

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

} // namespace caps::test
