#include "runtime/wire/tls_records.hpp"

#include <algorithm>

namespace caps {

namespace {

/// Whatever it holds, a record says that it is data of TLS 1.2.
constexpr std::array<uint8_t, 3> record_sign{23, 3, 3};

} // namespace

tls_records::tls_records(const traffic_secret& secret, direction way)
  : secret_(secret), way_(way), cipher_(EVP_CIPHER_CTX_new()) {
  if (cipher_ == nullptr || !derive_key())
    throw_openssl("cannot derive the keys of a connection");
}

bool tls_records::derive_key() {
  std::array<uint8_t, EVP_MAX_KEY_LENGTH> key{};
  auto size = static_cast<size_t>(EVP_CIPHER_get_key_length(secret_.cipher()));
  auto done = secret_.expand("key", std::span{key}.first(size))
              && secret_.expand("iv", iv_)
              && EVP_CipherInit_ex(cipher_.get(), secret_.cipher(), nullptr,
                                   key.data(), nullptr, way_ == direction::out)
                   == 1;
  OPENSSL_cleanse(key.data(), key.size());
  if (done) // no number is used twice with one key
    count_ = 0;
  return done;
}

bool tls_records::renew_key() {
  return secret_.advance() && derive_key();
}

std::optional<size_t> tls_records::size_of(const uint8_t* head) noexcept {
  auto size = head_bytes + (size_t{head[3]} << 8 | head[4]);
  if (!std::equal(record_sign.begin(), record_sign.end(), head)
      || size < overhead || size > record_max)
    return std::nullopt;
  return size;
}

bool tls_records::begin(const uint8_t* head) {
  auto nonce = iv_;
  for (size_t i = 0; i < sizeof count_; ++i)
    nonce[nonce.size() - 1 - i] ^= static_cast<uint8_t>(count_ >> (8 * i));
  ++count_;
  return EVP_CipherInit_ex(cipher_.get(), nullptr, nullptr, nullptr,
                           nonce.data(), way_ == direction::out)
           == 1
         && pass(head, head_bytes, nullptr); // for the tag alone
}

bool tls_records::pass(const uint8_t* from, size_t bytes, uint8_t* to) {
  int written = 0;
  return bytes == 0
         || EVP_CipherUpdate(cipher_.get(), to, &written, from,
                             static_cast<int>(bytes))
              == 1;
}

bool tls_records::end() {
  uint8_t nothing = 0; // these ciphers keep nothing back
  int written = 0;
  return EVP_CipherFinal_ex(cipher_.get(), &nothing, &written) == 1;
}

bool tls_records::seal(record_type type, std::span<const uint8_t> plain,
                       uint8_t* to) {
  auto length = plain.size() + overhead - head_bytes;
  std::ranges::copy(record_sign, to);
  to[3] = static_cast<uint8_t>(length >> 8);
  to[4] = static_cast<uint8_t>(length);
  auto last = static_cast<uint8_t>(type);
  auto after = to + head_bytes + plain.size();
  return begin(to) && pass(plain.data(), plain.size(), to + head_bytes)
         && pass(&last, 1, after) && end()
         && EVP_CIPHER_CTX_ctrl(cipher_.get(), EVP_CTRL_AEAD_GET_TAG, tag_bytes,
                                after + 1)
              == 1;
}

std::optional<tls_records::content>
tls_records::open(std::span<const uint8_t> record, uint8_t* to) {
  auto bytes = record.size() - overhead;
  auto body = record.data() + head_bytes;
  auto tag = const_cast<uint8_t*>(record.last(tag_bytes).data());
  uint8_t last = 0;
  if (!begin(record.data()) || !pass(body, bytes, to)
      || !pass(body + bytes, 1, &last)
      || EVP_CIPHER_CTX_ctrl(cipher_.get(), EVP_CTRL_AEAD_SET_TAG, tag_bytes,
                             tag)
           != 1
      || !end())
    return std::nullopt;
  while (last == 0 && bytes > 0)
    last = to[--bytes];
  return content{record_type{last}, bytes};
}

} // namespace caps
