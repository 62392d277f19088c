#pragma once

#include "actors/observation/event_sink.hpp"
#include "messages/field_inspector.hpp"
#include "messages/tensor_payload.hpp"

#include <ATen/core/Tensor.h>

#include <caf/serializer.hpp>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace caps {

/// Takes digests (XXH3) of what a node sends and holds. A node often sends one
/// vector to several neighbours and then keeps it: each piece of memory is read
/// once per event. Belongs to one node.
class message_digest final : public caf::serializer, public payload_reader {
public:
  using caf::serializer::serializer;

  /// Smaller pieces are no vectors and not remembered.
  static constexpr size_t remembered_min = 1024;

  /// Forgets everything but `known`. Whoever calls keeps the memory of all
  /// digests taken since alive and unchanged until the next call.
  void forget(const std::vector<known_digest>& known = {}) { known_ = known; }

  /// The digest of a vector's bytes, wherever they are.
  uint64_t of_vector(const at::Tensor& x);

  /// Starts a message: everything taken in from here on, in which a long piece
  /// of memory stands for its digest.
  void begin();

  /// Takes in a message or a part of it, as this serializer would.
  template <class Message>
  void take(const Message& x) {
    fields{*this}(const_cast<Message&>(x));
  }

  /// The digest of the message.
  uint64_t result() const;

  /// The long pieces of memory of the message.
  const std::vector<known_digest>& pieces() const noexcept { return pieces_; }

  caf::error begin_object(uint16_t& number, std::string& name) override;
  caf::error end_object() override;
  caf::error begin_sequence(size_t& size) override;
  caf::error end_sequence() override;
  caf::error apply_raw(size_t size, void* data) override;
  caf::error apply_payload(const tensor_payload& x) override;

protected:
  caf::error apply_impl(int8_t& x) override;
  caf::error apply_impl(uint8_t& x) override;
  caf::error apply_impl(int16_t& x) override;
  caf::error apply_impl(uint16_t& x) override;
  caf::error apply_impl(int32_t& x) override;
  caf::error apply_impl(uint32_t& x) override;
  caf::error apply_impl(int64_t& x) override;
  caf::error apply_impl(uint64_t& x) override;
  caf::error apply_impl(float& x) override;
  caf::error apply_impl(double& x) override;
  caf::error apply_impl(long double& x) override;
  caf::error apply_impl(std::string& x) override;
  caf::error apply_impl(std::u16string& x) override;
  caf::error apply_impl(std::u32string& x) override;

private:
  /// Leaves to the serializer what only CAF knows.
  struct fields : field_inspector<fields> {
    explicit fields(message_digest& whole) : to(whole) {}

    template <class Integer>
    void add(const Integer& x) {
      to.append(x);
    }

    void add(const tensor_payload& x) { to.append_payload(x); }

    template <class T>
    void add_other(T& x) {
      static_cast<void>(to(x));
    }

    message_digest& to;
  };

  template <class T>
  void append(const T& x) {
    bytes_.append(reinterpret_cast<const char*>(&x), sizeof x);
  }

  void append_payload(const tensor_payload& x);

  template <class T>
  caf::error put(const T& x);

  template <class String>
  caf::error put_string(const String& x);

  /// The digest of a piece of memory, which `take` takes unless it is known.
  template <class F>
  uint64_t find(const void* data, size_t size, F take);

  /// Has a piece of memory stand for its digest in the message.
  caf::error put_piece(const void* data, size_t size, uint64_t value);

  std::vector<known_digest> known_;
  std::vector<known_digest> pieces_;
  std::string bytes_;
};

} // namespace caps
