#pragma once

#include "runtime/cluster/transport/socket.hpp"

#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// The argument of `--rendezvous`. It locates a run in the etcd cluster through
/// which hosts elect their head (the coordinating process):
///
///     etcd://HOST[:PORT],.../RUN[?cacert=FILE&cert=FILE&key=FILE&ttl=SECONDS]
struct etcd_url {
  /// Client endpoints of the cluster's members.
  std::vector<endpoint> members;
  /// Distinguishes the runs that share the cluster.
  std::string run;
  /// CA certificate that verifies the members; empty for plain HTTP.
  std::filesystem::path cacert;
  /// Client certificate and its key; both empty to present none.
  std::filesystem::path cert;
  std::filesystem::path key;
  /// Time to live of a candidate's lease.
  std::chrono::seconds ttl{8};
};

/// @throws input_error if `text` is malformed
etcd_url parse_etcd_url(const std::string& text);

} // namespace caps
