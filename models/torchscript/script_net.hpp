#pragma once

#include "models/nets/net.hpp"

#include <memory>

namespace caps {

/// A net from a TorchScript file, `model.name = "torchscript"`. Its parameters
/// and floating-point buffers have the names and the values of the file.
std::unique_ptr<net_factory> make_script_factory();

} // namespace caps
