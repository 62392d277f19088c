#include "runtime/cluster/hosts/control_session.hpp"

#include "models/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>

#include <sys/socket.h>

namespace caps {

namespace {

using namespace std::chrono_literals;

constexpr auto session_heartbeat_interval = 250ms;

/// A longer gap between two polls means that this process was suspended.
constexpr std::chrono::steady_clock::duration session_poll_gap_max = 1s;

/// One message must fit a scenario with all its edges.
constexpr size_t control_message_bytes_max = size_t{64} << 20;

void post_unless_closed(letterbox& channel, const nlohmann::json& message) {
  try {
    channel.post(message);
  } catch (const error&) {
    // The peer's last messages may still be unread.
  }
}

} // namespace

control_session::control_session(std::unique_ptr<byte_stream> stream)
  : channel_(std::move(stream), control_message_bytes_max) {}

void control_session::watch_revocations(revocation_list list,
                                        std::shared_ptr<X509> host) {
  revocations_ = {std::move(list), std::move(host), ""};
}

void control_session::poll_revocations() {
  auto text = revocations_->list.text();
  if (text == revocations_->last_sent)
    return;
  try {
    revocations_->list.check(revocations_->host.get());
  } catch (const revoked_error&) {
    throw error("has a revoked certificate");
  }
  post_unless_closed(channel_, {{"revocations", text}});
  revocations_->last_sent = std::move(text);
}

void control_session::close() noexcept {
  ::shutdown(handle(), SHUT_RDWR);
}

std::optional<nlohmann::json> control_session::take() {
  auto now = clock::now();
  silent_ += std::min(now - last_poll_, session_poll_gap_max);
  last_poll_ = now;
  if (now - last_beat_ >= session_heartbeat_interval) {
    last_beat_ = now;
    post_unless_closed(channel_, {{"beat", true}});
    if (revocations_)
      poll_revocations();
  }
  while (auto message = channel_.take()) {
    detector_.record_heartbeat(std::exchange(silent_, clock::duration{0}));
    if (!message->contains("beat"))
      return message;
  }
  if (silent_ < detector_.limit())
    return std::nullopt;
  if (!connected())
    throw error("closed the connection");
  throw error(fmt::format("sent no heartbeat for {:.2g} s",
                          std::chrono::duration<double>{silent_}.count()));
}

} // namespace caps
