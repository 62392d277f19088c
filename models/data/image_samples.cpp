#include "models/data/image_samples.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/mapped_file.hpp"
#include "messages/base/name_list.hpp"
#include "models/tensor/threads.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <exception>
#include <iterator>
#include <thread>

#include <sys/stat.h>

namespace caps {

namespace {

/// Bounds the memory for images at full resolution.
constexpr unsigned decoder_threads_max = 8;

/// Increment this when `decode_image` or `file_record` changes.
constexpr int image_cache_version = 1;

uint64_t image_cache_key(const std::vector<std::string>& files) {
  auto text = std::to_string(image_cache_version);
  for (const auto& file : files) {
    struct stat x{};
    ::stat(file.c_str(), &x); // Decoding reports a file that cannot be read.
    fmt::format_to(std::back_inserter(text), "\n{} {} {}.{} {}.{}", file,
                   x.st_size, x.st_mtim.tv_sec, x.st_mtim.tv_nsec,
                   x.st_ctim.tv_sec, x.st_ctim.tv_nsec);
  }
  return hash_ranges(text);
}

file_array image_array(const std::string& root, int64_t count,
                       const image_size& size) {
  file_array result;
  result.origin = root;
  result.type = at::kByte;
  result.shape = {count, size.channels, size.height, size.width};
  return result;
}

} // namespace

image_samples::image_samples(const std::string& root,
                             std::vector<std::string> files,
                             const image_size& size)
  : sample_source(image_array(root, std::ssize(files), size), false),
    files_(std::move(files)), size_(size),
    cache_(fmt::format("images-{:016x}-{}x{}x{}", hash_ranges(root),
                       size.channels, size.height, size.width),
           image_cache_key(files_), size.bytes()),
    records_(files_.size()) {
  // The records are stored in the slot after the last image.
  auto bytes = std::as_writable_bytes(std::span{records_});
  if (!cache_.read(std::ssize(files_), bytes)) {
    decode_all();
    cache_.write(std::ssize(files_), bytes);
  }
}

void image_samples::decode_all() {
  std::atomic<size_t> next = 0;
  std::vector<std::exception_ptr> failures(files_.size());
  auto work = [&] {
    init_math_threads();
    for (auto i = next++; i < files_.size(); i = next++) {
      try {
        records_[i] = decode_into_cache(i);
      } catch (...) {
        failures[i] = std::current_exception();
        next = files_.size();
      }
    }
  };
  std::vector<std::jthread> threads(
    std::min<size_t>(available_cores(), decoder_threads_max));
  for (auto& thread : threads)
    thread = std::jthread{work};
  for (auto& thread : threads)
    thread.join();
  for (const auto& failure : failures)
    if (failure)
      std::rethrow_exception(failure);
}

image_samples::file_record
image_samples::decode_into_cache(size_t sample) const {
  mapped_file file{files_[sample]};
  auto image = decode_image(file.bytes(), files_[sample], size_);
  cache_.write(static_cast<int64_t>(sample), image.pixels);
  return {checksum(file.bytes()), image.quantized, image.irregular};
}

const std::byte* image_samples::read(int64_t sample,
                                     std::vector<std::byte>& buffer) const {
  buffer.resize(size_.bytes());
  if (!cache_.read(sample, buffer)) {
    auto i = static_cast<size_t>(sample);
    mapped_file file{files_[i]};
    if (checksum(file.bytes()) != records_[i].checksum)
      throw data_error(fmt::format("{}: changed during the run", files_[i]));
    buffer = decode_image(file.bytes(), files_[i], size_).pixels;
    cache_.write(sample, buffer);
  }
  return buffer.data();
}

int64_t image_samples::statistics_samples_max() const {
  constexpr size_t bytes_max = size_t{256} << 20;
  constexpr size_t images_min = 256;
  return static_cast<int64_t>(std::max(images_min, bytes_max / size_.bytes()));
}

uint64_t image_samples::digest() const {
  std::vector<uint64_t> checksums;
  for (const auto& x : records_)
    checksums.push_back(x.checksum);
  return hash_ranges(checksums);
}

void image_samples::report(std::vector<std::string>& warnings) const {
  const auto& root = numbers().origin;
  auto warn = [&](uint32_t file_record::* flag, std::string_view text) {
    std::vector<std::string> names;
    for (size_t i = 0; i < files_.size(); ++i)
      if (records_[i].*flag != 0)
        names.push_back(
          std::filesystem::path{files_[i]}.lexically_relative(root));
    if (!names.empty())
      warnings.push_back(
        fmt::format("{}: {}: {}", root, text, name_list(names)));
  };
  warn(&file_record::quantized,
       "16-bit images were rounded to 8 bits (use arrays for full precision)");
  warn(&file_record::irregular,
       "JPEG files violate the standard and may be corrupt");
}

} // namespace caps
