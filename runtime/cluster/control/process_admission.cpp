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
  return {{{"welcome", true}, {"life", settings_.incarnation}},
          [this, process](std::unique_ptr<byte_stream> stream) {
            put(process, std::move(stream));
          }};
}

void process_admission::put(size_t process,
                            std::unique_ptr<byte_stream> stream) {
  std::function<void(size_t, std::unique_ptr<byte_stream>)> next;
  {
    std::lock_guard lock{mutex_};
    peers_[process].has_connected = true;
    next = on_connection_;
    if (!next)
      peers_[process].stream = std::move(stream);
  }
  if (next)
    next(process, std::move(stream));
  connected_.notify_all();
}

std::unique_ptr<byte_stream> process_admission::take(size_t process) {
  std::lock_guard lock{mutex_};
  return std::move(peers_.at(process).stream);
}

uint32_t process_admission::incarnation_of(size_t process) {
  std::lock_guard lock{mutex_};
  return process < peers_.size() ? peers_[process].incarnation.value_or(0) : 0;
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

std::unique_ptr<byte_stream>
process_admission::register_outgoing(size_t process, uint32_t incarnation,
                                     size_t own,
                                     std::unique_ptr<byte_stream> stream) {
  std::lock_guard lock{mutex_};
  auto& x = peers_.at(process);
  auto both = x.stream != nullptr && x.incarnation == incarnation;
  // Both ends keep the connection initiated by the lower process index.
  if (both && process < own)
    return std::move(x.stream);
  if (!x.incarnation || *x.incarnation <= incarnation) {
    x.incarnation = incarnation;
    x.stream = nullptr;
    return stream;
  }
  return std::move(x.stream); // the peer has restarted in the meantime
}

void process_admission::set_connection_handler(
  std::function<void(size_t process, std::unique_ptr<byte_stream>)> f) {
  std::vector<std::pair<size_t, std::unique_ptr<byte_stream>>> here;
  {
    std::lock_guard lock{mutex_};
    on_connection_ = f;
    for (size_t i = 0; i < peers_.size(); ++i)
      if (auto& stream = peers_[i].stream)
        here.emplace_back(i, std::move(stream));
  }
  for (auto& [process, stream] : here)
    f(process, std::move(stream));
}

} // namespace caps
