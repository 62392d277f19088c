#pragma once

#include "actors/protocols/server/gradient_worker.hpp"

#include <cstdint>
#include <utility>

namespace caps {

/// Accumulates the batch metrics of a round for the push at its end.
class round_metrics {
public:
  void add(const gradient_ready& x) {
    sum_.loss += x.loss * static_cast<double>(x.samples);
    sum_.correct += x.correct;
    sum_.samples += x.samples;
    ++updates_;
  }

  /// Batches so far.
  int64_t updates() const noexcept { return updates_; }

  /// Returns the mean loss and the total counts, and resets them.
  /// @pre updates() > 0
  gradient_ready take() {
    auto result = std::exchange(sum_, {});
    if (result.samples > 0) // all tokens may be masked
      result.loss /= static_cast<double>(result.samples);
    updates_ = 0;
    return result;
  }

  void visit_state(state_visitor& visitor) {
    visit_value(visitor, "sum", sum_);
    visit_value(visitor, "made", updates_);
  }

private:
  gradient_ready sum_;
  int64_t updates_ = 0;
};

} // namespace caps
