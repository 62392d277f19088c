// Fuzzes the snapshot delta codec and the parser of encoding names. The first
// two bytes select the word size and base. The rest is round-tripped, and also
// decoded directly.

#include "messages/base/errors.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"
#include "tests/fuzz/fuzzer.hpp"

#include <string>
#include <vector>

void caps::test::fuzz(std::string_view input) {
  constexpr size_t bytes_max = 1 << 16;
  auto word = choose(input, 2) == 0 ? word_size::four : word_size::eight;
  auto based = choose(input, 2) == 1;
  auto bytes = std::as_bytes(std::span{input});
  std::vector<std::byte> base;
  if (based)
    base.assign(bytes.rbegin(), bytes.rend());
  auto packed = delta_encode(bytes, base, word);
  auto again
    = delta_decode(std::as_bytes(std::span{packed}), base, word, bytes_max);
  require(again == input, "the delta codec round-trips");
  auto how_far = distance(bytes, base, word);
  require(how_far >= 0 && how_far <= 1, "the distance is in [0, 1]");
  try {
    delta_decode(bytes, base, word, bytes_max);
  } catch (const error&) {}
  try {
    auto x = parse_snapshot_encoding(input);
    require(parse_snapshot_encoding(x.text()).text() == x.text(),
            "an encoding name round-trips");
  } catch (const error&) {}
}
