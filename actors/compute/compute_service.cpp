// Runs computations for nodes, independently of the clock type.

#include "actors/compute/compute_service.hpp"

#include <caf/make_message.hpp>

namespace caps {

const caf::message& computed_message() {
  static const auto result = caf::make_message(computed{});
  return result;
}

compute_pool::ticket compute_service::submit(compute_work work, completion) {
  return pool().submit(std::move(work));
}

} // namespace caps
