#include "runtime/cluster/control/process_admission.hpp"

#include <fmt/format.h>

#include <cstdint>
#include <limits>
#include <utility>

namespace caps {

nlohmann::json process_request(const std::string& run, uint32_t process,
                               uint32_t incarnation) {
  return {{"run", run}, {"process", process}, {"life", incarnation}};
}

process_admission::process_admission(settings all)
  : settings_(std::move(all)), peers_(settings_.hosts.size()) {}

void process_admission::assign(size_t process, std::string host) {
  std::lock_guard lock{mutex_};
  settings_.hosts.at(process) = std::move(host);
}

connection_decision process_admission::decide(const connection_request& x) {
  auto field
    = [&](const char* name) { return x.request.value(name, nlohmann::json{}); };
  auto number = field("process");
  auto incarnation_field = field("life");
  if (field("run") != settings_.run || !number.is_number_unsigned()
      || number >= peers_.size() || !incarnation_field.is_number_unsigned()
      || incarnation_field > std::numeric_limits<uint32_t>::max())
    return refused("unknown run");
  if (!x.subject)
    return refused("no client certificate presented");
  auto process = number.get<size_t>();
  auto incarnation = incarnation_field.get<uint32_t>();
  const auto& name = x.subject->name;
  std::lock_guard lock{mutex_};
  auto is_expected = incarnation > 0 || settings_.awaited.contains(process);
  if (!is_expected || settings_.hosts[process] != name)
    return refused(fmt::format("process {} is not expected from host {}",
                               process, x.subject->name));
  auto& known = peers_[process].incarnation;
  if (known && *known >= incarnation)
    return refused(fmt::format("process {} is already connected", process));
  known = incarnation;
  return {{{"welcome", true}},
          [this, process](std::unique_ptr<byte_stream> stream) {
            std::lock_guard guard{mutex_};
            peers_[process].has_connected = true;
            std::swap(peers_[process].stream, stream);
            connected_.notify_all();
          }};
}

std::unique_ptr<byte_stream> process_admission::take(size_t process) {
  std::lock_guard lock{mutex_};
  return std::move(peers_.at(process).stream);
}

std::vector<size_t> process_admission::missing() {
  std::lock_guard lock{mutex_};
  std::vector<size_t> result;
  for (auto i : settings_.awaited)
    if (!peers_[i].has_connected)
      result.push_back(i);
  return result;
}

void process_admission::wait(std::chrono::milliseconds timeout) {
  std::unique_lock lock{mutex_};
  connected_.wait_for(lock, timeout);
}

} // namespace caps
