// What a `channel`, a node's messaging layer, knows about one other node:
// recent waiting times for adaptive timeouts, recent sequence numbers to detect
// duplicates, and the replies and posts (queued messages) that are stored for
// retransmission until that node acknowledges them.

#include "actors/protocols/core/peer_record.hpp"

#include "messages/base/median_mad.hpp"
#include "messages/base/options.hpp"

#include <algorithm>
#include <utility>

namespace caps {

void latency_window::add(duration waited) {
  if (constexpr size_t samples_max = 32; samples_.size() >= samples_max)
    samples_.erase(samples_.begin());
  samples_.push_back(std::max(waited, duration::zero()).count());
}

latency_window::duration latency_window::estimate(duration allowance) const {
  constexpr size_t samples_min = 5;
  // 2.7 standard deviations of a normal distribution.
  constexpr int64_t deviations = 4;
  std::vector<duration> waits{samples_.begin(), samples_.end()};
  auto result = waits.size() < samples_min
                  ? 4 * (std::ranges::max(waits) + allowance)
                  : median_plus_mad(std::move(waits), deviations) + allowance;
  return std::min(result, duration_max);
}

bool peer_record::is_new(const message_stamp& stamp) {
  if (std::ranges::contains(recent_sequences, stamp.sequence))
    return false;
  recent_sequences[messages++ % recent_sequences.size()] = stamp.sequence;
  return true;
}

void peer_record::forget_requests(int64_t floor) {
  requests_floor = std::max(requests_floor, floor);
  while (!requests.empty() && requests.begin()->first < requests_floor)
    if (auto old = requests.extract(requests.begin());
        !old.mapped().is_answered)
      canceled.insert(old.key());
  // A role may never answer, so bound the memory.
  constexpr size_t canceled_max = 64;
  while (canceled.size() > canceled_max)
    tracked_after
      = std::max(tracked_after, canceled.extract(canceled.begin()).value());
}

bool peer_record::has_answered(int64_t number) const {
  if (auto i = requests.find(number); i != requests.end())
    return i->second.is_answered;
  return number > tracked_after && number < requests_floor
         && !canceled.contains(number);
}

bool peer_record::has_open_request() const {
  return std::ranges::any_of(
    requests, [](const auto& request) { return !request.second.is_answered; });
}

bool peer_record::has_unacknowledged() const {
  auto has_post = [](const auto& kind) { return !kind.second.stored.empty(); };
  auto has_reply = [](const auto& request) {
    const auto& reply = request.second.reply;
    return !reply.empty() && reply.front().has(protocol_message::stored);
  };
  return std::ranges::any_of(posts, has_post)
         || std::ranges::any_of(requests, has_reply);
}

protocol_message* peer_record::find_stored(const protocol_message& probe) {
  if (probe.purpose == message_purpose::probe_reply) {
    auto served = requests.find(probe.number);
    if (served != requests.end() && !served->second.reply.empty())
      return &served->second.reply.front();
  } else if (auto queue = posts.find(probe.kind); queue != posts.end()) {
    for (auto& post : queue->second.stored)
      if (post.number == probe.number)
        return &post;
  }
  return nullptr;
}

void peer_record::reset_edge() {
  peer_record fresh;
  fresh.requests = std::move(requests);
  fresh.requests_floor = requests_floor;
  fresh.tracked_after = tracked_after;
  fresh.canceled = std::move(canceled);
  fresh.awaited = std::move(awaited);
  fresh.silent_from = silent_from;
  *this = std::move(fresh);
}

} // namespace caps
