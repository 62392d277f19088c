// Opens and verifies the recording parts of a multi-process run, before they
// are merged. Each process records its own nodes into one such file. The head,
// which coordinates the run, has the index `processes`, and thus comes last.

#include "runtime/recording/store/recording_part.hpp"

#include "messages/base/errors.hpp"
#include "runtime/os/this_process.hpp"
#include "runtime/recording/store/integrity.hpp"
#include "runtime/recording/store/write_ahead_log.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <fstream>
#include <future>
#include <string_view>

namespace caps {

namespace {

/// Whether `path` is only the beginning of an SQLite database: it lacks pages
/// that its header counts, or has none for tables. See
/// https://www.sqlite.org/fileformat.html, section 1.3.
bool is_cut_off(const std::filesystem::path& path) {
  std::error_code unknown;
  auto size = std::filesystem::file_size(path, unknown);
  if (unknown)
    return false;
  std::array<char, 32> header{};
  std::ifstream{path, std::ios::binary}.read(header.data(), header.size());
  if (!std::string_view{"SQLite format 3"}.starts_with(
        {header.data(), std::min<size_t>(size, 15)}))
    return false;
  auto big_endian = [&](size_t offset, size_t bytes) {
    uint64_t result = 0;
    for (size_t i = offset; i < offset + bytes; ++i)
      result = result << 8 | static_cast<unsigned char>(header[i]);
    return result;
  };
  // The header has the page count at offset 28, and the page size at offset 16.
  auto pages = big_endian(28, 4);
  return pages <= 1 || size < pages * big_endian(16, 2);
}

} // namespace

std::string part_descriptor(const std::string& run, size_t process,
                            size_t processes,
                            const std::vector<node_id>& nodes) {
  return nlohmann::json{{"run", run},
                        {"process", process},
                        {"processes", processes},
                        {"clock", monotonic_clock_id()},
                        {"nodes", nodes}}
    .dump();
}

recording_part::recording_part(const std::filesystem::path& path) : file(path) {
  auto text = file.meta("part");
  auto created_text = file.meta("created");
  if (!text || !created_text)
    throw input_error(
      fmt::format("{}: not a recording part; expected a per-process recording "
                  "from the output directory of a run",
                  path.string()));
  ended = check_integrity(file).ended;
  try {
    auto fields = nlohmann::json::parse(*text);
    run = fields.at("run");
    process = fields.at("process");
    processes = fields.at("processes");
    clock = fields.at("clock");
    nodes = fields.at("nodes").get<std::vector<node_id>>();
    created = std::stoll(*created_text);
  } catch (const std::exception&) {
    throw data_error(
      fmt::format("{}: corrupt: invalid part metadata", path.string()));
  }
}

std::string recording_part::name() const {
  return is_head() ? "the head process"
                   : fmt::format("process {} of {}", process, processes);
}

std::vector<std::unique_ptr<recording_part>>
open_parts(const std::vector<std::filesystem::path>& files,
           std::vector<std::string>& remarks) {
  if (files.empty())
    throw input_error("no parts to merge");
  // A killed process leaves its latest events in its write-ahead log.
  for (const auto& file : files) {
    try {
      recover_recording(file);
    } catch (const data_error&) {
      // Opening the part reports the error.
    }
  }
  // Open the parts in parallel; verification dominates the cost.
  std::vector<std::future<std::unique_ptr<recording_part>>> opened;
  for (const auto& file : files)
    opened.push_back(std::async(std::launch::async, [&file] {
      return std::make_unique<recording_part>(file);
    }));
  std::vector<std::unique_ptr<recording_part>> result;
  for (size_t i = 0; i < files.size(); ++i) {
    try {
      result.push_back(opened[i].get());
    } catch (const data_error& e) {
      // An incomplete copy counts as a missing file. Other damage is an error.
      if (!is_cut_off(files[i]))
        throw data_error(fmt::format(
          "{}; the other parts can be used without this file", e.what()));
      remarks.push_back(fmt::format("{}: skipped, because it is cut off or was "
                                    "copied without its -wal file",
                                    files[i].string()));
    }
  }
  if (result.empty())
    throw data_error(
      fmt::format("{}: all parts are cut off; copy them again, with their "
                  "-wal files",
                  files.front().string()));
  std::ranges::sort(result, {}, [](const auto& x) { return x->process; });
  for (size_t i = 1; i < result.size(); ++i) {
    const auto& first = *result[0];
    const auto& other = *result[i];
    if (other.run != first.run || other.processes != first.processes)
      throw input_error(fmt::format("{} and {} belong to different runs",
                                    first.file.path().string(),
                                    other.file.path().string()));
    if (other.process == result[i - 1]->process)
      throw input_error(fmt::format("{} and {} are both parts of {}",
                                    result[i - 1]->file.path().string(),
                                    other.file.path().string(), other.name()));
  }
  return result;
}

bool part_exists(const std::filesystem::path& file) {
  constexpr size_t empty_database_bytes_max = 8192;
  if (!std::filesystem::exists(file))
    return false;
  try {
    recording_file{file};
    return true;
  } catch (const data_error&) {
    // A tiny unreadable file was only just created. A larger one is a damaged
    // part, which counts as existing so that its error is reported.
    return std::filesystem::file_size(file) > empty_database_bytes_max;
  }
}

bool ends_in_crash(recording_file& file) {
  return file.ending().contains("crashed");
}

} // namespace caps
