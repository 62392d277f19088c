#pragma once

#include "messages/actors.hpp"
#include "messages/error_code.hpp"
#include "messages/protocol_message.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>

#include <cstring>
#include <string>
#include <vector>

namespace caps::test {

using wire_bytes = caf::binary_serializer::container_type;

/// An actor system config with all message types registered.
struct message_config : caf::actor_system_config {
  message_config() { add_messages(*this); }
};

/// An actor system to serialize in.
struct system_fixture {
  message_config config;
  caf::actor_system system{config};

  template <class T>
  wire_bytes write(T value) {
    wire_bytes result;
    caf::binary_serializer sink{system, result};
    if (auto problem = sink(value))
      throw std::runtime_error("cannot serialize: "
                               + describe(system, problem));
    return result;
  }

  /// Deserializes `value`. Trailing bytes are an error.
  template <class T>
  caf::error read(const wire_bytes& from, T& value) {
    caf::binary_deserializer source{system, from};
    if (auto problem = source(value))
      return problem;
    if (source.remaining() > 0)
      return make_error(error_code::malformed_payload, "trailing bytes");
    return caf::none;
  }
};

/// Sets the maximum payload size for the current scope.
class payload_limit {
public:
  explicit payload_limit(size_t x) { payload_bytes_max(x); }
  ~payload_limit() { payload_bytes_max(before_); }

private:
  size_t before_ = payload_bytes_max();
};

/// A payload whose elements are `values`.
template <class T>
tensor_payload make_payload(element_type type, std::vector<int64_t> shape,
                            const std::vector<T>& values) {
  auto size = values.size() * sizeof(T);
  auto storage = std::make_shared<host_storage>(size);
  if (size > 0)
    std::memcpy(storage->data(), values.data(), size);
  return {type, std::move(shape), std::move(storage)};
}

/// A message with one field per tensor.
inline protocol_message message_with(message_stamp stamp,
                                     std::vector<tensor_payload> tensors) {
  protocol_message result{.stamp = stamp, .kind = "parameters"};
  for (auto& tensor : tensors)
    result.body.tensors.push_back(
      {std::to_string(result.body.tensors.size()), std::move(tensor)});
  return result;
}

inline const tensor_payload& tensor_in(const protocol_message& msg,
                                       size_t index = 0) {
  return msg.body.tensors.at(index).value;
}

/// The `error_code` in an error of this project.
inline error_code code_of(const caf::error& x) {
  return x.category() == caf::atom("caps") ? static_cast<error_code>(x.code())
                                           : error_code::none;
}

} // namespace caps::test
