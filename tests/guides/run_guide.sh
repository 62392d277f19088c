#!/usr/bin/env bash
# Runs all commands of a guide, in order and compares their output with the
# output shown in the guide:
#
#   tests/guides/run_guide.sh GUIDE PROGRAM [PART]
#
# PROGRAM is build/caps_runtime of a build. The commands run in a scratch folder
# with the entries of the tree (CAPS_GUIDE_TREE, by default this one), PROGRAM's
# folder as build/ and an empty home. They find the downloaded datasets, and
# python3 is CAPS_PYTHON if that is set. If PROGRAM is CAPS_TEST_EXECUTABLE, as
# under ctest, build/caps_runtime is the faster CAPS_RUNTIME.
#
# The language tag of a code block determines how it is treated:
#
#   sh       bash commands, which must all succeed; a `text` block
#            after it is their expected output
#   console  commands after "$ ", each followed by its output; lines after
#            the prompt of `replay` ("start> " or "#12 3ms> ") are its input
#   text     the expected output of the preceding sh block
#   others   are not run (toml, yaml, json, csv, cmake, cpp, python, latex, mermaid; bash for
#            scripts that run on other machines)
#
# Links must resolve. See compare_output.awk for how output is compared.
# Directives precede a block, each on its own line:
#
#   <!-- guide: tolerance 0.05 -->   relative tolerance of decimals (default 0.02)
#   <!-- guide: figures vary -->     numbers are not compared
#   <!-- guide: fails with 2 -->     the expected exit code
#   <!-- guide: file NAME -->        the block is written to this file first
#   <!-- guide: part of FILE -->     all lines of the block are in this file, in
#                                    this order
#   <!-- guide: needs PROGRAM -->    skipped if this program or file is missing
#   <!-- guide: not compared: REASON -->
#   <!-- guide: not run here: REASON -->
#       skipped, but its scenarios must pass `check`; with data.path=DIR they
#       only have to exist
#   <!-- guide: long -->
#       run only if CAPS_LONG_TESTS is set
#   <!-- guide: instead: COMMAND -->
#       run this command in place of a skipped block
#   <!-- guide: part NAME -->
#       the block is run only if NAME is given as PART, and then only such blocks
set -euo pipefail
export LC_ALL=C
unset CAPS_NO_WRAP # a guide shows what its readers see

here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
tree=$(readlink -f "${CAPS_GUIDE_TREE:-$here/../..}")

die() {
  printf '%s\n' "$*" >&2
  exit 1
}

