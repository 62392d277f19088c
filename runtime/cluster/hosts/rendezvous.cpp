#include "runtime/cluster/hosts/rendezvous.hpp"

#include "models/base/errors.hpp"
#include "runtime/os/version.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

bool gone(waiting_host& x) {
  try {
    x.session->take();
    return false;
  } catch (const error&) {
    return true;
  }
}

} // namespace

identity load_head_identity(const std::filesystem::path& folder) {
  auto result = load_identity(folder);
  if (result.subject.role != cluster_role::head)
    throw input_error(
      fmt::format("{}: identity belongs to host {}, not to a head; create one "
                  "with `caps_runtime cluster init`",
                  folder.string(), result.subject.name));
  return result;
}

rendezvous::rendezvous(std::filesystem::path identity,
                       const std::vector<host_entry>& hosts, int64_t term)
  : identity_(std::move(identity)), term_(term) {
  for (const auto& x : hosts)
    expected_.insert(x.name);
}

connection_decision rendezvous::decide(const connection_request& x) {
  if (x.request.contains("enrol"))
    return enroll_host(x);
  if (x.request.contains("renew") && x.subject)
    return renew_host(x);
  if (!x.request.contains("host"))
    return refused("unknown request");
  if (!x.subject)
    return refused(
      "no client certificate presented; create a token with `caps_runtime "
      "cluster add` on the head, then enroll with `join --token-file`");
  auto version = x.request.value("version", std::string{});
  if (version != version_text())
    return refused(
      fmt::format("version mismatch: host {} runs {}, the head runs {}",
                  x.subject->name, version, version_text()));
  if (x.request.value("term", term_) != term_)
    return refused_temporarily(fmt::format("this head is in term {}", term_));
  return admit_host(x.subject->name, x);
}

connection_decision rendezvous::admit_host(const std::string& name,
                                           const connection_request& x) {
  auto port = x.request.value("port", uint16_t{0});
  auto threads = x.request.value("threads", size_t{1});
  auto gpus = x.request.value("gpus", size_t{0});
  std::lock_guard guard{mutex_};
  if (!expected_.contains(name))
    return refused(
      fmt::format("host '{}' is not listed in the hosts file", name));
  if (auto i = connected_.find(name); i != connected_.end())
    return i->second.session == nullptr
             ? refused_temporarily("a run is in progress without this host")
             : refused(
                 fmt::format("a host named '{}' is already connected", name));
  return {
    {{"welcome", true}}, [=, this](std::unique_ptr<byte_stream> stream) {
      auto session = std::make_unique<control_session>(std::move(stream));
      session->watch_revocations(revocation_list{identity_}, x.certificate);
      std::lock_guard lock{mutex_};
      connected_[name] = {std::move(session), x.address, port, threads, gpus};
    }};
}

connection_decision rendezvous::renew_host(const connection_request& x) const {
  // A head cannot be revoked, so a stolen copy of its key must expire.
  if (x.subject->role == cluster_role::head)
    return refused("on the head, run `cluster renew` without an address");
  try {
    return {
      {{"certificate", renew_certificate(identity_, x.certificate.get())}}, {}};
  } catch (const error& e) {
    return refused(e.what());
  }
}

connection_decision rendezvous::enroll_host(const connection_request& x) const {
  try {
    const auto& secret = x.request["enrol"];
    auto key = x.request.value("key", std::string{});
    if (!secret.is_string())
      return refused("invalid token: expected a string");
    return {{{"certificate",
              redeem_host_token(identity_, secret.get<std::string>(), key)}},
            {}};
  } catch (const error& e) {
    return refused(e.what());
  }
}

std::vector<std::string> rendezvous::missing() {
  std::lock_guard lock{mutex_};
  std::vector<std::string> result;
  for (const auto& name : expected_) {
    auto i = connected_.find(name);
    if (i != connected_.end() && !gone(i->second))
      continue;
    if (i != connected_.end())
      connected_.erase(i);
    result.push_back(name);
  }
  return result;
}

std::map<std::string, std::string> rendezvous::states() {
  std::lock_guard lock{mutex_};
  std::map<std::string, std::string> result;
  for (const auto& name : expected_) {
    auto i = connected_.find(name);
    result[name] = i == connected_.end()          ? "not connected"
                   : i->second.session == nullptr ? "running"
                                                  : "waiting";
  }
  return result;
}

waiting_host rendezvous::take(const std::string& name) {
  std::lock_guard lock{mutex_};
  // Keep the entry to reject other hosts with this name.
  return std::move(connected_.at(name));
}

std::optional<waiting_host>
rendezvous::take_reconnected(const std::string& name) {
  std::lock_guard lock{mutex_};
  auto i = connected_.find(name);
  if (i == connected_.end())
    return std::nullopt;
  if (i->second.session == nullptr || gone(i->second)) {
    connected_.erase(i);
    return std::nullopt;
  }
  return std::move(i->second);
}

} // namespace caps
