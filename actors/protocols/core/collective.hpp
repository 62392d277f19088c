#pragma once

#include "actors/protocols/core/role.hpp"

#include <utility>

// The operations that `neighbor_group` and `ring_group` have in common, so that
// a protocol can average or gather values without knowing which of them it has.

namespace caps {

/// The result of an average.
struct averaged {
  at::Tensor mean{};
  /// The mean of the model's buffers, such as BatchNorm statistics. Set only by
  /// `ring_group::average_fragment`; other operations write it to the model.
  at::Tensor buffers{};
};

template <>
struct typed::result_reader<averaged> {
  static averaged read(const event& result) {
    const auto* buffers = result.values.find("buffers");
    return {result["mean"], buffers != nullptr ? *buffers : at::Tensor{}};
  }
};

/// A group of peers that all take part in the same operations, in the same
/// steps: the neighbors of a graph, or a ring of all nodes. The continuation
/// must name the same handler on all of them; see `collective_id`.
///
/// The model's buffers are averaged along with each operation unless the
/// scenario keeps them local. One operation may be pending at a time.
class collective : public role_part {
public:
  /// Averages a vector of shape [P] (one element per parameter) with those of
  /// the group.
  void average(at::Tensor own, continuation_for<averaged> then) {
    average(std::move(own), owner_.resolve(std::move(then)));
  }

  /// Continues with the messages of the members, by ascending id and including
  /// this node's. Compressed fields stay compressed.
  template <class M>
  void all_gather(const M& own, then_gathered<M> then) {
    all_gather(to_fields(own), owner_.resolve(std::move(then)));
  }

protected:
  explicit collective(role_base& owner) : owner_(owner) {}

  // Overloads that take a handler's name. That handler finds the result in the
  // field "mean" and in `event::received`, respectively.
  virtual void average(at::Tensor own, continuation then) = 0;
  virtual void all_gather(named_values own, continuation then) = 0;

  role_base& owner_;
};

} // namespace caps
