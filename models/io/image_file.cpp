#include "models/io/image_file.hpp"

#include "messages/base/errors.hpp"
#include "models/io/jpeg_check.hpp"

#include <ATen/core/Tensor.h>
#include <ATen/ops/_upsample_bilinear2d_aa.h>
#include <ATen/ops/from_blob.h>

#include <fmt/format.h>
#include <opencv2/imgcodecs.hpp>
#include <opencv2/imgproc.hpp>

#include <algorithm>
#include <cctype>
#include <cmath>
#include <mutex>
#include <set>
#include <utility>

namespace caps {

namespace {

/// Bounds the memory that resizing takes.
constexpr int64_t image_pixels_max = int64_t{1} << 28;

/// Reads an unsigned integer of `size` bytes; 0 beyond the end.
size_t unsigned_at(std::string_view bytes, size_t offset, size_t size,
                   bool big_endian = false) {
  if (offset + size > bytes.size())
    return 0;
  size_t result = 0;
  for (size_t i = 0; i < size; ++i)
    result
      = result << 8
        | static_cast<uint8_t>(bytes[offset + (big_endian ? i : size - 1 - i)]);
  return result;
}

/// Returns the EXIF chunk of a WebP file (RFC 9649); empty if there is none.
std::string_view webp_exif(std::string_view file) {
  for (size_t chunk = 12; chunk + 8 <= file.size();) {
    auto size = unsigned_at(file, chunk + 4, 4);
    if (file.substr(chunk, 4) == "EXIF")
      return file.substr(chunk + 8, size);
    chunk += 8 + size + size % 2;
  }
  return {};
}

/// Returns the orientation tag of EXIF data; 1 (upright) if there is none.
size_t exif_orientation(std::string_view exif) {
  constexpr size_t orientation_tag = 0x112;
  if (std::string_view prefix{"Exif\0\0", 6}; exif.starts_with(prefix))
    exif.remove_prefix(prefix.size());
  auto field = [&](size_t offset, size_t size) {
    return unsigned_at(exif, offset, size, exif.starts_with("MM"));
  };
  auto directory = field(4, 4);
  for (size_t i = 0; i < field(directory, 2); ++i)
    if (auto entry = directory + 2 + 12 * i; field(entry, 2) == orientation_tag)
      return field(entry + 8, 2);
  return 1;
}

void apply_orientation(cv::Mat& image, size_t orientation) {
  if (orientation >= 5 && orientation <= 8) {
    image = image.t();
    orientation -= 4;
  }
  if (orientation == 2 || orientation == 3)
    cv::flip(image, image, 1);
  if (orientation == 3 || orientation == 4)
    cv::flip(image, image, 0);
}

/// Decodes to 8-bit BGR and sets the flags of `result`.
cv::Mat decode_bgr(std::span<const std::byte> file, decoded_image& result) {
  std::string_view bytes{reinterpret_cast<const char*>(file.data()),
                         file.size()};
  auto is_jpeg = bytes.starts_with("\xff\xd8");
  auto is_webp = bytes.starts_with("RIFF");
  // OpenCV's other decoders disagree with Pillow: for example, it accepts
  // corrupt TIFF files and premultiplies their alpha.
  if (!is_jpeg && !is_webp && !bytes.starts_with("\x89PNG")
      && !bytes.starts_with("BM"))
    throw data_error(fmt::format("not a {} file", image_formats));
  if (!std::in_range<int>(bytes.size()))
    throw data_error("larger than 2 GiB");
  if (is_jpeg)
    result.irregular = check_jpeg(file) == jpeg_state::irregular;
  // Whether OpenCV applies the orientation of a WebP file depends on its
  // version.
  auto flags = cv::IMREAD_COLOR | cv::IMREAD_ANYDEPTH
               | (is_webp ? cv::IMREAD_IGNORE_ORIENTATION : 0);
  auto image = cv::imdecode({reinterpret_cast<const uint8_t*>(file.data()),
                             static_cast<int>(file.size())},
                            flags);
  if (image.empty())
    throw data_error("truncated, corrupt or in an unsupported encoding");
  if (is_webp)
    apply_orientation(image, exif_orientation(webp_exif(bytes)));
  if (image.type() == CV_8UC3)
    return image;
  constexpr double ratio = 65535.0 / 255;
  cv::Mat narrow;
  cv::Mat restored;
  image.convertTo(narrow, CV_8U, 1 / ratio);
  narrow.convertTo(restored, CV_16U, ratio);
  result.quantized = cv::norm(image, restored, cv::NORM_INF) > 0;
  return narrow;
}

/// Uses LibTorch because none of OpenCV's filters matches Pillow's.
/// @param image uint8, [1, channels, height, width]
at::Tensor resize_and_crop(at::Tensor image, const image_size& size) {
  auto height
    = std::max(size.height, image.size(2) * size.width / image.size(3));
  auto width
    = std::max(size.width, image.size(3) * size.height / image.size(2));
  if (std::max(height * width, image.size(2) * image.size(3))
      > image_pixels_max)
    throw data_error("too large to resize");
  if (height != image.size(2) || width != image.size(3))
    image = at::_upsample_bilinear2d_aa(image.contiguous().to(at::kFloat),
                                        {height, width}, false)
              .round_()
              .to(at::kByte);
  auto margin = [](int64_t excess) {
    return std::llrint(static_cast<double>(excess) / 2);
  };
  return image.narrow(2, margin(height - size.height), size.height)
    .narrow(3, margin(width - size.width), size.width)
    .contiguous();
}

} // namespace

bool has_image_extension(const std::filesystem::path& file) {
  static const std::set<std::string> extensions{".jpg", ".jpeg", ".png",
                                                ".webp", ".bmp"};
  auto extension = file.extension().string();
  std::ranges::transform(extension, extension.begin(), [](unsigned char c) {
    return static_cast<char>(std::tolower(c));
  });
  return extensions.contains(extension);
}

decoded_image decode_image(std::span<const std::byte> file,
                           const std::string& path, const image_size& size) {
  // OpenCV's thread pool would not survive the fork of worker processes.
  static std::once_flag configured;
  std::call_once(configured, [] { cv::setNumThreads(0); });
  try {
    decoded_image result;
    cv::Mat image;
    cv::cvtColor(decode_bgr(file, result), image,
                 size.channels == 1 ? cv::COLOR_BGR2GRAY : cv::COLOR_BGR2RGB);
    auto interleaved = at::from_blob(
      image.data, {1, image.rows, image.cols, size.channels}, at::kByte);
    auto planar = resize_and_crop(interleaved.permute({0, 3, 1, 2}), size);
    auto first = static_cast<const std::byte*>(planar.data_ptr());
    result.pixels.assign(first, first + size.bytes());
    return result;
  } catch (const std::exception& e) {
    std::string_view reason = e.what();
    throw data_error(
      fmt::format("{}: cannot decode image: {}; replace or remove the file",
                  path, reason.substr(0, reason.find('\n'))));
  }
}

} // namespace caps
