// Reads and writes safetensors files, the format of checkpoints and of saved
// state. As an extension of the format, the metadata holds a checksum of the
// header and of each 64 KiB block of data.

#include "models/io/safetensors.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/unique_fd.hpp"

#include <ATen/ops/empty.h>

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <cstring>
#include <functional>
#include <set>

namespace caps {

// The format is little-endian, and tensors are written without byte swapping.
static_assert(std::endian::native == std::endian::little);

namespace {

constexpr const char* checksum_key = "caps.xxh3";

/// Text that precedes the checksum digits in the header.
constexpr std::string_view checksum_prefix = R"("caps.xxh3":")";

std::span<const std::byte> bytes_of(std::string_view text) {
  return std::as_bytes(std::span{text.data(), text.size()});
}

std::span<std::byte> bytes_of(at::Tensor& tensor) {
  return {static_cast<std::byte*>(tensor.data_ptr()), tensor.nbytes()};
}

/// The checksum of a header, its own digits counted as zeros.
uint64_t header_checksum(std::string text) {
  auto position = text.find(checksum_prefix);
  if (position != std::string::npos)
    text.replace(position + checksum_prefix.size(), checksum_digits,
                 checksum_digits, '0');
  return checksum(bytes_of(text));
}

/// A sequential byte stream.
class safetensors_source {
public:
  virtual ~safetensors_source() = default;

  virtual uint64_t size() const = 0;

  /// Reads up to `bytes.size()` bytes and returns the count; 0 at the end.
  virtual size_t read(std::span<std::byte> bytes) = 0;
};

class file_source final : public safetensors_source {
public:
  /// Opens without blocking, so that a FIFO in place of the file is refused
  /// instead of hanging the process.
  explicit file_source(const std::filesystem::path& path)
    : name_(path.string()),
      file_(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)) {
    if (!file_)
      throw data_error(
        fmt::format("cannot open {}: {}", name_, std::strerror(errno)));
    struct stat status{};
    if (::fstat(file_.get(), &status) != 0)
      throw data_error(
        fmt::format("cannot read {}: {}", name_, std::strerror(errno)));
    if (!S_ISREG(status.st_mode))
      throw data_error(fmt::format("{} is not a file", name_));
    size_ = static_cast<uint64_t>(status.st_size);
  }

  uint64_t size() const override { return size_; }

  size_t read(std::span<std::byte> bytes) override {
    for (;;) {
      auto n = ::read(file_.get(), bytes.data(), bytes.size());
      if (n < 0 && errno == EINTR)
        continue;
      if (n < 0)
        throw data_error(fmt::format("cannot read {} at byte {}: {}", name_,
                                     position_, std::strerror(errno)));
      position_ += static_cast<uint64_t>(n);
      return static_cast<size_t>(n);
    }
  }

private:
  std::string name_;
  unique_fd file_;
  uint64_t size_ = 0;
  uint64_t position_ = 0;
};

class memory_source final : public safetensors_source {
public:
  explicit memory_source(std::span<const std::string_view> pieces)
    : pieces_(pieces) {}

  uint64_t size() const override {
    uint64_t result = 0;
    for (auto piece : pieces_)
      result += piece.size();
    return result;
  }

  size_t read(std::span<std::byte> bytes) override {
    while (!pieces_.empty() && position_ == pieces_.front().size()) {
      pieces_ = pieces_.subspan(1);
      position_ = 0;
    }
    if (pieces_.empty())
      return 0;
    auto n = pieces_.front().copy(reinterpret_cast<char*>(bytes.data()),
                                  bytes.size(), position_);
    position_ += n;
    return n;
  }

private:
  std::span<const std::string_view> pieces_;
  /// Offset in the first remaining chunk.
  size_t position_ = 0;
};

/// Reads a file sequentially and validates it.
class reader {
public:
  /// `source` must outlive the reader. `name` is used in errors.
  reader(safetensors_source& source, std::string name, checksums verification)
    : name_(std::move(name)), source_(source) {
    read_header(verification);
  }

  const std::string& name() const noexcept { return name_; }

  const safetensors_header& header() const noexcept { return header_; }

  /// Reads the next bytes of tensor data.
  void read_data(std::span<std::byte> bytes) {
    read(bytes);
    blocks_.update(bytes);
    check_blocks();
  }

  /// @pre all tensors were read
  void finish() {
    blocks_.finish();
    check_blocks();
  }

