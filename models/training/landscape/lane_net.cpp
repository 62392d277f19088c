#include "models/training/landscape/lane_net.hpp"

#include "models/kernels/vector_loop.hpp"
#include "models/tensor/parameter_vector.hpp"

#include <ATen/ops/empty.h>
#include <ATen/ops/zeros.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// One number of all samples. Loops over it become vectors.
using lanes = float[lane_count];

const lanes& lanes_at(const float* x) {
  return *reinterpret_cast<const lanes*>(x);
}

lanes& lanes_at(float* x) {
  return *reinterpret_cast<lanes*>(x);
}

/// As `at::relu`, which keeps NaN.
void rectify(float* x, int64_t n) {
  fused::loop(n, [=](int64_t i) { x[i] = x[i] < 0 ? 0.f : x[i]; });
}

/// The largest numbers of `rows` (each of `width` pixels), side by side, in
/// windows of `side` pixels; NaN is larger than any. They may become zero at
/// least.
void pool_rows(const float* rows, int64_t width, int64_t side, bool rectifies,
               float* out) {
  fused::with_best_instructions([=] {
    for (int64_t x = 0; x < width / side; ++x) {
      lanes best;
      std::copy_n(rows + x * side * lane_count, lane_count, best);
      for (int64_t dy = 0; dy < side; ++dy)
        for (int64_t dx = 0; dx < side; ++dx) {
          const auto& in
            = lanes_at(rows + (dy * width + x * side + dx) * lane_count);
          CAPS_INDEPENDENT_ITERATIONS
          for (int64_t i = 0; i < lane_count; ++i)
            best[i] = (in[i] > best[i]) | (in[i] != in[i]) ? in[i] : best[i];
        }
      auto& to = lanes_at(out + x * lane_count);
      CAPS_INDEPENDENT_ITERATIONS
      for (int64_t i = 0; i < lane_count; ++i)
        to[i] = rectifies && best[i] < 0 ? 0.f : best[i];
    }
  });
}

} // namespace

lane_net::memory::memory(const lane_net& net) {
  int64_t rows = 0;
  for (const auto& x : net.stages_) {
    results_.push_back(at::zeros({x.result_numel()}, at::kFloat));
    if (x.pool > 1)
      rows = std::max(rows, x.outputs * x.pool * x.out_width * lane_count);
  }
  rows_ = at::empty({rows}, at::kFloat);
}

lane_net::lane_net(const layered_net& model, std::vector<stage> stages)
  : layout_(model.layout_ptr()), stages_(std::move(stages)) {
  for (auto& x : stages_) {
    x.weights_at = std::exchange(numel_, numel_ + x.outputs * x.depth());
    x.bias_at = std::exchange(numel_, numel_ + x.outputs);
  }
}

std::unique_ptr<const lane_net> lane_net::make(const net& model) {
  auto layered = dynamic_cast<const layered_net*>(&model);
  if (layered == nullptr || model.layout().numel() > numel_max)
    return nullptr;
  auto stages = stages_of(*layered);
  if (stages.empty())
    return nullptr;
  return std::unique_ptr<const lane_net>{
    new lane_net{*layered, std::move(stages)}};
}

/// Empty if there is a layer that is none of these.
std::vector<lane_net::stage> lane_net::stages_of(const layered_net& model) {
  const auto& sample = model.sample();
  std::vector<stage> result;
  // Of what the next stage takes.
  image_shape in{1, 1, 1};
  if (sample.size() == 3)
    in = {sample[0], sample[1], sample[2]};
  else if (sample.size() == 1)
    in.channels = sample[0];
  else
    return {};
  const auto& entries = model.layout().entries();
  auto take = [&](const layer_step& step) {
    if (auto conv = std::get_if<conv_step>(&step)) {
      stage x;
      x.weight = conv->weight;
      x.bias = conv->bias;
      x.inputs = in.channels;
      x.kernel = conv->kernel.size;
      x.stride = conv->kernel.stride;
      x.padding = conv->kernel.padding;
      x.height = in.height + 2 * x.padding;
      x.width = in.width + 2 * x.padding;
      x.outputs = entries[x.weight].shape[0];
      x.out_height = conv->kernel.positions(in.height);
      x.out_width = conv->kernel.positions(in.width);
      in = {x.outputs, x.out_height, x.out_width};
      if (!result.empty())
        result.back().border = x.padding;
      result.push_back(x);
      return true;
    }
    if (auto linear = std::get_if<linear_step>(&step)) {
      stage x;
      x.weight = linear->weight;
      x.bias = linear->bias;
      x.inputs = in.numel();
      x.outputs = entries[x.weight].shape[0];
      in = {x.outputs, 1, 1};
      result.push_back(x);
      return true;
    }
    if (std::holds_alternative<flatten_step>(step))
      return true;
    if (result.empty())
      return false;
    auto& last = result.back();
    if (std::holds_alternative<relu_step>(step)) {
      last.relu = true;
      return true;
    }
    auto pool = std::get_if<pool_step>(&step);
    if (pool == nullptr || last.pool > 1 || pool->how.padding != 0
        || pool->how.size != pool->how.stride)
      return false;
    last.pool = pool->how.size;
    in = {in.channels, in.height / last.pool, in.width / last.pool};
    return true;
  };
  if (!std::ranges::all_of(model.steps(), take))
    return {};
  return result;
}

