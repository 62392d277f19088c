#include "tests/support/array_maker.hpp"

#include <fmt/format.h>
#include <minizip/zip.h>

#include <fstream>
#include <stdexcept>

namespace caps::test {

namespace {

const char* type_of(at::ScalarType type) {
  switch (type) {
    case at::kByte:
      return "|u1";
    case at::kInt:
      return "<i4";
    case at::kLong:
      return "<i8";
    case at::kDouble:
      return "<f8";
    case at::kFloat:
      return "<f4";
    default:
      throw std::runtime_error("unsupported dtype for a test array");
  }
}

} // namespace

std::string npy_of(const at::Tensor& tensor) {
  std::string shape;
  for (auto extent : tensor.sizes())
    shape += std::to_string(extent) + ",";
  auto header
    = fmt::format("{{'descr': '{}', 'fortran_order': False, 'shape': ({}), }}",
                  type_of(tensor.scalar_type()), shape);
  header.resize((header.size() + 11 + 63) / 64 * 64 - 11, ' ');
  header += '\n';
  std::string result{"\x93NUMPY\x01\x00", 8};
  result += static_cast<char>(header.size() & 255);
  result += static_cast<char>(header.size() >> 8);
  auto plain = tensor.contiguous();
  return result + header
         + std::string{static_cast<const char*>(plain.data_ptr()),
                       static_cast<size_t>(plain.nbytes())};
}

void write_npz(const std::filesystem::path& file,
               const std::map<std::string, at::Tensor>& arrays,
               bool compressed) {
  auto archive = zipOpen64(file.c_str(), APPEND_STATUS_CREATE);
  for (const auto& [name, x] : arrays) {
    auto content = npy_of(x);
    zipOpenNewFileInZip64(archive, (name + ".npy").c_str(), nullptr, nullptr, 0,
                          nullptr, 0, nullptr, compressed ? Z_DEFLATED : 0, 6,
                          1);
    zipWriteInFileInZip(archive, content.data(),
                        static_cast<unsigned>(content.size()));
    zipCloseFileInZip(archive);
  }
  zipClose(archive, nullptr);
}

} // namespace caps::test
