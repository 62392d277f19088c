# Implements `bootstrap sanitize`: runs the full tier under ASan and UBSan,
# all concurrent ones under TSan, and all fuzzers. Sourced by bootstrap, whose
# functions and variables it uses.

# Clang and libFuzzer for the fuzzers, and LLVM for the symbolizer. The presets
# name the same version.
sanitizer_packages=(clang-22 libclang-rt-22-dev llvm-22)

# Tests to run under ThreadSanitizer. Most model tests are single-threaded.
thread_tests='^(actors|cluster|messages|plugins|replay|runtime|web)\.'
thread_tests+='|^engine\.real_compute$'
thread_tests+='|^models\.(evaluation|plane_losses|thread_stream)$'
# Python tasks and protocols whose executors serve several threads.
thread_tests+='|^python\.(local_steps|protocols)$'
thread_targets=(caps_runtime_program forking tests_{models,replay,web}
  tests/{actors,cluster,messages,plugins,runtime}/all)
# Excluded: the out-of-tree plugin build and a plugin that crashes on purpose.
thread_tests_not='^plugins\.(out_of_tree|conformance)$'

# Leak detection is off because LibTorch and CAF do not free their globals.
sanitizer_settings() {
  export OMP_NUM_THREADS=1 OPENBLAS_NUM_THREADS=1
  export ASAN_OPTIONS=detect_leaks=0
  export UBSAN_OPTIONS=print_stacktrace=1:halt_on_error=1
  export TSAN_OPTIONS="suppressions=$root/tests/thread_sanitizer.supp"
  TSAN_OPTIONS+=:ignore_noninstrumented_modules=1:halt_on_error=1:exitcode=66
  # A deposed head exits at once, without joining its threads. Elsewhere, the
  # destructor of std::thread catches a missing join.
  TSAN_OPTIONS+=:report_thread_leaks=0
}

# run_tests(folder [ctest arguments]): CAPS_LONG_TESTS=1 adds the long tests.
run_tests() {
  local folder=$1
  shift
  [[ ${CAPS_LONG_TESTS:-} ]] || set -- --label-exclude '^long$' "$@"
  ctest --test-dir "$folder" --output-on-failure --parallel "$(cores)" "$@"
}

sanitize_address() {
  configure asan "$root/build-asan"
  build "$root/build-asan" all ${CAPS_LONG_TESTS:+fuzzers}
  run_tests "$root/build-asan" "$@"
}

sanitize_thread() {
  local caf=$root/build-tsan/caf
  # An uninstrumented CAF hides its synchronization, so every message would be
  # reported as a race.
  build_from_archive caf "$caf" "-fsanitize=thread -O2 -g1"
  configure tsan "$root/build-tsan" -DCAF_INCLUDE_DIR="$caf/include" \
    -DCAF_core_LIBRARY="$caf/lib/libcaf_core.so" -DCAF_io_LIBRARY="$caf/lib/libcaf_io.so" \
    -DCMAKE_EXE_LINKER_FLAGS="-Wl,-rpath,$caf/lib"
  build "$root/build-tsan" "${thread_targets[@]}"
  # A run survives the loss of a node process, so a test can pass despite a race.
  local reports=$root/build-tsan/reports status=0
  rm -rf "$reports"
  mkdir "$reports"
  TSAN_OPTIONS+=":log_path='$reports/process'"
  CAPS_LONG_TESTS=1 run_tests "$root/build-tsan" --tests-regex "$thread_tests" \
    --exclude-regex "$thread_tests_not" "$@" || status=$?
  if grep -r '^SUMMARY' "$reports" >&2; then
    die "ThreadSanitizer found errors; the reports are in $reports"
  fi
  return "$status"
}

# Runs each fuzzer for $1 seconds. Failing inputs go to build-fuzz/found; inputs
# that add coverage are kept in build-fuzz/inputs for the next run.
sanitize_fuzz() {
  local seconds=${1:-60} folder=$root/build-fuzz
  [[ $seconds =~ ^[0-9]+$ ]] \
    || die "expected a number of seconds per fuzzer, found '$seconds'"
  # Clang uses the toolchain's standard library and glibc.
  local gcc
  gcc=$(dirname "$(c++ -print-libgcc-file-name)")
  CXXFLAGS="--gcc-install-dir=$gcc --sysroot=$(c++ -print-sysroot)" \
    configure fuzz "$folder" "-DCAPS_TOOLCHAIN=$release/toolchain"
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
  needs_python=1
  provide_dependencies
  sanitizer_settings
  local which=${1:-all}
  shift || true
  case $which in
    address | thread | fuzz) "sanitize_$which" "$@" ;;
    all)
      sanitize_address
      sanitize_thread
      sanitize_fuzz
      ;;
    *) die "expected address, thread or fuzz, found '$which'" ;;
  esac
}
