// Parses NumPy's .npy format for datasets: magic string, version, header
// length, a Python dict literal as header, then the data. The bytes are used in
// place unless their order or dtype must be converted.

#include "messages/base/errors.hpp"
#include "models/io/array.hpp"
#include "models/tensor/parameter_layout.hpp"

#include <c10/util/accumulate.h>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>

namespace caps {

namespace {

constexpr std::string_view npy_magic{"\x93NUMPY"};

[[noreturn]] void fail_npy(const std::string& origin,
                           const std::string& description) {
  throw data_error(fmt::format("{}: {}", origin, description));
}

/// Returns the header text that follows `key`.
std::string_view value_of(std::string_view header, std::string_view key,
                          const std::string& origin) {
  auto position = header.find(fmt::format("'{}':", key));
  if (position == std::string_view::npos)
    fail_npy(origin, fmt::format("the header is missing '{}'", key));
  header.remove_prefix(position + key.size() + 3);
  auto first = header.find_first_not_of(' ');
  header.remove_prefix(std::min(first, header.size()));
  return header;
}

/// Converts an array with elements of type `From` to `To`.
template <class From, class To>
void convert_npy(file_array& array) {
  auto values
    = std::make_shared<std::vector<To>>(array.bytes.size() / sizeof(From));
  int64_t i = 0;
  for (auto& value : *values)
    value = static_cast<To>(element_at<From>(array.bytes.data(), i++));
  array.type = c10::CppTypeToScalarType<To>::value;
  array.bytes = std::as_bytes(std::span{*values});
  array.owner = std::move(values);
}

/// Handles uint64, which LibTorch lacks. If all values fit into int64, the
/// bytes are used as they are. Otherwise the array is converted to double.
void convert_uint64(file_array& array) {
  for (int64_t i = 0, count = array.numel(); i < count; ++i)
    if (element_at<int64_t>(array.bytes.data(), i) < 0)
      return convert_npy<uint64_t, double>(array);
}

struct npy_dtype {
  char kind;
  size_t size;
  at::ScalarType type;
  /// Set for dtypes that LibTorch lacks.
  void (*convert)(file_array&) = nullptr;
};

constexpr npy_dtype npy_dtypes[] = {
  {'b', 1, at::kBool},
  {'i', 1, at::kChar},
  {'i', 2, at::kShort},
  {'i', 4, at::kInt},
  {'i', 8, at::kLong},
  {'u', 1, at::kByte},
  {'u', 2, at::kInt, convert_npy<uint16_t, int32_t>},
  {'u', 4, at::kLong, convert_npy<uint32_t, int64_t>},
  {'u', 8, at::kLong, convert_uint64},
  {'f', 2, at::kHalf},
  {'f', 4, at::kFloat},
  {'f', 8, at::kDouble},
  {'f', sizeof(long double), at::kDouble, convert_npy<long double, double>},
};

/// Copies an array into C order and little-endian byte order.
void reorder_npy(file_array& array, size_t element_size, bool fortran_order,
                 bool big_endian) {
  auto bytes = std::make_shared<std::vector<std::byte>>(array.bytes.size());
  auto out = bytes->data();
  // In C order the last axis varies fastest, and in Fortran order the first. So
  // take the coordinates from `c_index`, last axis first, and combine them with
  // the last axis as the most significant.
  auto fortran_index = [&](size_t c_index) {
    size_t result = 0;
    for (auto axis = array.shape.rbegin(); axis != array.shape.rend(); ++axis) {
      auto extent = static_cast<size_t>(*axis);
      result = result * extent + c_index % extent;
      c_index /= extent;
    }
    return result;
  };
  for (size_t i = 0; i < array.bytes.size() / element_size; ++i) {
    auto in = array.bytes.data()
              + (fortran_order ? fortran_index(i) : i) * element_size;
    out = big_endian ? std::reverse_copy(in, in + element_size, out)
                     : std::copy_n(in, element_size, out);
  }
  array.bytes = *bytes;
  array.owner = std::move(bytes);
}

/// Parses the header's "descr", such as '<f4': byte order, kind and size in
/// bytes.
npy_dtype dtype_from(std::string_view text, const std::string& origin) {
  auto end = text.empty() ? 0 : text.find('\'', 1);
  auto name = text.starts_with('\'') && end != std::string_view::npos
                ? text.substr(1, end - 1)
                : text.substr(0, 20);
  for (const auto& dtype : npy_dtypes)
    if (name.find_first_of("<>|=") == 0
        && name.substr(1) == fmt::format("{}{}", dtype.kind, dtype.size))
      return dtype;
  fail_npy(origin, fmt::format("unsupported dtype '{}'; expected booleans, "
                               "integers or real floating-point numbers",
                               name));
}

/// Parses the header's "shape", a Python tuple such as (60000, 28, 28).
std::vector<int64_t> shape_from(std::string_view text,
                                const std::string& origin) {
  std::vector<int64_t> result;
  if (!text.starts_with('('))
    fail_npy(origin, "cannot parse the shape");
  for (text.remove_prefix(1);;) {
    while (!text.empty() && (text[0] == ' ' || text[0] == ','))
      text.remove_prefix(1);
    if (text.starts_with(')'))
      return result;
    int64_t extent = 0;
    auto [end, problem]
      = std::from_chars(text.data(), text.data() + text.size(), extent);
    if (problem != std::errc{} || extent < 0)
      fail_npy(origin, "cannot parse the shape");
    result.push_back(extent);
    text.remove_prefix(static_cast<size_t>(end - text.data()));
    if (text.starts_with('L')) // Written by Python 2.
      text.remove_prefix(1);
  }
}

/// Returns the array's size in bytes, or `nullopt` on overflow.
std::optional<size_t> size_of(const std::vector<int64_t>& shape,
                              size_t element_size) {
  auto result = element_size;
  for (auto extent : shape)
    if (__builtin_mul_overflow(result, static_cast<size_t>(extent), &result))
      return std::nullopt;
  return result;
}

} // namespace

int64_t file_array::numel() const {
  return c10::multiply_integers(shape);
}

file_array widen_unsigned(file_array array) {
  for (const auto& dtype : npy_dtypes)
    if (dtype.kind == 'u' && dtype.size == c10::elementSize(array.type)) {
      dtype.convert(array);
      break;
    }
  return array;
}

file_array parse_npy(std::span<const std::byte> content, std::string origin,
                     std::shared_ptr<const void> owner) {
  std::string_view text{reinterpret_cast<const char*>(content.data()),
                        content.size()};
  if (!text.starts_with(npy_magic) || text.size() < 12)
    fail_npy(origin, "is not a NumPy array");
  // Bytes 6 and 7 are the format version. The length of the header follows in
  // little-endian order, with two bytes in version 1 and four in later ones.
  size_t width = text[6] == 1 ? 2 : 4;
  size_t length = 0;
  for (size_t i = 0; i < width; ++i)
    length |= static_cast<size_t>(content[8 + i]) << (8 * i);
  auto begin = 8 + width + length;
  if (begin > text.size())
    fail_npy(origin, "the header is truncated");
  auto header = text.substr(8 + width, length);
  file_array result;
  auto descr = value_of(header, "descr", origin);
  auto dtype = dtype_from(descr, origin);
  result.type = dtype.type;
  result.shape = shape_from(value_of(header, "shape", origin), origin);
  auto big_endian = descr.starts_with("'>");
  auto fortran_order
    = value_of(header, "fortran_order", origin).starts_with("True");
  // Later reads are unchecked, so the shape must match the data exactly.
  auto size = size_of(result.shape, dtype.size);
  if (!size || *size != text.size() - begin)
    fail_npy(origin,
             fmt::format("is corrupt: shape {} of {} needs {} bytes, found {}",
                         shape_text(result.shape), at::toString(result.type),
                         size ? std::to_string(*size) : "too many",
                         text.size() - begin));
  result.origin = std::move(origin);
  result.bytes = content.subspan(begin);
  result.owner = std::move(owner);
  if (fortran_order || big_endian)
    reorder_npy(result, dtype.size, fortran_order, big_endian);
  if (dtype.convert != nullptr && !result.bytes.empty())
    dtype.convert(result);
  return result;
}

} // namespace caps
