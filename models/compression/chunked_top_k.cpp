// Keeps the elements of largest magnitude in each chunk of each parameter
// tensor, as DeMo (Peng et al. 2024) and SparseLoCo (Sarfi et al. 2025) do. A
// chunk is a rectangular tile of a matrix, optionally transformed by a DCT.
// This file also packs the kept indices and values into bit fields, and
// validates them at the receiver. Unpacked positions refer to a vector that
// stores one chunk after another, which `from_chunks` turns back into the
// parameters' order.

#include "models/compression/chunked_top_k.hpp"

#include "messages/base/errors.hpp"

#include <ATen/ops/cat.h>
#include <ATen/ops/empty.h>
#include <ATen/ops/empty_like.h>
#include <ATen/ops/zeros.h>

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <numbers>
#include <numeric>
#include <span>

namespace caps {

namespace {

int64_t bytes_for(int64_t bits) {
  return (bits + 7) / 8;
}

/// Appends fields of up to 32 bits to a uint8 tensor on the CPU.
class bit_writer {
public:
  explicit bit_writer(int64_t total_bits)
    : bytes_(at::zeros({bytes_for(total_bits)}, at::kByte)),
      data_(bytes_.data_ptr<uint8_t>()) {}

  /// @pre 0 <= value < 2^bits
  void write(int64_t value, int bits) {
    auto byte = data_ + position_ / 8;
    for (auto rest = value << (position_ % 8); rest != 0; rest >>= 8)
      *byte++ |= static_cast<uint8_t>(rest);
    position_ += bits;
  }

  const at::Tensor& bytes() const noexcept { return bytes_; }

private:
  at::Tensor bytes_;
  uint8_t* data_;
  int64_t position_ = 0;
};

/// The inverse of `bit_writer`. The caller checks the length.
class bit_reader {
public:
  explicit bit_reader(const at::Tensor& bytes)
    : bytes_(bytes.cpu().contiguous()), next_(bytes_.data_ptr<uint8_t>()) {}

