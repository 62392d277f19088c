#include "tests/support/catch.hpp"

#include "tests/support/set_options.hpp"

#include "models/compression/change_detection.hpp"
#include "models/compression/packed_ranges.hpp"
#include "models/compression/skip_threshold.hpp"
#include "models/compression/stream_compressor.hpp"

#include <ATen/TensorOperators.h>
#include <ATen/ops/equal.h>
#include <ATen/ops/full.h>
#include <ATen/ops/full_like.h>
#include <ATen/ops/tensor.h>
#include <ATen/ops/zeros.h>
#include <ATen/ops/zeros_like.h>

#include <array>
#include <cmath>

namespace reducer_test {

namespace {

using caps::element_range;
using caps::test::option_values;

/// 1000 + 20 + 300 elements.
const caps::parameter_layout& layout() {
  static const auto result = [] {
    caps::parameter_layout made;
    made.add("a", {100, 10}, caps::parameter_role::matrix);
    made.add("b", {20}, caps::parameter_role::bias);
    made.add("c", {300}, caps::parameter_role::matrix);
    return made;
  }();
  return result;
}

std::unique_ptr<caps::stream_compressor> make(std::string_view name,
                                              option_values options = {}) {
  caps::random_stream stream{3};
  auto factory = caps::test::configured(caps::built_in_stream_compressors(),
                                        name, std::move(options));
  factory->check();
  return factory->make(layout(), stream);
}

/// Returns CaPS options for whole layers with a fixed threshold.
option_values fixed(double digits, double threshold, option_values more = {}) {
  more.insert({{"round_factor", digits},
               {"unchange_rate", threshold},
               {"block", int64_t{0}},
               {"precision", std::string{"full"}}});
  return more;
}

at::Tensor normal_vector(double scale, caps::random_stream& stream) {
  auto result = at::zeros({layout().numel()}, at::kDouble);
  for (int64_t i = 0; i < result.numel(); ++i)
    result.data_ptr<double>()[i] = scale * stream.normal();
  return result;
}

at::Tensor decompressed(const caps::compressed_vector& compressed) {
  auto result = at::full({compressed.numel}, 77, at::kDouble);
  caps::decompress(compressed, result);
  return result;
}

double largest(const at::Tensor& x) {
  return x.abs().max().item().toDouble();
}

at::Tensor in_bfloat16(const at::Tensor& x) {
  return x.to(at::kBFloat16).to(x.scalar_type());
}

} // namespace

TEST_CASE("ranges round-trip through packing", "[stream_compressor]") {
  std::vector<element_range> ranges{{3, 1}, {4, 2}, {200, 1'000'000}};
  auto bytes = caps::pack_ranges(ranges);
  auto read = caps::unpack_ranges(bytes, 1'000'200);
  REQUIRE(read.size() == 2); // adjacent ranges merge
  CHECK((read[0].offset == 3 && read[0].numel == 3));
  CHECK((read[1].offset == 200 && read[1].numel == 1'000'000));
  CHECK(caps::unpack_ranges(caps::pack_ranges({}), 0).empty());
  CHECK_THROWS_WITH(caps::unpack_ranges(bytes, 1'000'199), contains("range 1"));
  auto cut_off = bytes.narrow(0, 0, bytes.numel() - 1);
  CHECK_THROWS_WITH(caps::unpack_ranges(cut_off, 1'000'200),
                    contains("truncated or overlong varint in the packed"));
  auto of = [](std::vector<int> x) { return at::tensor(x, at::kByte); };
  CHECK_THROWS_WITH(caps::unpack_ranges(of({2, 0}), 10), contains("range 0"));
  CHECK_THROWS_WITH(caps::unpack_ranges(of(std::vector<int>(12, 255)), 10),
                    contains("overlong varint"));
}

TEST_CASE("caps delivers weights exactly in bfloat16", "[stream_compressor]") {
  auto dtype = GENERATE(at::kFloat, at::kDouble);
  caps::random_stream stream{8};
  auto sender = make("caps");
  auto weights = normal_vector(1, stream).to(dtype);
  sender->start(weights);
  auto copy = weights.clone();
  for (auto scale : {0.0, 0.0, 1e-5, 1e-3, 1e-2, 1.0, 1e6}) {
    weights += normal_vector(scale, stream).to(dtype);
    auto changed = in_bfloat16(weights).ne(copy).sum().item().toLong();
    auto message = sender->encode_parameters(weights, stream);
    caps::apply_to_replica(message, copy);
    CHECK(at::equal(copy, in_bfloat16(weights)));
    CHECK(message.values.numel() == changed);
    CHECK(caps::size_bytes(message) <= 2 * 1320 * 101 / 100);
  }
}

TEST_CASE("caps sends an update once it changes a weight in bfloat16",
          "[stream_compressor]") {
  auto is_applied = GENERATE(false, true);
  auto effect
    = is_applied ? caps::update_effect::applied : caps::update_effect::sgd_step;
  caps::random_stream stream{8};
  auto sender = make("caps");
  auto weights = normal_vector(1, stream);
  auto unsent = at::zeros_like(weights);
  for (int step = 0; step < 10; ++step) {
    auto update = normal_vector(1e-3, stream);
    unsent += update;
    auto other = weights + (is_applied ? 0.5 : -0.5) * unsent;
    auto expected
      = in_bfloat16(unsent) * in_bfloat16(other).ne(in_bfloat16(weights));
    auto message
      = sender->encode_gradient({update, weights, 0.5, {}, effect}, stream);
    REQUIRE(at::equal(decompressed(message), expected));
    CHECK(message.values.numel() > 0);
    CHECK(message.values.numel() < 1320 / 2);
    unsent -= expected;
  }
}

TEST_CASE("caps skips only zeros if the effect of an update is unknown",
          "[stream_compressor]") {
  caps::random_stream stream{8};
  auto sender = make("caps");
  auto weights = normal_vector(1, stream);
  for (int64_t first : {0, 1}) { // alternating elements need the most ranges
    auto gradient = normal_vector(1e-20, stream);
    gradient.slice(0, first, 1320, 2).zero_();
    auto message = sender->encode_gradient(
      {gradient, weights, 1e-3, {}, caps::update_effect::unknown}, stream);
    CHECK(at::equal(decompressed(message), in_bfloat16(gradient)));
    CHECK(caps::size_bytes(message) <= 2 * 1320);
  }
}

TEST_CASE("caps skips the gradient regions selected by change detection",
          "[stream_compressor]") {
  auto block = GENERATE(0, 64);
  auto parts = caps::change_regions(layout(), block);
  caps::random_stream stream{8};
  auto sender = make("caps", fixed(3, 60, {{"block", int64_t{block}}}));
  auto weights = normal_vector(1, stream);
  auto unsent = at::zeros_like(weights);
  int skipped = 0, sent_parts = 0;
  for (int step = 0; step < 12; ++step) {
    // Layer c has a large gradient only in every third step.
    auto gradient = normal_vector(0.02, stream);
    gradient.narrow(0, 1020, 300).mul_(step % 3 == 0 ? 1 : 0.01);
    unsent = unsent + gradient;
    auto after = weights - 0.05 * unsent;
    auto sent = caps::regions_to_send(
      caps::unchanged_percent(after, weights, parts, 3), 60);
    auto expected = at::zeros_like(weights);
    for (size_t k = 0; k < parts.size(); ++k) {
      ++(sent[k] ? sent_parts : skipped);
      if (!sent[k])
        continue;
      auto [first, numel] = parts[k];
      expected.narrow(0, first, numel).copy_(unsent.narrow(0, first, numel));
      unsent.narrow(0, first, numel).zero_();
    }
    auto message = sender->encode_gradient({gradient, weights, 0.05}, stream);
    REQUIRE(at::equal(decompressed(message), expected));
    weights = weights - 0.05 * expected;
  }
  CHECK(skipped > 5);
  CHECK(sent_parts > 5);
}

TEST_CASE("caps sends skipped gradients later", "[stream_compressor]") {
  caps::random_stream stream{8};
  auto sender = make("caps", fixed(2, 50, {{"block", int64_t{16}}}));
  auto weights = normal_vector(1, stream);
  auto due = at::zeros_like(weights);
  auto received = at::zeros_like(weights);
  for (int step = 0; step < 20; ++step) {
    auto gradient = normal_vector(1, stream);
    due += gradient;
    // A large step changes everything.
    auto rate = step == 19 ? 1000 : 0.001;
    received += decompressed(
      sender->encode_gradient({gradient, weights, rate}, stream));
    if (step == 18)
      CHECK(largest(due - received) > 0.1);
  }
  CHECK(largest(due - received) < 1e-12 * largest(due));
  // The last vector was sent whole, those before were not.
  const auto& record = sender->record();
  CHECK(record.bytes == 20 * 1320 * 8);
  CHECK(record.bytes_sent < record.bytes / 2);
  CHECK(record.bytes_sent > record.bytes / 20);
}

TEST_CASE("caps feeds float16 rounding errors back", "[stream_compressor]") {
  caps::random_stream stream{8};
  auto half = [](double threshold) {
    return make("caps", fixed(2, threshold,
                              {{"block", int64_t{16}},
                               {"precision", std::string{"half"}}}));
  };
  auto sender = half(50);
  auto weights = normal_vector(1, stream);
  auto due = at::zeros_like(weights);
  auto received = at::zeros_like(weights);
  constexpr int steps = 40;
  for (int step = 0; step < steps; ++step) {
    auto gradient = normal_vector(1, stream);
    due += gradient;
    auto rate = step == steps - 1 ? 1000 : 0.001;
    auto message = sender->encode_gradient({gradient, weights, rate}, stream);
    CHECK(message.values.scalar_type() == at::kHalf);
    received += decompressed(message);
  }
  // The last vector was sent in full, so only its rounding error remains.
  auto largest_sent = 10 * std::sqrt(steps);
  CHECK(largest(due - received) < 0x1p-11 * largest_sent);
  CHECK(largest(due - received) > 0);
  const auto& record = sender->record();
  CHECK(record.bytes == steps * 1320 * 8);
  CHECK(record.bytes_sent < record.bytes / 8);
  // Without the residual, forty roundings would have added up.
  auto all = half(100);
  double rounded_off = 0;
  for (int step = 0; step < steps; ++step) {
    auto gradient = at::full_like(weights, 1 + 0x1p-12);
    rounded_off += 0x1p-12;
    rounded_off -= largest(
      decompressed(all->encode_gradient({gradient, weights, 1000}, stream))
      - 1);
  }
  CHECK(std::abs(rounded_off) <= 0x1p-11);
}

TEST_CASE("caps ignores changes below float16 resolution",
          "[stream_compressor]") {
  caps::random_stream stream{4};
  auto residual = GENERATE(true, false);
  auto sender = make("caps", fixed(-1, 100,
                                   {{"precision", std::string{"half"}},
                                    {"error_feedback", residual}}));
  auto weights = at::full({layout().numel()}, 1, at::kDouble);
  sender->start(weights);
  auto sent = [&](double step) {
    weights += step;
    return sender->encode_parameters(weights, stream).values.numel();
  };
  CHECK(sent(0x1p-11) == 0); // the tie rounds to even, which is 1
  CHECK(sent(0x1p-14) == 1320);
  CHECK(sent(0x1p-14) == 0);
  CHECK(largest(sender->copy() - (1 + 0x1p-10)) == 0);
}

TEST_CASE("caps falls back to full precision on float16 overflow",
          "[stream_compressor]") {
  caps::random_stream stream{4};
  auto sender
    = make("caps", fixed(-1, 100, {{"precision", std::string{"half"}}}));
  auto weights = normal_vector(1, stream);
  sender->start(weights);
  auto copy = weights.clone();
  for (auto large : {1e5, 0.5}) {
    weights += normal_vector(1, stream);
    weights[1100] = large; // in layer c
    auto message = sender->encode_parameters(weights, stream);
    auto fits = large < 1;
    CHECK(message.values.scalar_type() == (fits ? at::kHalf : at::kDouble));
    caps::apply_to_replica(message, copy);
    CHECK(at::equal(copy, sender->copy()));
    CHECK((largest(copy - weights) == 0) != fits);
    CHECK(largest(copy - weights) < 0.01);
  }
  auto gradient = at::full_like(weights, 1e5);
  CHECK(at::equal(
    decompressed(sender->encode_gradient({gradient, weights, 1}, stream)),
    gradient));
}

TEST_CASE("without a residual caps freezes layers as CaPS-Learn does",
          "[stream_compressor]") {
  caps::random_stream stream{8};
  auto sender = make("caps", fixed(-1, 10, {{"error_feedback", false}}));
  auto weights = normal_vector(1, stream);
  // Too small to change a weight: only the parameters decide.
  auto gradient = normal_vector(1e-30, stream);
  auto without_a = gradient.clone();
  without_a.narrow(0, 0, 1000).zero_();
  auto step = [&](int64_t unchanged) {
    weights.slice(0, unchanged).add_(1);
    return decompressed(
      sender->encode_gradient({gradient, weights, 1}, stream));
  };
  CHECK(at::equal(step(0), gradient));
  CHECK(at::equal(step(100), gradient)); // Freezes layer a for the next step.
  CHECK(at::equal(step(99), without_a)); // Unfreezes it.
  CHECK(at::equal(step(0), gradient));
}

TEST_CASE("sender and receiver replicas stay identical",
          "[stream_compressor]") {
  struct setting {
    const char* name;
    option_values options;
  };
  std::vector<setting> settings{
    {"top_k", {{"ratio", 0.2}}},
    {"random_k", {{"ratio", 0.3}}},
    {"quantize8", {}},
    {"half", {}},
    {"caps", fixed(1, 40)},
    {"caps", fixed(1, 40, {{"precision", std::string{"half"}}})},
    {"caps", fixed(1, 40, {{"block", int64_t{7}}, {"error_feedback", false}})},
    {"caps",
     fixed(1, 40, {{"detection", std::string{"random"}}, {"sample", 0.3}})}};
  for (const auto& [name, options] : settings) {
    INFO(name);
    caps::random_stream stream{4};
    auto sender = make(name, options);
    auto weights = normal_vector(1, stream);
    sender->start(weights);
    auto copy = weights.clone();
    auto receive = [&] {
      caps::apply_to_replica(sender->encode_parameters(weights, stream), copy);
      REQUIRE(at::equal(copy, sender->copy()));
    };
    for (int step = 0; step < 10; ++step) {
      weights += normal_vector(0.01, stream);
      receive();
    }
    CHECK_FALSE(at::equal(copy, weights));
    CHECK(largest(copy - weights) < 0.2);
    // With constant weights the replica converges, up to the rounding of caps.
    for (int step = 0; step < 60; ++step)
      receive();
    CHECK(largest(copy - weights)
          < (std::string_view{name} == "caps" ? 0.2 : 1e-7));
  }
}

TEST_CASE("only error feedback sends a dropped change of the weights later",
          "[stream_compressor]") {
  caps::random_stream stream{4};
  auto error_feedback = GENERATE(true, false);
  auto sender = make("top_k", {{"error_feedback", error_feedback}});
  auto weights = normal_vector(1, stream);
  sender->start(at::zeros_like(weights));
  auto largest_sent = [&] {
    return largest(decompressed(sender->encode_parameters(weights, stream)));
  };
  CHECK(largest_sent() > 0);
  CHECK((largest_sent() > 0) == error_feedback);
}

TEST_CASE("the replica error of caps is bounded by its rounding step",
          "[stream_compressor]") {
  caps::random_stream stream{4};
  auto sender = make("caps", fixed(2, 100));
  auto weights = normal_vector(1, stream);
  sender->start(weights);
  for (int step = 0; step < 30; ++step) {
    weights += normal_vector(0.0001, stream);
    static_cast<void>(sender->encode_parameters(weights, stream));
    CHECK(largest(weights - sender->copy()) <= 0.01);
  }
  const auto& record = sender->record();
  CHECK(record.bytes_sent < record.bytes);
  CHECK(record.bytes_sent > 0);
}

TEST_CASE("without error feedback caps misses slow drift",
          "[stream_compressor]") {
  caps::random_stream stream{4};
  auto published = make("caps", fixed(2, 50, {{"error_feedback", false}}));
  auto corrected = make("caps", fixed(2, 50));
  auto start = normal_vector(1, stream);
  published->start(start);
  corrected->start(start);
  // Only 5 % of the elements cross a rounding boundary in any one step.
  auto weights = start.clone();
  for (int step = 0; step < 100; ++step) {
    weights += 0.0005;
    static_cast<void>(published->encode_parameters(weights, stream));
    static_cast<void>(corrected->encode_parameters(weights, stream));
  }
  CHECK(largest(published->copy() - start) == 0);
  CHECK(largest(corrected->copy() - weights) < 0.01);
}

TEST_CASE("the threshold of caps follows next_threshold",
          "[stream_compressor]") {
  caps::skip_threshold_options how{.unchange_rate = 20,
                                   .adjust_rate = 2,
                                   .lower_bound = 17,
                                   .max_bound = 23,
                                   .scheduling_freq = 3,
                                   .history_length = 2};
  auto metric = GENERATE(as<std::string>{}, "loss", "accuracy");
  auto sender = make("caps", {{"block", int64_t{0}},
                              {"unchange_rate", 20.0},
                              {"adjust_rate", 2.0},
                              {"lower_bound", 17.0},
                              {"max_bound", 23.0},
                              {"scheduling_freq", int64_t{3}},
                              {"history_length", int64_t{2}},
                              {"metric", metric}});
  std::vector<double> means;
  double threshold = 20;
  double sum = 0;
  std::vector<double> seen;
  for (int i = 0; i < 30; ++i) {
    if (i > 0 && i % 3 == 0) {
      means.push_back(sum / 3);
      sum = 0;
      threshold = caps::next_threshold(how, threshold, means);
    }
    // Falls for a while, then rises.
    auto x = i < 12 ? 20.0 - i : i;
    sum += x;
    sender->observe(metric == "loss" ? x : 1, metric == "loss" ? 1 : x);
    CHECK(sender->record().threshold == threshold);
    seen.push_back(threshold);
  }
  CHECK(std::ranges::find(seen, 17.0) != seen.end());
  CHECK(std::ranges::find(seen, 23.0) != seen.end());
}

TEST_CASE("caps samples the most frequently changed elements",
          "[stream_compressor]") {
  caps::random_stream stream{4};
  auto sender = make("caps", fixed(-1, 50,
                                   {{"detection", std::string{"history"}},
                                    {"sample", 0.1},
                                    {"scheduling_freq", int64_t{5}}}));
  auto weights = at::zeros({layout().numel()}, at::kDouble);
  sender->start(weights);
  int64_t sent_before = 0, sent_after = 0;
  for (int step = 0; step < 10; ++step) {
    sender->observe(1, 0);
    // Only a tenth of each layer changes, so a random sample is mostly
    // unchanged.
    for (auto [first, numel] : caps::change_regions(layout()))
      weights.narrow(0, first, numel / 10).add_(1);
    auto values = sender->encode_parameters(weights, stream).values.numel();
    (step < 5 ? sent_before : sent_after) += values;
  }
  CHECK(sent_before < 5 * 1320 / 2);
  CHECK(sent_after == 5 * 1320);
}

TEST_CASE("compressors report skipped elements and bytes sent",
          "[stream_compressor]") {
  caps::random_stream stream{4};
  auto sender = make("caps", fixed(-1, 100));
  auto weights = at::zeros({layout().numel()}, at::kDouble);
  sender->start(weights);
  for (int step = 0; step < 4; ++step) {
    weights.narrow(0, 1000, 20).add_(1);
    if (step == 0)
      weights.narrow(0, 0, 1000).add_(1);
    static_cast<void>(sender->encode_parameters(weights, stream));
  }
  const auto& record = sender->record();
  auto share = [&](const char* name) {
    const auto& counts = record.layers.at(name);
    CHECK(counts.elements
          == 4
               * (name[0] == 'a'   ? 1000
                  : name[0] == 'b' ? 20
                                   : 300));
    return static_cast<double>(counts.skipped)
           / static_cast<double>(counts.elements);
  };
  CHECK(share("a") == 0.75);
  CHECK(share("b") == 0);
  CHECK(share("c") == 1);
  CHECK(record.bytes == 4 * 1320 * 8);
  // The values, plus at most 4 bytes for the range in each message.
  CHECK(record.bytes_sent >= (1000 + 4 * 20) * 8);
  CHECK(record.bytes_sent <= (1000 + 4 * 20) * 8 + 4 * 4);
}

TEST_CASE("stream compressors reject conflicting options",
          "[stream_compressor]") {
  CHECK_THROWS_WITH(make("random_k", {{"unbiased", true}}),
                    contains("error_feedback = false"));
  CHECK_NOTHROW(
    make("random_k", {{"unbiased", true}, {"error_feedback", false}}));
  CHECK_THROWS_WITH(make("caps", fixed(4, 90, {{"adjust_rate", 1.0}})),
                    contains("max_bound 50"));
  CHECK_THROWS_WITH(make("caps", {{"lower_bound", 60.0}}),
                    contains("above max_bound"));
  CHECK_THROWS_WITH(make("caps", {{"error_feedback", false}}),
                    contains("block = 0"));
  CHECK(make("none") == nullptr);
}

TEST_CASE("powersgd is exact for matrices of its rank", "[stream_compressor]") {
  caps::random_stream stream{4};
  auto column = normal_vector(1, stream).narrow(0, 0, 100).view({100, 1});
  auto row = normal_vector(1, stream).narrow(0, 0, 10).view({1, 10});
  auto x = normal_vector(1, stream);
  x.narrow(0, 0, 1000).copy_(column.mul(row).flatten());
  auto weights = at::zeros_like(x);
  auto sender = make("powersgd", {{"rank", int64_t{1}}});
  auto sent = sender->encode_gradient({x, weights, 0.1}, stream);
  // 100 + 10 for the matrix, all 320 others, and shapes of 3 numbers each.
  CHECK(caps::size_bytes(sent) <= (110 + 320) * 8 + 2 * 3 * 2);
  CHECK(largest(decompressed(sent).sub(x)) < 1e-12);
}

TEST_CASE("powersgd feeds its approximation error back",
          "[stream_compressor]") {
  caps::random_stream stream{4};
  auto sender = make("powersgd", {{"rank", int64_t{2}}});
  auto weights = at::zeros({layout().numel()}, at::kDouble);
  auto same = normal_vector(1, stream);
  auto given = at::zeros_like(weights);
  auto received = at::zeros_like(weights);
  std::vector<double> behind;
  for (int step = 0; step < 60; ++step) {
    given.add_(same);
    received.add_(
      decompressed(sender->encode_gradient({same, weights, 0.1}, stream)));
    behind.push_back(given.sub(received).norm().item().toDouble());
  }
  CHECK(behind.front() > 1);
  CHECK(behind.back() < 10 * same.norm().item().toDouble());
  // Parameters are sent as deltas against the replica.
  auto copy = at::zeros_like(weights);
  sender->start(copy);
  for (int step = 0; step < 60; ++step)
    caps::apply_to_replica(sender->encode_parameters(same, stream), copy);
  CHECK(largest(copy.sub(same)) < 1e-6);
  CHECK(at::equal(copy, sender->copy()));
}

TEST_CASE("powersgd recovers from an all-zero first delta",
          "[stream_compressor]") {
  caps::random_stream stream{4};
  auto sender = make("powersgd", {{"rank", int64_t{2}}});
  auto copy = at::zeros({layout().numel()}, at::kDouble);
  sender->start(copy);
  caps::apply_to_replica(sender->encode_parameters(copy, stream), copy);
  auto weights = normal_vector(1, stream);
  for (int step = 0; step < 60; ++step)
    caps::apply_to_replica(sender->encode_parameters(weights, stream), copy);
  CHECK(largest(copy.sub(weights)) < 1e-6);
}

TEST_CASE("the ef21 estimate converges to a constant gradient",
          "[stream_compressor]") {
  caps::random_stream stream{4};
  auto sender = make("top_k", {{"ratio", 0.1}, {"ef21", true}});
  auto weights = at::zeros({layout().numel()}, at::kDouble);
  auto same = normal_vector(1, stream);
  auto sum = at::zeros_like(weights);
  for (int step = 0; step < 12; ++step)
    caps::add_decompressed(
      sender->encode_gradient({same, weights, 0.1}, stream), 1, sum);
  CHECK(at::equal(sum, same));
  CHECK_THROWS_WITH(make("top_k", {{"ef21", true}, {"error_feedback", false}}),
                    contains("error_feedback = true"));
}

TEST_CASE("malformed low-rank factors are rejected", "[stream_compressor]") {
  caps::random_stream stream{4};
  auto x = normal_vector(1, stream);
  auto weights = at::zeros_like(x);
  auto sent = make("powersgd")->encode_gradient({x, weights, 0.1}, stream);
  auto refuse = [&](auto change, const char* text) {
    auto bad = sent;
    bad.indices = sent.indices.clone();
    change(bad);
    CHECK_THROWS_WITH(caps::decompress(bad, weights), contains(text));
  };
  refuse([](auto& v) { v.values = v.values.narrow(0, 1, 100); }, "100 values");
  refuse([](auto& v) { v.indices[0] = 99; }, "elements");
  refuse([](auto& v) { v.indices[2] = 11; }, "rank 11");
  refuse([](auto& v) { v.indices = v.indices.narrow(0, 0, 2); },
         "overlong varint");
  refuse([](auto& v) { v.indices = v.indices.narrow(0, 0, 3); },
         "1000 of 1320");
  CHECK(largest(weights) == 0);
}

TEST_CASE("malformed partial updates are rejected", "[stream_compressor]") {
  caps::random_stream stream{4};
  auto sender = make("caps", fixed(-1, 100));
  auto weights = at::zeros({layout().numel()}, at::kDouble);
  sender->start(weights);
  weights += 1;
  auto message = sender->encode_parameters(weights, stream);
  auto copy = at::zeros_like(weights);
  auto longer = message;
  longer.values = at::zeros({1321}, at::kDouble);
  CHECK_THROWS_WITH(caps::apply_to_replica(longer, copy), contains("1320"));
  auto elsewhere = message;
  elsewhere.indices = caps::pack_ranges(std::array{element_range{1, 1320}});
  CHECK_THROWS_AS(caps::apply_to_replica(elsewhere, copy), caps::error);
  auto other = message;
  other.values = message.values.to(at::kFloat);
  CHECK_THROWS_AS(caps::apply_to_replica(other, copy), caps::error);
  CHECK(largest(copy) == 0);
  caps::apply_to_replica(message, copy);
  CHECK(at::equal(copy, weights));
}

} // namespace reducer_test
