#!/usr/bin/env bash
# record.sh PROGRAM [NAME]: runs the scenarios in project/ with the program of a
# release, and saves that project with its runs as schema-N.tar.xz, or with only
# those of one scenario as NAME-N.tar.xz. Each scenario runs twice: to its end in
# runs/NAME, and up to a SIGTERM in runs/NAME-stopped. Set CAPS_PYTHON to an
# interpreter that the release supports.
set -euo pipefail

program=$(readlink -f "${1:?usage: record.sh PROGRAM [NAME]}")
here=$(dirname "$(readlink -f "$0")")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cp -r "$here/project" "$scratch"
cd "$scratch/project"
export PYTHONDONTWRITEBYTECODE=1

train() {
  exec "$program" --scenario "$1.toml" --out "runs/$2" --threads 1 --quiet --force
}

# Sends SIGTERM after the first snapshots. Fails if the run has ended by then.
train_until_stopped() {
  rm -rf "runs/$1-stopped"
  train "$1" "$1-stopped" &
  local run=$! status=0
  until grep -qsE "finished (step 32|round 12)" "runs/$1-stopped/log.txt"; do
    kill -0 "$run" || return 1
  done
  kill -TERM "$run"
  wait "$run" || status=$?
  ((status == 130))
}

(train federated federated)
schema=$(grep -oP '"schema":\K\d+' runs/federated/outline.json)
archive=$here/${2:-schema}-$schema.tar.xz
if [[ -e $archive ]]; then
  echo "$archive exists, and users have such runs too" >&2
  exit 1
fi
[[ ! -e intervals-$schema.toml ]] || cp "intervals-$schema.toml" intervals.toml

rm -r runs
for name in ${2:-peers allreduce local_updates server federated task}; do
  (train "$name" "$name")
  for attempt in {1..20} last; do
    [[ $attempt != last ]] || exit 1
    train_until_stopped "$name" && break
  done
done
if (($# == 1)); then
  "$program" fork runs/peers/run.caps --at 200 --set link.bandwidth=1Mbit/s --out runs/fork --quiet
  # Study files had another form in schema 9.
  ((schema == 9)) || "$program" study study.toml --out runs/study
fi

rm -f runs/study/*.{html,pdf,png,svg}
tar --sort=name --owner=0 --group=0 --numeric-owner -cJf "$archive" -C .. project
echo "wrote $archive"
