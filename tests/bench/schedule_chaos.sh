#!/usr/bin/env bash
# Runs chaos tests of the published protocols on the virtual clock: RUNS random
# fault schedules in total, on ring, exponential and random graphs.
#
#   tests/bench/schedule_chaos.sh RUNS PROGRAM [options of `chaos`]
#
# Prints one line per protocol and graph, and the totals. Exits with 1 if an
# invariant of `caps_runtime chaos` was violated.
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

seed=1 failed=0 began=$SECONDS
for x in "${cases[@]}"; do
  read -ra words <<< "$x"
  output=$("$program" chaos "scenarios/${words[0]}.toml" "${words[@]:1}" \
    --first-seed "$seed" --runs "$each" "$@") || failed=$((failed + 1))
  echo "$x: $output"
  seed=$((seed + each))
done
echo "$((seed - 1)) schedules in $((SECONDS - began)) s, $failed of ${#cases[@]} cases failed"
((failed == 0))
