#pragma once

#include "actors/node/protocol.hpp"
#include "models/optim/optimizer.hpp"

#include <cstdint>
#include <memory>
#include <string_view>

// The common part of local SGD, DiLoCo and SlowMo. They differ only in the
// outer optimizer, which applies the mean pseudo-gradient: the parameters
// before a round of local steps minus those after it.

namespace caps {

/// Declares the `local_steps` option.
void describe_local_steps(option_visitor& visitor, int64_t& steps);

/// The options of a protocol's outer optimizer.
class outer_options {
public:
  virtual ~outer_options() = default;

  virtual void describe(option_visitor& visitor) = 0;

  /// @throws input_error if options conflict
  virtual void check() const {}

  virtual std::unique_ptr<optimizer>
  make(std::shared_ptr<const parameter_layout> layout,
       at::TensorOptions tensor_options) const = 0;

  /// Whether the outer step is scaled by the learning rate of the local steps,
  /// as in SlowMo; see `round_options`. Such a protocol cannot use parameter
  /// servers, because they do not know the inner learning rate.
  virtual bool follows_inner_rate() const { return false; }
};

/// Returns a protocol whose nodes take H local steps, average, and pass the
/// mean pseudo-gradient to an outer optimizer. The scenario chooses how they
/// average: with their neighbors or on a ring (`round_peer`), or at parameter
/// servers (`make_synchronous_role`).
/// @param name must outlive the result
/// @param outer null for plain averaging
std::unique_ptr<protocol_factory>
local_rounds(std::string_view name, std::unique_ptr<outer_options> outer);

} // namespace caps
