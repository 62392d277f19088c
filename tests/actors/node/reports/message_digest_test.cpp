#include "tests/support/catch.hpp"

#include "actors/node/reports/message_digest.hpp"
#include "tests/messages/samples.hpp"
#include "tests/messages/support.hpp"

#include <caf/event_based_actor.hpp>

namespace message_digest_test {

using namespace caps;

struct fixture : test::system_fixture {
  test::sample_actors actors;

  template <class T>
  void check(const T& original) {
    INFO("message type " << caf::type_name<T>::value);
    message_digest digest;
    digest.begin();
    digest.take(original);
    auto fields = digest.result();
    digest.begin();
    CHECK_FALSE(digest(const_cast<T&>(original)));
    CHECK(fields == digest.result());
  }
};

TEST_CASE_METHOD(fixture, "direct and serializer-based message digests agree",
                 "[message_digest]") {
  test::for_each_message_type(
    [this](auto type) { check(test::sample(type, actors)); });
}

} // namespace message_digest_test
