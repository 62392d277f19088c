// Writes and reads the run snapshot of a real-clock run with client-level
// privacy.

#include "runtime/engine/snapshots/server_snapshot.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/safe_paths.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"
#include "runtime/os/standard_streams.hpp"

#include <utility>

namespace caps {

namespace {

void visit_server_snapshot(state_visitor& visitor, run_snapshot& snapshot) {
  auto visit_bytes = [&](const std::string& name, auto& bytes) {
    std::string copy{bytes};
    visitor.bytes(name, copy);
    bytes = std::move(copy);
  };
  visit_bytes("run", snapshot.run);
  visit_list(visitor, "nodes", snapshot.nodes, {}, visit_bytes);
  visit_list(visitor, "observed", snapshot.observed, {}, visit_bytes);
}

} // namespace

server_snapshot_sink::server_snapshot_sink(const std::filesystem::path& folder,
                                           const run_snapshot* from)
  : file_(folder / server_snapshot_name) {
  if (from != nullptr)
    observed_ = from->observed;
}

void server_snapshot_sink::add_run_snapshot(run_snapshot snapshot) try {
  observed_.insert(observed_.end(), snapshot.observed.begin(),
                   snapshot.observed.end());
  snapshot.observed = observed_;
  state_writer writer;
  visit_server_snapshot(writer, snapshot);
  write_safetensors(file_, writer.contents());
} catch (const error& e) {
  print_diagnostic("warning: cannot save a run snapshot: {}\n", e.what());
}

std::optional<run_snapshot>
read_server_snapshot(const std::filesystem::path& folder) {
  auto file = path_beneath(folder, server_snapshot_name);
  if (!exists(file))
    return std::nullopt;
  run_snapshot result;
  state_reader reader{read_safetensors(file, checksums::required),
                      file.string()};
  visit_server_snapshot(reader, result);
  reader.finish();
  return result;
}

} // namespace caps
