#!/usr/bin/env bash
# Runs a scenario over several processes and kills one of them every GAP seconds,
# whichever it is: one with nodes, the head, or who stands by.
#
#   tests/bench/process_chaos.sh GAP OUT PROGRAM --scenario FILE --processes N ...
#
# The results are in the new folder OUT. RANDOM_SEED chooses the victims. Prints how
# many were killed, and what the run came to.
set -euo pipefail

(($# >= 4)) || {
  sed -n '2,9s/^# \{0,1\}//p' "$0" >&2
  exit 2
}
gap=$1 out=$2
shift 2
RANDOM=${RANDOM_SEED:-1}

said() { grep -c "$1" "$out/log.txt" 2> /dev/null || true; }

# The head has the folder on its command line, the others the scenario in it.
processes() { pgrep -f -- "(--out $out\$|--scenario $out/scenario.toml)" || true; }

"$@" --quiet --set membership.standby=true --out "$out" &
disown
until [[ $(said 'stands by') -gt 0 ]]; do sleep 0.1; done

kills=0
while sleep "$gap"; [[ $(said 'the run ends') -eq 0 ]]; do
  mapfile -t all < <(processes)
  ((${#all[@]} > 0)) || break
  kill -9 "${all[RANDOM % ${#all[@]}]}" 2> /dev/null && kills=$((kills + 1))
done
while [[ -n $(processes) ]]; do sleep 0.2; done

echo "$kills killed, another head took over $(said 'has taken over as head') times"
grep -E '"(exit_code|steps|wall_seconds|mean_test_acc)"' "$out/summary.json"
