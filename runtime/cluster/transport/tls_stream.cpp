// A non-blocking TLS 1.3 connection, built on `boost::asio::ssl::stream`.

#include "runtime/cluster/transport/tls_stream.hpp"

#include "messages/base/errors.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace caps {

namespace {

namespace asio = boost::asio;

/// Upper bound on the bytes encrypted, or received from the socket, per call.
constexpr size_t tls_batch_bytes = size_t{256} << 10;

/// Key updates are expensive, and unauthenticated clients can send them. A peer
/// gets a fixed allowance, plus one for each so many bytes of plaintext.
constexpr uint64_t key_update_allowance = 32;
constexpr uint64_t bytes_per_extra_key_update = 4096;

} // namespace

/// The layer below `ssl::stream`: a SyncReadStream and SyncWriteStream.
///
/// A synchronous `ssl::stream` operation can be retried after its read would
/// have blocked, but it discards ciphertext if its write would. Writes to this
/// layer are therefore buffered and always succeed.
class buffered_socket {
public:
  using lowest_layer_type = buffered_socket;
  using executor_type = asio::io_context::executor_type;

  explicit buffered_socket(plain_stream& socket) : socket_(socket) {}

  lowest_layer_type& lowest_layer() noexcept { return *this; }

  /// Required by `ssl::stream`, but only asynchronous operations would use it.
  static executor_type get_executor() {
    static asio::io_context unused;
    return unused.get_executor();
  }

  template <class Buffers>
  size_t read_some(const Buffers& to, boost::system::error_code& status) {
    if (input_.size() == 0 && std::exchange(may_receive_, false))
      receive();
    status.clear();
    if (read_closed_)
      status = asio::error::eof;
    else if (input_.size() == 0)
      status = asio::error::would_block;
    auto count = status ? 0 : asio::buffer_copy(to, input_.data());
    input_.consume(count);
    return count;
  }

  template <class Buffers>
  size_t write_some(const Buffers& from, boost::system::error_code& status) {
    status.clear();
    auto count
      = asio::buffer_copy(output_.prepare(asio::buffer_size(from)), from);
    output_.commit(count);
    return count;
  }

  /// Permits one more read from the socket. Without this limit, a peer could
  /// keep a single TLS operation busy indefinitely with empty records.
  void allow_receive() noexcept { may_receive_ = true; }

  /// Sends buffered output; returns whether all of it was sent.
  bool flush() {
    while (has_output()) {
      iovec rest{output_.data().data(), output_.size()};
      auto count = socket_.write({&rest, 1});
      if (count == 0)
        return false;
      write_closed_ = !count;
      output_.consume(count.value_or(0));
    }
    return !write_closed_;
  }

  /// Sends a pending alert if possible, then stops all I/O.
  void close() {
    flush();
    read_closed_ = write_closed_ = true;
  }

  bool has_output() const noexcept {
    return !write_closed_ && output_.size() > 0;
  }
  bool read_closed() const noexcept { return read_closed_; }
  bool write_closed() const noexcept { return write_closed_; }

private:
  void receive() {
    iovec space{input_.prepare(tls_batch_bytes).data(), tls_batch_bytes};
    if (auto count = socket_.read({&space, 1}))
      input_.commit(*count);
    else
      read_closed_ = true;
  }

  plain_stream& socket_;
  boost::beast::flat_buffer input_;
  boost::beast::flat_buffer output_;
  bool may_receive_ = false;
  bool read_closed_ = false;
  bool write_closed_ = false;
};

namespace {

/// The first `tls_batch_bytes` of `parts`.
std::vector<asio::const_buffer> first_batch(std::span<const iovec> parts) {
  std::vector<asio::const_buffer> result;
  auto remaining = tls_batch_bytes;
  for (const auto& part : parts)
    if (auto size = std::min(part.iov_len, remaining); size > 0) {
      result.emplace_back(part.iov_base, size);
      remaining -= size;
    }
  return result;
}

std::string handshake_problem(SSL* ssl,
                              const boost::system::error_code& status) {
  auto verdict = SSL_get_verify_result(ssl);
  if (verdict == X509_V_OK)
    return status.message();
  openssl_ptr<X509> certificate{SSL_get1_peer_certificate(ssl)};
  auto result = fmt::format("invalid peer certificate: {}",
                            X509_verify_cert_error_string(verdict));
  if (certificate != nullptr)
    result += fmt::format(" (valid from {})", validity_of(certificate.get()));
  return result;
}

} // namespace

