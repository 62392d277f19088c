#include "tests/cluster/support/etcd_cluster.hpp"

#include "runtime/cluster/election/leader_election.hpp"
#include "runtime/os/file_descriptors.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <unistd.h>

namespace caps::test {

namespace {

constexpr size_t etcd_member_count = 3;

/// Returns a loopback address that only this process uses, so that no other
/// test takes a port between its selection and the start of etcd.
std::string private_loopback_address() {
  auto pid = ::getpid();
  return fmt::format("127.{}.{}.{}", 64 + (pid >> 16), (pid >> 8) & 255,
                     pid & 255);
}

std::vector<endpoint> free_endpoints(const std::string& address, size_t count) {
  std::vector<unique_fd> sockets;
  std::vector<endpoint> result;
  while (result.size() < count) {
    sockets.emplace_back(listen_on({address, 0}));
    result.push_back({address, port_of(sockets.back().get())});
  }
  return result;
}

bool serves_requests(const std::string& url) {
  try {
    leader_election{parse_etcd_url(url)}.leader();
    return true;
  } catch (const etcd_error&) {
    return false;
  }
}

} // namespace

etcd_cluster::etcd_cluster() {
  auto address = private_loopback_address();
  create_certificates(address);
  auto endpoints = free_endpoints(address, 2 * etcd_member_count);
  std::vector<std::string> peers;
  for (size_t i = 0; i < etcd_member_count; ++i) {
    clients_.push_back(endpoints[etcd_member_count + i]);
    peers.push_back(fmt::format("m{}=http://{}", i, endpoints[i].text()));
  }
  process_options options;
  options.folder = folder_.path();
  for (size_t i = 0; i < etcd_member_count; ++i) {
    auto command = fmt::format(
      "exec etcd --name m{0} --initial-cluster {1} "
      "--listen-peer-urls http://{2} --initial-advertise-peer-urls http://{2} "
      "--listen-client-urls https://{3} --advertise-client-urls https://{3} "
      "--client-cert-auth --trusted-ca-file ca.pem --cert-file etcd.pem "
      "--key-file etcd.key --unsafe-no-fsync",
      i, fmt::join(peers, ","), endpoints[i].text(), clients_[i].text());
    members_.push_back(std::make_unique<process>(
      std::vector<std::string>{"/bin/sh", "-c", command}, options));
  }
  for (size_t i = 0; i < etcd_member_count; ++i) {
    auto ready = false;
    wait_until([&] {
      ready = serves_requests(url("probe", 2, {i}));
      return ready || !member(i).running();
    });
    if (!ready)
      throw error("etcd (Debian package etcd-server) did not start: "
                  + member(i).wait({}).err);
  }
}

std::string etcd_cluster::url(const std::string& run, int ttl,
                              const std::vector<size_t>& members) const {
  std::vector<std::string> listed;
  for (auto i : members)
    listed.push_back(clients_.at(i).text());
  return fmt::format("etcd://{0}/{1}?ttl={2}&cacert={3}/ca.pem"
                     "&cert={3}/client.pem&key={3}/client.key",
                     fmt::join(listed, ","), run, ttl, folder_.path());
}

void etcd_cluster::expire_lease(const std::string& run, int64_t term) const {
  etcd_client client{parse_etcd_url(url(run, 2))};
  auto name = fmt::format("/caps/{}/leader", run);
  retry_etcd([&] {
    auto range
      = client.call("kv/range", {{"key", etcd_encode(name + '/')},
                                 {"range_end", etcd_encode(name + '0')}});
    for (const auto& entry : range["kvs"])
      if (etcd_integer(entry, "create_revision") == term)
        client.call("lease/revoke", {{"ID", entry.at("lease")}});
  });
}

void etcd_cluster::create_certificates(const std::string& address) const {
  auto script = fmt::format(R"(
    issue() {{
      name=$1; shift
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
        -subj /CN=$name -keyout $name.key -out $name.pem "$@"
    }}
    signed="-CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE"
    issue ca
    issue etcd $signed -addext subjectAltName=IP:{}
    issue client $signed)",
                            address);
  process_options options;
  options.folder = folder_.path();
  if (auto x = run({"/bin/sh", "-ec", script}, options); x.code != 0)
    throw error("cannot create certificates for etcd: " + x.err);
}

} // namespace caps::test
