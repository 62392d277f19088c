#!/usr/bin/env bash
# Checks that each pattern of short_tier.txt names a ctest entry of the build in
# $1, so that renaming an entry cannot drop it from the tier.
set -euo pipefail

entries=$(find "$1/tests" -name CTestTestfile.cmake -exec \
  sed -n 's/^add_test([^[:alpha:]]*\([[:alnum:]_.]*\).*/\1/p' {} +)
set -o noglob
status=0
for pattern in $(sed 's/#.*//' "$(dirname "$0")/../short_tier.txt"); do
  if ! grep -qx "${pattern//\*/.*}" <<<"$entries"; then
    echo "tests/short_tier.txt: no entry matches $pattern"
    status=1
  fi
done
exit "$status"
