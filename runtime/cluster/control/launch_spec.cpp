#include "runtime/cluster/control/launch_spec.hpp"

#include "models/base/errors.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <string>

#include <sys/mman.h>
#include <unistd.h>

namespace caps {

namespace {

nlohmann::json json_of(const network_spec& x) {
  nlohmann::json result;
  result["run"] = x.run;
  result["identity"] = x.identity;
  result["listener"] = x.listener;
  result["peers"] = json_of(x.peers);
  return result;
}

network_spec network_from(const nlohmann::json& x) {
  return {x.at("run"), x.at("identity"), x.at("listener"),
          peers_from(x.at("peers"))};
}

[[noreturn]] void fail_with(const char* what) {
  throw error(fmt::format("cannot {} the launch specification: {}", what,
                          std::strerror(errno)));
}

/// Calls `f` on each file descriptor field.
template <class Order, class F>
void for_each_file(Order& x, F f) {
  for (auto& socket : x.sockets)
    f(socket);
  f(x.streams);
  if (x.network)
    f(x.network->listener);
}

} // namespace

std::vector<int> files_of(const launch_spec& x) {
  std::vector<int> result;
  for_each_file(x, [&](int file) {
    if (file >= 0)
      result.push_back(file);
  });
  return result;
}

void remap_descriptors(launch_spec& x, const std::function<int(int)>& number) {
  for_each_file(x, [&](int& file) { file = file < 0 ? file : number(file); });
}

nlohmann::json json_of(const std::vector<network_spec::peer>& peers) {
  auto result = nlohmann::json::array();
  for (const auto& x : peers)
    result.push_back(
      {{"name", x.name}, {"address", x.address}, {"port", x.port}});
  return result;
}

std::vector<network_spec::peer> peers_from(const nlohmann::json& x) {
  std::vector<network_spec::peer> result;
  for (const auto& peer : x)
    result.push_back({peer.at("name"), peer.at("address"), peer.at("port")});
  return result;
}

int write_launch_spec(const launch_spec& x) {
  nlohmann::json content;
  content["process"] = x.process;
  content["processes"] = x.where.processes();
  content["process of node"] = x.where.processes_of_nodes();
  content["sockets"] = x.sockets;
  content["life"] = x.incarnation;
  content["streams"] = x.streams;
  content["part"] = x.part;
  content["run"] = x.run;
  content["states"] = x.states;
  if (x.resume_time)
    content["resume time"] = *x.resume_time;
  if (x.network)
    content["network"] = json_of(*x.network);
  auto text = content.dump();
  auto file = ::memfd_create("caps order", MFD_CLOEXEC);
  if (file < 0)
    fail_with("write");
  auto count = ::pwrite(file, text.data(), text.size(), 0);
  if (count != static_cast<ssize_t>(text.size())) {
    ::close(file);
    fail_with("write");
  }
  return file;
}

launch_spec read_launch_spec(int file) {
  std::string text;
  char part[4096];
  ssize_t count = 0;
  while (
    (count = ::pread(file, part, sizeof part, static_cast<off_t>(text.size())))
    > 0)
    text.append(part, static_cast<size_t>(count));
  if (count < 0)
    fail_with("read");
  ::close(file);
  auto content = nlohmann::json::parse(text, nullptr, false);
  try {
    launch_spec result{
      content.at("process"),
      placement{content.at("process of node"), content.at("processes")},
      content.at("sockets")};
    result.incarnation = content.at("life");
    result.streams = content.at("streams");
    result.part = content.at("part");
    result.run = content.at("run");
    result.states = content.at("states");
    if (content.contains("resume time"))
      result.resume_time = content["resume time"].get<int64_t>();
    if (content.contains("network"))
      result.network = network_from(content["network"]);
    return result;
  } catch (const std::exception&) {
    throw error(
      "malformed launch specification; --join is for internal use only");
  }
}

} // namespace caps
