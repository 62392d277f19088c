#include "tests/support/catch.hpp"

#include "messages/message_size.hpp"
#include "messages/type_ids.hpp"
#include "messages/types.hpp"
#include "tests/messages/samples.hpp"
#include "tests/messages/support.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/make_message.hpp>

#include <bit>
#include <limits>
#include <type_traits>

using caps::test::of;
using caps::test::sample;
using caps::test::wire_bytes;

namespace {

caf::behavior idle(caf::event_based_actor*) {
  return {[](caf::unit_t) {}};
}

/// Detects fields that would use CAF's floating-point serialization.
struct plain_double_finder {
  using result_type = bool;

  template <class... Ts>
  bool operator()(Ts&&...) const {
    return (std::is_floating_point_v<std::remove_cvref_t<Ts>> || ...);
  }
};

struct types_fixture : caps::test::system_fixture {
  caps::test::sample_actors actors{system.spawn(idle), system.spawn(idle)};

  ~types_fixture() {
    for (const auto& x : {actors.first, actors.second})
      caf::anon_send_exit(x, caf::exit_reason::user_shutdown);
  }

  /// Checks that every proper prefix is rejected.
  template <class T>
  void check_truncated(const wire_bytes& whole) {
    for (size_t size = 0; size < whole.size(); ++size) {
      INFO("truncated after " << size << " of " << whole.size() << " bytes");
      T x;
      CHECK(read(
        {whole.begin(), whole.begin() + static_cast<std::ptrdiff_t>(size)}, x));
    }
  }

  template <class T>
  void check_type() {
    INFO("message type " << caf::type_name<T>::value);
    if constexpr (requires { sample(of<T>{}, actors); })
      check_round_trip(sample(of<T>{}, actors));
    else
      FAIL_CHECK("add a sample of this type to tests/messages/samples.hpp");
    // CAF's floating-point encoder loops forever on infinity.
    if constexpr (requires(plain_double_finder f, T x) { inspect(f, x); }) {
      plain_double_finder f;
      T x;
      CHECK_FALSE(inspect(f, x));
    }
  }

  /// Round-trips `original` directly and inside a `caf::message`, which detects
  /// unregistered types.
  template <class T>
  void check_round_trip(const T& original) {
    auto bytes = write(original);
    T restored{};
    REQUIRE_FALSE(read(bytes, restored));
    CHECK(caps::test::fields(restored) == caps::test::fields(original));
    CHECK(caps::message_size(system, original) == bytes.size());
    caf::message content;
    REQUIRE_FALSE(read(write(caf::make_message(original)), content));
    REQUIRE(content.match_elements<T>());
    CHECK(caps::test::fields(content.get_as<T>(0))
          == caps::test::fields(original));
    check_truncated<T>(bytes);
  }
};

} // namespace

TEST_CASE_METHOD(types_fixture,
                 "every message type round-trips through serialization",
                 "[types]") {
  caps::test::for_each_message_type(
    [this]<class T>(of<T>) { check_type<T>(); });
}

TEST_CASE_METHOD(types_fixture, "doubles are serialized bit-exactly",
                 "[types]") {
  using limits = std::numeric_limits<double>;
  auto value = GENERATE(limits::quiet_NaN(), limits::infinity(),
                        -limits::infinity(), -0.0, limits::denorm_min(),
                        limits::max(), limits::min(), 1.0 / 3);
  auto report = sample(of<caps::evaluation_report>{}, actors);
  report.train_loss = value;
  report.train_accuracy = -value;
  report.learning_rate = value;
  caps::evaluation_report restored;
  REQUIRE_FALSE(read(write(report), restored));
  auto bits = [](double z) { return std::bit_cast<uint64_t>(z); };
  CHECK(bits(restored.train_loss) == bits(report.train_loss));
  CHECK(bits(restored.train_accuracy) == bits(report.train_accuracy));
  CHECK(bits(restored.learning_rate) == bits(report.learning_rate));
}

TEST_CASE_METHOD(types_fixture, "deeply nested envelopes are refused",
                 "[types]") {
  using wrapper = caf::message (*)(const caf::message&);
  auto wrap = GENERATE(
    as<wrapper>{},
    [](const caf::message& x) {
      return caf::make_message(
        caps::protocol_message{.body = {.attachments = {x}}});
    },
    [](const caf::message& x) {
      return caf::make_message(caps::sent_in_view{{}, x});
    },
    [](const caf::message& x) {
      return caf::make_message(caps::traced_message{.stamp = {}, .content = x});
    });
  auto is_accepted = [&](int depth) {
    auto nested = caf::make_message(caps::stop_training{});
    for (int i = 0; i < depth; ++i)
      nested = wrap(nested);
    caf::message result;
    return !read(write(nested), result) && !result.empty();
  };
  CHECK_FALSE(is_accepted(9));
  CHECK(is_accepted(8));
}

TEST_CASE_METHOD(types_fixture, "a list of attachments ends at its first error",
                 "[types]") {
  caps::message_body body;
  auto bytes = write(body);
  // The last byte is the number of attachments. Announce 2^21 instead.
  bytes.pop_back();
  bytes.insert(bytes.end(), {'\x80', '\x80', '\x80', '\x01'});
  CHECK(static_cast<bool>(read(bytes, body)));
  CHECK(body.attachments.size() <= 1);
}

TEST_CASE_METHOD(types_fixture, "envelopes refuse the unbounded types of CAF",
                 "[types]") {
  auto is_accepted = [&](auto... values) {
    caps::sent_in_view x{{}, caf::make_message(values...)};
    return !read(write(x), x);
  };
  CHECK(is_accepted(int64_t{1}, std::string{"+@error"}, 0.5));
  CHECK_FALSE(is_accepted());
  CHECK_FALSE(is_accepted(1, caf::make_message(1)));
  CHECK_FALSE(is_accepted(std::vector<char>{'a'}));
  CHECK_FALSE(is_accepted(caf::make_error(caf::sec::runtime_error)));
  CHECK_FALSE(is_accepted(std::vector{caf::make_message(1)}));
  CHECK_FALSE(is_accepted(std::vector{caf::config_value{1}}));
  CHECK_FALSE(is_accepted(caf::settings{}));
}
