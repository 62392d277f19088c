// Passes payloads between the processes of one host through slots of shared
// memory. The sender copies a payload (the bytes of a tensor) into a slot once.
// Its receivers read it in place, and each counts its references in a shared
// table. A slot is free when all counts are 0.

#include "runtime/cluster/transport/shared_slots.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <sys/mman.h>
#include <unistd.h>

namespace caps {

namespace {

constexpr size_t page_bytes = 4096;

size_t whole_pages(size_t bytes) {
  return (bytes + page_bytes - 1) / page_bytes * page_bytes;
}

slot_references references_in(const mapped_memory& table, uint32_t slots) {
  // Only lock-free atomics work across processes.
  static_assert(std::atomic<uint32_t>::is_always_lock_free);
  return {reinterpret_cast<std::atomic<uint32_t>*>(table.data()), slots};
}

/// Returns the shape of the pool in `slot_writer::files`. Another process has
/// made the files, so check their sizes, and that they are sealed: access to a
/// mapping of a file that has shrunk would crash this process.
slot_shape checked_shape(std::span<const unique_fd> files,
                         const slot_shape& least) {
  if (files.size() == 2) {
    auto bytes = sealed_size(files[1]);
    slot_shape result{least.bytes,
                      static_cast<uint32_t>(bytes / least.stride())};
    if (result.count >= least.count && result.pool_bytes() == bytes
        && result.table_bytes() == sealed_size(files[0]))
      return result;
  }
  throw error("a shared memory region that is unsealed or has the wrong size");
}

/// A payload in a slot.
class slot_storage final : public borrowed_storage {
public:
  slot_storage(std::shared_ptr<slot_reader> owner, uint32_t slot,
               const std::byte* data, size_t bytes)
    : borrowed_storage({data, bytes}), owner_(std::move(owner)), slot_(slot) {}

