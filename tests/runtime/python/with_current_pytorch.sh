#!/usr/bin/env bash
# Runs the Python and PyTorch of environment.yml, which it installs in FOLDER:
#
#   with_current_pytorch.sh SYSTEM_PYTHON FOLDER [arguments of Python]
#
# Exit code 77: they cannot be downloaded. Any other problem is a failure.
set -euo pipefail

root=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../../..
python=$1 folder=$2
shift 2
limit=15m
unavailable='cannot download|Download error|Failed to download|Transfer finalized'
unavailable+='|Subdir .* not loaded|needs Linux on x86_64'

skip() {
  echo "python.current_pytorch, python.types: no PyTorch from conda-forge: $*" \
    | tee -a "${CAPS_SKIPPED_TESTS:-/dev/null}"
  exit 77
}

# timeout starts a process group, which Ctrl-C does not reach.
timeout --kill-after=10 "$limit" "$python" -B "$root/cmake/conda_environment.py" "$folder" \
  --only cloudpickle libblas numpy psutil pytest python pytorch safetensors &>"$folder.log" &
trap 'kill $!; exit 130' HUP INT TERM
wait $! || {
  code=$?
  cat "$folder.log"
  ((code != 124)) || skip "the download did not finish in $limit"
  reason=$(grep -E -m1 "$unavailable" "$folder.log") && skip "$reason"
  exit 1
}

export CAPS_PYTHON=$folder/bin/python PYTHONNOUSERSITE=1
"$CAPS_PYTHON" -c 'from importlib.metadata import version; print("PyTorch", version("torch"))'
PYTHONPATH=$root/runtime/python exec "$CAPS_PYTHON" "$@"
