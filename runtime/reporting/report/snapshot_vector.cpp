// Reads a parameter or buffer snapshot as a 1-D CPU tensor of the recorded
// dtype, for the final models of a report and the trajectories of a loss
// landscape. `id` is a row of the recording's `snapshot` table.

#include "runtime/reporting/report/snapshot_vector.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"

#include <ATen/ops/empty.h>
#include <fmt/format.h>

#include <cstring>

namespace caps {

at::Tensor read_vector(recording_file& file, int64_t id) {
  auto snapshot = read_snapshot(file, id);
  auto type = snapshot.content == "float64" ? at::kDouble : at::kFloat;
  auto width = snapshot.content == "float64" ? sizeof(double) : sizeof(float);
  if ((snapshot.content != "float32" && snapshot.content != "float64")
      || snapshot.bytes.size() % width != 0)
    throw data_error(fmt::format("{}: corrupt recording: the snapshot of node "
                                 "{} has {} bytes of type '{}'",
                                 file.path().string(), snapshot.node,
                                 snapshot.bytes.size(), snapshot.content));
  auto result = at::empty({static_cast<int64_t>(snapshot.bytes.size() / width)},
                          at::device(at::kCPU).dtype(type));
  if (!snapshot.bytes.empty())
    std::memcpy(result.data_ptr(), snapshot.bytes.data(),
                snapshot.bytes.size());
  return result;
}

} // namespace caps
