#include "runtime/reporting/report/snapshot_vector.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"

#include <ATen/ops/empty.h>
#include <fmt/format.h>

#include <cstring>

namespace caps {

at::Tensor read_vector(recording_file& file, int64_t id) {
  auto x = read_snapshot(file, id);
  auto type = x.content == "float64" ? at::kDouble : at::kFloat;
  auto width = x.content == "float64" ? sizeof(double) : sizeof(float);
  if ((x.content != "float32" && x.content != "float64")
      || x.bytes.size() % width != 0)
    throw data_error(fmt::format("{}: corrupt recording: the snapshot of node "
                                 "{} has {} bytes of type '{}'",
                                 file.path().string(), x.node, x.bytes.size(),
                                 x.content));
  auto result = at::empty({static_cast<int64_t>(x.bytes.size() / width)},
                          at::device(at::kCPU).dtype(type));
  if (!x.bytes.empty())
    std::memcpy(result.data_ptr(), x.bytes.data(), x.bytes.size());
  return result;
}

} // namespace caps
