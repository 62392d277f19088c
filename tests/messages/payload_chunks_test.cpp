#include "tests/support/catch.hpp"

#include "messages/payload_chunks.hpp"
#include "tests/messages/support.hpp"

using namespace caps;
using caps::test::payload_limit;

TEST_CASE("bytes round-trip through chunks", "[payload_chunks]") {
  payload_limit limit{10};
  auto size = GENERATE(size_t{0}, 1, 9, 10, 11, 4801);
  std::string bytes(size, 'x');
  for (size_t i = 0; i < size; ++i)
    bytes[i] = static_cast<char>(i);
  auto pieces = to_payload_chunks(bytes);
  CHECK(pieces.size() == (size + 9) / 10);
  for (const auto& x : pieces)
    CHECK(x.size_bytes() <= 10);
  std::string together;
  for (auto x : bytes_in(pieces))
    together += x;
  CHECK(together == bytes);
}
