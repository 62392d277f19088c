#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/compression/skip_threshold.hpp"
#include "models/compression/stream_compressor.hpp"
#include "tests/support/set_options.hpp"

#include <cmath>
#include <utility>
#include <vector>

namespace skip_threshold_test {

namespace {

using metrics = std::vector<double>;

const caps::skip_threshold_options options{.unchange_rate = 10,
                                           .adjust_rate = 2,
                                           .lower_bound = 5,
                                           .max_bound = 13,
                                           .scheduling_freq = 5,
                                           .history_length = 3};

} // namespace

TEST_CASE("an increase in the metric raises the threshold",
          "[skip_threshold]") {
  CHECK(caps::next_threshold(options, 10, metrics{1, 2, 3}) == 12);
  CHECK(caps::next_threshold(options, 10, metrics{3, 1, 2}) == 12);
  CHECK(caps::next_threshold(options, 10, metrics{3, NAN, 2}) == 12);
  CHECK(caps::next_threshold(options, 12, metrics{1, 2, 3}) == 13);
}

TEST_CASE("a non-increasing metric lowers the threshold", "[skip_threshold]") {
  CHECK(caps::next_threshold(options, 10, metrics{3, 2, 2}) == 8);
  // The increase is outside the history window.
  CHECK(caps::next_threshold(options, 10, metrics{1, 3, 2, 1}) == 8);
  CHECK(caps::next_threshold(options, 10, metrics{}) == 8);
  CHECK(caps::next_threshold(options, 6, metrics{3, 2, 1}) == 5);
}

TEST_CASE("the threshold is adjusted every scheduling_freq steps",
          "[skip_threshold]") {
  CHECK_FALSE(caps::adjusts_at(options, 0));
  CHECK_FALSE(caps::adjusts_at(options, 4));
  CHECK(caps::adjusts_at(options, 5));
  CHECK(caps::adjusts_at(options, 10));
}

TEST_CASE("threshold options are checked", "[skip_threshold]") {
  auto check = [](caps::test::option_values values) {
    caps::test::configured(caps::built_in_stream_compressors(), "caps",
                           std::move(values))
      ->check();
  };
  CHECK_NOTHROW(check({}));
  CHECK_THROWS_WITH(check({{"unchange_rate", 101.0}}),
                    contains("unchange_rate"));
  CHECK_THROWS_WITH(check({{"adjust_rate", -1.0}}), contains("adjust_rate"));
  CHECK_THROWS_WITH(check({{"lower_bound", double{NAN}}}),
                    contains("lower_bound"));
  CHECK_THROWS_WITH(check({{"lower_bound", 20.0}, {"max_bound", 13.0}}),
                    contains("lower_bound 20 is above"));
  CHECK_THROWS_WITH(check({{"scheduling_freq", int64_t{0}}}),
                    contains("scheduling_freq"));
  CHECK_THROWS_WITH(check({{"history_length", int64_t{0}}}),
                    contains("history_length"));
}

} // namespace skip_threshold_test
