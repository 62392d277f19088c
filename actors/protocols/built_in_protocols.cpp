// The table of the built-in protocols, from which a scenario selects by name.

#include "actors/node/protocol.hpp"
#include "actors/protocols/presets/built_in_factories.hpp"

namespace caps {

registry<protocol_factory> built_in_protocols() {
  registry<protocol_factory> result{"protocol"};
  result.add({"dsgd",
              "decentralized SGD: average with all neighbors, and take "
              "a local step (Lian et al. 2017)",
              dsgd});
  result.add({"gossip_sgd",
              "gossip SGD: local update, then pairwise averaging with each "
              "neighbor in turn (Niwa et al. 2020)",
              gossip_sgd});
  result.add({"pdmm_sgd",
              "primal-dual method of multipliers; exchanges dual variables "
              "(Niwa et al. 2020)",
              pdmm_sgd});
  result.add({"admm_sgd",
              "pdmm_sgd with averaged dual variables (Niwa et al. 2020)",
              admm_sgd});
  result.add({"pdmm_isvr",
              "implicit stochastic variance reduction by PDMM (Niwa et al. "
              "2021)",
              pdmm_isvr});
  result.add({"admm_isvr",
              "implicit stochastic variance reduction by ADMM (Niwa et al. "
              "2021)",
              admm_isvr});
  result.add({"c_admm",
              "linearized decentralized consensus ADMM (Ling et al. 2015)",
              c_admm});
  result.add({"push_sum",
              "stochastic gradient push, for directed graphs (Assran et al. "
              "2019)",
              push_sum});
  result.add({"choco_sgd",
              "CHOCO-SGD: gossip with compressed parameter deltas (Koloskova "
              "et al. 2019)",
              choco_sgd});
  result.add({"d_squared",
              "D^2: decentralized SGD with a correction for non-IID data (Tang "
              "et al. 2018)",
              d_squared});
  result.add({"exact_diffusion",
              "exact diffusion: a variant of D^2 for any undirected graph "
              "(Yuan et al. 2019)",
              exact_diffusion});
  result.add({"gradient_tracking",
              "gradient tracking: steps along an estimate of the global mean "
              "gradient (Nedic et al. 2017)",
              gradient_tracking});
  result.add({"allreduce_sgd",
              "synchronous data-parallel SGD with a ring all-reduce, as in "
              "PyTorch DDP (Li et al. 2020)",
              allreduce_sgd});
  result.add({"local_sgd",
              "local SGD: local steps with periodic averaging (Stich 2019); "
              "FedAvg when run with a server (McMahan et al. 2017)",
              local_sgd});
  result.add({"diloco",
              "DiLoCo: local steps, then an outer optimizer step on the mean "
              "pseudo-gradient of the neighbors, or of all nodes with "
              "collective = \"ring\" as in Douillard et al. 2023",
              diloco});
  result.add({"slowmo",
              "SlowMo: local SGD with slow outer momentum (Wang et al. 2020)",
              slowmo});
  result.add({"sparta",
              "SPARTA: averages a random subset of the parameters in each step "
              "(Beton et al. 2025)",
              sparta});
  result.add({"demo",
              "DeMo: all-gathers the largest DCT coefficients of a local "
              "momentum, and steps by their sign (Peng et al. 2024)",
              demo});
  result.add({"sparseloco",
              "SparseLoCo: local steps, then an all-gather of sparse 2-bit "
              "pseudo-gradients with error feedback (Sarfi et al. 2025)",
              sparseloco});
  result.add({"noloco",
              "NoLoCo: local steps, then an outer momentum step with one "
              "random partner (Kolehmainen et al. 2025)",
              noloco});
  result.add({"ad_psgd",
              "AD-PSGD: asynchronous averaging with a random neighbor, "
              "overlapped with computation (Lian et al. 2018)",
              ad_psgd});
  result.add(
    {"sync_sgd",
     "parameter server: synchronous SGD on the mean gradient of all workers",
     sync_sgd});
  result.add(
    {"async_sgd",
     "parameter server: asynchronous SGD, applies each gradient on arrival",
     async_sgd});
  result.add({"ringmaster_asgd",
              "parameter server: asynchronous SGD that discards gradients with "
              "too long a delay (Maranjyan et al. 2025)",
              ringmaster_asgd});
  result.add({"async_diloco",
              "parameter server: asynchronous DiLoCo, applies each "
              "pseudo-gradient on arrival (Liu et al. 2024)",
              async_diloco});
  result.add({"streaming_diloco",
              "DiLoCo that all-reduces one fragment at a "
              "time, overlapped with training (Douillard et al. 2025)",
              streaming_diloco});
  result.add({"easgd",
              "parameter server: elastic averaging between workers and a "
              "center variable (Zhang et al. 2015)",
              easgd});
  result.add({"fedavg",
              "federated averaging with client sampling (McMahan et al. 2017) "
              "and a server optimizer (Reddi et al. 2021)",
              fedavg});
  result.add({"fedprox",
              "FedProx: fedavg with a proximal term at the clients (Li et al. "
              "2020)",
              fedprox});
  result.add({"scaffold",
              "SCAFFOLD: fedavg with control variates against client drift "
              "(Karimireddy et al. 2020)",
              scaffold});
  result.add({"fedbuff",
              "FedBuff: asynchronous federated learning with buffered "
              "aggregation (Nguyen et al. 2022)",
              fedbuff});
  result.add({"hierarchical_fedavg",
              "HierFAVG: fedavg within sites, whose models a server averages "
              "less often (Liu et al. 2020)",
              hierarchical_fedavg});
  return result;
}

} // namespace caps
