#include "tests/support/stream_order.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps::test {

namespace {

uint64_t count(const stream_order::progress& progress_seen, int64_t stream) {
  auto found = progress_seen.find(stream);
  return found == progress_seen.end() ? 0 : found->second;
}

void join(stream_order::progress& progress_seen,
          const stream_order::progress& other) {
  for (auto [stream, operations] : other)
    progress_seen[stream] = std::max(progress_seen[stream], operations);
}

} // namespace

void stream_order::check(int64_t stream, uint64_t memory,
                         const progress& before) const {
  const auto& known = known_.at(stream);
  for (auto [other, operation] : before)
    if (other != stream
        && std::max(count(known, other), count(done_, other)) < operation)
      throw error(fmt::format("stream {} does not wait for stream {}, which "
                              "uses the same memory ({:#x})",
                              stream, other, memory));
}

void stream_order::read(int64_t stream, uint64_t memory) {
  std::lock_guard guard{mutex_};
  auto now = ++known_[stream][stream];
  auto& uses = uses_[memory];
  check(stream, memory, uses.written);
  uses.read[stream] = now;
}

void stream_order::write(int64_t stream, uint64_t memory) {
  std::lock_guard guard{mutex_};
  auto now = ++known_[stream][stream];
  auto& uses = uses_[memory];
  check(stream, memory, uses.written);
  check(stream, memory, uses.read);
  uses = {{{stream, now}}, {}};
}

stream_order::progress stream_order::point(int64_t stream) {
  std::lock_guard guard{mutex_};
  auto result = known_[stream];
  join(result, done_);
  return result;
}

void stream_order::wait(int64_t stream, const progress& point) {
  std::lock_guard guard{mutex_};
  join(known_[stream], point);
}

void stream_order::finish(int64_t stream) {
  std::lock_guard guard{mutex_};
  join(done_, known_[stream]);
}

} // namespace caps::test
