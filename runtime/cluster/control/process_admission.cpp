// Admits the connections of node processes to the head: once per incarnation
// (each restart is a new one), and only from the host that the process was
// placed on.

#include "runtime/cluster/control/process_admission.hpp"

#include <fmt/format.h>

#include <cstdint>
#include <limits>
#include <utility>

namespace caps {

nlohmann::json process_request(const std::string& run, uint32_t process,
                               uint32_t incarnation) {
  return {{"run", run}, {"process", process}, {"incarnation", incarnation}};
}

process_admission::process_admission(std::string run, size_t processes,
                                     receiver on_admitted)
  : run_(std::move(run)), on_admitted_(std::move(on_admitted)),
    peers_(processes) {}

void process_admission::assign(size_t process, std::string host) {
  std::lock_guard lock{mutex_};
  peers_.at(process).host = std::move(host);
}

connection_decision
process_admission::decide(const connection_request& request) {
  auto field = [&](const char* name) {
    return request.request.value(name, nlohmann::json{});
  };
  auto number = field("process");
  auto incarnation_field = field("incarnation");
  if (field("run") != run_ || !number.is_number_unsigned()
      || number >= peers_.size() || !incarnation_field.is_number_unsigned()
      || incarnation_field > std::numeric_limits<uint32_t>::max())
    return refused("unknown run");
  if (!request.subject)
    return refused("no client certificate presented");
  auto process = number.get<size_t>();
  auto incarnation = incarnation_field.get<uint32_t>();
  const auto& name = request.subject->name;
  // The certificate, not the request, says which host is asking.
  std::lock_guard lock{mutex_};
  if (peers_[process].host != name)
    return refused(fmt::format("process {} is not expected from host {}",
                               process, request.subject->name));
  auto& latest = peers_[process].incarnation;
  if (latest && *latest >= incarnation)
    return refused(fmt::format("process {} is already connected", process));
  latest = incarnation;
  return {{{"welcome", true}}, std::bind_front(on_admitted_, process)};
}

} // namespace caps
