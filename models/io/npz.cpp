// Reads the arrays of a dataset from an .npz file, which is a ZIP archive of
// .npy files, or from a directory of .npy files.

#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "messages/base/mapped_file.hpp"
#include "models/io/array.hpp"

#include <fmt/format.h>
#include <minizip/unzip.h>
#include <zlib.h>

#include <array>
#include <filesystem>
#include <limits>

namespace caps {

namespace {

constexpr std::string_view npy_suffix = ".npy";

/// Upper bound on the compression ratio of deflate.
constexpr uint64_t deflate_ratio_max = 1032;

uLong crc32_of(std::span<const std::byte> bytes) {
  return crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size());
}

/// Lists the arrays of an .npz file. Each returned loader keeps the archive
/// open.
class npz_reader : public std::enable_shared_from_this<npz_reader> {
public:
  explicit npz_reader(const std::string& path)
    : path_(path), map_(std::make_shared<mapped_file>(path)),
      archive_(unzOpen64(path.c_str())) {
    if (archive_ == nullptr)
      fail("is not an .npz file; create one with numpy.savez");
  }

  ~npz_reader() { unzClose(archive_); }

  npz_reader(const npz_reader&) = delete;
  npz_reader& operator=(const npz_reader&) = delete;

  file_arrays read() {
    file_arrays result;
    for (auto code = unzGoToFirstFile(archive_);
         code != UNZ_END_OF_LIST_OF_FILE; code = unzGoToNextFile(archive_)) {
      std::array<char, 256> text{};
      unz_file_info64 info{};
      if (code != UNZ_OK
          || unzGetCurrentFileInfo64(archive_, &info, text.data(),
                                     text.size() - 1, nullptr, 0, nullptr, 0)
               != UNZ_OK)
        fail("is corrupt: cannot read the ZIP directory");
      std::string name = text.data();
      if (name.ends_with(npy_suffix))
        name.resize(name.size() - npy_suffix.size());
      // Only note the member's position here, so that an array that is never
      // used is never decompressed.
      auto load = [self = shared_from_this(), name, info,
                   offset = unzGetOffset64(archive_)] {
        return self->read_member(name, info, offset);
      };
      if (!result.emplace(name, std::move(load)).second)
        fail(fmt::format("has two arrays named '{}'", name));
    }
    return result;
  }

private:
  [[noreturn]] void fail(const std::string& description) const {
    throw data_error(fmt::format("{}: {}", path_, description));
  }

  file_array read_member(const std::string& name, const unz_file_info64& info,
                         ZPOS64_T offset) {
    auto origin = fmt::format("{}: {}", path_, name);
    auto corrupt = [&] {
      return data_error(fmt::format("{}: is corrupt or truncated", origin));
    };
    if (unzSetOffset64(archive_, offset) != UNZ_OK)
      throw corrupt();
    if (info.compression_method != 0)
      return inflate_member(origin, info);
    // An uncompressed member can be used straight from the mapped file. Open it
    // only to learn its position.
    int method = 0;
    if (unzOpenCurrentFile2(archive_, &method, /*level=*/nullptr, /*raw=*/1)
        != UNZ_OK)
      throw corrupt();
    auto begin = unzGetCurrentFileZStreamPos64(archive_);
    unzCloseCurrentFile(archive_);
    auto all = map_->bytes();
    if (begin > all.size() || info.uncompressed_size > all.size() - begin)
      throw corrupt();
    auto content = all.subspan(begin, info.uncompressed_size);
    if (crc32_of(content) != info.crc)
      throw corrupt();
    return parse_npy(content, origin, map_);
  }

  file_array inflate_member(const std::string& origin,
                            const unz_file_info64& info) {
    // Refuse a corrupt size before allocating that much.
    if (info.uncompressed_size / deflate_ratio_max > info.compressed_size)
      throw data_error(
        fmt::format("{}: is corrupt: impossible uncompressed size of {} bytes",
                    origin, info.uncompressed_size));
    auto content
      = std::make_shared<std::vector<std::byte>>(info.uncompressed_size);
    auto good = unzOpenCurrentFile(archive_) == UNZ_OK;
    size_t done = 0;
    while (good && done < content->size()) {
      auto part = std::min<size_t>(content->size() - done,
                                   std::numeric_limits<int>::max());
      auto count = unzReadCurrentFile(archive_, content->data() + done,
                                      static_cast<unsigned>(part));
      good = count > 0;
      done += good ? static_cast<size_t>(count) : 0;
    }
    // Not every implementation of minizip reports a wrong checksum on closing.
    if (unzCloseCurrentFile(archive_) != UNZ_OK || !good
        || crc32_of(*content) != info.crc)
      throw data_error(fmt::format("{}: is corrupt or truncated", origin));
    std::span<const std::byte> bytes{*content};
    return parse_npy(bytes, origin, std::move(content));
  }

  std::string path_;
  std::shared_ptr<mapped_file> map_;
  unzFile archive_;
};

} // namespace

file_arrays read_numpy(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  if (!fs::is_directory(path, ignored))
    return std::make_shared<npz_reader>(path)->read();
  file_arrays result;
  for (const auto& entry : folder_entries(path)) {
    auto name
      = entry.extension() == npy_suffix ? entry.stem() : entry.filename();
    result[name.string()] = [origin = entry.string()] {
      auto file = std::make_shared<mapped_file>(origin);
      return parse_npy(file->bytes(), origin, file);
    };
  }
  if (result.empty())
    throw data_error(fmt::format("{}: the directory has no .npy files", path));
  return result;
}

} // namespace caps
