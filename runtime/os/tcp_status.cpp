// Reads the state of a TCP connection from the kernel (TCP_INFO). The cluster's
// transport uses it to count retransmissions and to detect a stalled
// connection. If the query fails, all fields are zero.

#include "runtime/os/tcp_status.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace caps {

tcp_status tcp_status_of(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size);
  return {std::chrono::milliseconds{info.tcpi_last_data_recv},
          info.tcpi_total_retrans, info.tcpi_backoff,
          info.tcpi_state == TCP_CLOSE_WAIT,
          std::chrono::microseconds{info.tcpi_rtt}};
}

} // namespace caps
