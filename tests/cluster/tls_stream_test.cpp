// tls_stream against a plain OpenSSL peer, and against tampered records.

#include "tests/support/catch.hpp"

#include "tests/cluster/support/tls_pair.hpp"

#include <boost/asio/ssl/context.hpp>

#include <algorithm>
#include <csignal>
#include <random>
#include <string>
#include <vector>

namespace tls_stream_test {

using namespace caps;
using namespace caps::test;

namespace {

std::string noise(size_t bytes) {
  std::minstd_rand random;
  std::string result(bytes, '\0');
  // Include many zeros, since TLS padding also consists of zeros.
  for (auto& x : result)
    x = random() % 2 == 0 ? '\0' : static_cast<char>(random());
  return result;
}

/// Returns slices of `all` from offset `at`, with boundary sizes.
std::vector<iovec> parts_of(std::string& all, size_t at,
                            std::minstd_rand& random) {
  constexpr std::array<size_t, 10> sizes{0,    1,     32,    4095,  4095,
                                         4096, 16383, 16384, 16385, 300'000};
  std::vector<iovec> result(1 + random() % 8);
  for (auto& part : result) {
    part = {all.data() + at,
            std::min(all.size() - at, sizes[random() % sizes.size()])};
    at += part.iov_len;
  }
  return result;
}

/// A `tls_stream` connected to a peer that uses OpenSSL directly.
struct openssl_pair {
  /// @param cipher the only suite that the peer accepts; null for all
  explicit openssl_pair(tls_role role = tls_role::server,
                        const char* cipher = nullptr,
                        uint64_t bytes_per_key
                        = tls_stream::default_bytes_per_key)
    : ours(std::make_unique<tls_stream>(sockets[1], test_tls_context(), role,
                                        bytes_per_key)) {
    std::signal(SIGPIPE, SIG_IGN);
    SSL_set_fd(theirs.get(), peer_socket.handle());
    if (cipher != nullptr)
      REQUIRE(SSL_set_ciphersuites(theirs.get(), cipher) == 1);
    auto peer_handshake = role == tls_role::server ? SSL_connect : SSL_accept;
    while (ours->handshake() == handshake_status::pending)
      peer_handshake(theirs.get());
    REQUIRE(peer_handshake(theirs.get()) == 1);
  }

  std::array<int, 2> sockets = nonblocking_socket_pair();
  plain_stream peer_socket{sockets[0]};
  openssl_ptr<SSL> theirs{SSL_new(test_tls_context().get().native_handle())};
  std::unique_ptr<tls_stream> ours;
};

/// A stream and an OpenSSL peer whose records the test forwards manually.
struct intercepted_stream {
  intercepted_stream() { SSL_set0_wbio(theirs, BIO_new(BIO_s_mem())); }

  /// Encrypts the text and returns all of the peer's pending records.
  std::string records_of(const std::string& text) const {
    SSL_write(theirs, text.data(), static_cast<int>(text.size()));
    std::string result(BIO_ctrl_pending(SSL_get_wbio(theirs)), '\0');
    BIO_read(SSL_get_wbio(theirs), result.data(),
             static_cast<int>(result.size()));
    return result;
  }

  /// Delivers `bytes` to the stream and returns the plaintext.
  std::string read_after(const std::string& bytes,
                         size_t capacity = 100) const {
    REQUIRE(::send(pair.sockets[0], bytes.data(), bytes.size(), 0)
            == std::ssize(bytes));
    std::string result(capacity, '\0');
    iovec part{result.data(), capacity};
    auto count = ours->read({&part, 1});
    return count ? result.substr(0, *count) : "gone";
  }

  openssl_pair pair;
  SSL* theirs = pair.theirs.get();
  byte_stream* ours = pair.ours.get();
};

/// Counts the key updates that the OpenSSL peer receives.
void count_keys(SSL* at, int& count) {
  SSL_set_msg_callback(at, [](int writes, int, int type, const void* message,
                              size_t, SSL*, void* result) {
    if (writes == 0 && type == SSL3_RT_HANDSHAKE
        && *static_cast<const uint8_t*>(message) == SSL3_MT_KEY_UPDATE)
      ++*static_cast<int*>(result);
  });
  SSL_set_msg_callback_arg(at, &count);
}

} // namespace

TEST_CASE("a TLS stream interoperates with OpenSSL", "[tls_stream]") {
  auto cipher
    = GENERATE(as<const char*>{}, "TLS_AES_128_GCM_SHA256",
               "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");
  auto own = GENERATE(tls_role::client, tls_role::server);
  CAPTURE(cipher, own);
  int keys = 0;
  openssl_pair pair{own, cipher, 10'000};
  auto& ours = pair.ours;
  auto theirs = pair.theirs.get();
  count_keys(theirs, keys);
  auto text = noise(5'500'000);
  std::string got(text.size(), 'x');
  std::minstd_rand random;
  size_t sent = 0, received = 0, count = 0;
  SECTION("writing, with key updates and close_notify") {
    while (received < text.size()) {
      sent += ours->write(parts_of(text, sent, random)).value();
      auto result
        = SSL_read_ex(theirs, &got[received], got.size() - received, &count);
      if (result == 1)
        received += count;
      else
        REQUIRE(SSL_get_error(theirs, result) == SSL_ERROR_WANT_READ);
    }
    CHECK(keys >= 18);
    ours.reset();
    CHECK(SSL_get_error(theirs, SSL_read(theirs, &count, 1))
          == SSL_ERROR_ZERO_RETURN);
  }
  SECTION("reading, with padded records and key updates") {
    while (sent < text.size()) {
      SSL_set_block_padding(theirs, random() % 2 * 512);
      if (random() % 8 == 0)
        REQUIRE(SSL_key_update(theirs, SSL_KEY_UPDATE_NOT_REQUESTED) == 1);
      auto bytes = std::min<size_t>(text.size() - sent, 1 + random() % 50'000);
      REQUIRE(SSL_write_ex(theirs, &text[sent], bytes, &count) == 1);
      for (sent += count; received < sent;)
        received += ours->read(parts_of(got, received, random)).value();
    }
    SSL_shutdown(theirs);
    iovec more{&count, 1};
    CHECK_FALSE(ours->read({&more, 1}));
  }
  CHECK((got == text));
}

TEST_CASE_METHOD(intercepted_stream, "a key update request is answered",
                 "[tls_stream]") {
  int keys = 0;
  count_keys(theirs, keys);
  REQUIRE(SSL_key_update(theirs, SSL_KEY_UPDATE_REQUESTED) == 1);
  CHECK(read_after(records_of("one")) == "one");
  for (char letter : {'a', 'b'}) {
    iovec part{&letter, 1};
    REQUIRE(ours->write({&part, 1}) == 1);
    char got = 0;
    REQUIRE(SSL_read(theirs, &got, 1) == 1);
    CHECK(got == letter);
    CHECK(keys == 1);
  }
}

TEST_CASE_METHOD(intercepted_stream, "records may arrive fragmented",
                 "[tls_stream]") {
  auto [bytes, piece]
    = GENERATE(table<size_t, size_t>({{9, 1}, {900'000, 9973}}));
  auto text = noise(bytes);
  auto records = records_of(text);
  std::string got;
  for (size_t at = 0; at < records.size(); at += piece)
    got += read_after(records.substr(at, piece), 40'000);
  CHECK((got == text));
}

TEST_CASE("reading stops at a tampered record", "[tls_stream]") {
  constexpr size_t record_overhead = 22; // header, content type, tag
  auto capacity = GENERATE(size_t{2}, size_t{100});
  for (size_t i = 0; i < 3 + record_overhead; ++i) {
    CAPTURE(capacity, i);
    intercepted_stream stream;
    auto record = stream.records_of("one");
    auto changed = record + stream.records_of(noise(1000));
    changed.at(i) ^= 1;
    CHECK(stream.read_after(changed, capacity) == "gone");
    CHECK(stream.read_after(record + stream.records_of("two"), capacity)
          == "gone");
  }
}

TEST_CASE_METHOD(intercepted_stream, "an unexpected record closes the stream",
                 "[tls_stream]") {
  auto first = records_of("one");
  REQUIRE(read_after(first) == "one");
  std::string next;
  SECTION("replayed record") {
    next = first;
  }
  SECTION("skipped record") {
    records_of("two");
    next = records_of("three");
  }
  SECTION("record of another connection") {
    intercepted_stream other;
    other.records_of("one");
    next = other.records_of("two");
  }
  SECTION("oversized record") {
    next = "\x17\x03\x03\x41\x01";
  }
  SECTION("undersized record") {
    next = std::string{"\x17\x03\x03\x00\x10", 5} + noise(16);
  }
  SECTION("excessive key updates") {
    for (int i = 0; i < 40; ++i) {
      REQUIRE(SSL_key_update(theirs, SSL_KEY_UPDATE_NOT_REQUESTED) == 1);
      next += records_of("x");
    }
    CHECK(read_after(next) == std::string(32, 'x'));
    next = records_of("two");
  }
  CHECK(read_after(next) == "gone");
}

TEST_CASE("a stalled reader causes back pressure, not data loss",
          "[tls_stream]") {
  auto [writer, reader] = connected_streams();
  auto text = noise(4'000'000);
  size_t sent = 0;
  for (int i = 0; i < 100; ++i) {
    iovec rest{text.data() + sent, text.size() - sent};
    sent += writer->write({&rest, 1}).value();
  }
  REQUIRE(sent < text.size());
  REQUIRE(writer->unsent());
  std::string got(sent, 'x');
  for (size_t received = 0; received < sent;) {
    writer->write({});
    iovec rest{got.data() + received, sent - received};
    received += reader->read({&rest, 1}).value();
  }
  CHECK((got == text.substr(0, sent)));
}

TEST_CASE("received data stays readable after a failed write", "[tls_stream]") {
  auto [client, server] = connected_streams();
  char byte = 'a';
  iovec part{&byte, 1};
  REQUIRE(server->write({&part, 1}) == 1);
  server.reset();
  byte = 'b';
  CHECK_FALSE(client->write({&part, 1}));
  CHECK(client->read({&part, 1}) == 1);
  CHECK(byte == 'a');
  CHECK_FALSE(client->read({&part, 1}));
}

} // namespace tls_stream_test
