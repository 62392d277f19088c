#pragma once

#include <algorithm>
#include <chrono>

namespace caps {

/// Decides whether one end of a session between two hosts sends directly or
/// through the relay, which is the head. The two ends need not agree, because
/// each receives on both routes.
///
/// An end that finds the direct route failing probes the relay, and moves there
/// once it hears the peer's probes. A peer that is dead or suspended therefore
/// causes no relayed data and no report. The end returns when the direct route
/// has worked for a hold-down time, which doubles if it soon fails again (route
/// flap damping).
class route_selector {
public:
  using clock = std::chrono::steady_clock;

  static constexpr std::chrono::seconds hold_down_min{4};
  static constexpr std::chrono::seconds hold_down_max{64};

  /// Call at least twice per stall timeout.
  /// @param direct_fails whether the direct route is stalled or has no
  /// connection
  /// @param peer_probes whether the peer was recently heard through the relay
  void update(clock::time_point now, bool direct_fails, bool peer_probes) {
    if (direct_fails) {
      // Report a cut only if the relay has proven that the peer is alive.
      is_cut_ = is_cut_ || (probes_ && uses_relay_ && peer_probes);
      // A new failure soon after the last one doubles the hold-down time.
      if (!probes_)
        hold_down_
          = now - failed_at_ > hold_down_ + hold_down_max
              ? hold_down_min
              : std::clamp(2 * hold_down_, hold_down_min, hold_down_max);
      probes_ = true;
      failed_at_ = now;
    } else if (probes_ && now - failed_at_ >= hold_down_) {
      probes_ = uses_relay_ = is_cut_ = false;
    }
    uses_relay_ = uses_relay_ || (probes_ && peer_probes);
  }

  /// Call for each new direct connection. The first needs no hold-down time,
  /// unless it is late.
  void connected() { uses_relay_ = uses_relay_ && probes_; }

  /// Whether to send data through the relay, as a new session does.
  bool uses_relay() const noexcept { return uses_relay_; }

  /// Whether to send keepalives through the relay.
  bool probes() const noexcept { return probes_ || uses_relay_; }

  /// Whether the direct route is cut: it kept failing while the relay worked.
  bool is_cut() const noexcept { return is_cut_; }

private:
  bool uses_relay_ = true;
  bool probes_ = false;
  bool is_cut_ = false;
  clock::time_point failed_at_{};
  std::chrono::seconds hold_down_{0};
};

} // namespace caps
