#include "tests/bench/plain_ping_pong.hpp"

#include "models/errors.hpp"
#include "runtime/wire/internet.hpp"

#include <openssl/evp.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <span>

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace caps::bench {

namespace {

void send_all(int socket, std::span<const std::byte> data) {
  while (!data.empty()) {
    auto count = ::send(socket, data.data(), data.size(), MSG_NOSIGNAL);
    if (count <= 0)
      throw error("the socket is closed");
    data = data.subspan(static_cast<size_t>(count));
  }
}

void receive_all(int socket, std::span<std::byte> data) {
  while (!data.empty()) {
    auto count = ::recv(socket, data.data(), data.size(), 0);
    if (count <= 0)
      throw error("the socket is closed");
    data = data.subspan(static_cast<size_t>(count));
  }
}

void let_wait(const std::array<int, 2>& sockets) {
  for (auto x : sockets)
    ::fcntl(x, F_SETFL, 0);
}

/// Does so again and again, until the socket is closed.
std::thread repeat(std::function<void()> f) {
  return std::thread{[f = std::move(f)] {
    try {
      for (;;)
        f();
    } catch (const error&) {
      return;
    }
  }};
}

void end(const std::array<int, 2>& sockets, std::thread& thread) {
  ::shutdown(sockets[0], SHUT_RDWR);
  thread.join();
  for (auto x : sockets)
    ::close(x);
}

/// What is enciphered before it is sent, with one call.
constexpr size_t call_bytes = size_t{128} << 10;

/// Enciphers; to decipher costs the same.
void encipher(std::span<const std::byte> from, std::byte* to) {
  constexpr size_t record = SSL3_RT_MAX_PLAIN_LENGTH;
  thread_local std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>
    state{EVP_CIPHER_CTX_new(), &EVP_CIPHER_CTX_free};
  std::array<unsigned char, 16> key{}, tag{};
  for (size_t at = 0; at < from.size(); at += record) {
    auto out = reinterpret_cast<unsigned char*>(to + at);
    auto in = reinterpret_cast<const unsigned char*>(from.data() + at);
    auto n = static_cast<int>(std::min(record, from.size() - at));
    int size = 0;
    // A connection keeps its key; a record has its number.
    auto is_new = EVP_CIPHER_CTX_get0_cipher(state.get()) == nullptr;
    if (EVP_EncryptInit_ex(state.get(), is_new ? EVP_aes_128_gcm() : nullptr,
                           nullptr, is_new ? key.data() : nullptr, key.data())
          != 1
        || EVP_EncryptUpdate(state.get(), out, &size, in, n) != 1
        || EVP_EncryptFinal_ex(state.get(), tag.data(), &size) != 1
        || EVP_CIPHER_CTX_ctrl(state.get(), EVP_CTRL_GCM_GET_TAG,
                               static_cast<int>(tag.size()), tag.data())
             != 1)
      throw error("AES-GCM does not work");
  }
}

} // namespace

std::array<int, 2> socket_pair() {
  std::array<int, 2> result{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, result.data()) != 0)
    throw error("no sockets");
  return result;
}

std::array<int, 2> tcp_pair() {
  endpoint where{"127.0.0.1", 0};
  auto listener = listen_at(where);
  where.port = port_of(listener);
  auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{10};
  auto near = connect_to(where, deadline);
  if (!wait_at(listener, false, deadline))
    throw error("no connection");
  auto far = ::accept4(listener, nullptr, nullptr, SOCK_NONBLOCK);
  set_up_connection(far);
  ::close(listener);
  return {near, far};
}

plain_ping_pong::plain_ping_pong(between what, size_t bytes, bool answers)
  : sockets_(what == between::processes ? socket_pair() : tcp_pair()),
    data_(bytes), answers_(answers) {
  let_wait(sockets_);
  thread_ = repeat([this, data = std::vector<std::byte>(bytes)]() mutable {
    receive_all(sockets_[1], data);
    if (answers_)
      send_all(sockets_[1], data);
    else
      done_.release();
  });
}

plain_ping_pong::~plain_ping_pong() {
  end(sockets_, thread_);
}

void plain_ping_pong::operator()() {
  send_all(sockets_[0], data_);
  if (answers_)
    receive_all(sockets_[0], data_);
  else
    done_.acquire();
}

void encipher_in_cache(size_t bytes) {
  std::array<std::byte, SSL3_RT_MAX_PLAIN_LENGTH> record{};
  for (size_t at = 0; at < bytes; at += record.size())
    encipher(record, record.data());
}

enciphered_ping::enciphered_ping(size_t bytes)
  : sockets_(tcp_pair()), data_(bytes), received_(bytes), sending_(call_bytes),
    receiving_(call_bytes) {
  let_wait(sockets_);
  thread_ = repeat([this] {
    receive();
    done_.release();
  });
}

enciphered_ping::~enciphered_ping() {
  end(sockets_, thread_);
}

void enciphered_ping::operator()() {
  for (size_t at = 0; at < data_.size(); at += call_bytes) {
    auto n = std::min(call_bytes, data_.size() - at);
    encipher(std::span{data_}.subspan(at, n), sending_.data());
    send_all(sockets_[0], std::span{sending_}.first(n));
  }
  done_.acquire();
}

void enciphered_ping::receive() {
  for (size_t at = 0; at < received_.size(); at += call_bytes) {
    auto part = std::span{receiving_}.first(
      std::min(call_bytes, received_.size() - at));
    receive_all(sockets_[1], part);
    encipher(part, received_.data() + at);
  }
}

} // namespace caps::bench
