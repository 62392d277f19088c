#!/usr/bin/env bash
# Runs a multi-process scenario and kills a random process (worker, head or
# standby) every GAP seconds.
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

log_count() { grep -c "$1" "$out/log.txt" 2> /dev/null || true; }

# Matches the head by --out and the other processes by --scenario.
processes() { pgrep -f -- "(--out $out\$|--scenario $out/scenario.toml)" || true; }

"$@" --quiet --set membership.standby=true --out "$out" &
disown
until [[ $(log_count 'stands by') -gt 0 ]]; do sleep 0.1; done

kills=0
while sleep "$gap"; [[ $(log_count 'the run ends') -eq 0 ]]; do
  mapfile -t all < <(processes)
  ((${#all[@]} > 0)) || break
  kill -9 "${all[RANDOM % ${#all[@]}]}" 2> /dev/null && kills=$((kills + 1))
done
while [[ -n $(processes) ]]; do sleep 0.2; done

echo "$kills processes killed, the head failed over $(log_count 'has taken over as head') times"
grep -E '"(exit_code|steps|wall_seconds|mean_test_acc)"' "$out/summary.json"
