#include "models/io/jpeg_check.hpp"

#include "messages/base/errors.hpp"

#include <array>
#include <csetjmp>
#include <cstdio>

// libjpeg's headers need <cstdio>, and this order.
// clang-format off
#include <jpeglib.h>
#include <jerror.h>
// clang-format on

namespace caps {

namespace {

struct jpeg_checker {
  jpeg_decompress_struct decoder{};
  jpeg_error_mgr errors{};
  std::jmp_buf on_failure{};
  std::array<char, JMSG_LENGTH_MAX> message{};
  jpeg_state state = jpeg_state::valid;

  ~jpeg_checker() { jpeg_destroy_decompress(&decoder); }

  [[noreturn]] static void on_error(j_common_ptr info) {
    auto& self = *static_cast<jpeg_checker*>(info->client_data);
    info->err->format_message(info, self.message.data());
    std::longjmp(self.on_failure, 1);
  }

  static void on_message(j_common_ptr info, int level) {
    if (level >= 0)
      return; // A trace message.
    switch (info->err->msg_code) {
      case JWRN_ADOBE_XFORM:
      case JWRN_EXTRANEOUS_DATA:
      case JWRN_JFIF_MAJOR:
      case JWRN_NOT_SEQUENTIAL:
        static_cast<jpeg_checker*>(info->client_data)->state
          = jpeg_state::irregular;
        return;
      default:
        on_error(info);
    }
  }

  bool decode(const std::span<const std::byte>& file) {
    decoder.client_data = this;
    decoder.err = jpeg_std_error(&errors);
    errors.error_exit = on_error;
    errors.emit_message = on_message;
    if (setjmp(on_failure) != 0)
      return false;
    jpeg_create_decompress(&decoder);
    jpeg_mem_src(&decoder, reinterpret_cast<const unsigned char*>(file.data()),
                 file.size());
    jpeg_read_header(&decoder, TRUE);
    jpeg_read_coefficients(&decoder);
    return true;
  }
};

} // namespace

jpeg_state check_jpeg(std::span<const std::byte> file) {
  jpeg_checker checker;
  if (!checker.decode(file))
    throw data_error(checker.message.data());
  return checker.state;
}

} // namespace caps
