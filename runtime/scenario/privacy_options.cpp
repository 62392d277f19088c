#include "runtime/scenario/privacy_options.hpp"

namespace caps {

void privacy_options::describe(option_visitor& visitor) {
  visitor.choice("level", level, {"none", "sample", "client"},
                 "the protected unit; sample: DP-SGD at every node; client: "
                 "DP-FedAvg");
  visitor.real("noise_multiplier", noise_multiplier, between(0, 1e6),
               "standard deviation of the noise in multiples of clip_norm; 0: "
               "use target_epsilon");
  visitor.real("target_epsilon", target_epsilon, between(0, 1e3),
               "choose each node's noise multiplier so that the whole run "
               "spends this epsilon, and never more; 0: use noise_multiplier");
  visitor.real("max_epsilon", max_epsilon, between(0, 1e3),
               "with noise_multiplier, stop before a node exceeds this "
               "epsilon; 0: no limit");
  visitor.real("delta", delta, between_open(1e-12, 1),
               "the delta for which epsilon is computed; should be below 1 / "
               "number of protected units");
  visitor.choice("accountant", accountant, {"rdp", "pld"},
                 "of dp-accounting; rdp: Renyi DP; pld: privacy loss "
                 "distributions, which are tighter and slower");
  visitor.real("clip_norm", clip_norm, between(1e-30, 1e30),
               "limit on the L2 norm of a sample's gradient or a client's "
               "update; the initial one with clip_quantile");
  visitor.choice("noise_at", noise_at, {"server", "clients"},
                 "who clips updates and adds noise at the client level; "
                 "clients need not trust the server, but add far more noise");
  visitor.real("clip_quantile", clip_quantile, between_open(0, 1),
               "adapt the clipping norm to this quantile of the updates' norms "
               "(Andrew et al. 2021); 0: keep it fixed");
  visitor.real("clip_lr", clip_lr, between(0, 10),
               "learning rate of the adaptive clipping norm");
  visitor.real("clip_count_noise", clip_count_noise, between(0, 1e9),
               "standard deviation of the noise on the number of unclipped "
               "updates; 0: clients_per_round / 20 at the server, but at least "
               "the noise multiplier");
  visitor.text("ledger", ledger,
               "name under which the nodes count their privacy steps on the "
               "real clock; empty: a new one. Runs with the same name are "
               "composed: epsilon and its limit cover all of them");
  if (!is_enabled())
    for (auto key : {"noise_multiplier", "target_epsilon", "max_epsilon",
                     "delta", "accountant", "clip_norm", "ledger"})
      visitor.mark_conflicting(
        key, "it requires privacy.level = \"sample\" or \"client\"");
  if (level != "client")
    for (auto key : {"noise_at", "clip_quantile"})
      visitor.mark_conflicting(key, "it requires privacy.level = \"client\"");
  if (clip_quantile == 0)
    for (auto key : {"clip_lr", "clip_count_noise"})
      visitor.mark_conflicting(key, "it requires privacy.clip_quantile");
  if (target_epsilon > 0)
    for (auto key : {"noise_multiplier", "max_epsilon"})
      visitor.mark_conflicting(key, "it conflicts with privacy.target_epsilon");
}

} // namespace caps
