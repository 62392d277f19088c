#include "runtime/cluster/control/file_state_store.hpp"

#include "models/base/file_text.hpp"

#include <fmt/format.h>

#include <cstdio>
#include <fstream>
#include <system_error>

namespace caps {

namespace fs = std::filesystem;

std::string state_file_prefix(const fs::path& folder, const std::string& run) {
  auto name = run.empty() ? "" : run + "-";
  return (folder / (name + "state-of-node-")).string();
}

file_state_store::~file_state_store() {
  std::error_code ignored;
  for (auto id : nodes_)
    fs::remove(file_of(id), ignored);
}

fs::path file_state_store::file_of(node_id id) const {
  return fmt::format("{}{}.safetensors", prefix_, id);
}

void file_state_store::keep(node_id id, std::string state) {
  std::error_code problem;
  auto file = file_of(id);
  auto temporary = file;
  temporary += ".new";
  std::ofstream out{temporary, std::ios::binary};
  out.write(state.data(), static_cast<std::streamsize>(state.size()));
  out.close();
  if (out)
    fs::rename(temporary, file, problem);
  auto failed = !out || problem;
  if (failed) {
    std::error_code ignored;
    fs::remove(temporary, ignored);
    fs::remove(file, ignored); // the existing file is from an earlier epoch
  }
  std::lock_guard lock{mutex_};
  nodes_.insert(id);
  if (failed && !std::exchange(warned_, true))
    std::fputs(fmt::format("warning: {}: cannot write file; restarted nodes "
                           "will copy a neighbor's state instead\n",
                           file.string())
                 .c_str(),
               stderr);
}

std::optional<std::string> file_state_store::find(node_id id) const {
  {
    std::lock_guard lock{mutex_};
    nodes_.insert(id);
  }
  auto result = text_of_file(file_of(id));
  return result.empty() ? std::nullopt : std::optional{std::move(result)};
}

} // namespace caps
