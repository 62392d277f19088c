#!/usr/bin/env bash
# Runs a multi-process scenario and kills a random node process every
# GAP seconds.
#
#   tests/bench/process_chaos.sh GAP OUT PROGRAM --scenario FILE --processes N ...
#
# Writes results to the new directory OUT. RANDOM_SEED selects the victims.
# Prints the number of kills and a summary of the run.
set -euo pipefail

(($# >= 4)) || {
  sed -n '2,9s/^# \{0,1\}//p' "$0" >&2
  exit 2
}
gap=$1 out=$2
shift 2
RANDOM=${RANDOM_SEED:-1}

"$@" --quiet --set membership.elastic=true --out "$out" &
head=$!
until grep -qs 'all nodes start' "$out/log.txt"; do
  kill -0 "$head"
  sleep 0.1
done

kills=0
while sleep "$gap" && mapfile -t all < <(pgrep -P "$head" caps_runtime) && ((${#all[@]})); do
  kill -9 "${all[RANDOM % ${#all[@]}]}" 2> /dev/null && kills=$((kills + 1))
done
wait "$head" || true

echo "$kills processes killed"
grep -E '"(exit_code|steps|wall_seconds|mean_test_acc)"' "$out/summary.json"
