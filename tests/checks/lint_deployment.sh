#!/usr/bin/env bash
# Lints the Dockerfile and the workflow. Its argument is a directory for the tools.
set -euo pipefail

here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
source "$here/../../bootstrap"
tools=$(readlink -m "$1")
setup_script conda_environment "$tools" "python=$(<"$root/.python-version")" actionlint=1.7.12 shellcheck=0.11
activate_conda "$tools"
bash "$root/tests/runtime/python/make_venv.sh" python3 "$tools/venv" "$here/requirements.txt"
"$tools/venv/bin/hadolint" "$root/Dockerfile"
actionlint "$root"/.github/workflows/*.yml
