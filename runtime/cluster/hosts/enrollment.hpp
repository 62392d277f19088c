// Enrollment gives a new host its certificate, in exchange for a one-time token
// from `caps_runtime cluster add`.

#pragma once

#include "runtime/cluster/hosts/host_service.hpp"
#include "runtime/cluster/pki/identity.hpp"

#include <filesystem>

namespace caps {

/// Reads an enrollment token from a file, or from standard input for "-".
/// @throws input_error if it is unreadable or malformed
host_token read_host_token(const std::filesystem::path& file);

/// Waits for the head and redeems `token` for a new key and certificate in
/// `settings.identity`. If the head rejects the token, such as after a restart
/// of the service, an existing identity stays in use. Logs to standard error.
/// @param keep_identity leave the token unused if the host has an identity
/// @throws error if the host is left without an identity of this cluster
void enroll_this_host(const host_service_settings& settings,
                      const host_token& token, bool keep_identity);

} // namespace caps
