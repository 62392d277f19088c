# Implements `bootstrap tidy`: runs clang-tidy on the given sources (default:
# messages and actors) and the project headers that they include. Sourced by
# bootstrap, whose functions and variables it uses.

# clang-tidy runs as part of a Clang build, which makes it incremental.
tidy_packages=(clang-22 clang-tidy-22)

# tidy([directories and sources, relative to the repository root]).
tidy() {
  packages+=("${tidy_packages[@]}")
  provide_dependencies
  (($#)) || set -- messages actors
  local folder=$root/build-tidy
  # Start over if the configuration has changed.
  [[ $folder/build.ninja -nt $root/.clang-tidy ]] || rm -rf "$folder"
  configure_with_clang tidy "$folder"
  local object source name objects=()
  while read -r object; do
    source=${object/CMakeFiles\/*.dir\//}
    for name in "$@"; do
      if [[ $source == "${name%/}"[/.]* ]]; then
        objects+=("$object")
        break
      fi
    done
  done < <(ninja -C "$folder" -t targets all | sed -n 's/\.o: .*/.o/p')
  ((${#objects[@]})) || die "no sources in $*"
  say "sources to check: ${#objects[@]} (each takes up to a minute)"
  local log=$folder/tidy.log findings
  if ninja -C "$folder" -k 0 "${objects[@]}" >"$log" 2>&1; then
    say "clang-tidy found no issues"
    return
  fi
  findings=$(sed -nE 's/,-warnings-as-errors\]$/]/
    s/: (fatal )?error: /: /p' "$log" | sort -u)
  [[ $findings ]] || die "clang-tidy failed to run; see $log"
  printf '%s\n' "${findings//"$root/"/}" >&2
  die "clang-tidy findings: $(wc -l <<<"$findings"); see $log"
}
