// Transfers a recording part, the SQLite file that a node process records on
// its own host, to the head, which merges the parts. The head requests it in
// chunks after the process has exited.

#include "runtime/cluster/control/part_transfer.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <string_view>
#include <system_error>
#include <utility>

namespace caps {

namespace {

namespace fs = std::filesystem;

constexpr uint64_t part_chunk_bytes = uint64_t{192} << 10;

/// The SQLite file and its write-ahead log, which remains if the process was
/// killed.
constexpr std::array<std::string_view, 2> part_suffixes{"", "-wal"};

fs::path with_part_suffix(const fs::path& file, size_t number) {
  auto result = file;
  result += part_suffixes[number];
  return result;
}

} // namespace

void remove_part(const fs::path& file) {
  std::error_code ignored;
  for (size_t i = 0; i < part_suffixes.size(); ++i)
    fs::remove(with_part_suffix(file, i), ignored);
  fs::remove(file.string() + "-shm", ignored);
}

void move_part(const fs::path& from, const fs::path& to) {
  if (std::error_code unknown; !fs::exists(from, unknown))
    return;
  remove_part(to);
  for (size_t i = 0; i < part_suffixes.size(); ++i) {
    std::error_code problem;
    fs::rename(with_part_suffix(from, i), with_part_suffix(to, i), problem);
    if (problem && problem != std::errc::no_such_file_or_directory)
      throw error(
        fmt::format("cannot write {}: {}", to.string(), problem.message()));
  }
}

part_offer offer_part(const fs::path& file) {
  part_offer result{file.string()};
  for (size_t i = 0; i < part_suffixes.size(); ++i) {
    std::error_code missing;
    auto size = fs::file_size(with_part_suffix(file, i), missing);
    result.bytes[i] = missing ? 0 : size;
  }
  return result;
}

part_chunk read_part_chunk(const fs::path& file, const chunk_request& request) {
  if (request.file >= part_suffixes.size())
    return {};
  std::ifstream in{with_part_suffix(file, request.file), std::ios::binary};
  in.seekg(static_cast<std::streamoff>(request.offset));
  std::string bytes(part_chunk_bytes, '\0');
  in.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  bytes.resize(static_cast<size_t>(in.gcount()));
  return {std::move(bytes)};
}

part_download::part_download(part_offer offer, fs::path to)
  : offer_(std::move(offer)), to_(std::move(to)),
    partial_path_(to_.string() + ".partial") {
  remove_part(partial_path_); // left by a head that was killed
}

part_download::~part_download() {
  remove_part(partial_path_);
}

std::optional<chunk_request>
part_download::successor(chunk_request request) const {
  request.offset += part_chunk_bytes;
  for (; request.file < offer_.bytes.size(); request = {request.file + 1, 0})
    if (request.offset < offer_.bytes[request.file])
      return request;
  return std::nullopt;
}

std::optional<chunk_request> part_download::next_request() {
  return to_request_ ? std::exchange(to_request_, successor(*to_request_))
                     : std::nullopt;
}

bool part_download::store(const chunk_request& request,
                          const part_chunk& chunk) {
  if (!to_store_ || request.file != to_store_->file
      || request.offset != to_store_->offset)
    throw error("received a part chunk out of order");
  auto rest = offer_.bytes[request.file] - request.offset;
  if (chunk.bytes.size() != std::min(part_chunk_bytes, rest))
    throw error("part chunk has the wrong length: the file has changed");
  auto path = with_part_suffix(partial_path_, request.file);
  std::ofstream out{path, std::ios::binary | std::ios::app};
  if (!(out << chunk.bytes << std::flush))
    throw error(
      fmt::format("cannot write {}; is the disk full?", path.string()));
  to_store_ = successor(request);
  if (!to_store_)
    move_part(partial_path_, to_);
  return !to_store_;
}

} // namespace caps
