// Tests the encoding of the messages of Python executors.

#include "tests/support/catch.hpp"

#include "runtime/bridge/transport/wire_codec.hpp"

#include <ATen/ops/arange.h>

#include <cmath>

namespace wire_codec_test {

using namespace caps;

struct stop {};

struct sample {
  double loss = 0;
  std::optional<uint64_t> seed{};
  std::map<std::string, std::vector<bool>> masks{};
  at::Tensor values{};
};

TEST_CASE("only a whole message of the expected record is read",
          "[wire_codec]") {
  sample sent{std::nan(""),
              ~uint64_t{0},
              {{"frozen", {true, false}}},
              at::arange(6).view({2, 3}).t()};
  std::string bytes;
  wire_writer{bytes}.message(sent);

  auto received
    = std::get<sample>(wire_reader{bytes}.as<std::variant<stop, sample>>());
  CHECK(std::isnan(received.loss));
  CHECK((received.seed == sent.seed));
  CHECK((received.masks == sent.masks));
  CHECK(received.values.equal(sent.values));

  CHECK_THROWS_WITH(wire_reader{bytes}.as<stop>(), contains("not expected"));
  CHECK_THROWS_WITH(wire_reader{bytes + ' '}.as<sample>(),
                    contains("after its last field"));
  for (size_t size = 0; size < bytes.size(); ++size)
    CHECK_THROWS_WITH(wire_reader{bytes.substr(0, size)}.as<sample>(),
                      contains("ends within a field"));
}

} // namespace wire_codec_test
