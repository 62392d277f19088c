#!/usr/bin/env bash
# Runs the protocols of the published programs and papers on the virtual clock while
# nodes come and go at random: RUNS schedules of faults in all, on rings, exponential
# and random graphs.
#
#   tests/bench/schedule_chaos.sh RUNS PROGRAM [options of `chaos`]
#
# Prints a line for each protocol and graph, and the sums; exit code 1 if one broke a
# rule of `caps_runtime chaos`.
set -euo pipefail

(($# >= 2)) || {
  sed -n '2,9s/^# \{0,1\}//p' "$0" >&2
  exit 2
}
runs=$1 program=$2
shift 2

peers=(dsgd gossip_sgd pdmm_sgd admm_sgd pdmm_isvr admm_isvr c_admm push_sum choco_sgd
  d_squared gradient_tracking)
cases=()
for graph in ring exponential random_regular; do
  cases+=("${peers[@]/%/ --set topology.kind=$graph}")
done
cases+=(sync_sgd async_sgd)
each=$(((runs + ${#cases[@]} - 1) / ${#cases[@]}))

seed=1 broken=0 began=$SECONDS
for x in "${cases[@]}"; do
  read -ra words <<< "$x"
  said=$("$program" chaos "scenarios/${words[0]}.toml" "${words[@]:1}" \
    --first-seed "$seed" --runs "$each" "$@") || broken=$((broken + 1))
  echo "$x: $said"
  seed=$((seed + each))
done
echo "$((seed - 1)) schedules in $((SECONDS - began)) s, $broken of ${#cases[@]} cases broken"
((broken == 0))
