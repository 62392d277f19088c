// Max pooling on [n, c, h, w], bit-identical to `at::max_pool2d` in the forward
// and backward pass. The common 2 x 2 case on the CPU has its own vectorized
// kernel, because LibTorch's is a slow scalar loop. All other cases go to
// LibTorch.

#include "models/nets/max_pool.hpp"

#include "models/kernels/vector_loop.hpp"

#include <ATen/ops/empty.h>
#include <ATen/ops/max_pool2d.h>

#include <torch/csrc/autograd/custom_function.h>

#include <algorithm>
#include <bit>
#include <type_traits>

namespace caps {

namespace {

/// Input and output sizes of 2 x 2 pooling on [n, c, h, w]. An odd last row or
/// column is ignored.
struct pool_2x2_sizes {
  int64_t planes;
  int64_t height;
  int64_t width;
  int64_t rows;
  int64_t columns;

  explicit pool_2x2_sizes(at::IntArrayRef in)
    : planes(in[0] * in[1]), height(in[2]), width(in[3]), rows(height / 2),
      columns(width / 2) {}
};

/// Index type as wide as `Real`, so that both have the same number of SIMD
/// lanes.
template <class Real>
using place = std::conditional_t<sizeof(Real) == 4, int32_t, int64_t>;

// Short loops vectorize only if they are not unrolled first.
#ifdef __clang__
#define CAPS_ONE_VECTOR CAPS_INDEPENDENT_ITERATIONS
#else
#define CAPS_ONE_VECTOR                                                        \
  CAPS_INDEPENDENT_ITERATIONS                                                  \
  _Pragma("GCC unroll 1")
#endif

/// Calls `body(i)` for each i in [0, n), in blocks of a fixed size. The last
/// block may overlap the previous one, which for short rows is cheaper than a
/// scalar tail. `body` must therefore tolerate a second call with the same i.
template <class Body>
void for_row(int64_t n, Body body) {
  auto in_blocks = [&]<int64_t Size>(std::integral_constant<int64_t, Size>) {
    for (int64_t first = 0; first < n; first += Size) {
      auto begin = std::min(first, n - Size);
      CAPS_ONE_VECTOR
      for (int64_t i = 0; i < Size; ++i)
        body(begin + i);
    }
  };
  if (n >= 8)
    in_blocks(std::integral_constant<int64_t, 8>{});
  else if (n >= 4)
    in_blocks(std::integral_constant<int64_t, 4>{});
  else
    in_blocks(std::integral_constant<int64_t, 1>{});
}

/// Calls `body(first, upper)` for each output row, with its offset and that of
/// its upper input row.
template <class Body>
void for_each_row(const pool_2x2_sizes& sizes, Body body) {
  fused::with_best_instructions([=] {
    for (int64_t plane = 0; plane < sizes.planes; ++plane)
      for (int64_t row = 0; row < sizes.rows; ++row)
        body((plane * sizes.rows + row) * sizes.columns,
             (plane * sizes.height + 2 * row) * sizes.width);
  });
}

/// Writes each window's maximum to `out` and its row-major position (0 to 3) to
/// `choice`. The first of equal values wins, but the last NaN wins over all.
template <class Real>
void pool(const pool_2x2_sizes& sizes, const Real* in, Real* out,
          place<Real>* choice) {
  for_each_row(sizes, [=](int64_t first, int64_t top) {
    auto upper = in + top;
    auto lower = upper + sizes.width;
    for_row(sizes.columns, [=](int64_t i) {
      auto best = upper[2 * i];
      place<Real> where = 0;
      // `value != value` tests for NaN. The bitwise OR avoids the branch of
      // `||`, so that the loop vectorizes.
      auto offer = [&](Real value, place<Real> here) {
        auto better = (value > best) | (value != value);
        best = better ? value : best;
        where = better ? here : where;
      };
      offer(upper[2 * i + 1], 1);
      offer(lower[2 * i], 2);
      offer(lower[2 * i + 1], 3);
      out[first + i] = best;
      choice[first + i] = where;
    });
  });
}

/// Backward pass: routes each gradient to its window's maximum.
template <class Real>
void unpool(const pool_2x2_sizes& sizes, const Real* in,
            const place<Real>* choice, Real* out) {
  // An odd last row or column is in no window, so the loop below does not write
  // it.
  if (sizes.height != 2 * sizes.rows || sizes.width != 2 * sizes.columns)
    std::fill_n(out, sizes.planes * sizes.height * sizes.width, Real{0});
  for_each_row(sizes, [=](int64_t first, int64_t top) {
    auto upper = out + top;
    auto lower = upper + sizes.width;
    for_row(sizes.columns, [=](int64_t i) {
      auto bits = std::bit_cast<place<Real>>(in[first + i]);
      auto where = choice[first + i];
      // Use a bit mask, because a conditional compiles to a branch.
      auto if_at = [=](place<Real> here) {
        return std::bit_cast<Real>(bits & -place<Real>{where == here});
      };
      upper[2 * i] = if_at(0);
      upper[2 * i + 1] = if_at(1);
      lower[2 * i] = if_at(2);
      lower[2 * i + 1] = if_at(3);
    });
  });
}

/// Calls `f` with a value of the tensor's element type.
template <class F>
void dispatch_real(const at::Tensor& input, F f) {
  if (input.scalar_type() == at::kFloat)
    f(float{});
  else
    f(double{});
}

/// Connects `pool` and `unpool` to autograd.
class max_pool_2x2 : public torch::autograd::Function<max_pool_2x2> {
public:
  using context = torch::autograd::AutogradContext;

  static at::Tensor forward(context* ctx, const at::Tensor& input) {
    auto in = input.contiguous();
    pool_2x2_sizes sizes{in.sizes()};
    auto out = at::empty({in.size(0), in.size(1), sizes.rows, sizes.columns},
                         in.options());
    auto is_float = in.scalar_type() == at::kFloat;
    auto choice = at::empty(out.sizes(), is_float ? at::kInt : at::kLong);
    dispatch_real(in, [&]<class Real>(Real) {
      pool(sizes, in.data_ptr<Real>(), out.data_ptr<Real>(),
           choice.data_ptr<place<Real>>());
    });
    ctx->save_for_backward({choice});
    ctx->saved_data["shape"] = in.sizes();
    return out;
  }

  static torch::autograd::variable_list
  backward(context* ctx, const torch::autograd::variable_list& gradients) {
    auto in = gradients.front().contiguous();
    auto choice = ctx->get_saved_variables().front();
    auto out = at::empty(ctx->saved_data["shape"].toIntVector(), in.options());
    dispatch_real(in, [&]<class Real>(Real) {
      unpool(pool_2x2_sizes{out.sizes()}, in.data_ptr<Real>(),
             choice.data_ptr<place<Real>>(), out.data_ptr<Real>());
    });
    return {out};
  }
};

} // namespace

at::Tensor max_pool(const at::Tensor& input, const window& geometry) {
  auto type = input.scalar_type();
  if (geometry.size == 2 && geometry.stride == 2 && geometry.padding == 0
      && input.device().is_cpu() && (type == at::kFloat || type == at::kDouble))
    return max_pool_2x2::apply(input);
  return at::max_pool2d(input, {geometry.size, geometry.size},
                        {geometry.stride, geometry.stride},
                        {geometry.padding, geometry.padding});
}

} // namespace caps
