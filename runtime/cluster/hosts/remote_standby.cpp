#include "runtime/cluster/hosts/remote_standby.hpp"

namespace caps {

namespace {

/// How long it may take to read the scenario and its data.
constexpr std::chrono::seconds start_patience{90};

} // namespace

bool remote_standby::tell(const chronicle& x) {
  std::lock_guard lock{mutex_};
  if (!talk_)
    if (auto stream = arrival_())
      talk_.emplace(std::move(stream));
  return talk_ && talk_->tell(x);
}

bool remote_standby::ready() {
  std::lock_guard lock{mutex_};
  return talk_ && talk_->ready();
}

std::optional<std::string> remote_standby::loss() {
  std::lock_guard lock{mutex_};
  if (!is_there_())
    return "is gone";
  if (talk_)
    return talk_->failure().empty() ? std::nullopt
                                    : std::optional{talk_->failure()};
  if (clock::now() - began_ > start_patience)
    return "did not come";
  return std::nullopt;
}

void remote_standby::finish() {
  std::lock_guard lock{mutex_};
  if (talk_)
    talk_->finish();
}

} // namespace caps
