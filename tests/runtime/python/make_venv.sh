#!/usr/bin/env bash
# Creates a virtual environment, unless it is up to date:
#
#   make_venv.sh PYTHON FOLDER REQUIREMENTS [--system-site-packages] [arguments of pip]
set -euo pipefail

python=$1 folder=$2 requirements=$3
shift 3
venv_options=(--clear)
if [[ ${1:-} == --system-site-packages ]]; then
  venv_options+=("$1")
  shift
fi

stamp=$(printf '%s\n' "$python" "$folder" && "$python" --version && cat "$requirements")
[[ -f $folder/stamp && $(<"$folder/stamp") == "$stamp" ]] && exit
"$python" -m venv "${venv_options[@]}" "$folder"
"$folder/bin/python" -m pip install --quiet --requirement "$requirements" "$@"
printf '%s\n' "$stamp" >"$folder/stamp"
