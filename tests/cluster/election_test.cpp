#include "runtime/cluster/election/leader_election.hpp"
#include "tests/cluster/support/etcd_cluster.hpp"
#include "tests/support/catch.hpp"

#include <csignal>

// No test relies on keeping a short lease or on a timely reply from etcd.

namespace caps::test::election {

namespace {

constexpr int short_ttl = 2;
/// Still expires within `default_timeout`, in case a revocation is lost.
constexpr int long_ttl = 40;

/// A participant in an election that retries its requests.
struct candidate {
  explicit candidate(const std::string& url) : election(parse_etcd_url(url)) {}

  bool campaign() {
    return retry_etcd([&] { return election.campaign(); });
  }

  bool wins() {
    return wait_until([&] {
      std::this_thread::sleep_for(std::chrono::milliseconds{50});
      return campaign();
    });
  }

  bool commit(const std::string& value) {
    return retry_etcd([&] { return election.commit(value); });
  }

  std::string committed() {
    return retry_etcd([&] { return election.committed(); });
  }

  std::optional<elected_leader> leader() {
    return retry_etcd([&] { return election.leader(); });
  }

  leader_election election;
};

} // namespace

TEST_CASE("an etcd URL names members, a run and parameters", "[election]") {
  auto url = parse_etcd_url(
    "etcd://a,b:1,[::1]:2/run-1?cacert=/ca.pem&cert=c.pem&key=c.key&ttl=5");
  REQUIRE(url.members.size() == 3);
  CHECK(url.members[0].text() == "a:2379");
  CHECK(url.members[2].text() == "[::1]:2");
  CHECK(url.run == "run-1");
  CHECK(url.cacert == "/ca.pem");
  CHECK(url.cert == "c.pem");
  CHECK(url.key == "c.key");
  CHECK(url.ttl.count() == 5);
  for (auto text :
       {"", "http://a/run", "etcd://a", "etcd:///run", "etcd://a,,b/run",
        "etcd://a/run/x", "etcd://a/run?ttl=1", "etcd://a/run?ttl=5s",
        "etcd://a/run?cacert=", "etcd://a/run?ca=x",
        "etcd://a/run?cert=c&key=k", "etcd://a/run?cacert=x&cert=c"}) {
    CAPTURE(text);
    CHECK_THROWS_AS(parse_etcd_url(text), input_error);
  }
  CHECK_THROWS_AS(etcd_client{parse_etcd_url("etcd://a/run?cacert=/missing")},
                  input_error);
}

TEST_CASE("bytes survive the gateway's encoding", "[election]") {
  for (std::string bytes; bytes.size() < 5; bytes += {'\0'})
    CHECK(etcd_bytes({{"x", etcd_encode(bytes)}}, "x") == bytes);
  CHECK(etcd_encode("/caps") == "L2NhcHM=");
}

TEST_CASE("candidates lead in turn, and only the leader commits",
          "[election]") {
  etcd_cluster etcd;
  auto url = etcd.url("run", long_ttl);
  candidate observer{url}, second{url}, third{url};
  CHECK(!observer.leader());
  CHECK(observer.committed().empty());
  std::optional<candidate> first{url};
  REQUIRE(first->campaign());
  CHECK(!second.campaign());
  CHECK(!third.campaign());
  CHECK(candidate{etcd.url("other", long_ttl)}.campaign());
  retry_etcd([&] { first->election.proclaim("address"); });
  auto leader = observer.leader().value();
  CHECK(leader.term == first->election.term());
  CHECK(leader.value == "address");
  CHECK(first->commit("a"));
  CHECK(first->commit("b"));
  CHECK(!second.commit("c"));
  CHECK(observer.committed() == "b");

  first.reset();
  REQUIRE(second.wins());
  CHECK(!third.campaign());
  CHECK(second.election.term() > leader.term);
  CHECK(second.committed() == "b");

  // Two of three members are a quorum.
  etcd.member(0).send_signal(SIGKILL);
  CHECK(second.commit("d"));
  CHECK(observer.committed() == "d");
  CHECK(second.election.leading());
}

TEST_CASE("an isolated leader stops before its successor starts",
          "[election]") {
  etcd_cluster etcd;
  candidate isolated{etcd.url("run", short_ttl, {0})};
  candidate successor{etcd.url("run", long_ttl, {1, 2})};
  REQUIRE(isolated.wins());
  etcd.member(0).send_signal(SIGSTOP);
  REQUIRE(successor.wins());
  CHECK(!isolated.election.leading());
  CHECK(successor.commit("new"));

  etcd.member(0).send_signal(SIGCONT);
  CHECK(!isolated.commit("stale"));
  CHECK(isolated.committed() == "new");
  auto old_term = isolated.election.term();
  CHECK(!isolated.campaign());
  CHECK(isolated.election.term() > old_term);
}

TEST_CASE("the client and etcd authenticate each other", "[election]") {
  etcd_cluster etcd;
  auto url = parse_etcd_url(etcd.url("run", long_ttl));
  auto is_served = [](const etcd_url& x) {
    try {
      leader_election{x}.leader();
      return true;
    } catch (const etcd_error&) {
      return false;
    }
  };
  CHECK(wait_until([&] { return is_served(url); }));
  auto anonymous = url;
  anonymous.cert = anonymous.key = "";
  CHECK(!is_served(anonymous));
  auto wrong_authority = url;
  wrong_authority.cacert = url.cert;
  CHECK(!is_served(wrong_authority));
  // The same address in octal, which the certificate does not name.
  auto wrong_name = url;
  for (auto& x : wrong_name.members)
    x.host.replace(0, 3, "0177");
  CHECK(!is_served(wrong_name));
}

} // namespace caps::test::election
