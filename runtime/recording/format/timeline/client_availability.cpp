// Looks up in a recorded run's availability trace when its clients were
// offline.

#include "runtime/recording/format/timeline/client_availability.hpp"

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/run_outline.hpp"
#include "runtime/recording/format/timeline/recorded_network.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

client_availability::client_availability(recording_file& file) {
  try {
    times_ = read_availability(file);
    if (times_)
      clients_ = static_cast<size_t>(file.roles().training_nodes);
  } catch (const error& e) {
    problem_ = fmt::format(
      "all clients count as online, because their trace cannot be loaded: {}",
      e.what());
  }
}

client_availability::status client_availability::at(size_t node,
                                                    int64_t time) const {
  if (!times_ || node >= clients_)
    return {};
  auto [is_online, until]
    = times_->at(static_cast<node_id>(node),
                 online_times::duration{std::max<int64_t>(time, 0)});
  return {is_online, until.count()};
}

int64_t client_availability::since(size_t node, int64_t time) const {
  if (node >= clients_ || time <= 0)
    return 0;
  // The trace can be followed only forward, so start further and further back,
  // until a change lies in between.
  constexpr int64_t growth = 8;
  for (int64_t back = 1;; back = back > time / growth ? time : back * growth) {
    auto begin = time - back;
    for (auto end = at(node, begin).until; end <= time;
         end = at(node, end).until)
      begin = end;
    if (begin > time - back || back == time)
      return begin;
  }
}

} // namespace caps
