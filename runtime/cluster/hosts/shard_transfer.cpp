#include "runtime/cluster/hosts/shard_transfer.hpp"

#include "models/base/errors.hpp"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <system_error>

namespace caps {

namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

constexpr uint64_t shard_chunk_bytes = uint64_t{192} << 10;

/// Maximum outstanding bytes; pipelining hides the round-trip time.
constexpr uint64_t window_bytes = 16 * shard_chunk_bytes;

/// Time that a live host may take to send a chunk.
constexpr auto shard_chunk_timeout = 30s;

/// The SQLite file and its write-ahead log, which remains if the process was
/// killed.
constexpr std::array<std::string_view, 2> shard_suffixes{"", "-wal"};

fs::path with_shard_suffix(const fs::path& file, size_t number) {
  auto result = file;
  result += shard_suffixes[number];
  return result;
}

std::string to_base64(const std::string& bytes) {
  std::string result(4 * ((bytes.size() + 2) / 3) + 1, '\0');
  auto length
    = ::EVP_EncodeBlock(reinterpret_cast<unsigned char*>(result.data()),
                        reinterpret_cast<const unsigned char*>(bytes.data()),
                        static_cast<int>(bytes.size()));
  result.resize(static_cast<size_t>(length));
  return result;
}

std::string from_base64(const std::string& text) {
  std::string result(3 * (text.size() / 4) + 3, '\0');
  auto length
    = ::EVP_DecodeBlock(reinterpret_cast<unsigned char*>(result.data()),
                        reinterpret_cast<const unsigned char*>(text.data()),
                        static_cast<int>(text.size()));
  if (length < 0 || text.size() % 4 != 0)
    throw error("invalid base64 in a shard chunk");
  auto padding
    = std::min<size_t>(2, static_cast<size_t>(std::ranges::count(text, '=')));
  result.resize(static_cast<size_t>(length) - padding);
  return result;
}

} // namespace

void remove_shard(const fs::path& file) {
  std::error_code ignored;
  for (size_t i = 0; i < shard_suffixes.size(); ++i)
    fs::remove(with_shard_suffix(file, i), ignored);
  fs::remove(file.string() + "-shm", ignored);
}

void move_shard(const fs::path& from, const fs::path& to) {
  if (std::error_code unknown; !fs::exists(from, unknown))
    return;
  remove_shard(to);
  for (size_t i = 0; i < shard_suffixes.size(); ++i) {
    std::error_code problem;
    fs::rename(with_shard_suffix(from, i), with_shard_suffix(to, i), problem);
    if (problem && problem != std::errc::no_such_file_or_directory)
      throw error(
        fmt::format("cannot write {}: {}", to.string(), problem.message()));
  }
}

shard_offer::shard_offer(fs::path file) : file_(std::move(file)) {}

nlohmann::json shard_offer::description() const {
  auto sizes = nlohmann::json::array();
  for (size_t i = 0; i < shard_suffixes.size(); ++i) {
    std::error_code missing;
    auto size = fs::file_size(with_shard_suffix(file_, i), missing);
    sizes.push_back(missing ? 0 : size);
  }
  return {{"bytes", sizes}, {"file", file_.string()}};
}

std::optional<nlohmann::json>
shard_offer::answer(const nlohmann::json& message) const {
  if (!message.contains("piece of"))
    return std::nullopt;
  auto number = message.at("piece of").get<size_t>();
  auto from = message.at("from").get<uint64_t>();
  auto path
    = with_shard_suffix(file_, std::min(number, shard_suffixes.size() - 1));
  std::ifstream in{path, std::ios::binary};
  in.seekg(static_cast<std::streamoff>(from));
  std::string bytes(shard_chunk_bytes, '\0');
  in.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  bytes.resize(static_cast<size_t>(std::max<std::streamsize>(0, in.gcount())));
  return nlohmann::json{
    {"piece of", number}, {"from", from}, {"bytes", to_base64(bytes)}};
}

shard_download::shard_download(const nlohmann::json& offer, fs::path to)
  : to_(std::move(to)), partial_path_(to_.string() + ".coming") {
  remove_shard(partial_path_); // left by a head that was killed
  try {
    place_ = offer.at("file").get<std::string>();
    for (size_t i = 0; i < shard_suffixes.size(); ++i)
      files_.push_back({with_shard_suffix(partial_path_, i),
                        offer.at("bytes").at(i).get<uint64_t>()});
  } catch (const nlohmann::json::exception&) {
    throw error("malformed shard offer");
  }
}

shard_download::~shard_download() {
  remove_shard(partial_path_);
}

bool shard_download::step(control_session& session) {
  // Bound the work per call: other hosts are waiting for heartbeats.
  for (auto rest = window_bytes / shard_chunk_bytes; rest > 0; --rest) {
    while (current_ < files_.size()
           && files_[current_].taken == files_[current_].bytes) {
      out_.close();
      ++current_;
    }
    if (current_ == files_.size()) {
      finish(session);
      return true;
    }
    ask(session);
    auto message = session.take();
    if (!message)
      break;
    if (message->contains("piece of"))
      take(*message);
  }
  if (clock::now() - last_chunk_time_ > shard_chunk_timeout)
    throw error(fmt::format("no shard data received for {} s",
                            shard_chunk_timeout.count()));
  return false;
}

void shard_download::finish(control_session& session) {
  move_shard(partial_path_, to_);
  try {
    session.send({{"part taken", true}});
  } catch (const error&) {
    // Harmless: the host keeps its copy.
  }
}

void shard_download::ask(control_session& session) {
  auto& x = files_[current_];
  while (x.requested < x.bytes && x.requested - x.taken < window_bytes) {
    session.send({{"piece of", current_}, {"from", x.requested}});
    x.requested = std::min(x.bytes, x.requested + shard_chunk_bytes);
  }
}

void shard_download::take(const nlohmann::json& message) {
  auto& x = files_[current_];
  std::string bytes;
  try {
    if (message.at("piece of") != current_ || message.at("from") != x.taken)
      throw error("received a shard chunk out of order");
    bytes = from_base64(message.at("bytes"));
  } catch (const nlohmann::json::exception&) {
    throw error("malformed shard chunk");
  }
  if (bytes.size() != std::min(shard_chunk_bytes, x.bytes - x.taken))
    throw error("shard chunk has the wrong length: the file has changed");
  if (!out_.is_open())
    out_.open(x.path, std::ios::binary | std::ios::trunc);
  out_.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  x.taken += bytes.size();
  if (x.taken == x.bytes)
    out_.flush();
  if (!out_)
    throw error(
      fmt::format("cannot write {}; is the disk full?", x.path.string()));
  last_chunk_time_ = clock::now();
}

} // namespace caps
