#include "actors/protocols/local_update/local_sgd.hpp"

#include "actors/protocols/local_update/local_rounds.hpp"
#include "models/optim/sgd.hpp"

namespace caps {

namespace {

class local_sgd_factory final : public local_rounds_factory {
private:
  std::unique_ptr<round_rule> make_rule(node_context&) const override {
    return std::make_unique<round_rule>();
  }

  /// SGD with learning rate 1 yields the mean of the workers' parameters.
  std::unique_ptr<optimizer>
  make_outer(std::shared_ptr<const parameter_layout> layout,
             at::TensorOptions) const override {
    return std::make_unique<sgd>(sgd_options{.learning_rate = 1}, *layout);
  }

  std::string_view name() const override { return "local_sgd"; }
};

} // namespace

std::unique_ptr<protocol_factory> local_sgd() {
  return std::make_unique<local_sgd_factory>();
}

} // namespace caps
