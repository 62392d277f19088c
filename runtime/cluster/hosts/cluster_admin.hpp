#pragma once

#include "messages/base/errors.hpp"
#include "runtime/cluster/control/host_policy.hpp"
#include "runtime/cluster/hosts/scheduler_options.hpp"

#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>

// Implements the commands `cluster`, `join`, `leave` and `status`.

namespace caps {

// `identity` is the directory with this host's key and certificates. If it is
// empty, it defaults to ~/.config/caps/identity. The address of a head has the
// form "HOST[:PORT]".

/// Creates a cluster's certificate authority in `folder`.
/// @param host_name the head's name; empty for the system's host name
void init_cluster(const std::filesystem::path& folder,
                  const std::string& host_name);

/// Prints an enrollment token for `host`, and instructions on standard error.
void invite_host(const std::string& host,
                 const std::filesystem::path& identity);

/// Revokes the certificates and tokens of `host`, also in an ongoing run.
void revoke_cluster_host(const std::string& host,
                         const std::filesystem::path& identity);

/// Replaces this host's certificate with one that is valid for another year.
/// @param head empty on the head itself
void renew_cluster_identity(const std::string& head,
                            const std::filesystem::path& identity);

struct join_options : scheduler_options {
  /// Address of the head; empty under a scheduler or with `rendezvous`.
  std::string head;
  /// For a run with an elected head: "etcd://HOST:PORT,.../RUN"; may be empty.
  std::string rendezvous;
  std::filesystem::path identity;
  /// File with an enrollment token, or "-" for standard input; may be empty.
  std::filesystem::path token_file;
  /// Use the token only if this host has no identity yet.
  bool keep_identity = false;
  /// "ADDRESS:PORT" for other hosts; empty for all addresses and a free port.
  std::string listen;
  /// Return after one run.
  bool once = false;
  /// Directory for recording parts until the head collects them.
  std::filesystem::path recordings = ".";
  /// What a run may read and execute on this host, unless `trust` is set. Under
  /// a scheduler, the head acts for the same user and is trusted unless a
  /// permission is given.
  host_permissions permissions;
};

/// Connects to a head and serves its runs as a joined host.
/// @throws input_error if options conflict
exit_code join_cluster(const join_options& options);

/// Asks the head to remove this host from the current run.
/// @throws error if the head does not reply
void leave_cluster(const std::string& head,
                   const std::filesystem::path& identity);

/// Requests the status of a cluster run from its head.
/// @throws error if the head does not reply
nlohmann::json query_cluster_status(const std::string& head,
                                    const std::filesystem::path& identity);

} // namespace caps
