#!/bin/sh
# Runs the Catch2 cases that have a tag; those that are also tagged [long] only
# if CAPS_LONG_TESTS is set:
#
#   run_cases.sh PROGRAM TAG [arguments of Catch2]
program=$1 cases="[$2]"
shift 2
[ -n "${CAPS_LONG_TESTS:-}" ] || cases="$cases~[long]"
exec "$program" "$cases" "$@"
