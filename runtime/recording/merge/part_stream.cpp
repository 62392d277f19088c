// Prepares the merge of a multi-process run's recording parts, one file per
// process: opens them with aligned clocks, and builds the metadata of the
// merged recording. The parts are in process order, with that of the head last
// if it is present.

#include "runtime/recording/merge/part_stream.hpp"

#include "runtime/os/recording_version.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/merge/clock_alignment.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <utility>

namespace caps {

part_stream_list
open_part_streams(const std::vector<std::filesystem::path>& files,
                  merge_report& report) {
  auto parts = open_parts(files, report.remarks);
  // The processes of a resumed run record elapsed times instead of host times.
  auto clocks = parts.front()->file.meta("resumed")
                  ? std::vector<clock_offset>(parts.size())
                  : part_clock_offsets(parts, report.clocks);
  part_stream_list result;
  for (size_t i = 0; i < parts.size(); ++i)
    result.emplace_back(std::move(parts[i]), clocks[i]);
  return result;
}

recording_metadata merged_metadata(const part_stream_list& parts) {
  recording_metadata result;
  auto& source_file = parts.back().part->file;
  query meta{source_file, "SELECT key, value FROM meta"};
  while (meta.next())
    result.meta[meta.text(0)] = source_file.meta(meta.text(0)).value_or("");
  // Reading upgrades the scenario and the snapshots of the parts.
  result.meta["schema"] = std::to_string(recording_version);
  // Drop the keys that describe only the source part. The merge writes new
  // values for the first three when it finishes.
  for (auto key : {"ended", "events", "chain"})
    result.meta.erase(key);
  for (auto key : part_meta_keys)
    result.meta.erase(key);
  result.meta["processes"] = std::to_string(parts.front().part->processes);
  auto placement = nlohmann::json::array();
  double uncertainty = 0;
  for (const auto& stream : parts) {
    if (!stream.part->is_head())
      placement.push_back(stream.part->nodes);
    uncertainty = std::max(uncertainty, stream.clock.uncertainty);
  }
  result.meta["placement"] = placement.dump();
  result.meta["clock_uncertainty"] = std::to_string(std::llround(uncertainty));
  // The head records no events, so use the level of a node process.
  auto& first = *parts.front().part;
  result.meta["level"]
    = first.is_head() ? "events" : first.file.meta("level").value_or("events");
  query nodes{source_file,
              "SELECT id, role, name, neighbors FROM node ORDER BY id"};
  while (nodes.next())
    result.nodes.push_back(
      {nodes.node(0), nodes.text(1), nodes.text(2), nodes.text(3)});
  return result;
}

} // namespace caps
