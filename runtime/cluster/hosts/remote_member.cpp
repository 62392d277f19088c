#include "runtime/cluster/hosts/remote_member.hpp"

#include "models/base/errors.hpp"
#include "runtime/cluster/transport/socket.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <vector>

#include <poll.h>

namespace caps {

namespace {

using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

/// Poll timeout during shard downloads, in milliseconds.
constexpr int collect_interval = 50;

/// Time for a host to kill its process and to offer the recording shard.
constexpr auto shard_offer_timeout = 5s;

/// Backup path for the earlier shard of a host that left and rejoined, kept
/// until the complete shard arrives.
std::filesystem::path earlier(const std::filesystem::path& part) {
  return part.string() + ".earlier";
}

} // namespace

remote_member::remote_member(std::string host,
                             std::shared_ptr<control_session> session,
                             std::filesystem::path recording)
  : host_(std::move(host)), session_(std::move(session)),
    recording_(std::move(recording)) {
  // The shard collected when the host left is incomplete now that it has
  // rejoined.
  if (!recording_.empty())
    move_shard(recording_, earlier(recording_));
}

std::optional<std::string> remote_member::loss() {
  // During a download, incoming messages belong to it.
  if (fetch_ || !connected_)
    return loss_;
  try {
    while (auto message = session_->take())
      if (message->contains("ended")) {
        loss_ = message->value("ended", std::string{});
        offer_ = message->value("part", nlohmann::json{});
      }
  } catch (const error& e) {
    connected_ = false;
    session_->close();
    loss_ = e.what();
  }
  return loss_;
}

void remote_member::poll_cleanup() {
  if (leaving_)
    collect();
}

void remote_member::finish(std::chrono::milliseconds grace) {
  auto deadline = clock::now() + grace + shard_offer_timeout;
  try {
    session_->send({{"over", grace.count()}});
    while (!loss() && clock::now() < deadline)
      wait_for_socket(session_->handle(), false,
                      std::min(deadline, clock::now() + 100ms));
  } catch (const error&) {
    // The process exits on its own when it loses the head.
  }
}

void remote_member::dismiss() {
  leaving_ = true;
  try {
    session_->send({{"leave", true}});
  } catch (const error&) {
    // Already disconnected.
  }
}

bool remote_member::collect() {
  if (recording_.empty() || collected_)
    return true;
  try {
    if (!connected_)
      throw error(loss_.value_or("host disconnected"));
    if (!offer_.is_object())
      throw error("the host offered no shard");
    if (!fetch_)
      fetch_.emplace(offer_, recording_);
    collected_ = fetch_->step(*session_);
    if (collected_)
      remove_shard(earlier(recording_));
  } catch (const error& e) {
    collected_ = true;
    auto place
      = fetch_ ? fmt::format("; it remains on the host in {}", fetch_->place())
               : "";
    if (std::error_code unknown; exists(earlier(recording_), unknown))
      place += fmt::format("; the shard from before the host left is in {}",
                           earlier(recording_).string());
    std::fputs(fmt::format(
                 "warning: host {}: cannot collect its recording shard: {}{}\n",
                 host_, e.what(), place)
                 .c_str(),
               stderr);
  }
  return collected_;
}

void collect_recordings(process_group& all) {
  std::vector<remote_member*> open;
  for (const auto& x : all.members)
    if (auto there = dynamic_cast<remote_member*>(x.get()))
      open.push_back(there);
  while (!open.empty()) {
    std::erase_if(open, [](remote_member* x) { return x->collect(); });
    std::vector<pollfd> handles;
    for (auto x : open)
      handles.push_back({x->handle(), POLLIN, 0});
    if (!open.empty())
      ::poll(handles.data(), handles.size(), collect_interval);
  }
}

} // namespace caps
