#pragma once

#include "runtime/reporting/timing/link_load.hpp"
#include "runtime/reporting/timing/node_time.hpp"

#include <nlohmann/json_fwd.hpp>

#include <string>
#include <vector>

namespace caps {

/// The time of each node and the load of each link in a recorded run. The
/// report and the viewer show it to explain where a run's time went.
struct time_breakdown {
  /// How each node spent its time, indexed by node id; empty if the recording
  /// has no events.
  std::vector<node_time> nodes;
  /// The name of the training nodes' role, such as "worker". See `node_roles`.
  std::string training_role;
  /// The busiest first.
  std::vector<link_load> links;
  /// Sentences on missing or approximate results.
  std::vector<std::string> notes;
};

/// Analyzes the events loaded into `events`. An unreadable network description
/// results in a note.
/// @throws data_error if the recording is corrupt
time_breakdown time_breakdown_of(recording_file& file,
                                 const event_index& events);

/// Loads all events and analyzes them. Throws like `time_breakdown_of`.
time_breakdown read_time_breakdown(recording_file& file);

/// Says how the training nodes spent their time on average, such as "60 %
/// compute, 40 % waiting"; empty if that is unknown.
std::string time_shares_text(const time_breakdown& breakdown);

/// Names the main causes of the training nodes' waiting, such as "peer 2 (97 %
/// of the waiting time)"; empty if they hardly wait, or no cause stands out.
std::string awaited_text(const time_breakdown& breakdown);

/// See runtime/docs/how_to/reports.md for the fields.
nlohmann::ordered_json breakdown_json(const time_breakdown& breakdown);

} // namespace caps
