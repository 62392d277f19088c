#include "runtime/cluster/control/standby_line.hpp"

#include "models/base/errors.hpp"

#include <chrono>
#include <utility>

namespace caps {

namespace {

/// Between two signs of life where nothing else is to be told.
constexpr std::chrono::milliseconds beat_interval{250};

} // namespace

standby_talk::standby_talk(std::unique_ptr<byte_stream> stream)
  : box_(std::move(stream), standby_letter_bytes_max) {}

bool standby_talk::tell(const chronicle& x) {
  if (!failure_.empty())
    return false;
  try {
    auto now = letterbox::clock::now();
    if (x.size() > told_) {
      auto [letter, told] = x.letter(told_);
      box_.post(letter);
      told_ = told;
      last_ = now;
    } else if (now - last_ >= beat_interval) {
      box_.post({{"beat", true}});
      last_ = now;
    }
    return box_.flush();
  } catch (const error& e) {
    failure_ = e.what();
    return false;
  }
}

bool standby_talk::ready() {
  try {
    while (failure_.empty() && !ready_) {
      auto letter = box_.take();
      if (!letter)
        break;
      ready_ = letter->contains("ready");
    }
  } catch (const error& e) {
    failure_ = e.what();
  }
  return ready_ && failure_.empty();
}

void standby_talk::finish() {
  if (!failure_.empty())
    return;
  try {
    box_.post({{"over", true}});
  } catch (const error& e) {
    failure_ = e.what();
  }
}

} // namespace caps