  /// Bytes of all tensors.
  uint64_t data_bytes() const noexcept { return data_bytes_; }

private:
  void read_header(checksums verification) {
    auto size = source_.size();
    if (size < header_length_bytes)
      throw data_error(fmt::format(
        "{}: the file ends at byte {}, within the {}-byte header length", name_,
        size, header_length_bytes));
    // Bound the header's length before allocating memory for it.
    std::array<std::byte, header_length_bytes> prefix{};
    read(prefix);
    uint64_t length = 0;
    std::memcpy(&length, prefix.data(), prefix.size());
    auto rest = size - header_length_bytes;
    if (length > header_text_bytes_max || length > rest)
      throw data_error(fmt::format("{}: byte 0: the header length is {} bytes, "
                                   "but {} bytes follow (the limit is {})",
                                   name_, length, rest, header_text_bytes_max));
    std::string text(length, '\0');
    read(std::as_writable_bytes(std::span{text}));
    data_bytes_ = rest - length;
    data_start_ = header_length_bytes + length;
    header_ = parse_header(text, name_, data_bytes_);
    load_checksums(text, verification);
  }

  /// Checks the header checksum and stores the block checksums.
  void load_checksums(const std::string& text, checksums verification) {
    auto i = header_.metadata.find(checksum_key);
    if (i == header_.metadata.end()) {
      if (verification == checksums::required)
        throw data_error(fmt::format("{}: byte {}: the header has no "
                                     "checksums ({})",
                                     name_, header_length_bytes, checksum_key));
      return;
    }
    auto blocks
      = (data_bytes_ + checksum_block_bytes - 1) / checksum_block_bytes;
    const auto& digits = i->second;
    auto found = checksum_text(header_checksum(text));
    if (digits.size() != (1 + blocks) * checksum_digits
        || !digits.starts_with(found))
      throw data_error(fmt::format("{}: the header (bytes {} to {}) is "
                                   "corrupt: its checksum is {}, expected {}",
                                   name_, header_length_bytes, data_start_ - 1,
                                   found, digits.substr(0, checksum_digits)));
    // The checksums belong to the file format, so callers do not see them as
    // metadata.
    expected_ = digits.substr(checksum_digits);
    header_.metadata.erase(i);
  }

  /// Compares the checksums of the blocks that were completed since the last
  /// call.
  void check_blocks() {
    if (expected_.empty())
      return;
    for (; checked_ < blocks_.values().size(); ++checked_) {
      auto found = checksum_text(blocks_.values()[checked_]);
      auto wanted
        = expected_.substr(checked_ * checksum_digits, checksum_digits);
      auto begin = checked_ * checksum_block_bytes;
      auto end = std::min<uint64_t>(begin + checksum_block_bytes, data_bytes_);
      if (found != wanted)
        throw data_error(fmt::format(
          "{}: bytes {} to {} are corrupt: their checksum is {}, expected {}",
          name_, data_start_ + begin, data_start_ + end - 1, found, wanted));
    }
  }

  void read(std::span<std::byte> bytes) {
    while (!bytes.empty()) {
      auto n = source_.read(bytes);
      if (n == 0)
        throw data_error(fmt::format("{}: the file ends at byte {}, expected "
                                     "{} more",
                                     name_, position_, bytes.size()));
      position_ += n;
      bytes = bytes.subspan(n);
    }
  }

  std::string name_;
  safetensors_source& source_;
  safetensors_header header_;
  uint64_t position_ = 0;
  uint64_t data_start_ = 0;
  uint64_t data_bytes_ = 0;
  block_checksums blocks_;
  size_t checked_ = 0;
  /// Block checksums in hex; empty if the file has none.
  std::string expected_;
};

/// Returns contiguous host tensors, sorted by descending element size. The
/// format allows no padding between tensors, and this order keeps each aligned.
std::vector<named_tensor>
in_file_order(const std::vector<named_tensor>& tensors) {
  std::vector<named_tensor> result;
  std::set<std::string_view> names;
  for (const auto& tensor : tensors) {
    if (!names.insert(tensor.name).second || tensor.name == "__metadata__")
      throw input_error(fmt::format(
        "a tensor file cannot hold two tensors named '{}'", tensor.name));
    result.push_back(
      {tensor.name, tensor.value.detach().to(at::kCPU).contiguous()});
  }
  std::ranges::stable_sort(result, std::greater{}, [](const auto& tensor) {
    return tensor.value.element_size();
  });
  return result;
}

