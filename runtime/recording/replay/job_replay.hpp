#pragma once

#include "runtime/recording/format/replayed_gradient.hpp"

#include <ATen/core/Tensor.h>

#include <memory>

namespace caps {

struct gradient_job;

/// Copies the inputs and the result of a node's completed job.
/// @param buffers the node's buffers before the job, [B]
std::unique_ptr<replayed_gradient> replay_of(const gradient_job& job,
                                             const at::Tensor& buffers);

} // namespace caps
