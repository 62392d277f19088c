// Keeps each node's state in a file, so that the node can rejoin the run after
// its process restarts. The file holds the latest periodic `save`, or else the
// state that the node handed over when it withdrew because its process lost the
// head. The destructor deletes the files of `nodes_`. A handed-over state is
// not among them, because the next process needs it.

#include "runtime/cluster/control/file_state_store.hpp"

#include "messages/base/atomic_file.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "models/io/safetensors.hpp"
#include "runtime/os/standard_streams.hpp"

#include <fmt/format.h>

#include <system_error>

namespace caps {

namespace fs = std::filesystem;

namespace {

/// The metadata key that marks the state of a withdrawn node.
constexpr auto withdrawn_key = "withdrawn";

} // namespace

std::string state_file_prefix(const fs::path& folder, const std::string& run) {
  auto name = run.empty() ? "" : run + "-";
  return (folder / (name + "state-of-node-")).string();
}

file_state_store::~file_state_store() {
  std::error_code ignored;
  for (auto id : nodes_) {
    fs::remove(file_of(id), ignored);
    // Left by a process that was killed while writing.
    fs::remove(file_of(id) += atomic_file::temporary_suffix, ignored);
  }
}

fs::path file_state_store::file_of(node_id id) const {
  return fmt::format("{}{}.safetensors", prefix_, id);
}

void file_state_store::save(node_id id, std::string state) {
  auto file = file_of(id);
  auto failed = false;
  try {
    write_file(file, state, fsync_mode::later);
  } catch (const error&) {
    failed = true;
    std::error_code ignored;
    fs::remove(file, ignored); // the existing file is from an earlier epoch
  }
  std::lock_guard lock{mutex_};
  nodes_.insert(id);
  if (failed && !std::exchange(warned_, true))
    print_diagnostic("warning: {}: cannot write file; restarted nodes "
                     "will copy a neighbor's state instead\n",
                     file.string());
}

std::optional<std::string> file_state_store::find(node_id id) const {
  {
    std::lock_guard lock{mutex_};
    nodes_.insert(id);
  }
  auto result = text_of_file(file_of(id));
  return result.empty() ? std::nullopt : std::optional{std::move(result)};
}

void file_state_store::hand_over(node_id id, const std::string& state) {
  if (state.empty())
    return;
  auto contents = from_safetensors(state, file_of(id).string());
  contents.metadata[withdrawn_key] = "true";
  save(id, to_safetensors(contents));
  std::lock_guard lock{mutex_};
  nodes_.erase(id);
}

std::string file_state_store::take_over(node_id id) {
  auto file = file_of(id);
  auto bytes = text_of_file(file);
  if (bytes.empty())
    return {};
  std::string result;
  try {
    auto contents = from_safetensors(bytes, file.string());
    if (contents.metadata.erase(withdrawn_key) == 0)
      return {}; // a checkpoint
    result = to_safetensors(contents);
  } catch (const error& e) {
    print_diagnostic("warning: {}\n", e.what());
  }
  std::error_code ignored;
  fs::remove(file, ignored);
  return result;
}

} // namespace caps
