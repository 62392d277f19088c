#include "runtime/cluster/transport/device_payloads.hpp"

#include "actors/node/payload_tensor.hpp"
#include "messages/base/errors.hpp"
#include "models/kernels/device/shared_memory.hpp"
#include "models/kernels/device/thread_stream.hpp"

#include <ATen/ops/empty.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <optional>
#include <utility>

namespace caps {

namespace {

constexpr int64_t test_buffer_bytes = 64;

/// The contents of a slot whose payload is on a device.
struct device_buffer_handle {
  uint32_t offer = 0;
  uint32_t unused = 0;
  device_ipc_handle name{};
};

at::Tensor bytes_on(c10::Device device, size_t bytes) {
  return at::empty({static_cast<int64_t>(bytes)},
                   at::device(device).dtype(at::kByte));
}

} // namespace

payload_segment in_host_memory(payload_segment x) {
  if (x.storage->host_data() != nullptr)
    return x;
  const auto* there = tensor_in(*x.storage);
  if (there != nullptr && there->is_cuda()) {
    // Copies from a GPU to pinned memory are several times faster.
    auto here = at::empty(
      there->sizes(), there->options().device(at::kCPU).pinned_memory(true));
    here.copy_(*there);
    return {to_payload(here).storage(), x.bytes};
  }
  auto copy = std::make_shared<host_storage>(x.bytes);
  x.storage->copy_to(copy->data());
  return {std::move(copy), x.bytes};
}

// -- writing ------------------------------------------------------------------

struct device_writer::state {
  std::vector<c10::Device> devices;
  std::span<device_offer> offers;
  size_t slot_bytes;
  std::vector<shared_memory> test_buffers;
  /// Device buffers by slot and device.
  std::vector<std::array<std::optional<shared_memory>, device_offers_max>>
    pieces;
};

device_writer::device_writer(const std::vector<c10::Device>& devices,
                             std::span<device_offer> offers, uint32_t slots,
                             size_t slot_bytes)
  : state_(new state{devices, offers, slot_bytes, {}, {}}) {
  state_->pieces.resize(slots);
  state_->devices.resize(std::min(devices.size(), offers.size()), at::kCPU);
  for (size_t i = 0; i < state_->devices.size(); ++i) {
    auto device = state_->devices[i];
    const auto* sharing = sharing_of(device.type());
    if (sharing == nullptr)
      continue;
    const auto& trial = state_->test_buffers.emplace_back(
      sharing->make(device, test_buffer_bytes));
    offers[i].device = sharing->identity(device);
    offers[i].piece = trial.name;
  }
}

device_writer::~device_writer() = default;

bool device_writer::write(uint32_t slot, const payload_segment& x,
                          std::byte* note) {
  const auto* vector = tensor_in(*x.storage);
  if (vector == nullptr || vector->is_cpu()
      || state_->slot_bytes < sizeof(device_buffer_handle))
    return false;
  auto device = vector->device();
  auto place = std::ranges::find(state_->devices, device);
  if (place == state_->devices.end())
    return false;
  auto offer = static_cast<size_t>(place - state_->devices.begin());
  if (state_->offers[offer].found.load(std::memory_order_acquire) == 0)
    return false;
  auto& piece = state_->pieces.at(slot)[offer];
  if (!piece)
    piece = sharing_of(device.type())
              ->make(device, static_cast<int64_t>(state_->slot_bytes));
  piece->memory.narrow(0, 0, static_cast<int64_t>(x.bytes))
    .copy_(bytes_in(*vector));
  wait_for(device);
  device_buffer_handle text{static_cast<uint32_t>(offer), 0, piece->name};
  std::memcpy(note, &text, sizeof text);
  return true;
}

// -- reading ------------------------------------------------------------------

struct device_reader::state {
  /// The device of each accepted offer.
  std::array<std::optional<c10::Device>, device_offers_max> devices;
  /// Cache of opened device buffers.
  std::map<std::pair<uint32_t, device_ipc_handle>,
           std::unique_ptr<device_ipc_mapping>>
    pieces;
};

device_reader::device_reader(const std::vector<c10::Device>& devices,
                             std::span<device_offer> offers)
  : state_(std::make_unique<state>()) {
  for (auto device : devices) {
    const auto* sharing = sharing_of(device.type());
    if (sharing == nullptr)
      continue;
    for (size_t i = 0; i < offers.size(); ++i) {
      if (offers[i].device != sharing->identity(device))
        continue;
      try {
        sharing->open(device, offers[i].piece, test_buffer_bytes)
          ->copy_to(bytes_on(device, test_buffer_bytes));
      } catch (const std::exception&) {
        continue; // fall back to host memory
      }
      state_->devices.at(i) = device;
      offers[i].found.store(1, std::memory_order_release);
    }
  }
}

device_reader::~device_reader() = default;

std::shared_ptr<const payload_storage>
device_reader::read(uint32_t slot, const std::byte* note, size_t bytes) {
  device_buffer_handle text;
  std::memcpy(&text, note, sizeof text);
  if (text.offer >= device_offers_max || !state_->devices[text.offer])
    throw error("a payload on a device that was not offered");
  auto device = *state_->devices[text.offer];
  auto& piece = state_->pieces[{slot, text.name}];
  if (piece == nullptr)
    piece = sharing_of(device.type())
              ->open(device, text.name, static_cast<int64_t>(bytes));
  auto copy = bytes_on(device, bytes);
  piece->copy_to(copy);
  return to_payload(copy).storage();
}

} // namespace caps
