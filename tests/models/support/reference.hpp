#pragma once

// Loads golden trajectories of the update rules and reproduces them without
// actors. The files (tests/reference and CAPS_REFERENCE_DIR) were computed in
// double precision with the published programs or from the papers.
//
// Initialization. Node i starts from x0[i]. Before the first exchange with
// neighbor j, r_ij (the parameters of j) and ADMM's running mean of the duals
// are copies of x0[i], and z_ij (the dual of j) is zero. The initial outgoing
// message is also x0[i] with a zero dual.
//
// Step k = 0, 1, ... has two phases.
//
// 1. Local update. Each node computes the gradient A^T (A w - b) and applies
// the rule once, using the latest values of all neighbors in list order,
// however stale. It then replaces its outgoing message for each neighbor:
//
//    dsgd         w = SGD(w, g), then the mean of w and all r_ij; sends w
//    gossip_sgd   w = SGD(w, g), then for each j in order w = (w + r_ij)/2;
//                 sends j the w right after averaging with j
//    pdmm, admm   (sgd and isvr) one formula; sends z_ij - 2 a_ij w, and w
//                 for the proximal term. ADMM sets mean = (mean + z_ij)/2
//                 in every step, even without a new dual
//    c_admm       one formula; sends w
//
// Momentum persists across steps and is not averaged.
//
// 2. Exchanges. An exchange between i and j delivers both outgoing messages,
// replacing the values received earlier. Exchanges follow all local updates of
// the step, so their order does not matter.
// - Files with `initiates` and `round` (D-SGD, ISVR): each [i, j, c] starts an
//   exchange when k mod round == c. An edge with two initiators exchanges twice
//   per round. K of the ISVR rules is `round`.
// - Files with `interval` (gossip, PDMM-SGD, ADMM-SGD): every `interval` steps
//   (first when k + 1 == interval), each node starts an exchange with its next
//   neighbor, round-robin. Exchanges started by other nodes do not advance its
//   position.
//
// Files with `local_steps` have no pairwise exchanges. All nodes step with the
// optimizer `inner` (default: sgd) and average with the weights `mixing` at the
// end of each round; see make_papers.py, which generates them.
//
// trajectory[k][i] is w of node i after k steps; trajectory[0] is x0.

#include "models/tensor/parameter_layout.hpp"

#include <array>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace caps::test {

using vector = std::vector<double>;

/// Hyperparameters of all rules. Each file sets only the relevant ones.
struct hyper_parameters {
  double learning_rate = 0;
  double momentum = 0;
  double dampening = 0;
  double weight_decay = 0;
  bool nesterov = false;
  double mu = 0;
  double eta = 0;
  double rho = 0;
  double piw = 0;
  bool use_gcoef = false;
  double trust = 0;
  double beta1 = 0;
  double beta2 = 0;
  double eps = 0;
  bool amsgrad = false;
  /// Local steps H per round, if applicable.
  int64_t local_steps = 0;
  std::string inner = "sgd";
  std::string outer;
  double outer_lr = 0;
  double outer_momentum = 0;
  bool outer_nesterov = false;
  double outer_beta1 = 0;
  double outer_beta2 = 0;
  double outer_eps = 0;
  int64_t outer_delay = 1;
  double outer_activation = 0;
  double slow_lr = 0;
  double slow_momentum = 0;
  double share = 0;
  double step_size = 0;
  double moving_rate = 0;
  int64_t fragments = 1;
  int64_t overlap = 0;
  double mix = 0;
};

/// The losses |A x - b|^2 / 2 of one node.
struct least_squares {
  std::vector<vector> a;
  vector b;
};

/// The contents of one golden file.
struct reference {
  std::string name;
  /// May include a suffix, as in "pdmm_isvr_round8".
  std::string protocol;
  std::shared_ptr<const parameter_layout> layout;
  size_t nodes = 1;
  std::vector<std::vector<int64_t>> neighbors;
  /// Averaging weights: "uniform" or "metropolis_hastings".
  std::string mixing = "uniform";
  /// Steps of a round; 0 in files with an interval.
  int64_t round = 0;
  std::vector<std::array<int64_t, 3>> initiates;
  /// 0 in files with a round.
  int64_t interval = 0;
  hyper_parameters hyper;
  std::vector<least_squares> losses;
  std::vector<vector> start;
  /// [step][node].
  std::vector<std::vector<vector>> trajectory;
  /// Server parameters, if any, after each round (with fragments: after each
  /// step).
  std::vector<vector> center;

  /// Whether the protocol's name is `rule`, suffixes aside.
  bool runs(const std::string& rule) const {
    return protocol.starts_with(rule);
  }
};

/// The path of tests/reference.
std::filesystem::path reference_folder();

/// Reads a golden file.
/// @throws std::runtime_error if it is missing or malformed
reference read_reference(const std::filesystem::path& file);

/// The files of tests/reference and of CAPS_REFERENCE_DIR, in order.
std::vector<std::filesystem::path> reference_files();

/// The file of tests/reference with that name.
reference built_in_reference(const std::string& name);

/// Runs the schedule above with the update rules under test, and calls
/// `after_step(k, w)` for k = 0 (the initial weights) to `steps`.
/// @throws std::runtime_error if the protocol is unknown
void simulate(
  const reference& ref, int64_t steps,
  const std::function<void(int64_t, const std::vector<vector>&)>& after_step);

/// The point where sum_i weights[i] grad_i = 0, by Gaussian elimination.
vector minimizer(const reference& ref, const vector& weights);

} // namespace caps::test
