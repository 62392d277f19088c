#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/random_stream.hpp"
#include "runtime/recording/format/delta_codec.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"
#include "runtime/recording/store/snapshot_encoder.hpp"

#include <memory>
#include <string>
#include <vector>

namespace delta_codec_test {

using namespace caps;

namespace {

std::span<const std::byte> bytes_of_text(const std::string& x) {
  return std::as_bytes(std::span{x});
}

std::string text_of_floats(const std::vector<float>& x) {
  return {reinterpret_cast<const char*>(x.data()), x.size() * sizeof(float)};
}

} // namespace

TEST_CASE("delta encoding round-trips", "[delta_codec]") {
  random_stream stream{7};
  auto noise = [&](size_t size) {
    std::string result;
    while (result.size() < size)
      result += static_cast<char>(stream.below(256));
    return result;
  };
  auto word = GENERATE(word_size::four, word_size::eight);
  size_t size = GENERATE(0, 1, 3, 4, 7, 8, 15, 1000, 4099, 140001);
  for (const auto& original :
       {noise(size), std::string(size, '\0'), std::string(size, '\xff'),
        std::string(size, '\x80')})
    for (const auto& base : {std::string{}, noise(size), original}) {
      auto packed
        = delta_encode(bytes_of_text(original), bytes_of_text(base), word);
      CHECK(delta_decode(bytes_of_text(packed), bytes_of_text(base), word, size)
            == original);
    }
}

TEST_CASE("a closer delta base compresses better", "[delta_codec]") {
  random_stream stream{8};
  std::vector<float> first, near, far;
  for (int i = 0; i < 5000; ++i) {
    auto value = static_cast<float>(stream.below(1000)) / 999 - 0.5F;
    first.push_back(value);
    near.push_back(value + 1e-6F * static_cast<float>(stream.below(10)));
    far.push_back(value + 1e-2F * static_cast<float>(stream.below(10)));
  }
  near[0] = -near[0];
  auto base = text_of_floats(first);
  auto size = [&](const std::vector<float>& x, const std::string& from) {
    auto text = text_of_floats(x);
    return delta_encode(bytes_of_text(text), bytes_of_text(from),
                        word_size::four)
      .size();
  };
  auto apart = [&](const std::vector<float>& x) {
    auto text = text_of_floats(x);
    return distance(bytes_of_text(text), bytes_of_text(base), word_size::four);
  };
  CHECK(size(first, base) < 100);
  CHECK(size(near, base) < size(far, base));
  CHECK(size(far, base) < size(far, ""));
  CHECK(apart(first) == 0);
  CHECK(apart(near) < apart(far));
}

TEST_CASE("equal replicas share one delta base", "[delta_codec]") {
  auto has_owner = GENERATE(false, true);
  snapshot_encoder encoder;
  int64_t id = 0;
  std::weak_ptr<std::string> last;
  auto base_of = [&](node_id node, float value) {
    auto model = std::make_shared<std::string>(
      text_of_floats(std::vector<float>(1000, value)));
    last = model;
    auto row = encoder.delta_encode(++id, node, "parameters", "float32",
                                    bytes_of_text(*model),
                                    has_owner ? model : nullptr);
    return parse_snapshot_encoding(row.encoding).base;
  };
  CHECK(base_of(0, 1.0F) == 0);
  CHECK(last.expired() != has_owner);
  CHECK(base_of(1, 1.0F) == 1);
  CHECK(last.expired());
  CHECK(base_of(0, 1.001F) == 1);
  CHECK(base_of(1, 1.001F) == 3);
}

TEST_CASE("malformed encoded snapshots are rejected", "[delta_codec]") {
  std::string x(1000, 'x');
  auto packed = delta_encode(bytes_of_text(x), {}, word_size::four);
  auto refused
    = [](const std::string& bytes, const std::string& base, size_t most) {
        CHECK_THROWS_AS(delta_decode(bytes_of_text(bytes), bytes_of_text(base),
                                     word_size::four, most),
                        data_error);
      };
  refused("", "", 1000);
  refused("no frame", "", 1000);
  refused(packed, "", 999);
  refused(packed, std::string(999, 'y'), 1000);
  refused(packed.substr(0, packed.size() - 1), "", 1000);
  for (auto text : {"float32/zstd/", "float32/zstd/x", "float32/zstd/-1",
                    "float32/zstd/0", "float32/zstd1", "float32/zstd/1 "})
    CHECK_THROWS_AS(parse_snapshot_encoding(text), data_error);
  for (auto text :
       {"float32", "safetensors", "float64/zstd", "float32/zstd/17"})
    CHECK(parse_snapshot_encoding(text).text() == text);
}

} // namespace delta_codec_test
