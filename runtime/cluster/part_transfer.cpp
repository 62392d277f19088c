#include "runtime/cluster/part_transfer.hpp"

#include "models/errors.hpp"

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

constexpr uint64_t piece_bytes = uint64_t{192} << 10;

/// Asked for at a time, so that a long way does not slow it down.
constexpr uint64_t window_bytes = 16 * piece_bytes;

/// How long a host that lives may take for a piece.
constexpr auto piece_patience = 30s;

/// SQLite's file and its log, which is there if the process was killed.
constexpr std::array<std::string_view, 2> endings{"", "-wal"};

fs::path with_ending(const fs::path& file, size_t number) {
  auto result = file;
  result += endings[number];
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
    throw error("sent a piece that cannot be read");
  auto padding
    = std::min<size_t>(2, static_cast<size_t>(std::ranges::count(text, '=')));
  result.resize(static_cast<size_t>(length) - padding);
  return result;
}

} // namespace

void remove_part(const fs::path& file) {
  std::error_code ignored;
  for (size_t i = 0; i < endings.size(); ++i)
    fs::remove(with_ending(file, i), ignored);
  fs::remove(file.string() + "-shm", ignored);
}

void move_part(const fs::path& from, const fs::path& to) {
  if (std::error_code unknown; !fs::exists(from, unknown))
    return;
  remove_part(to);
  for (size_t i = 0; i < endings.size(); ++i) {
    std::error_code problem;
    fs::rename(with_ending(from, i), with_ending(to, i), problem);
    if (problem && problem != std::errc::no_such_file_or_directory)
      throw error(
        fmt::format("cannot write {}: {}", to.string(), problem.message()));
  }
}

part_offer::part_offer(fs::path file) : file_(std::move(file)) {}

nlohmann::json part_offer::description() const {
  auto sizes = nlohmann::json::array();
  for (size_t i = 0; i < endings.size(); ++i) {
    std::error_code missing;
    auto size = fs::file_size(with_ending(file_, i), missing);
    sizes.push_back(missing ? 0 : size);
  }
  return {{"bytes", sizes}, {"file", file_.string()}};
}

std::optional<nlohmann::json>
part_offer::answer(const nlohmann::json& letter) const {
  if (!letter.contains("piece of"))
    return std::nullopt;
  auto number = letter.at("piece of").get<size_t>();
  auto from = letter.at("from").get<uint64_t>();
  auto path = with_ending(file_, std::min(number, endings.size() - 1));
  std::ifstream in{path, std::ios::binary};
  in.seekg(static_cast<std::streamoff>(from));
  std::string bytes(piece_bytes, '\0');
  in.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  bytes.resize(static_cast<size_t>(std::max<std::streamsize>(0, in.gcount())));
  return nlohmann::json{
    {"piece of", number}, {"from", from}, {"bytes", to_base64(bytes)}};
}

part_fetch::part_fetch(const nlohmann::json& offer, fs::path to)
  : to_(std::move(to)), coming_(to_.string() + ".coming") {
  remove_part(coming_); // of a head that was killed
  try {
    place_ = offer.at("file").get<std::string>();
    for (size_t i = 0; i < endings.size(); ++i)
      files_.push_back(
        {with_ending(coming_, i), offer.at("bytes").at(i).get<uint64_t>()});
  } catch (const nlohmann::json::exception&) {
    throw error("offers its part of the recording in a way that cannot be "
                "understood");
  }
}

part_fetch::~part_fetch() {
  remove_part(coming_);
}

bool part_fetch::step(host_talk& talk) {
  // Other hosts wait for signs of life meanwhile.
  for (auto rest = window_bytes / piece_bytes; rest > 0; --rest) {
    while (current_ < files_.size()
           && files_[current_].taken == files_[current_].bytes) {
      out_.close();
      ++current_;
    }
    if (current_ == files_.size()) {
      finish(talk);
      return true;
    }
    ask(talk);
    auto letter = talk.take();
    if (!letter)
      break;
    if (letter->contains("piece of"))
      take(*letter);
  }
  if (clock::now() - last_piece_ > piece_patience)
    throw error(
      fmt::format("has sent nothing of it for {} s", piece_patience.count()));
  return false;
}

void part_fetch::finish(host_talk& talk) {
  move_part(coming_, to_);
  try {
    talk.post({{"part taken", true}});
  } catch (const error&) {
    // Then it is here and there.
  }
}

void part_fetch::ask(host_talk& talk) {
  auto& x = files_[current_];
  while (x.asked < x.bytes && x.asked - x.taken < window_bytes) {
    talk.post({{"piece of", current_}, {"from", x.asked}});
    x.asked = std::min(x.bytes, x.asked + piece_bytes);
  }
}

void part_fetch::take(const nlohmann::json& letter) {
  auto& x = files_[current_];
  std::string bytes;
  try {
    if (letter.at("piece of") != current_ || letter.at("from") != x.taken)
      throw error("sent another piece than was asked for");
    bytes = from_base64(letter.at("bytes"));
  } catch (const nlohmann::json::exception&) {
    throw error("sent a piece that cannot be understood");
  }
  if (bytes.size() != std::min(piece_bytes, x.bytes - x.taken))
    throw error("sent a piece of another length: the file has changed");
  if (!out_.is_open())
    out_.open(x.path, std::ios::binary | std::ios::trunc);
  out_.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  x.taken += bytes.size();
  if (x.taken == x.bytes)
    out_.flush();
  if (!out_)
    throw error(fmt::format("cannot be written to {}: is the disk full?",
                            x.path.string()));
  last_piece_ = clock::now();
}

} // namespace caps
