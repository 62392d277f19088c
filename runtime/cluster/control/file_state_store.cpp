#include "runtime/cluster/control/file_state_store.hpp"

#include "messages/base/atomic_file.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "runtime/os/standard_streams.hpp"

#include <fmt/format.h>

#include <system_error>

namespace caps {

namespace fs = std::filesystem;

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

fs::path file_state_store::file_of(node_id id, const char* extension) const {
  return fmt::format("{}{}.{}", prefix_, id, extension);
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

void file_state_store::keep_retained(node_id id,
                                     const std::string& state) const {
  try {
    if (!state.empty())
      write_file(file_of(id, "retained"), state, fsync_mode::later);
  } catch (const error& e) {
    print_diagnostic("warning: {}\n", e.what());
  }
}

std::string file_state_store::take_retained(node_id id) const {
  auto file = file_of(id, "retained");
  auto result = text_of_file(file);
  std::error_code ignored;
  fs::remove(file, ignored);
  return result;
}

} // namespace caps
