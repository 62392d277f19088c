#include "runtime/recording/store/recording_shard.hpp"

#include "models/base/errors.hpp"
#include "runtime/os/monotonic_clock_id.hpp"
#include "runtime/recording/store/verify.hpp"
#include "runtime/recording/store/write_ahead_log.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <future>

namespace caps {

std::string shard_descriptor(const std::string& run, size_t process,
                             size_t processes,
                             const std::vector<node_id>& nodes) {
  return nlohmann::json{{"run", run},
                        {"process", process},
                        {"processes", processes},
                        {"clock", monotonic_clock_id()},
                        {"nodes", nodes}}
    .dump();
}

recording_shard::recording_shard(const std::filesystem::path& path)
  : file(path) {
  auto text = file.meta("part");
  auto created_text = file.meta("created");
  if (!text || !created_text)
    throw input_error(
      fmt::format("{}: not a recording shard; expected a per-process recording "
                  "from the output directory of a run",
                  path.string()));
  ended = verify(file).ended;
  try {
    auto x = nlohmann::json::parse(*text);
    run = x.at("run");
    process = x.at("process");
    processes = x.at("processes");
    clock = x.at("clock");
    nodes = x.at("nodes").get<std::vector<node_id>>();
    created = std::stoll(*created_text);
  } catch (const std::exception&) {
    throw data_error(
      fmt::format("{}: corrupt: invalid shard metadata", path.string()));
  }
}

std::string recording_shard::name() const {
  return is_head() ? "the head process"
                   : fmt::format("process {} of {}", process, processes);
}

std::vector<std::unique_ptr<recording_shard>>
open_shards(const std::vector<std::filesystem::path>& files) {
  for (const auto& x : files)
    recover_recording(x);
  // Open the shards in parallel; verification dominates the cost.
  std::vector<std::future<std::unique_ptr<recording_shard>>> opened;
  for (const auto& x : files)
    opened.push_back(std::async(std::launch::async, [&x] {
      return std::make_unique<recording_shard>(x);
    }));
  std::vector<std::unique_ptr<recording_shard>> result;
  for (auto& x : opened)
    result.push_back(x.get());
  if (result.empty())
    throw input_error("no shards to merge");
  std::ranges::sort(result, {}, [](const auto& x) { return x->process; });
  for (size_t i = 1; i < result.size(); ++i) {
    const auto& first = *result[0];
    const auto& x = *result[i];
    if (x.run != first.run || x.processes != first.processes)
      throw input_error(fmt::format("{} and {} belong to different runs",
                                    first.file.path().string(),
                                    x.file.path().string()));
    if (x.process == result[i - 1]->process)
      throw input_error(fmt::format("{} and {} are both shards of {}",
                                    result[i - 1]->file.path().string(),
                                    x.file.path().string(), x.name()));
  }
  return result;
}

bool shard_exists(const std::filesystem::path& file) {
  constexpr size_t empty_database_bytes_max = 8192;
  if (!std::filesystem::exists(file))
    return false;
  try {
    recording_file{file};
    return true;
  } catch (const data_error&) {
    return std::filesystem::file_size(file) > empty_database_bytes_max;
  }
}

} // namespace caps
