// The settings for differential privacy, from the table [privacy].

#include "runtime/scenario/privacy_options.hpp"

namespace caps {

void privacy_options::describe(option_visitor& visitor) {
  visitor.choice(
    "level", level, {"none", "sample", "client"},
    "what is protected; sample: each training sample, by DP-SGD at every node; "
    "client: all data of each client, by DP-FedAvg");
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
               "the delta for which epsilon is computed. It should be below 1 "
               "/ N, where N is the number of protected samples or clients");
  visitor.choice("accountant", accountant, {"rdp", "pld"},
                 "how the package dp-accounting computes epsilon; rdp: with "
                 "Renyi DP; pld: with privacy loss distributions, which give a "
                 "tighter bound but take longer");
  visitor.real("clip_norm", clip_norm, between(1e-30, 1e30),
               "limit on the L2 norm of a sample's gradient or a client's "
               "update. With clip_quantile, this is the initial limit");
  visitor.choice("noise_at", noise_at, {"server", "clients"},
                 "where updates are clipped and noised if level is client. "
                 "Noise at the clients also protects against the server, but "
                 "the total noise is far larger");
  visitor.real("clip_quantile", clip_quantile, between_open(0, 1),
               "adapt the clipping norm to this quantile of the updates' norms "
               "(Andrew et al. 2021); 0: keep it fixed");
  visitor.real("clip_lr", clip_lr, between(0, 10),
               "learning rate of the adaptive clipping norm");
  visitor.real("clip_count_noise", clip_count_noise, between(0, 1e9),
               "with clip_quantile, the standard deviation of the noise on the "
               "count of unclipped updates; 0: clients_per_round / 20 at the "
               "server, but at least the noise multiplier");
  visitor.text(
    "ledger", ledger,
    "name of the ledger, the file in which nodes count their noised steps on "
    "the real clock. Runs with the same name share a budget: epsilon and its "
    "limit cover all of them; empty: start a new ledger");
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
