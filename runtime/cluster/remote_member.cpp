#include "runtime/cluster/remote_member.hpp"

#include "models/errors.hpp"
#include "runtime/wire/internet.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <vector>

#include <poll.h>

namespace caps {

namespace {

using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

/// Between two looks at what the hosts send of their recordings, if nothing
/// comes; in milliseconds.
constexpr int collect_interval = 50;

/// Where the part of a host that has left and come back is until all of it is
/// here.
std::filesystem::path earlier(const std::filesystem::path& part) {
  return part.string() + ".earlier";
}

} // namespace

remote_member::remote_member(std::string host, std::shared_ptr<host_talk> talk,
                             std::filesystem::path recording)
  : host_(std::move(host)), talk_(std::move(talk)),
    recording_(std::move(recording)) {
  // What a host left here when it went is not all of it, now that it is back.
  if (!recording_.empty())
    move_part(recording_, earlier(recording_));
}

std::optional<std::string> remote_member::loss() {
  if (fetch_) // what comes now is for that
    return loss_;
  try {
    while (auto letter = talk_->take())
      if (letter->contains("ended")) {
        loss_ = letter->value("ended", std::string{});
        offer_ = letter->value("part", nlohmann::json{});
      }
  } catch (const error& e) {
    there_ = false;
    loss_ = e.what();
  }
  return loss_;
}

void remote_member::wind_up() {
  if (leaves_)
    collect();
}

void remote_member::finish(std::chrono::milliseconds grace) {
  auto deadline = clock::now() + grace;
  try {
    talk_->post({{"over", grace.count()}});
    while (!loss() && clock::now() < deadline)
      wait_at(talk_->handle(), false, std::min(deadline, clock::now() + 100ms));
  } catch (const error&) {
    // It ends by itself when this host is gone.
  }
}

void remote_member::dismiss() {
  leaves_ = true;
  try {
    talk_->post({{"leave", true}});
  } catch (const error&) {
    // It has gone already.
  }
}

bool remote_member::collect() {
  if (recording_.empty() || collected_)
    return true;
  try {
    if (!there_)
      throw error(loss_.value_or("is gone"));
    if (!offer_.is_object())
      throw error("there is none");
    if (!fetch_)
      fetch_.emplace(offer_, recording_);
    collected_ = fetch_->step(*talk_);
    if (collected_)
      remove_part(earlier(recording_));
  } catch (const error& e) {
    collected_ = true;
    auto place
      = fetch_ ? fmt::format("; it stays there in {}", fetch_->place()) : "";
    if (std::error_code unknown; exists(earlier(recording_), unknown))
      place += fmt::format("; what it had when it left is in {}",
                           earlier(recording_).string());
    std::fputs(fmt::format("warning: host {}: its part of the recording does "
                           "not come: {}{}\n",
                           host_, e.what(), place)
                 .c_str(),
               stderr);
  }
  return collected_;
}

void collect_recordings(team& all) {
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
