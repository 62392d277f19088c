#!/usr/bin/env bash
# Checks that the embedded viewer is up to date, then runs its tests:
#
#   page_test.sh PROGRAM FOLDER [SCRIPT [ARGUMENTS]]
#
# PROGRAM is caps_runtime, FOLDER a directory for npm packages, screenshots and
# recordings. SCRIPT runs in place of page_test.mjs, whose argument is a pattern
# that selects tests by name. Exit code 77: a tool is missing, and all checks
# that could run have passed.
set -euo pipefail

here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
ui=$(readlink -f "$here/../../../../runtime/reporting/viewer/ui")
program=$(readlink -f "$1")
mkdir -p "$2"
folder=$(readlink -f "$2")
shift 2
script=${1:-page_test.mjs}
shift || true

skip() {
  echo "web.page: $*" | tee -a "${CAPS_SKIPPED_TESTS:-/dev/null}"
  exit 77
}

for tool in node npm; do
  command -v "$tool" >/dev/null || skip "$tool is missing; ./bootstrap test --full installs it"
done

cp "$ui"/{package.json,package-lock.json,tsconfig.json,build.mjs} "$folder/"
rm -rf "$folder/src" "$folder/built"
cp -r "$ui/src" "$folder/"
cd "$folder"
if ! cmp -s package-lock.json installed.json; then
  timeout 120 npm ci --ignore-scripts --no-audit --no-fund >npm.log 2>&1 \
    || skip "npm cannot install the viewer's packages (see $folder/npm.log)"
  cp package-lock.json installed.json
fi
node_modules/.bin/tsc --noEmit
node build.mjs built
if ! diff -r built "$ui/page" >/dev/null; then
  echo "runtime/reporting/viewer/ui/page is out of date: run 'npm ci && npm run" \
    "build' in runtime/reporting/viewer/ui"
  exit 1
fi
echo "the embedded viewer is up to date"

# The scripts reuse recordings, which must be those of this program.
if ! sha256sum --check --status program.sha256 2>/dev/null <"$program"; then
  rm -rf runs
  sha256sum <"$program" >program.sha256
fi

cp "$here"/*.mjs .
node axes_test.mjs

chromium=$(command -v chromium || command -v chromium-browser) \
  || skip "Chromium is missing (Debian: chromium)"
exec timeout --kill-after=10 2400 node "$script" "$program" "$chromium" \
  "$(readlink -f "$here/../../../..")" "$@"
