// The table of the built-in optimizers, from which a scenario selects by name.

#include "models/optim/adam.hpp"
#include "models/optim/delayed_nesterov.hpp"
#include "models/optim/lars.hpp"
#include "models/optim/muon.hpp"
#include "models/optim/optimizer.hpp"
#include "models/optim/sgd.hpp"

namespace caps {

registry<optimizer_factory> built_in_optimizers() {
  registry<optimizer_factory> result{"optimizer"};
  result.add({"sgd",
              "stochastic gradient descent with momentum, as torch.optim.SGD",
              [] { return std::make_unique<sgd_factory>(); }});
  result.add({"adam", "Adam with L2 weight decay, as torch.optim.Adam",
              [] { return std::make_unique<adam_factory>(); }});
  result.add({"adamw", "Adam with decoupled weight decay, as torch.optim.AdamW",
              [] { return std::make_unique<adam_factory>(adamw_defaults); }});
  result.add({"lars",
              "layer-wise adaptive rate scaling for large batches (You et al. "
              "2017)",
              [] { return std::make_unique<lars_factory>(); }});
  result.add({"delayed_nesterov",
              "Nesterov momentum updated every N gradients, for asynchronous "
              "workers (Liu et al. 2024)",
              [] { return std::make_unique<delayed_nesterov_factory>(); }});
  result.add(
    {"muon",
     "orthogonalized momentum for hidden matrices, as torch.optim.Muon, and "
     "AdamW for other parameters (Jordan et al. 2024)",
     [] { return std::make_unique<muon_factory>(); }});
  return result;
}

} // namespace caps
