# Implements `bootstrap sanitize`: runs all tests under ASan and UBSan, the
# concurrent tests under TSan, and all fuzzers. Sourced by bootstrap, whose
# functions and variables it uses.

# Clang for the fuzzers, and LLVM for the symbolizer.
sanitizer_packages=(clang llvm)

# Tests to run under ThreadSanitizer. The model tests are single-threaded.
thread_tests='^(actors|cluster|messages|plugins|replay|runtime)\.'
thread_targets=(caps_runtime_program
  tests/{actors,cluster,messages,plugins,runtime}/all)
# Excluded: the out-of-tree plugin build and a plugin that crashes on purpose.
thread_tests_not='^plugins\.(out_of_tree|conformance)$'

# Builds CAF with ThreadSanitizer into the directory $1. An uninstrumented CAF
# hides its synchronization, so every message would be reported as a race.
build_thread_caf() {
  local prefix=$1 work=$1.work
  [[ -e $prefix/built ]] && return
  rm -rf "$work" "$prefix"
  mkdir -p "$work/apt/lists/partial" "$work/apt/cache"
  say "building CAF with ThreadSanitizer (first run only; takes several minutes)"
  local version
  version=$(dpkg-query --show --showformat '${source:Version}' libcaf-dev)
  # Use private package lists, since few systems enable deb-src.
  if [[ -e /etc/apt/sources.list.d/debian.sources ]]; then
    sed 's/^Types:.*/Types: deb-src/' /etc/apt/sources.list.d/debian.sources \
      >"$work/apt/all.sources"
  else
    sed -n 's/^deb /deb-src /p' /etc/apt/sources.list >"$work/apt/all.list"
  fi
  local apt=(apt-get -o "Dir::State::lists=$work/apt/lists"
    -o "Dir::Cache=$work/apt/cache" -o APT::Sandbox::User=root
    -o Dir::Etc::sourcelist=/dev/null -o "Dir::Etc::sourceparts=$work/apt")
  (
    cd "$work"
    "${apt[@]}" update
    "${apt[@]}" source --download-only --tar-only "actor-framework=$version"
    tar -xf actor-framework_*.orig.tar.*
    cmake -S actor-framework-*/ -B build -G Ninja \
      -DCMAKE_BUILD_TYPE=RelWithDebInfo -DCMAKE_CXX_STANDARD=17 \
      -DCMAKE_CXX_FLAGS="-fsanitize=thread -O1 -g1 -w -include limits" \
      -DCMAKE_CXX_COMPILER_LAUNCHER=ccache -DCMAKE_INSTALL_PREFIX="$prefix" \
      -DCAF_NO_EXAMPLES=ON -DCAF_NO_UNIT_TESTS=ON -DCAF_NO_TOOLS=ON \
      -DCAF_NO_OPENCL=ON -DCAF_NO_PYTHON=ON
    ninja -C build install
  ) >"$work/log" 2>&1 || {
    tail -n 20 "$work/log" >&2
    die "cannot build CAF; see above and $work/log"
  }
  touch "$prefix/built"
  rm -rf "$work"
}

# Leak detection is off because LibTorch and CAF do not free their globals.
sanitizer_settings() {
  export OMP_NUM_THREADS=1 OPENBLAS_NUM_THREADS=1 CAPS_LONG_TESTS=1
  export ASAN_OPTIONS=detect_leaks=0
  export UBSAN_OPTIONS=print_stacktrace=1:halt_on_error=1
  export TSAN_OPTIONS="suppressions=$root/tests/thread_sanitizer.supp"
  TSAN_OPTIONS+=:ignore_noninstrumented_modules=1:halt_on_error=1:exitcode=66
}

sanitize_address() {
  configure asan "$root/build-asan"
  build "$root/build-asan" all fuzzers
  ctest --test-dir "$root/build-asan" --output-on-failure \
    --parallel "$(cores)" "$@"
}

sanitize_thread() {
  local caf=$root/build-tsan/caf
  build_thread_caf "$caf"
  configure tsan "$root/build-tsan" "-DCMAKE_PREFIX_PATH=$caf"
  build "$root/build-tsan" "${thread_targets[@]}"
  ctest --test-dir "$root/build-tsan" --output-on-failure \
    --parallel "$(cores)" --tests-regex "$thread_tests" \
    --exclude-regex "$thread_tests_not" "$@"
}

# Runs each fuzzer for $1 seconds. Failing inputs go to build-fuzz/found; inputs
# that add coverage are kept in build-fuzz/inputs for the next run.
sanitize_fuzz() {
  local seconds=${1:-60} folder=$root/build-fuzz
  [[ $seconds =~ ^[0-9]+$ ]] \
    || die "expected a number of seconds per fuzzer, found '$seconds'"
  configure fuzz "$folder"
  build "$folder" fuzzers
  local source name program failed=()
  for source in "$root"/tests/fuzz/*_fuzzer.cpp; do
    name=$(basename "$source" _fuzzer.cpp)
    program=$folder/tests/fuzz_$name
    mkdir -p "$folder/inputs/$name" "$folder/found"
    say "fuzzing $name for $seconds s"
    "$program" -max_total_time="$seconds" -timeout=30 -rss_limit_mb=4000 \
      -max_len=16384 -print_final_stats=1 -verbosity=0 \
      -artifact_prefix="$folder/found/$name-" \
      "$folder/inputs/$name" "$root/tests/fuzz/corpus/$name" >&2 \
      || failed+=("$name")
  done
  ((${#failed[@]} == 0)) || die "fuzzers failed: ${failed[*]};" \
    "the inputs are in $folder/found"
}

# sanitize([address | thread | fuzz] [arguments]).
sanitize() {
  packages+=("${sanitizer_packages[@]}" "${test_packages[@]}")
  install_packages
  sanitizer_settings
  local which=${1:-all}
  shift || true
  case $which in
    address | thread | fuzz) "sanitize_$which" "$@" ;;
    all) sanitize_address && sanitize_thread && sanitize_fuzz ;;
    *) die "expected address, thread or fuzz, found '$which'" ;;
  esac
}
