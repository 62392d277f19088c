#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

inline constexpr std::string_view image_formats = "JPEG, PNG, WebP or BMP";

struct image_size {
  /// 3 for RGB, 1 for grayscale.
  int64_t channels = 3;
  int64_t height = 0;
  int64_t width = 0;

  size_t bytes() const noexcept {
    return static_cast<size_t>(channels * height * width);
  }
};

struct decoded_image {
  /// uint8, [channels, height, width].
  std::vector<std::byte> pixels;
  /// Rounding from 16 to 8 bits lost information.
  bool quantized = false;
  /// A JPEG file that decodes completely but violates the standard.
  bool irregular = false;
};

/// Whether the extension belongs to one of `image_formats`.
bool has_image_extension(const std::filesystem::path& file);

/// Decodes an image with OpenCV. Applies the EXIF orientation, discards alpha,
/// and converts to RGB or ITU-R 601 luma like Pillow's `convert`. Then resizes
/// and crops like torchvision's `Resize` (bilinear, antialiased) followed by
/// `CenterCrop`. Thread-safe.
/// @param path names the file in messages; the format is detected from `file`
/// @throws data_error if the image is truncated, corrupt or unsupported
decoded_image decode_image(std::span<const std::byte> file,
                           const std::string& path, const image_size& size);

} // namespace caps