struct tls_stream::session {
  session(plain_stream& socket, const tls_context& context)
    : ssl(socket, context.get()) {
    SSL_set_msg_callback(ssl.native_handle(), limit_key_updates);
    SSL_set_msg_callback_arg(ssl.native_handle(), this);
  }

  /// OpenSSL's callback for each protocol message. Closes the connection if the
  /// peer sends more key updates than it is allowed.
  static void limit_key_updates(int outgoing, int, int type,
                                const void* message, size_t size, SSL*,
                                void* argument) {
    if (outgoing != 0 || type != SSL3_RT_HANDSHAKE || size == 0
        || *static_cast<const uint8_t*>(message) != SSL3_MT_KEY_UPDATE)
      return;
    auto& self = *static_cast<session*>(argument);
    if (++self.peer_key_updates
        > key_update_allowance + self.bytes_read / bytes_per_extra_key_update)
      self.ssl.next_layer().close();
  }

  asio::ssl::stream<buffered_socket> ssl;
  uint64_t bytes_since_key_update = 0;
  uint64_t bytes_read = 0;
  uint64_t peer_key_updates = 0;
};

tls_stream::tls_stream(int socket, const tls_context& context, tls_role role,
                       uint64_t bytes_per_key)
  : socket_(socket), role_(role), bytes_per_key_(bytes_per_key) {
  try {
    session_ = std::make_unique<session>(socket_, context);
  } catch (const boost::system::system_error& e) {
    throw error(fmt::format("cannot set up a TLS connection: {}", e.what()));
  }
}

tls_stream::~tls_stream() {
  auto& transport = session_->ssl.next_layer();
  if (!transport.flush())
    return;
  boost::system::error_code ignored;
  session_->ssl.shutdown(ignored);
  transport.flush();
}

handshake_status tls_stream::handshake() {
  using asio::ssl::stream_base;
  std::lock_guard lock{mutex_};
  auto& transport = session_->ssl.next_layer();
  transport.allow_receive();
  boost::system::error_code status;
  session_->ssl.handshake(role_ == tls_role::client ? stream_base::client
                                                    : stream_base::server,
                          status);
  transport.flush();
  if (!status)
    return handshake_status::complete;
  if (status == asio::error::would_block)
    return handshake_status::pending;
  transport.close();
  if (status.category() == asio::error::get_ssl_category())
    throw error(handshake_problem(native_handle(), status));
  return handshake_status::peer_closed;
}

SSL* tls_stream::native_handle() noexcept {
  return session_->ssl.native_handle();
}

bool tls_stream::unsent() const noexcept {
  std::lock_guard lock{mutex_};
  return session_->ssl.next_layer().has_output();
}

std::optional<size_t> tls_stream::write(std::span<const iovec> parts) {
  std::lock_guard lock{mutex_};
  auto& transport = session_->ssl.next_layer();
  size_t count = 0;
  // Back pressure: at most one batch of ciphertext is buffered.
  if (auto batch = first_batch(parts); transport.flush() && !batch.empty()) {
    if (session_->bytes_since_key_update >= bytes_per_key_
        && SSL_key_update(native_handle(), SSL_KEY_UPDATE_NOT_REQUESTED) == 1)
      session_->bytes_since_key_update = 0;
    boost::system::error_code status;
    count = asio::write(session_->ssl, batch, status);
    session_->bytes_since_key_update += count;
    if (status)
      transport.close();
    else
      transport.flush();
  }
  return transport.write_closed() ? std::nullopt : std::optional{count};
}

std::optional<size_t> tls_stream::read(std::span<const iovec> parts) {
  std::lock_guard lock{mutex_};
  auto& transport = session_->ssl.next_layer();
  if (transport.read_closed())
    return std::nullopt;
  transport.allow_receive();
  size_t total = 0;
  for (const auto& part : parts)
    for (auto space = asio::buffer(part.iov_base, part.iov_len);
         space.size() > 0;) {
      boost::system::error_code status;
      auto count = session_->ssl.read_some(space, status);
      if (status == asio::error::would_block)
        return total;
      if (status || transport.read_closed()) {
        transport.close();
        return total > 0 ? std::optional{total} : std::nullopt;
      }
      session_->bytes_read += count;
      space += count;
      total += count;
    }
  return total;
}

} // namespace caps
