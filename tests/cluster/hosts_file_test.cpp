#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/cluster/hosts/hosts_file.hpp"
#include "tests/support/files.hpp"

namespace hosts_file_test {

using namespace caps;
using namespace caps::test;

namespace {

hosts_file read(const std::string& text) {
  temporary_folder folder;
  return read_hosts_file(folder.write_text("hosts.toml", text));
}

std::vector<uint32_t> placed(const std::string& text, node_id nodes,
                             const std::set<node_id>& servers = {}) {
  return place_nodes(read(text).all(), nodes, servers).processes_of_nodes();
}

const std::string listen = "listen = \"10.0.0.1\"\n";

} // namespace

TEST_CASE("a hosts file defines the hosts and their settings", "[hosts_file]") {
  auto got = read(listen + R"(
identity = "id"
join_timeout = "5s"
[[host]]
name = "b"
nodes = 2
threads = 3
[[host]]
name = "c"
nodes = [4, 0]
)");
  CHECK(got.listen.text() == "10.0.0.1:7470");
  CHECK(got.identity.filename() == "id");
  CHECK(got.join_timeout == std::chrono::seconds{5});
  REQUIRE(got.hosts.size() == 2);
  CHECK(got.hosts[0].name == "b");
  CHECK(got.hosts[0].count == 2);
  CHECK(got.hosts[0].threads == 3);
  CHECK(got.hosts[1].nodes == std::vector<node_id>{4, 0});
  CHECK(got.head);
}

TEST_CASE("a server is not placed on a late host", "[hosts_file]") {
  using list = std::vector<uint32_t>;
  auto placed_without_c = [](const std::string& keys_of_c) {
    auto all
      = read(listen + "host = [{name = 'b'}, {name = 'c'" + keys_of_c + "}]")
          .all();
    all.back().is_late = true;
    return place_nodes(all, 3, {2}).processes_of_nodes();
  };
  CHECK(placed_without_c("") == list{2, 1, 0});
  CHECK(placed_without_c(", nodes = [2]") == list{0, 1, 2});
}

TEST_CASE("nodes are distributed over the hosts", "[hosts_file]") {
  using list = std::vector<uint32_t>;
  auto two = listen + "[[host]]\nname = \"b\"\n[[host]]\nname = \"c\"\n";
  CHECK(placed(two, 3) == list{0, 1, 2});
  CHECK(placed(two, 5) == list{0, 1, 2, 0, 1});
  CHECK(placed("nodes = 0\n" + two, 4) == list{0, 1, 0, 1});
  CHECK(placed(two + "nodes = [0, 3]\n", 5) == list{2, 0, 1, 2, 0});
  CHECK(placed(two + "nodes = 3\n", 5) == list{0, 1, 2, 2, 2});
}

TEST_CASE("training nodes are placed on hosts with GPUs", "[hosts_file]") {
  using list = std::vector<uint32_t>;
  // The head and c have no GPU and get one node each; b and d get the rest.
  auto some = listen + R"(
[[host]]
name = "b"
gpus = 1
[[host]]
name = "c"
[[host]]
name = "d"
gpus = 4
)";
  CHECK(placed(some, 8) == list{1, 3, 1, 3, 1, 3, 0, 2});
  CHECK(placed(some, 8, {0, 7}) == list{0, 1, 3, 1, 3, 1, 3, 2});
  // Explicit node counts take precedence.
  CHECK(placed("nodes = 4\n" + some, 8) == list{1, 3, 1, 2, 0, 0, 0, 0});
  CHECK(placed("gpus = 2\n" + some, 8) == list{0, 1, 3, 0, 1, 3, 0, 2});
  // GPUs do not affect the placement if all hosts have them, or none does.
  auto all = "gpus = 1\n" + listen + "[[host]]\nname = \"b\"\ngpus = 1\n";
  CHECK(placed(all, 4) == list{0, 1, 0, 1});
  CHECK(placed(all, 4, {1}) == list{0, 1, 0, 1});
}

TEST_CASE("errors in a hosts file include their location", "[hosts_file]") {
  auto check = [](const std::string& text, const std::string& description) {
    INFO(text);
    CHECK_THROWS_WITH(read(text), contains(description));
  };
  check("", "listen is missing");
  check(listen, "expected at least one [[host]]");
  check("listen = 3", "hosts.toml:1:10: listen: expected a string");
  check("listen = \":\"", "expected HOST:PORT");
  check("listen = \"a:70000\"", "expected HOST:PORT");
  check(listen + "color = 3\n[[host]]\nname = \"b\"",
        "hosts.toml:2:9: unknown key 'color'");
  check(listen + "join_timeout = \"long\"", "hosts.toml:2:16");
  CHECK_THROWS_WITH(read(listen + "join_timeout = 5"),
                    contains("hosts.toml:2:16: join_timeout: expected a string")
                      && !contains(":2:8: /")); // location printed once
  check(listen + "[[host]]\nnodes = 1", "[[host]] requires a name");
  check(listen + "[[host]]\nname = \"a b\"", "invalid host name");
  check(listen + "[[host]]\nname = \".a\"", "no leading '.'");
  check(listen + "[[host]]\nname = \"-v\"", "for an option");
  check(listen + "[[host]]\nname = \"b\"\naddress = \"-v\"", "for an option");
  check(listen + "[[host]]\nname = \"b\"\nnodes = -1",
        "hosts.toml:4:9: nodes: expected an integer");
  check(listen + "[[host]]\nname = \"b\"\n[[host]]\nname = \"b\"",
        "duplicate host 'b'");
  check(listen + "[host]\nname = \"b\"", "expected [[host]] tables");
  check(listen + "[[host]]\nname = \"b\"\ngpus = -1",
        "hosts.toml:4:8: gpus: expected an integer");
  auto one = listen + "[[host]]\nname = \"b\"\n";
  CHECK_THROWS_WITH(placed("nodes = 1\n" + one + "nodes = 1\n", 3),
                    contains("places 2 nodes, but the scenario has 3"));
  CHECK_THROWS_WITH(placed(one + "nodes = [7]\n", 3),
                    contains("node 7 does not exist"));
  CHECK_THROWS_WITH(placed(one + "nodes = [1, 1]\n", 3),
                    contains("node 1 is already assigned"));
  CHECK_THROWS_WITH(placed(one + "nodes = 3\n", 3),
                    contains("no node is left for the head"));
}

} // namespace hosts_file_test
