// Tests the buffer of messages that are resent after a head failover.

#include "tests/support/catch.hpp"

#include "messages/membership.hpp"
#include "messages/types.hpp"
#include "runtime/cluster/failover/unheard_mail.hpp"

#include <string>

namespace unheard_mail_test {

using namespace caps;

namespace {

caf::message snapshot(int64_t position, bool final = false) {
  node_snapshot x;
  x.position = position;
  x.final = final;
  return caf::make_message(x);
}

caf::message report(int64_t round) {
  node_report x;
  x.stamp.step = round;
  return caf::make_message(x);
}

bool post(unheard_mail& mail, const caf::message& x) {
  return mail.passes(0, -4, x);
}

/// Returns the epoch of each buffered snapshot, and a dot for other messages.
std::string kept(unheard_mail& mail) {
  std::string result;
  for (const auto& x : mail.resend_reports())
    result += x.content.match_elements<node_snapshot>()
                ? std::to_string(x.content.get_as<node_snapshot>(0).position)
                : ".";
  return result;
}

} // namespace

TEST_CASE("unacknowledged messages are buffered for the next head",
          "[unheard_mail]") {
  unheard_mail mail;
  CHECK(post(mail, caf::make_message(process_connected{0})));
  CHECK(post(mail, snapshot(1)));
  CHECK(post(mail, caf::make_message(node_event{{}, 0, "between"})));
  CHECK(post(mail, snapshot(2)));
  CHECK(post(mail, snapshot(3)));
  CHECK(kept(mail) == ".1.23");
  // Messages may still have been in flight at the first acknowledgment.
  mail.forget({2, -1});
  CHECK(kept(mail) == ".1.23");
  mail.forget({2, -1});
  CHECK(kept(mail) == "3");
}

TEST_CASE("acknowledged rounds are removed like epochs", "[unheard_mail]") {
  unheard_mail mail;
  for (int64_t round : {5, 10, 15})
    post(mail, report(round));
  mail.forget({0, 10});
  mail.forget({0, 10});
  CHECK(mail.size() == 1);
}

TEST_CASE("final messages are buffered, transient ones are not",
          "[unheard_mail]") {
  unheard_mail mail;
  post(mail, snapshot(4, true));
  post(mail, caf::make_message(node_finished{}));
  post(mail, caf::make_message(node_joined{}));
  post(mail, caf::make_message(progress{}));
  post(mail, caf::make_message(view_bound{}));
  post(mail, snapshot(5));
  for (int i = 0; i < 2; ++i)
    mail.forget({9, -1});
  CHECK(kept(mail) == "4..");
}

TEST_CASE("messages are held until the new head requests a resend",
          "[unheard_mail]") {
  unheard_mail mail;
  CHECK(post(mail, snapshot(1)));
  mail.change();
  CHECK_FALSE(post(mail, snapshot(2)));
  CHECK_FALSE(post(mail, caf::make_message(progress{})));
  CHECK(kept(mail) == "12");
  CHECK(post(mail, snapshot(3)));
}

} // namespace unheard_mail_test
