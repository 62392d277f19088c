// Measures a compressor's state and the size of its message, in multiples of
// the parameter vector's size, by compressing one small gradient. Protocols
// estimate their memory from the result. A stream is the successive gradients
// of one sender.

#include "models/compression/stream_size.hpp"

#include "models/io/state_probe.hpp"

namespace caps {

stream_size size_of_stream(const compressor_choice& choice) {
  random_stream stream{0};
  auto layout = probe_layout();
  auto compressor = choice.factory().make(*layout, stream);
  if (compressor == nullptr)
    return {};
  auto values = probe_vector(*layout);
  auto message = compressor->encode_gradient(
    {values, /*weights=*/values, /*learning_rate=*/1}, stream);
  return {vectors_in(*compressor, values),
          static_cast<double>(size_bytes(message))
            / static_cast<double>(values.nbytes())};
}

} // namespace caps