/// Returns the header text, including checksums.
std::string checked_header(std::vector<named_tensor>& tensors,
                           std::map<std::string, std::string> metadata) {
  safetensors_header header;
  block_checksums blocks;
  int64_t offset = 0;
  for (auto& [name, value] : tensors) {
    auto end = offset + static_cast<int64_t>(value.nbytes());
    header.tensors.push_back(
      {name, value.scalar_type(), value.sizes().vec(), offset, end});
    blocks.update(bytes_of(value));
    offset = end;
  }
  blocks.finish();
  // The header contains its own checksum. Hash it with zeros in that place,
  // then fill in the digits.
  std::string digits(checksum_digits, '0');
  for (auto block_checksum : blocks.values())
    digits += checksum_text(block_checksum);
  metadata[checksum_key] = digits;
  header.metadata = std::move(metadata);
  auto text = format_header(header);
  text.replace(text.find(checksum_prefix) + checksum_prefix.size(),
               checksum_digits, checksum_text(checksum(bytes_of(text))));
  return text;
}

/// Serializes a file: calls `begin` with the total size, then `write` with each
/// chunk. `name` is used in errors.
template <class B, class F>
void format(const tensor_file& contents, const std::string& name, B begin,
            F write) {
  auto tensors = in_file_order(contents.tensors);
  auto header = checked_header(tensors, contents.metadata);
  if (header.size() > header_text_bytes_max)
    throw input_error(fmt::format(
      "cannot write {}: its header would have {} bytes, but the limit is {}",
      name, header.size(), header_text_bytes_max));
  auto size = header_length_bytes + header.size();
  for (const auto& tensor : tensors)
    size += tensor.value.nbytes();
  begin(size);
  auto length = static_cast<uint64_t>(header.size());
  write(std::as_bytes(std::span{&length, 1}));
  write(bytes_of(header));
  for (auto& tensor : tensors)
    write(bytes_of(tensor.value));
}

tensor_file read_all(reader in, const byte_allocator& allocate = {}) {
  tensor_file result;
  for (const auto& slot : in.header().tensors) {
    if (slot.needs_widening)
      throw data_error(fmt::format(
        "{}: '{}' has an unsigned dtype, which only datasets may use",
        in.name(), slot.name));
    auto value = allocate && slot.dtype == at::kByte && slot.shape.size() == 1
                   ? allocate(static_cast<size_t>(slot.shape.front()))
                   : at::empty(slot.shape, slot.dtype);
    in.read_data(bytes_of(value));
    result.tensors.push_back({slot.name, std::move(value)});
  }
  in.finish();
  result.metadata = in.header().metadata;
  return result;
}

} // namespace

void write_safetensors(const std::filesystem::path& path,
                       const tensor_file& contents, fsync_mode sync_mode) {
  atomic_file file{path};
  format(
    contents, path.string(), [](size_t) {},
    [&](std::span<const std::byte> bytes) { file.write(bytes); });
  file.commit(sync_mode);
}

std::string to_safetensors(const tensor_file& contents) {
  std::string result;
  format(
    contents, "tensors", [&](size_t size) { result.reserve(size); },
    [&](std::span<const std::byte> bytes) {
      result.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    });
  return result;
}

tensor_file read_safetensors(const std::filesystem::path& path,
                             checksums verification) {
  file_source source{path};
  return read_all({source, path.string(), verification});
}

tensor_file from_safetensors(std::string_view bytes, const std::string& name,
                             checksums verification) {
  return from_safetensors(std::span{&bytes, 1}, name, verification);
}

tensor_file from_safetensors(std::span<const std::string_view> pieces,
                             const std::string& name, checksums verification) {
  memory_source source{pieces};
  return read_all({source, name, verification});
}

at::Tensor to_safetensors(const tensor_file& contents,
                          const byte_allocator& allocate) {
  at::Tensor result;
  std::byte* next = nullptr;
  format(
    contents, "tensors",
    [&](size_t size) {
      result = allocate(size);
      next = bytes_of(result).data();
    },
    [&](std::span<const std::byte> bytes) {
      next = std::ranges::copy(bytes, next).out;
    });
  return result;
}

tensor_file read_safetensors(const std::filesystem::path& path,
                             const byte_allocator& allocate) {
  file_source source{path};
  return read_all({source, path.string(), checksums::required}, allocate);
}

tensor_file from_safetensors(std::string_view bytes, const std::string& name,
                             const byte_allocator& allocate) {
  memory_source source{std::span{&bytes, 1}};
  return read_all({source, name, checksums::required}, allocate);
}

safetensors_header read_safetensors_header(const std::filesystem::path& path,
                                           checksums verification) {
  file_source source{path};
  return reader{source, path.string(), verification}.header();
}

void verify_safetensors(const std::filesystem::path& path,
                        checksums verification) {
  file_source source{path};
  reader in{source, path.string(), verification};
  std::vector<std::byte> buffer(checksum_block_bytes);
  for (auto left = in.data_bytes(); left > 0;) {
    auto n = std::min<uint64_t>(left, buffer.size());
    in.read_data(std::span{buffer}.first(n));
    left -= n;
  }
  in.finish();
}

} // namespace caps
