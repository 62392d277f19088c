# Implements `bootstrap wheel`: packs the program, its conda-forge libraries and
# the Python package into dist/*.whl. Sourced by bootstrap, whose functions and
# variables it uses.

# pyproject.toml refers to this directory.
stage=$release/wheel

build_wheel() {
  needs_python=1
  locked prepare_release
  [[ $python == "$release"/conda/* ]] || die "the wheel contains the LibTorch of build/conda;" \
    "unset CAPS_PYTHON, and delete $release/chosen_python"
  locked build_program "$release"
  local tools=$release/venv-wheel
  bash "$root/tests/runtime/python/make_venv.sh" "$python" \
    "$tools" "$root/cmake/wheel_requirements.txt" >&2
  export PATH=$tools/bin:$PATH

  say "building the wheel"
  rm -rf "$stage"
  # scikit-build-core does not run CMake itself: it would either compile
  # everything again or change the cache of the release build.
  cmake --install "$release" --component runtime --strip \
    --prefix "$stage/install" >/dev/null
  python -B "$root/cmake/wheel_libraries.py" "$release" "$stage"
  cp "$root/runtime/reporting/viewer/ui/page/licenses.txt" "$stage/licenses/viewer.txt"
  rm -f "$root"/dist/caps_runtime-*.whl
  CAPS_BUNDLE_PROGRAM=1 pip wheel --quiet --no-deps --no-build-isolation \
    --wheel-dir "$root/dist" "$root"
  rm -rf "$stage"
  ls "$root"/dist/caps_runtime-*.whl
}
