// A multi-layer perceptron on the flattened sample with ReLU between its
// layers, which are named fc1, fc2, ..., and bn1, bn2, ... between them.

#include "models/nets/mlp.hpp"

#include "models/nets/loss.hpp"
#include "models/nets/net_builder.hpp"

#include <fmt/format.h>

namespace caps {

void mlp_options::describe(option_visitor& visitor) {
  visitor.integers("hidden", hidden, at_least(1),
                   "number of units in each hidden layer, from first to last");
  visitor.real("dropout", dropout, between_open(0, 1),
               "dropout probability after each hidden layer");
  visitor.boolean("batch_norm", batch_norm,
                  "batch normalization before each ReLU (Ioffe and Szegedy "
                  "2015)");
  if (hidden.empty())
    for (auto name : {"dropout", "batch_norm"})
      visitor.mark_ineffective(name, "there are no hidden layers");
}

std::shared_ptr<const net> make_mlp(const data_shape& data,
                                    const mlp_options& options) {
  net_builder builder{"mlp", data, /*supports_regression=*/true};
  builder.flatten();
  auto number = 1;
  for (auto units : options.hidden) {
    builder.linear(fmt::format("fc{}", number), units);
    if (options.batch_norm)
      builder.batch_norm(fmt::format("bn{}", number));
    builder.relu().dropout(options.dropout);
    ++number;
  }
  auto regression = data.classes == 0;
  builder.linear(fmt::format("fc{}", number), regression ? 1 : data.classes);
  if (regression)
    return with_loss(builder.squeeze().finish(), {.kind = "mse"}, data);
  return builder.finish();
}

} // namespace caps
