// The built-in GPT language model.

#include "models/nets/gpt.hpp"

#include "messages/base/errors.hpp"
#include "models/nets/layers.hpp"

#include <ATen/ops/baddbmm.h>
#include <ATen/ops/embedding.h>
#include <ATen/ops/full.h>
#include <ATen/ops/gelu.h>
#include <ATen/ops/linear.h>

#include <fmt/format.h>

#include <cmath>
#include <limits>

namespace caps {

namespace {

constexpr double gpt_initial_std = 0.02;

/// Causal self-attention followed by a two-layer perceptron. Each has a layer
/// normalization before it and a residual connection around it.
class transformer_block {
public:
  transformer_block(parameter_layout& layout, const std::string& name,
                    const gpt_options& options)
    : heads_(options.heads), dropout_(options.dropout),
      attention_norm_(layout, name + ".ln_1", options.width, options.bias),
      attention_in_(layout, name + ".attn.c_attn", options.width,
                    3 * options.width, options.bias),
      attention_out_(layout, name + ".attn.c_proj", options.width,
                     options.width, options.bias),
      mlp_norm_(layout, name + ".ln_2", options.width, options.bias),
      mlp_in_(layout, name + ".mlp.c_fc", options.width, 4 * options.width,
              options.bias),
      mlp_out_(layout, name + ".mlp.c_proj", 4 * options.width, options.width,
               options.bias) {}

  /// @param stream the residual stream, of shape [n, length, width] like the
  ///   result
  /// @param mask shape [length, length], added to the attention logits
  at::Tensor operator()(const forward_pass& pass, at::Tensor stream,
                        const at::Tensor& mask) const {
    stream = stream.add(
      dropout_(pass, attention(pass, attention_norm_(pass, stream), mask)));
    auto hidden = at::gelu(mlp_in_(pass, mlp_norm_(pass, stream)));
    return stream.add(dropout_(pass, mlp_out_(pass, hidden)));
  }

private:
  at::Tensor attention(const forward_pass& pass, const at::Tensor& input,
                       const at::Tensor& mask) const {
    auto n = input.size(0);
    auto length = input.size(1);
    auto head_width = input.size(2) / heads_;
    // Queries, keys and values, each [n * heads, length, head_width].
    auto qkv = attention_in_(pass, input)
                 .view({n, length, 3, heads_, head_width})
                 .permute({2, 0, 3, 1, 4})
                 .flatten(1, 2)
                 .unbind();
    auto scale = 1 / std::sqrt(static_cast<double>(head_width));
    auto logits = at::baddbmm(mask, qkv[0], qkv[1].transpose(1, 2), 1, scale);
    auto heads = dropout_(pass, logits.softmax(-1))
                   .bmm(qkv[2])
                   .view({n, heads_, length, head_width});
    return attention_out_(pass, heads.transpose(1, 2).flatten(2));
  }

  int64_t heads_;
  dropout dropout_;
  layer_norm attention_norm_;
  linear attention_in_;
  linear attention_out_;
  layer_norm mlp_norm_;
  linear mlp_in_;
  linear mlp_out_;
};

size_t add_embedding(parameter_layout& layout, const std::string& name,
                     int64_t count, int64_t width) {
  return layout.add(name + ".weight", {count, width},
                    parameter_role::embedding);
}

std::vector<transformer_block>
add_transformer_blocks(parameter_layout& layout, const gpt_options& options) {
  std::vector<transformer_block> result;
  for (int64_t i = 0; i < options.layers; ++i)
    result.emplace_back(layout, fmt::format("transformer.h.{}", i), options);
  return result;
}

/// Scales the projections onto the residual stream by 1/sqrt(their number)
/// (Radford et al. 2019, section 2.3).
void set_gpt_initialization(parameter_layout& layout, int64_t layers) {
  auto residual_std
    = gpt_initial_std / std::sqrt(2 * static_cast<double>(layers));
  for (size_t i = 0; i < layout.entries().size(); ++i) {
    const auto& entry = layout.entries()[i];
    if (entry.name.ends_with("c_proj.weight"))
      layout.set_initial_std(i, residual_std);
    else if (is_weight(entry.role))
      layout.set_initial_std(i, gpt_initial_std);
    else if (entry.role == parameter_role::bias)
      layout.set_initial_std(i, 0);
  }
}

int64_t gpt_multiply_adds(const data_shape& data, const gpt_options& options) {
  auto length = data.sample[0];
  // Per token and block: 4 width^2 for the attention's projections and 8
  // width^2 for the perceptron, plus the attention's scores and weighted sum.
  auto projections = 12 * options.width * options.width;
  auto attention = 2 * length * options.width;
  return length
         * (options.layers * (projections + attention)
            + options.width * data.vocabulary);
}

class gpt final : public net {
public:
  /// @param parameters an empty layout to fill
  gpt(const std::shared_ptr<parameter_layout>& parameters,
      const data_shape& data, const gpt_options& options)
    : net(parameters), tokens_(add_embedding(*parameters, "transformer.wte",
                                             data.vocabulary, options.width)),
      positions_(add_embedding(*parameters, "transformer.wpe", data.sample[0],
                               options.width)),
      dropout_(options.dropout),
      blocks_(add_transformer_blocks(*parameters, options)),
      norm_(*parameters, "transformer.ln_f", options.width, options.bias),
      multiply_adds_(gpt_multiply_adds(data, options)) {
    parameters->add_alias("lm_head.weight", tokens_);
    set_gpt_initialization(*parameters, options.layers);
  }

  at::Tensor forward(const forward_pass& pass,
                     const at::Tensor& input) const override {
    constexpr auto infinity = std::numeric_limits<double>::infinity();
    auto length = input.size(1);
    const auto& tokens = pass.parameters[tokens_];
    auto positions = pass.parameters[positions_].narrow(0, 0, length);
    auto stream = dropout_(pass, at::embedding(tokens, input).add(positions));
    // Negative infinity above the diagonal hides later tokens from the softmax.
    auto causal_mask
      = at::full({length, length}, -infinity, stream.options()).triu(1);
    for (const auto& block : blocks_)
      stream = block(pass, stream, causal_mask);
    // The output layer shares its weight with the token embedding.
    return at::linear(norm_(pass, stream), tokens);
  }

  int64_t multiply_adds() const override { return multiply_adds_; }

private:
  size_t tokens_;
  size_t positions_;
  dropout dropout_;
  std::vector<transformer_block> blocks_;
  layer_norm norm_;
  int64_t multiply_adds_;
};

} // namespace

void gpt_options::describe(option_visitor& visitor) {
  visitor.integer("layers", layers, {.min = 1, .max = 1024},
                  "number of transformer blocks");
  visitor.integer("heads", heads, at_least(1), "attention heads per block");
  visitor.integer("width", width, {.min = 1, .max = 32768},
                  "embedding dimension, a multiple of heads");
  visitor.real("dropout", dropout, between_open(0, 1),
               "dropout probability of embeddings, attention weights and "
               "residual branches");
  visitor.boolean("bias", bias,
                  "use biases in linear and normalization layers");
}

std::shared_ptr<const net> make_gpt(const data_shape& data,
                                    const gpt_options& options) {
  if (data.vocabulary == 0)
    throw input_error(
      "model 'gpt' requires token sequences; set data.name = \"text\"");
  if (options.width % options.heads != 0)
    throw input_error(
      fmt::format("model.width: {} is not a multiple of model.heads ({})",
                  options.width, options.heads));
  return std::make_shared<gpt>(std::make_shared<parameter_layout>(), data,
                               options);
}

} // namespace caps
