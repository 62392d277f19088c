#include "tests/support/catch.hpp"

#include "models/tensor/flat_buffer.hpp"

#include <ATen/ops/full.h>

namespace flat_buffer_test {

using caps::flat_buffer;

TEST_CASE("an unshared buffer is written in place", "[flat_buffer]") {
  flat_buffer buffer{4, at::kFloat};
  auto before = buffer.read().data_ptr();
  buffer.writable().fill_(2);
  CHECK(buffer.read().data_ptr() == before);
  CHECK(buffer.read()[3].item<float>() == 2);
}

TEST_CASE("a shared buffer is copied on write", "[flat_buffer]") {
  flat_buffer buffer{4, at::kFloat};
  buffer.writable().fill_(1);
  auto other_owner = buffer.read();
  buffer.writable().add_(1);
  CHECK(other_owner[0].item<float>() == 1);
  CHECK(buffer.read()[0].item<float>() == 2);
}

TEST_CASE("a tensor view also triggers copy-on-write", "[flat_buffer]") {
  flat_buffer buffer{4, at::kFloat};
  auto view = buffer.read().narrow(0, 1, 2);
  buffer.writable().fill_(7);
  CHECK(view[0].item<float>() == 0);
}

TEST_CASE("an old version belongs to its last holder", "[flat_buffer]") {
  flat_buffer buffer{4, at::kFloat};
  auto other_owner = buffer.read(); // as a message in flight would
  buffer.writable().fill_(1);
  CHECK(other_owner.use_count() == 1);
}

TEST_CASE("a buffer can be initialized from a shared tensor", "[flat_buffer]") {
  auto common = at::full({4}, 3., at::kFloat);
  flat_buffer x{common};
  flat_buffer other{common};
  x.writable().add_(1);
  CHECK(common[0].item<float>() == 3);
  CHECK(other.read().is_same(common));
  // A uniquely owned tensor is written in place.
  flat_buffer own{at::full({4}, 3., at::kFloat)};
  auto before = own.read().data_ptr();
  own.writable().add_(1);
  CHECK(own.read().data_ptr() == before);
}

} // namespace flat_buffer_test
