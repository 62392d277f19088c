// Moves flat vectors to an unnamed temporary file, so that models that wait in
// the evaluator do not fill the memory. If the file cannot be created or
// written, a vector stays in memory.

#include "actors/evaluation/spill_file.hpp"

#include "messages/base/errors.hpp"

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

namespace caps {

namespace {

/// Smaller vectors take no more memory than the rows that wait with them.
constexpr size_t spilled_bytes_min = 4096;

/// Calls `pread` or `pwrite` until all bytes are done; false after an error.
template <class Function>
bool transfer_all(Function function, int file, std::byte* data, off_t size,
                  off_t offset) {
  for (off_t done = 0; done < size;) {
    auto count = function(file, data + done, static_cast<size_t>(size - done),
                          offset + done);
    if (count > 0)
      done += count;
    else if (count == 0 || errno != EINTR)
      return false;
  }
  return true;
}

std::shared_ptr<host_storage> copy_in_memory(const tensor_payload& vector) {
  auto result = std::make_shared<host_storage>(vector.size_bytes());
  vector.storage()->copy_to(result->data());
  return result;
}

} // namespace

struct spill_file::open_file {
  /// Negative if the file could not be created.
  int descriptor = -1;
  off_t size = 0;
  /// The offsets of unused extents, by their size.
  std::multimap<off_t, off_t> unused;

  open_file() {
    std::error_code problem;
    auto name
      = (std::filesystem::temp_directory_path(problem) / "caps-models-XXXXXX")
          .string();
    if (!problem)
      descriptor = ::mkostemp(name.data(), O_CLOEXEC);
    if (descriptor >= 0)
      ::unlink(name.c_str());
  }

  ~open_file() {
    if (descriptor >= 0)
      ::close(descriptor);
  }

  open_file(const open_file&) = delete;
  open_file& operator=(const open_file&) = delete;
};

/// A range of bytes in the file.
class spill_file::extent final : public payload_storage {
public:
  extent(std::shared_ptr<open_file> file, size_t size)
    : file_(std::move(file)), offset_(file_->size),
      size_(static_cast<off_t>(size)) {
    if (auto reused = file_->unused.extract(size_))
      offset_ = reused.mapped();
    else
      file_->size += size_;
  }

  ~extent() override { file_->unused.emplace(size_, offset_); }

  bool write(std::byte* source) const {
    return transfer_all(::pwrite, file_->descriptor, source, size_, offset_);
  }

  const std::byte* host_data() const noexcept override { return nullptr; }

  void copy_to(std::byte* destination) const override {
    if (!transfer_all(::pread, file_->descriptor, destination, size_, offset_))
      throw error("cannot read a model from a temporary file; check TMPDIR");
  }

private:
  std::shared_ptr<open_file> file_;
  off_t offset_;
  off_t size_;
};

tensor_payload spill_file::store(const tensor_payload& vector) {
  if (vector.size_bytes() < spilled_bytes_min)
    return vector;
  auto file = file_.lock();
  if (file == nullptr)
    file_ = file = std::make_shared<open_file>();
  auto stored = std::make_shared<extent>(file, vector.size_bytes());
  if (!stored->write(copy_in_memory(vector)->data()))
    return vector;
  return {vector.type(), static_cast<int64_t>(vector.numel()), stored};
}

tensor_payload spill_file::load(const tensor_payload& vector) {
  if (dynamic_cast<const extent*>(vector.storage().get()) == nullptr)
    return vector;
  return {vector.type(), static_cast<int64_t>(vector.numel()),
          copy_in_memory(vector)};
}

} // namespace caps