at::Tensor lane_net::pack(const at::Tensor& weights) const {
  auto result = at::zeros({numel_}, weights.options());
  auto to = result.data_ptr<float>();
  const auto& entries = layout_->entries();
  auto from = [&](size_t which) {
    return weights.data_ptr<float>() + entries[which].offset;
  };
  for (const auto& x : stages_) {
    pack_weights(from(x.weight), x.outputs, x.depth(), to + x.weights_at);
    if (x.bias)
      std::copy_n(from(*x.bias), x.outputs, to + x.bias_at);
  }
  return result;
}

std::vector<at::Tensor> lane_net::pack_samples(const at::Tensor& input) const {
  const auto& first = stages_.front();
  auto all = input.contiguous();
  auto from = all.data_ptr<float>();
  auto count = all.size(0);
  // A linear layer takes a picture as one row of pixels.
  auto height = first.height - 2 * first.padding;
  auto width = first.width - 2 * first.padding;
  std::vector<at::Tensor> result;
  for (int64_t begin = 0; begin < count; begin += lane_count) {
    auto numel = first.inputs * first.height * first.width * lane_count;
    result.push_back(at::zeros({numel}, at::kFloat));
    auto to = result.back().data_ptr<float>();
    auto end = std::min(count, begin + lane_count);
    for (auto sample = begin; sample < end; ++sample)
      for (int64_t c = 0; c < first.inputs; ++c)
        for (int64_t y = 0; y < height; ++y)
          for (int64_t x = 0; x < width; ++x) {
            auto pixel = (c * first.height + y + first.padding) * first.width
                         + x + first.padding;
            to[pixel * lane_count + sample - begin]
              = from[((sample * first.inputs + c) * height + y) * width + x];
          }
  }
  return result;
}

void lane_net::compute(const stage& x, const float* weights, const float* in,
                       float* out, memory& own) {
  auto& rows = own.row_begins_;
  rows.resize(static_cast<size_t>(x.depth()));
  auto result_width = x.result_width() * lane_count;
  auto result_plane = x.result_height() * result_width;
  auto row_width = x.out_width * lane_count;
  auto pooled = x.pool > 1;
  auto rows_of_window = own.rows_.data_ptr<float>();
  for (int64_t y = 0; y < x.out_height / x.pool * x.pool; ++y) {
    auto place
      = out + (y / x.pool + x.border) * result_width + x.border * lane_count;
    lane_product row;
    row.outputs = x.outputs;
    row.weights = weights + x.weights_at;
    row.bias = weights + x.bias_at;
    row.out = pooled ? rows_of_window + y % x.pool * row_width : place;
    row.out_stride = pooled ? x.pool * row_width : result_plane;
    // Where windows lie side by side, so do the pixels that they begin with.
    auto at_once = x.stride == 1 ? x.out_width : 1;
    row.width = at_once * lane_count;
    for (int64_t left = 0; left < x.out_width; left += at_once) {
      auto begin = rows.begin();
      for (int64_t c = 0; c < x.inputs; ++c)
        for (int64_t ky = 0; ky < x.kernel; ++ky)
          for (int64_t kx = 0; kx < x.kernel; ++kx)
            *begin++ = in
                       + ((c * x.height + y * x.stride + ky) * x.width
                          + left * x.stride + kx)
                           * lane_count;
      row.rows = rows;
      multiply(row);
      row.out += row.width;
    }
    if (pooled && (y + 1) % x.pool == 0)
      for (int64_t m = 0; m < x.outputs; ++m)
        pool_rows(rows_of_window + m * x.pool * row_width, x.out_width, x.pool,
                  x.relu, place + m * result_plane);
    else if (!pooled && x.relu)
      for (int64_t m = 0; m < x.outputs; ++m)
        rectify(place + m * result_plane, row_width);
  }
}

std::span<const float> lane_net::forward(const at::Tensor& packed_weights,
                                         const at::Tensor& samples,
                                         memory& own) const {
  auto weights = packed_weights.data_ptr<float>();
  const auto* in = samples.data_ptr<float>();
  for (size_t i = 0; i < stages_.size(); ++i) {
    auto out = own.results_[i].data_ptr<float>();
    compute(stages_[i], weights, in, out, own);
    in = out;
  }
  return {in, static_cast<size_t>(stages_.back().result_numel())};
}

} // namespace caps