  int64_t read(int bits) {
    for (; buffered_ < bits; buffered_ += 8)
      buffer_ |= int64_t{*next_++} << buffered_;
    auto value = buffer_ & ((int64_t{1} << bits) - 1);
    buffer_ >>= bits;
    buffered_ -= bits;
    return value;
  }

private:
  at::Tensor bytes_;
  const uint8_t* next_;
  int64_t buffer_ = 0;
  int buffered_ = 0;
};

int64_t largest_divisor(int64_t number, int64_t bound) {
  auto divisor = std::min(number, bound);
  while (number % divisor != 0)
    --divisor;
  return divisor;
}

/// Returns the orthonormal DCT-II matrix, with one frequency per row.
at::Tensor dct_basis(int64_t side) {
  auto basis = at::empty({side, side}, at::kDouble);
  auto element = basis.data_ptr<double>();
  auto n = static_cast<double>(side);
  for (int k = 0; k < side; ++k)
    for (int i = 0; i < side; ++i)
      *element++ = std::sqrt((k == 0 ? 1 : 2) / n)
                   * std::cos(std::numbers::pi * (i + 0.5) * k / n);
  return basis;
}

/// Appends the codes of `values`, and sets the 2^bits `levels`, initially 0.
void quantize_tensor(std::span<const double> values, int bits,
                     bit_writer& codes, std::span<double> levels) {
  // Center the bins on the mean. Together they span six standard deviations.
  constexpr double range_in_deviations = 6;
  auto count = static_cast<double>(values.size());
  auto bins = static_cast<double>(levels.size());
  auto mean = std::accumulate(values.begin(), values.end(), 0.0) / count;
  double squares = 0;
  for (auto value : values)
    squares += (value - mean) * (value - mean);
  auto width = squares > 0
                 ? range_in_deviations * std::sqrt(squares / (count - 1)) / bins
                 : 1;
  // Assign each value to a bin. Outliers go into the first or the last bin.
  std::vector<double> members(levels.size());
  for (auto value : values) {
    auto bin = std::nearbyint((value - mean) / width + bins / 2);
    // Unlike std::clamp, these two also map NaN to a bin.
    auto code = static_cast<size_t>(std::fmin(std::fmax(bin, 0), bins - 1));
    codes.write(static_cast<int64_t>(code), bits);
    levels[code] += value;
    ++members[code];
  }
  // Decode each bin as the mean of its members, which minimizes the squared
  // error.
  for (size_t code = 0; code < levels.size(); ++code)
    levels[code] /= std::max(1.0, members[code]);
}

void require_field(std::string_view name, const at::Tensor& field,
                   at::ScalarType type, int64_t numel) {
  if (!field.defined() || field.scalar_type() != type || field.dim() != 1
      || field.numel() != numel)
    throw error(fmt::format("malformed sparse update: '{}' must be a vector of "
                            "{} elements of type {}",
                            name, numel, c10::toString(type)));
}

} // namespace

int chunked_top_k::grid::index_bits() const noexcept {
  return static_cast<int>(
    std::bit_width(static_cast<uint64_t>(chunk_numel() - 1)));
}

chunked_top_k::chunked_top_k(const parameter_layout& layout,
                             const chunked_top_k_options& options,
                             at::TensorOptions tensor_options)
  : options_(options), tensor_options_(tensor_options) {
  for (const auto& entry : layout.entries()) {
    if (entry.numel == 0)
      continue;
    auto [count, rows, columns] = entry.matrices();
    // Sides that divide the matrix give equal chunks without padding.
    auto height = largest_divisor(rows, options.chunk);
    auto width = largest_divisor(columns, options.chunk);
    auto top_k = options.top_k;
    if (options.same_density)
      top_k = std::llrint(static_cast<double>(top_k * height * width)
                          / static_cast<double>(options.chunk * options.chunk));
    const auto& added = grids_.emplace_back(
      grid{entry.offset, count * rows / height, columns / width, height, width,
           std::clamp<int64_t>(top_k, 1, height * width)});
    kept_ += added.kept();
    index_bits_ += added.kept() * added.index_bits();
    for (auto side : {height, width})
      if (options.dct && !bases_.contains(side))
        bases_[side] = dct_basis(side).to(tensor_options);
  }
}

// -- chunks -------------------------------------------------------------------

at::Tensor chunked_top_k::to_chunks(const at::Tensor& vector,
                                    const grid& tensor) const {
  // A matrix is stored row by row, so the rows of one chunk lie apart. Swapping
  // the two middle axes gives [down, across, height, width], where the last two
  // axes are one chunk.
  auto chunks
    = vector.narrow(0, tensor.offset, tensor.numel())
        .view({tensor.down, tensor.height, tensor.across, tensor.width})
        .transpose(1, 2);
  if (options_.dct)
    chunks = bases_.at(tensor.height)
               .matmul(chunks.matmul(bases_.at(tensor.width).t()));
  return chunks.reshape({tensor.chunks(), tensor.chunk_numel()});
}

at::Tensor chunked_top_k::from_chunks(const at::Tensor& chunks) const {
  auto result = at::empty_like(chunks);
  for (const auto& tensor : grids_) {
    auto part
      = chunks.narrow(0, tensor.offset, tensor.numel())
          .view({tensor.down, tensor.across, tensor.height, tensor.width});
    if (options_.dct)
      part = bases_.at(tensor.height)
               .t()
               .matmul(part.matmul(bases_.at(tensor.width)));
    result.narrow(0, tensor.offset, tensor.numel())
      .view({tensor.down, tensor.height, tensor.across, tensor.width})
      .copy_(part.transpose(1, 2));
  }
  return result;
}

// -- packing ------------------------------------------------------------------

packed_chunks chunked_top_k::pack(const at::Tensor& vector) const {
  // Select on the vector's device. Sort each chunk's indices, so that the
  // receiver can rule out duplicates by checking their order.
  std::vector<at::Tensor> indices;
  std::vector<at::Tensor> values;
  for (const auto& tensor : grids_) {
    auto chunks = to_chunks(vector, tensor);
    auto largest = std::get<1>(chunks.abs().topk(
      tensor.top_k, /*dim=*/1, /*largest=*/true, /*sorted=*/false));
    auto ascending = std::get<0>(largest.sort(1));
    indices.push_back(ascending.flatten());
    values.push_back(chunks.gather(1, ascending).flatten());
  }
  // Indices are relative to their chunk, so a 64 x 64 chunk needs only 12 bits.
  auto all_indices = at::cat(indices).cpu();
  auto index = all_indices.data_ptr<int64_t>();
  bit_writer writer{index_bits_};
  for (const auto& tensor : grids_)
    for (int64_t i = 0; i < tensor.kept(); ++i)
      writer.write(*index++, tensor.index_bits());
  packed_chunks message{writer.bytes(), at::cat(values), {}};
  if (options_.bits > 0)
    quantize(message);
  return message;
}

std::map<std::string, int64_t> chunked_top_k::packed_numels() const {
  auto bits = options_.bits;
  return {{"indices", bytes_for(index_bits_)},
          {"values", bits > 0 ? bytes_for(kept_ * bits) : kept_},
          {"levels", bits > 0 ? std::ssize(grids_) << bits : 0}};
}

void chunked_top_k::quantize(packed_chunks& message) const {
  auto bins = int64_t{1} << options_.bits;
  auto values = message.values.cpu().to(at::kDouble);
  auto levels = at::zeros({std::ssize(grids_) * bins}, at::kDouble);
  auto value = values.data_ptr<double>();
  auto level = levels.data_ptr<double>();
  bit_writer codes{kept_ * options_.bits};
  for (const auto& tensor : grids_) {
    quantize_tensor({value, value + tensor.kept()},
                    static_cast<int>(options_.bits), codes,
                    {level, level + bins});
    value += tensor.kept();
    level += bins;
  }
  message.values = codes.bytes();
  message.levels = levels.to(tensor_options_.dtype());
}

// -- unpacking ----------------------------------------------------------------

kept_elements chunked_top_k::unpack(const packed_chunks& message) const {
  return {unpack_positions(message.indices), unpack_values(message)};
}

at::Tensor chunked_top_k::unpack_positions(const at::Tensor& indices) const {
  require_field("indices", indices, at::kByte, bytes_for(index_bits_));
  auto positions = at::empty({kept_}, at::kLong);
  auto position = positions.data_ptr<int64_t>();
  bit_reader reader{indices};
  for (const auto& tensor : grids_)
    for (int64_t chunk = 0; chunk < tensor.chunks(); ++chunk)
      for (int64_t i = 0, previous = -1; i < tensor.top_k; ++i) {
        auto index = reader.read(tensor.index_bits());
        if (index <= previous || index >= tensor.chunk_numel())
          throw error(fmt::format("malformed sparse update: index {} is out of "
                                  "order or outside its chunk of {} elements",
                                  index, tensor.chunk_numel()));
        *position++ = tensor.offset + chunk * tensor.chunk_numel() + index;
        previous = index;
      }
  return positions.to(tensor_options_.device());
}

at::Tensor chunked_top_k::unpack_values(const packed_chunks& message) const {
  auto type = tensor_options_.dtype().toScalarType();
  if (options_.bits == 0) {
    require_field("values", message.values, type, kept_);
    return message.values.to(tensor_options_.device());
  }
  auto bins = int64_t{1} << options_.bits;
  require_field("values", message.values, at::kByte,
                bytes_for(kept_ * options_.bits));
  require_field("levels", message.levels, type, std::ssize(grids_) * bins);
  // Each tensor has its own levels. Turn the codes into indices of the whole
  // table, so that one lookup decodes all of them.
  auto choices = at::empty({kept_}, at::kLong);
  auto choice = choices.data_ptr<int64_t>();
  bit_reader codes{message.values};
  int64_t first_level = 0;
  for (const auto& tensor : grids_) {
    for (int64_t i = 0; i < tensor.kept(); ++i)
      *choice++ = first_level + codes.read(static_cast<int>(options_.bits));
    first_level += bins;
  }
  return message.levels.cpu()
    .index_select(0, choices)
    .to(tensor_options_.device());
}

} // namespace caps
