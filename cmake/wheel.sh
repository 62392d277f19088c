# Implements `bootstrap wheel`, which packs the program, its conda-forge libraries
# and the Python package into dist/*.whl, and the compilation for pip_backend.py.
# Sourced by bootstrap, whose functions and variables it uses.

# pyproject.toml refers to this directory.
stage=$release/wheel

# stage_wheel(folder): collects the program of that build and its libraries, and
# sets `torch` to its release of PyTorch.
stage_wheel() {
  say "collecting the program and its libraries"
  rm -rf "$stage"
  cmake --install "$1" --component runtime --strip --prefix "$stage/install" >/dev/null
  "$python" -B "$root/cmake/wheel_libraries.py" "$1" "$release/toolchain" "$stage"
  cp "$root/runtime/reporting/viewer/ui/page/licenses.txt" "$stage/licenses/viewer.txt"
  local share=$stage/install/share/caps
  torch=$("$python" "$root/cmake/find_torch.py")
  torch=${torch%%;*}
  echo "$torch" >"$share/torch_release"
  # With these, caps_cmake installs the toolchain for plugins.
  (cd "$root" && cp --parents bootstrap \
    cmake/{conda.sh,conda_environment.py,release_archives.py,toolchain.yml} "$share")
}

# pip must neither ask for a password nor change the system, and a warning in the
# headers of a new PyTorch must not stop it.
stage_wheel_for_pip() {
  install_packages() { :; }
  export CCACHE_DIR=${CCACHE_DIR:-$release/ccache}
  locked prepare_release -DCAPS_TESTS=OFF -DCAPS_BENCH=OFF -DCAPS_WERROR=OFF
  locked build_program "$release"
  stage_wheel "$release"
}

# build_wheel([release of PyTorch]): by default, packs the program of build/.
build_wheel() {
  [[ $# -eq 0 || ($# -eq 1 && $1 =~ ^[0-9]+\.[0-9]+\.[0-9]+$) ]] \
    || die "expected a release of PyTorch, such as 2.11.0, found '$*'"
  local tools=$release/venv-wheel torch=${1:-}
  if [[ $torch ]]; then
    needs_python=1
    locked provide_dependencies
    python=$release/conda/bin/python3
  else
    locked prepare_release
    locked build_program "$release"
    stage_wheel "$release"
    export CAPS_WHEEL_TORCH=$torch
  fi
  bash "$root/tests/runtime/python/make_venv.sh" "$python" \
    "$tools" "$root/cmake/wheel_requirements.txt" >&2
  # Compiling needs none of PyTorch's dependencies, such as CUDA.
  (($# == 0)) || "$tools/bin/pip" install --quiet --no-deps "torch==$torch" >&2 \
    || die "cannot install PyTorch $torch; see pip's messages above"
  say "building the wheel"
  rm -f "$root"/dist/caps_runtime-*"+torch$torch"-*.whl
  "$tools/bin/pip" wheel --verbose --no-deps --no-build-isolation \
    --wheel-dir "$root/dist" "$root" >&2
  rm -rf "$stage"
  ls "$root"/dist/caps_runtime-*"+torch$torch"-*.whl
}
