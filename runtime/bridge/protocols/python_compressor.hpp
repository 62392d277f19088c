#pragma once

#include "models/compression/compressor.hpp"

namespace caps {

/// The compressor "python": the subclass of `caps_runtime.Compressor` that
/// `protocol.compressor_class` names. See _executor/protocols/compression.py.
std::unique_ptr<compressor_factory> python_compressor();

} // namespace caps
