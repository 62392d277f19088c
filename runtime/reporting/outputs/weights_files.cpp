#include "runtime/reporting/outputs/weights_files.hpp"

#include "actors/node/payload_tensor.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

void write_weights(const std::filesystem::path& folder, const task& model,
                   const node_snapshot& x,
                   std::map<std::string, std::string> more, fsync_mode when) {
  auto contents
    = model.state_dict(to_tensor(x.weights).cpu(), to_tensor(x.buffers).cpu());
  contents.metadata.merge(std::move(more));
  contents.metadata["node"] = std::to_string(x.stamp.source);
  contents.metadata["step"] = std::to_string(x.stamp.step);
  write_safetensors(folder / fmt::format("{}.safetensors", x.stamp.source),
                    contents, when);
}

void add_weights_files(observers& all, const std::filesystem::path& folder,
                       const std::shared_ptr<const task>& model,
                       const std::map<std::string, std::string>& run_metadata) {
  all.subscribe(
    [=](const node_snapshot& x) {
      if (x.final)
        write_weights(folder, *model, x, run_metadata, fsync_mode::later);
    },
    [folder](const run_end&) { sync_file_system(folder); });
}

} // namespace caps
