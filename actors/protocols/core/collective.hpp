#pragma once

#include "actors/protocols/core/continuation.hpp"
#include "actors/protocols/core/role_part.hpp"

namespace caps {

/// A group of peers that all take part in the same operations, in the same
/// steps: the neighbors of a graph, or a ring of all nodes. The continuation
/// must name the same handler on all of them; see `collective_id`.
///
/// The model's buffers are averaged along with each operation if
/// their policy says so. One operation may be pending at a time.
class collective : public role_part {
public:
  /// Averages a vector of shape [P] with those of the group, and continues with
  /// the field "mean".
  virtual void average(at::Tensor own, continuation then) = 0;

  /// Continues with the values of the members in `event::received`, by
  /// ascending id and including this node's. Compressed fields stay compressed.
  virtual void all_gather(named_values own, continuation then) = 0;
};

} // namespace caps
