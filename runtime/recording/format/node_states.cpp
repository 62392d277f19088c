#include "runtime/recording/format/node_states.hpp"

#include "messages/base/errors.hpp"

namespace caps {

std::string_view to_text(state_kind kind) {
  switch (kind) {
    case state_kind::weights:
      return "weights";
    case state_kind::buffers:
      return "buffers";
    case state_kind::gradient:
      return "grad";
    case state_kind::optimizer:
      return "optimizer";
    case state_kind::declared:
      return "state";
  }
  return "";
}

std::unique_ptr<replayed_gradient> node_states::gradient_of(int64_t) {
  throw input_error("batches are not recorded, and need a re-execution");
}

std::shared_ptr<run_forks> node_states::forks() {
  throw input_error("forks need a re-execution");
}

} // namespace caps