  ~slot_storage() override { owner_->free(slot_); }

private:
  std::shared_ptr<slot_reader> owner_;
  uint32_t slot_;
};

} // namespace

mapped_memory::mapped_memory(int file, size_t bytes, bool writable)
  : bytes_(bytes) {
  auto protection = writable ? PROT_READ | PROT_WRITE : PROT_READ;
  auto address = mmap(nullptr, bytes, protection, MAP_SHARED, file, 0);
  if (address == MAP_FAILED)
    throw error(fmt::format("cannot share memory between processes: mmap: {}",
                            std::strerror(errno)));
  data_ = static_cast<std::byte*>(address);
}

mapped_memory::~mapped_memory() {
  munmap(data_, bytes_);
}

size_t slot_shape::stride() const noexcept {
  return whole_pages(bytes);
}

size_t slot_shape::table_bytes() const noexcept {
  return whole_pages(count * sizeof(uint32_t));
}

// -- the pool -----------------------------------------------------------------

slot_pool::slot_pool(const slot_shape& shape)
  : shape_(shape),
    file_(make_sealed_memory_file("caps payloads", shape.pool_bytes())),
    memory_(file_.get(), shape.pool_bytes(), true) {}

std::byte* slot_pool::data(uint32_t slot) const noexcept {
  return memory_.data() + slot * shape_.stride();
}

void slot_pool::add_receiver(slot_references references) {
  std::lock_guard lock{mutex_};
  receivers_.push_back(references);
}

void slot_pool::remove_receiver(slot_references references) {
  std::lock_guard lock{mutex_};
  std::erase_if(receivers_, [references](auto other) {
    return other.data() == references.data();
  });
}

void slot_pool::close() {
  std::lock_guard lock{mutex_};
  closed_ = true;
}

std::optional<slot_pool::grant>
slot_pool::acquire(const payload_segment& segment, slot_references receiver,
                   uint32_t quota) {
  std::lock_guard lock{mutex_};
  if (closed_ || segment.bytes > shape_.bytes)
    return std::nullopt;
  auto filled = find_filled(segment);
  // The quota keeps one slow receiver from occupying the whole pool. Another
  // reference to a slot that it already holds does not count.
  auto is_held = [](const auto& references) { return references > 0; };
  if (slots_.size() >= quota && !(filled && is_held(receiver[*filled]))
      && std::ranges::count_if(receiver.first(slots_.size()), is_held) >= quota)
    return std::nullopt;
  auto slot = filled ? filled : take_free(segment.bytes);
  if (!slot)
    return std::nullopt;
  ++receiver[*slot];
  return grant{*slot, filled.has_value()};
}

void slot_pool::mark_filled(uint32_t slot, const payload_segment& segment) {
  std::lock_guard lock{mutex_};
  slots_[slot].content = segment.storage;
  slots_[slot].content_bytes = segment.bytes;
}

std::optional<uint32_t>
slot_pool::find_filled(const payload_segment& segment) const {
  // A payload is identified by its storage object, not by its bytes.
  for (uint32_t i = 0; i < slots_.size(); ++i)
    if (const auto& state = slots_[i];
        state.content_bytes == segment.bytes
        && !state.content.owner_before(segment.storage)
        && !segment.storage.owner_before(state.content))
      return i;
  return std::nullopt;
}

/// Takes a free slot for a payload of `bytes`. The pages that a slot has used
/// stay resident, so this prefers the slot whose resident size is closest.
/// Otherwise small payloads would occupy the large slots, and all slots would
/// grow large.
std::optional<uint32_t> slot_pool::take_free(size_t bytes) {
  std::optional<uint32_t> best;
  auto misfit = SIZE_MAX;
  for (uint32_t i = 0; i < slots_.size() && misfit > 0; ++i) {
    auto [low, high] = std::minmax(slots_[i].resident_bytes, bytes);
    if (high - low < misfit && is_free(i)) {
      best = i;
      misfit = high - low;
    }
  }
  // A slot that was never used has no resident pages, so its misfit is `bytes`.
  if (misfit > bytes && slots_.size() < shape_.count) {
    best = static_cast<uint32_t>(slots_.size());
    slots_.emplace_back();
  }
  if (best)
    slots_[*best] = {{}, 0, std::max(slots_[*best].resident_bytes, bytes)};
  return best;
}

bool slot_pool::is_free(uint32_t slot) const {
  return std::ranges::all_of(receivers_,
                             [slot](auto counts) { return counts[slot] == 0; });
}

// -- the two ends of a link ---------------------------------------------------

slot_writer::slot_writer(std::shared_ptr<slot_pool> pool, uint32_t quota)
  : pool_(std::move(pool)), quota_(quota),
    file_(
      make_sealed_memory_file("caps payloads", pool_->shape().table_bytes())),
    table_(file_.get(), pool_->shape().table_bytes(), true),
    references_(references_in(table_, pool_->shape().count)) {
  pool_->add_receiver(references_);
}

slot_writer::~slot_writer() {
  pool_->remove_receiver(references_);
}

std::optional<uint32_t> slot_writer::write(const payload_segment& segment) {
  auto granted = pool_->acquire(segment, references_, quota_);
  if (!granted)
    return std::nullopt;
  auto [slot, is_filled] = *granted;
  if (!is_filled) {
    segment.storage->copy_to(pool_->data(slot));
    pool_->mark_filled(slot, segment);
  }
  return slot;
}

void slot_writer::give_back(uint32_t slot) {
  --references_[slot];
}

slot_reader::slot_reader(std::span<const unique_fd> files,
                         const slot_shape& least)
  : shape_(checked_shape(files, least)),
    table_(files[0].get(), shape_.table_bytes(), true),
    slots_(files[1].get(), shape_.pool_bytes(), false) {}

std::shared_ptr<const payload_storage> slot_reader::read(uint32_t slot,
                                                         size_t bytes) {
  if (slot >= shape_.count || bytes > shape_.bytes)
    return nullptr;
  const auto* data = slots_.data() + slot * shape_.stride();
  return std::make_shared<slot_storage>(shared_from_this(), slot, data, bytes);
}

void slot_reader::free(uint32_t slot) noexcept {
  --references_in(table_, shape_.count)[slot];
}

} // namespace caps
