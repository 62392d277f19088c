#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Asynchronous DiLoCo (Liu et al., "Asynchronous local-SGD training for
/// language modeling", 2024). Each worker takes H steps with its inner
/// optimizer, and pushes its pseudo-gradient: the parameters that it received
/// minus the trained ones. The server applies each pseudo-gradient on arrival,
/// however stale it is. The default outer optimizer, `delayed_nesterov`, is
/// designed for this and updates its momentum only every N steps.
///
/// With `dynamic_steps`, slower workers take fewer local steps, so that all
/// pseudo-gradients are about equally stale. From the speeds that it observes,
/// the server assigns H_i = round(H speed_i / max speed).
///
/// Cost per worker and H steps: one pseudo-gradient sent and one parameter
/// vector received.
std::unique_ptr<protocol_factory> async_diloco();

} // namespace caps
