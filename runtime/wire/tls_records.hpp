#pragma once

#include "runtime/identity/openssl.hpp"
#include "runtime/wire/traffic_secret.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace caps {

/// What a record of TLS holds.
enum class record_type : uint8_t { alert = 21, handshake = 22, data = 23 };

/// The records of one direction of a connection, after its handshake (TLS 1.3,
/// RFC 8446, sections 5.2 to 5.4, 7.2 and 7.3):
///
///     head | enciphered: content, its type, zeros | tag
///
/// Ciphers and the derivation of keys are OpenSSL's. Its own records cannot be
/// enciphered from one place to another: it copies them before and after.
class tls_records {
public:
  static constexpr size_t head_bytes = 5;
  static constexpr size_t tag_bytes = 16;
  /// By how much a record is longer than its content, at least.
  static constexpr size_t overhead = head_bytes + 1 + tag_bytes;
  static constexpr size_t content_max = size_t{1} << 14;
  static constexpr size_t record_max = content_max + overhead;

  enum class direction : uint8_t { in, out };

  struct content {
    record_type type;
    size_t bytes;
  };

  /// Throws `error`.
  tls_records(const traffic_secret& secret, direction way);

  /// Bytes of the record that begins with `head`, `overhead` to `record_max`;
  /// nothing if none does.
  static std::optional<size_t> size_of(const uint8_t* head) noexcept;

  /// Writes the next record, `plain.size() + overhead` bytes, to `to`. Returns
  /// whether it could.
  ///
  /// @pre `plain.size() <= content_max`
  [[nodiscard]] bool seal(record_type type, std::span<const uint8_t> plain,
                          uint8_t* to);

  /// Deciphers the next record; nothing if it is not the next one of the other
  /// end. Then what was written is worthless, and so is this object.
  ///
  /// @param record as long as `size_of` says
  /// @param to room for `record.size() - overhead` bytes: apart from the
  /// record, or right after its head
  [[nodiscard]] std::optional<content> open(std::span<const uint8_t> record,
                                            uint8_t* to);

  /// Records that the key at hand was used for.
  uint64_t count() const noexcept { return count_; }

  /// Goes on with the next key. Returns whether it could.
  [[nodiscard]] bool renew_key();

private:
  bool derive_key();
  bool begin(const uint8_t* head);
  bool pass(const uint8_t* from, size_t bytes, uint8_t* to);
  bool end();

  traffic_secret secret_;
  direction way_;
  openssl_ptr<EVP_CIPHER_CTX> cipher_;
  std::array<uint8_t, 12> iv_{};
  uint64_t count_ = 0;
};

} // namespace caps
