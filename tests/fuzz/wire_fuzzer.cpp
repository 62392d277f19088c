// Fuzzes the deserialization of all message types. Accepted messages must
// round-trip, and their compressed vectors are decompressed as a receiver
// would.

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/core/compressed_payload.hpp"
#include "messages/actors.hpp"
#include "messages/base/errors.hpp"
#include "messages/compressed.hpp"
#include "messages/tensor_payload.hpp"
#include "messages/type_ids.hpp"
#include "messages/types.hpp"
#include "tests/fuzz/fuzzer.hpp"
#include "tests/messages/support.hpp"

#include <ATen/ops/zeros.h>

#include <utility>

namespace {

using caps::test::wire_bytes;
using ids = caf::id_block::caps_messages;
constexpr size_t types = ids::end - ids::begin;

void unpack(const caps::compressed_payload& payload) {
  auto target = at::zeros({10});
  try {
    caps::decompress(caps::to_compressed(payload, 10, at::kFloat), target);
  } catch (const caps::error&) {}
}

template <class T>
void take(caps::test::system_fixture& in, const wire_bytes& input) {
  T decoded;
  if (in.read(input, decoded))
    return;
  auto written = in.write(decoded);
  T again;
  caps::test::require(!in.read(written, again),
                      "a serialized message can be deserialized");
  caps::test::require(in.write(again) == written, "the message round-trips");
  if constexpr (requires { decoded.weights.storage(); })
    caps::to_tensor(decoded.weights);
  if constexpr (std::is_same_v<T, caps::compressed_payload>)
    unpack(decoded);
  if constexpr (std::is_same_v<T, caps::protocol_message>) {
    for (const auto& field : decoded.body.tensors)
      caps::to_tensor(field.value);
    for (const auto& field : decoded.body.compressed)
      unpack(field.value);
  }
}

using taker = void (*)(caps::test::system_fixture&, const wire_bytes&);

template <size_t... Is>
void dispatch(size_t which, caps::test::system_fixture& in,
              const wire_bytes& input, std::index_sequence<Is...>) {
  static constexpr taker takers[]
    = {&take<typename caf::type_by_id<ids::begin + Is>::type>...};
  takers[which](in, input);
}

} // namespace

void caps::test::fuzz(std::string_view input) {
  // Deliberately leaked: its threads are shared by all inputs.
  static auto& system = *new system_fixture;
  payload_bytes_max(1 << 20);
  auto which = choose(input, types);
  dispatch(which, system, {input.begin(), input.end()},
           std::make_index_sequence<types>{});
}
