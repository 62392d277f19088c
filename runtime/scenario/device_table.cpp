// Reads the device table: a CSV file with the compute speed, the uplink and the
// downlink of each training node.

#include "runtime/scenario/device_table.hpp"

#include "actors/network/bandwidth.hpp"
#include "messages/base/csv_rows.hpp"
#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

double parse_device_speed(std::string_view text) {
  auto result = parse_csv_number(text);
  if (!result || *result < 1e-6 || *result > 1e6)
    throw input_error(fmt::format(
      "'{}' is not a valid speed: expected a number from 1e-6 to "
      "1e6, such as 0.25 for a device that takes four times as long",
      text));
  return *result;
}

} // namespace

void device_table::describe(option_visitor& visitor) {
  visitor.file(
    "file", file,
    "CSV file with the column client (a node id), and any of speed, uplink and "
    "downlink. A speed divides the node's compute time, on both clocks. A "
    "bandwidth replaces that of [network], unless a [[host]] sets it");
  digest.describe(visitor, "file_digest", "devices.file", file);
  visitor.real("uplink_scale", uplink_scale, between(1e-3, 1e6),
               "factor on the uplinks in the file");
  visitor.real("downlink_scale", downlink_scale, between(1e-3, 1e6),
               "factor on the downlinks in the file");
  if (file.empty())
    for (auto key : {"uplink_scale", "downlink_scale"})
      visitor.mark_conflicting(key, "devices.file is not set");
}

device_columns device_table::read(int64_t nodes) const {
  if (file.empty())
    return {};
  csv_rows rows{file,
                digest,
                {.required = {"client"},
                 .optional = {"speed", "uplink", "downlink"},
                 .mistaken_names = {{"bandwidth", "uplink"},
                                    {"download", "downlink"},
                                    {"down", "downlink"},
                                    {"slowdown", "speed"},
                                    {"step_time", "speed"},
                                    {"upload", "uplink"},
                                    {"up", "uplink"}}}};
  if (rows.header().size() < 2)
    rows.fail("expected a header such as client,speed,uplink,downlink");
  for (auto [column, scale] :
       {std::pair{"uplink", uplink_scale}, {"downlink", downlink_scale}})
    if (scale != 1 && !rows.has(column))
      rows.fail(fmt::format(
        "there is no column {0} to scale; remove devices.{0}_scale", column));
  auto column = [&](std::string_view name) {
    return std::vector<double>(rows.has(name) ? static_cast<size_t>(nodes) : 0);
  };
  device_columns result{column("speed"), column("uplink"), column("downlink")};
  std::vector<int64_t> line_of_node(static_cast<size_t>(nodes));
  rows.for_each([&] {
    auto node = parse_csv_node(rows["client"], nodes);
    if (auto earlier = std::exchange(line_of_node[node], rows.line()))
      throw input_error(
        fmt::format("line {} already describes client {}; remove one of them",
                    earlier, node));
    if (auto text = rows.value("speed"); !text.empty())
      result.speed[node] = parse_device_speed(text);
    if (auto text = rows.value("uplink"); !text.empty())
      result.uplink[node] = parse_bandwidth(text) * uplink_scale;
    if (auto text = rows.value("downlink"); !text.empty())
      result.downlink[node] = parse_bandwidth(text) * downlink_scale;
  });
  return result;
}

} // namespace caps
