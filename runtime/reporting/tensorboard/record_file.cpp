#include "runtime/reporting/tensorboard/record_file.hpp"

#include <boost/crc.hpp>

#include <string>

namespace caps {

namespace {

/// The Castagnoli polynomial, with reflected input and output.
using crc32c
  = boost::crc_optimal<32, 0x1EDC6F41, 0xFFFFFFFF, 0xFFFFFFFF, true, true>;

template <class Integer>
std::string little_endian_bytes(Integer x) {
  std::string result;
  for (size_t i = 0; i < sizeof x; ++i)
    result += static_cast<char>(x >> (8 * i) & 0xFF);
  return result;
}

} // namespace

uint32_t masked_crc(std::string_view bytes) {
  crc32c sum;
  sum.process_bytes(bytes.data(), bytes.size());
  uint32_t x = sum.checksum();
  return (x >> 15 | x << 17) + 0xA282EAD8u;
}

void record_file::append(std::string_view record) {
  auto bytes = little_endian_bytes(uint64_t{record.size()});
  bytes += little_endian_bytes(masked_crc(bytes));
  bytes += record;
  bytes += little_endian_bytes(masked_crc(record));
  out_.append(bytes);
}

} // namespace caps
