#include "runtime/cluster/hosts/leave_requests.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

connection_decision leave_requests::decide(const std::string& host,
                                           const std::vector<host_entry>& all,
                                           bool is_elastic) {
  auto i = std::ranges::find(all, host, &host_entry::name);
  if (host.empty() || i == all.end())
    return refused(fmt::format("host {} is not part of this run", host));
  if (!is_elastic)
    return refused(
      "hosts cannot leave this run, because membership.elastic is disabled");
  std::lock_guard lock{mutex_};
  processes_.push_back(static_cast<size_t>(i - all.begin()));
  return {{{"welcome", true}}, {}};
}

std::optional<size_t> leave_requests::next() {
  std::lock_guard lock{mutex_};
  if (processes_.empty())
    return std::nullopt;
  auto result = processes_.back();
  processes_.pop_back();
  return result;
}

} // namespace caps
