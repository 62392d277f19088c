// The wire encoding of PowerSGD's low-rank factors (see powersgd.hpp). It packs
// the shapes of a vector's matrices, and multiplies the factors out at the
// receiver. A rank of 0 marks a range that is sent uncompressed.

#include "models/compression/low_rank.hpp"

#include "messages/base/errors.hpp"
#include "models/compression/varint.hpp"
#include "models/kernels/vector_loop.hpp"

#include <ATen/ops/tensor.h>

#include <fmt/format.h>

#include <algorithm>

namespace caps {

at::Tensor pack_shapes(std::span<const matrix_factors> matrices) {
  std::vector<uint8_t> bytes;
  for (const auto& matrix : matrices)
    for (auto number : {matrix.rows, matrix.columns, matrix.rank})
      append_varint(bytes, number);
  return at::tensor(bytes, at::kByte);
}

std::vector<matrix_factors> unpack_shapes(const at::Tensor& bytes,
                                          int64_t numel) {
  std::vector<matrix_factors> result;
  int64_t end = 0;
  for (varint_reader reader{bytes, "shapes"}; !reader.at_end();) {
    auto rows = reader.next();
    auto columns = reader.next();
    auto rank = reader.next();
    auto left = numel - end;
    // The shapes are untrusted. Divide, because rows * columns could overflow.
    if (rows == 0 || columns == 0 || rows > left || columns > left / rows
        || rank > std::min(rows, columns))
      throw error(fmt::format("invalid packed matrix {}: {} rows, {} columns "
                              "and rank {}, with {} of {} elements remaining",
                              result.size(), rows, columns, rank, left, numel));
    result.push_back({rows, columns, rank});
    end += rows * columns;
  }
  if (end != numel)
    throw error(
      fmt::format("the packed matrices hold {} of {} elements", end, numel));
  return result;
}

template <class T>
void add_products(const compressed_vector& compressed, T weight, T* target) {
  auto value = static_cast<const T*>(compressed.values.data_ptr<T>());
  for (const auto& matrix :
       unpack_shapes(compressed.indices, compressed.numel)) {
    if (matrix.rank == 0)
      fused::loop(matrix.numel(),
                  [=](int64_t i) { target[i] += weight * value[i]; });
    else
      fused::with_best_instructions([=] {
        // Add the product row by row, without a temporary matrix.
        auto second = value + matrix.rank * matrix.rows;
        for (int64_t row = 0; row < matrix.rows; ++row)
          for (int64_t k = 0; k < matrix.rank; ++k) {
            auto factor = weight * value[k * matrix.rows + row];
            auto out = target + row * matrix.columns;
            auto in = second + k * matrix.columns;
            CAPS_INDEPENDENT_ITERATIONS
            for (int64_t i = 0; i < matrix.columns; ++i)
              out[i] += factor * in[i];
          }
      });
    value += matrix.factors_numel();
    target += matrix.numel();
  }
}

template void add_products(const compressed_vector&, float, float*);
template void add_products(const compressed_vector&, double, double*);

} // namespace caps
