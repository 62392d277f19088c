#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace caps {

enum class jpeg_state : uint8_t {
  valid,
  /// Every block decodes, but libjpeg warns, for example of stray bytes.
  irregular,
};

/// Runs libjpeg's entropy decoder over a file. This is needed because OpenCV
/// fills in the missing part of a corrupt JPEG file and reports success.
/// @throws data_error with libjpeg's message if pixel data is missing or
/// corrupt
jpeg_state check_jpeg(std::span<const std::byte> file);

} // namespace caps
