#pragma once

#include <cstddef>
#include <memory>

namespace caps::bench {

/// Baseline transfer between two threads with Gloo (a torch.distributed
/// backend) over loopback TCP. The receiver echoes the data if `answers` is
/// set.
class gloo_ping_pong {
public:
  gloo_ping_pong(size_t bytes, bool answers);
  ~gloo_ping_pong();

  gloo_ping_pong(const gloo_ping_pong&) = delete;
  gloo_ping_pong& operator=(const gloo_ping_pong&) = delete;

  void operator()();

private:
  class ends;

  std::unique_ptr<ends> ends_;
};

} // namespace caps::bench