(($# == 2 || $# == 3)) || die "usage: run_guide.sh GUIDE PROGRAM [PART]"
guide=$(readlink -f "$1")
program=$(readlink -f "$2")
part=${3:-}
[[ -f $guide ]] || die "guide not found: $1"
[[ -x $program && ${program##*/} == caps_runtime ]] \
  || die "$2 is not a caps_runtime executable"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
scratch=$work/scratch
shown=$work/shown
printed=$work/printed
mkdir -p "$scratch" "$work/home"
for entry in "$tree"/*; do
  case ${entry##*/} in
    build* | runs) ;;
    *) ln -s "$entry" "$scratch/" ;;
  esac
done
mkdir "$scratch/build"
ln -s "$(dirname "$program")"/* "$scratch/build"
if [[ $program -ef ${CAPS_TEST_EXECUTABLE:-} ]]; then
  ln -sf "$CAPS_RUNTIME" "$scratch/build/caps_runtime"
fi
cd "$scratch"
export CAPS_DATA_DIR=${CAPS_DATA_DIR:-${XDG_CACHE_HOME:-${HOME:-}/.cache}/caps/datasets}
export HOME=$work/home
if [[ -n ${CAPS_PYTHON:-} ]]; then
  mkdir "$work/bin"
  printf '#!/usr/bin/env bash\nexec %q "$@"\n' "$(command -v "$CAPS_PYTHON")" >"$work/bin/python3"
  chmod +x "$work/bin/python3"
  PATH=$work/bin:$PATH
fi

failures=0
ran=0
compared=0
skipped=0

note() {
  printf '%s:%s: %s\n' "${guide#"$tree"/}" "$at" "$*"
}

problem() {
  note "$@"
  failures=$((failures + 1))
}

has() {
  command -v "$1" >/dev/null || [[ -e $1 ]]
}

# Resets the directives. `tolerance` and `vary` can also precede an output
# block.
forget_directives() {
  tolerance=0.02
  vary=0
  code=0
  file=
  excerpt=
  needs=
  not_compared=
  not_run=
  instead=
  in_part=
}

read_directive() {
  local text=$1
  case $text in
    'tolerance '*) tolerance=${text#* } ;;
    'figures vary') vary=1 ;;
    'fails with '*) code=${text#fails with } ;;
    'file '*) file=${text#* } ;;
    'part of '*) excerpt=${text#part of } ;;
    'part '*) in_part=${text#* } ;;
    'needs '*) needs=${text#* } ;;
    'not compared: '*) not_compared=${text#*: } ;;
    'not run here: '*) not_run=${text#*: } ;;
    'long')
      [[ -n ${CAPS_LONG_TESTS:-} ]] || not_run='long test (set CAPS_LONG_TESTS=1)'
      ;;
    'instead: '*) instead=${text#*: } ;;
    *) problem "unknown directive: $text" ;;
  esac
}

# Runs script $1 with standard input from $2, in the working directory left by
# the block's previous command. Saves its output and checks its exit code.
run_script() {
  local begin=$SECONDS
  ran=$((ran + 1))
  status=0
  # shellcheck disable=SC2016
  bash -eo pipefail -c 'cd "$1"; source "$2"; pwd >"$3"' guide \
    "$(<"$work/folder")" "$1" "$work/folder" >"$printed" 2>&1 <"$2" \
    || status=$?
  if ((status != code)); then
    problem "exited with $status instead of $code:"
    sed 's/^/    /' "$1"
    echo "  printed:"
    tail -n 30 "$printed" | sed 's/^/    /'
  fi
  ((SECONDS - begin < 5)) || note "took $((SECONDS - begin)) s"
}

compare() {
  local with=$1
  compared=$((compared + 1))
  # The client of the fork server starts the program by its full path.
  sed -i "s|$program |build/caps_runtime |" "$printed"
  awk -f "$here/$with" -v "tolerance=$tolerance" -v "any_figure=$vary" \
    "$shown" "$printed" >"$work/difference" \
    || {
      problem "output differs:"
      cat "$work/difference"
    }
}

# Tests whether the program of a skipped command exists or is a build target.
has_program() {
  case $1 in
    build/caps_runtime | *=*) return 0 ;;
    build/*) grep -RqwF --include=CMakeLists.txt "${1##*/}" tests/ ;;
    */*) [[ -x ${1/#\~/$HOME} ]] ;;
  esac
}

# Checks that the program and scenarios of a skipped command exist and are
# valid.
check_command() {
  local words=() settings=() word previous="" check=(build/caps_runtime check --trust)
  local assignment="words=($1
  )"
  # Only simple commands without variables can be checked.
  (eval "$assignment") 2>/dev/null || return 0
  eval "$assignment"
  ((${#words[@]})) || return 0
  has_program "${words[0]}" || problem "program not found: ${words[0]}"
  [[ ${words[0]} == build/caps_runtime ]] || return 0
  for word in "${words[@]}"; do
    # check refuses a GPU that this machine lacks.
    [[ $previous == --set ]] && settings+=(--set "${word/%.device=cuda/.device=cpu}")
    previous=$word
  done
  [[ " ${settings[*]} " != *" data.path=DIR "* ]] || { check=(test -f) settings=(); }
  for word in "${words[@]}"; do
    case $word in
      *=* | hosts.toml) ;;
      *.study.toml) [[ -f $word ]] || problem "study not found: $word" ;;
      *.toml)
        "${check[@]}" "$word" "${settings[@]}" >"$printed" 2>&1 \
          || problem "check $word: $(tail -n 1 "$printed")"
        ;;
    esac
  done
}

check_commands() {
  local line one command=""
  while IFS= read -r line; do
    if [[ $line == *\\ ]]; then
      command+=${line%\\}
      continue
    fi
    command+=$line
    while IFS= read -r one; do
      check_command "$one"
    done <<<"${command//&&/$'\n'}"
    command=
  done <"$1"
}

# Tests whether the current block should run, given its directives.
is_run() {
  can_compare=0
  [[ $in_part == "$part" ]] || return 1
  if [[ -n $needs ]] && ! has "$needs"; then
    note "not run: requires $needs" | tee -a "${CAPS_SKIPPED_TESTS:-/dev/null}"
    skipped=$((skipped + 1))
    return 1
  fi
  can_compare=1
}

run_sh() {
  is_run || return 0
  bash -n "$block" 2>"$printed" || problem "$(cat "$printed")"
  if grep -qE '\| *(head|grep -q)' "$block"; then
    problem "head and grep -q can kill the writer with SIGPIPE;" \
      "use sed -n instead"
  fi
  if [[ -z $not_run ]]; then
    run_script "$block" /dev/null
    return 0
  fi
  can_compare=0
  skipped=$((skipped + 1))
  note "not run: $not_run"
  check_commands "$block"
  if [[ -n $instead ]]; then
    printf '%s\n' "$instead" >"$work/instead"
    run_script "$work/instead" /dev/null
  fi
}

# Runs one command of a console block with its interactive input.
run_console_command() {
  [[ -s $work/command ]] || return 0
  run_script "$work/command" "$work/typed"
  compare compare_output.awk
}

run_console() {
  local line first=$at
  is_run || return 0
  if [[ -n $not_run ]]; then
    can_compare=0
    skipped=$((skipped + 1))
    note "not run: $not_run"
    return 0
  fi
  local prompt='^(\[[0-9]+\] )?(start|#[0-9]+ [0-9.a-z]+)> (.*)$'
  : >"$work/command"
  local number=$first in_command=0
  while IFS= read -r line; do
    number=$((number + 1))
    if ((in_command)); then
      printf '%s\n' "$line" >>"$work/command"
      [[ $line == *\\ ]] || in_command=0
    elif [[ $line == '$ '* ]]; then
      run_console_command
      at=$number
      printf '%s\n' "${line#\$ }" >"$work/command"
      : >"$work/typed"
      : >"$shown"
      [[ $line == *\\ ]] && in_command=1
    elif [[ ! -s $work/command ]]; then
      problem "no command before: $line"
    elif [[ $line =~ $prompt ]]; then
      printf '%s\n' "${BASH_REMATCH[3]}" >>"$work/typed"
    else
      printf '%s\n' "$line" >>"$shown"
    fi
  done <"$block"
  run_console_command
  at=$first
  can_compare=0
}

check_text() {
  [[ $in_part == "$part" ]] || return 0
  if [[ -n $not_compared ]]; then
    note "not compared: $not_compared"
  elif ((can_compare)); then
    cp "$block" "$shown"
    compare compare_output.awk
    can_compare=0
  elif [[ $last != sh ]]; then
    problem "output block without a preceding command"
  fi
}

# Checks that the block's lines occur in order in the `part of` file.
check_excerpt() {
  [[ -f $excerpt ]] || {
    problem "file not found: $excerpt"
    return 0
  }
  compared=$((compared + 1))
  awk '{ gsub(/[ \t]+/, " "); sub(/ $/, "") }
    $0 == "" { next }
    FILENAME == ARGV[1] { line[++count] = $0; next }
    $0 == line[found + 1] { ++found }
    END {
      if (found < count)
        print line[found + 1]
      exit found < count
    }' "$block" "$excerpt" >"$work/difference" \
    || problem "not in $excerpt: $(cat "$work/difference")"
}

end_block() {
  printf '%s\n' "$scratch" >"$work/folder"
  if [[ -n $file && $in_part == "$part" ]]; then
    mkdir -p "$(dirname "$file")"
    cp "$block" "$file"
  fi
  [[ -z $excerpt ]] || check_excerpt
  case $kind in
    sh) run_sh ;;
    console) run_console ;;
    text) check_text ;;
    toml | yaml | json | csv | cmake | cpp | python | latex | mermaid | bash) ;;
    *) problem "a block needs one of sh, console, text, toml, cmake, cpp," \
      "python, latex, mermaid, json, yaml, csv, bash after its fence, not '$kind'" ;;
  esac
  last=$kind
  forget_directives
}

# Prints the link anchors of a guide's headings.
anchors() {
  sed -n 's/^##* //p' "$1" | tr '[:upper:]' '[:lower:]' \
    | sed 's/[^a-z0-9 _-]//g; s/ /-/g'
}

# Checks that link targets exist, relative to the guide's directory.
check_links() {
  local line link target
  while IFS=: read -r line link; do
    at=$line
    link=${link#](}
    link=${link%)}
    [[ $link == *://* ]] && continue
    target=$guide
    [[ $link == '#'* ]] || target=$(dirname "$guide")/${link%%#*}
    if [[ ! -e $target ]]; then
      problem "broken link: $link"
    elif [[ $link == *#* ]] && ! anchors "$target" | grep -qxF -e "${link#*#}"; then
      problem "${link%%#*} has no heading ${link#*#}"
    fi
  done < <(sed '/^```/,/^```/s/.*//' "$guide" | grep -noE '\]\([^) ]+\)')
}

block=$work/block
last=
can_compare=0
in_block=0
at=0
number=0
forget_directives
directive='^<!-- guide: (.*) -->$'
while IFS= read -r line <&3 || [[ -n $line ]]; do
  number=$((number + 1))
  if ((in_block)); then
    if [[ $line == '```' ]]; then
      in_block=0
      end_block
    else
      printf '%s\n' "$line" >>"$block"
    fi
  else
    at=$number
    if [[ $line == '```'* ]]; then
      kind=${line#'```'}
      in_block=1
      : >"$block"
    elif [[ $line =~ $directive ]]; then
      read_directive "${BASH_REMATCH[1]}"
    elif [[ $line == '<!-- guide'* ]]; then
      problem "a directive must be on its own line: $line"
    elif [[ $line == '    '[^\ ]* ]] && [[ $line == *caps_runtime* ]]; then
      problem "a command outside of a fence: $line"
    fi
  fi
done 3<"$guide"
((in_block == 0)) || problem "unterminated code block"

[[ -n $part ]] || check_links

at=$number
note "$ran blocks and commands run, $compared outputs compared," \
  "$skipped skipped, $failures failed, $SECONDS s"
((failures == 0))
