# Implements `bootstrap pack`: puts the program and its GPU checks into
# dist/caps_runtime-torchVERSION.tar.xz, for a machine that has the same release
# of PyTorch, but neither a compiler nor a network. Sourced by bootstrap, whose
# functions and variables it uses.
# shellcheck disable=SC2154

# Relative to the build directory.
packed_binaries=(caps_runtime tests/tests_models tests/tests_device tests/plugins/emulated_device.so)

# pack_build(folder archive): the archive unpacks to a small clone with a build.
pack_build() {
  local stage file toolchain
  stage=$(mktemp -d)
  toolchain=$(readlink -f "$release/toolchain")
  local build=$stage/caps/build
  mkdir -p "$build"/{lib,tests/plugins}
  (cd "$root" && tar --create --exclude __pycache__ --exclude runs cmake/find_torch.py \
    runtime/python scenarios tests/{bench/gpu,device,reference}) | tar --extract -C "$stage/caps"
  ln -s ../runtime/python "$build/python"
  ln -s ../../tests/reference "$build/tests/reference"
  # LibTorch's own dependencies are those of the other machine's PyTorch.
  for file in $(ldd "$1/caps_runtime" | awk '$3 ~ /^\// { print $3 }'); do
    [[ $(readlink -f "$file") != "$toolchain"/* ]] || strip -o "$build/lib/${file##*/}" "$file"
  done
  # conda-forge's SQLiteCpp names SQLite by its absolute path.
  patchelf --replace-needed "$toolchain/lib/libsqlite3.so" libsqlite3.so.0 "$build"/lib/libSQLiteCpp.*
  # tests/device/run links build/torch to that PyTorch's libraries.
  for file in "${packed_binaries[@]}"; do
    local up
    up=\$ORIGIN/$(realpath --relative-to "$(dirname "$build/$file")" "$build")
    strip -o "$build/$file" "$1/$file"
    patchelf --force-rpath --set-rpath "$up/lib:$up/torch" "$build/$file"
  done
  cmake -E chdir "$stage" cmake -E tar cJf "$2" --cmake-tar-compression-level=3 caps
  rm -rf "$stage"
}

build_pack() {
  locked prepare_release
  locked build_program "$release"
  locked build "$release" tests_models tests_device emulated_device
  local torch
  torch=$("$python" "$root/cmake/find_torch.py")
  local archive=$root/dist/caps_runtime-torch${torch%%;*}.tar.xz
  mkdir -p "$root/dist"
  pack_build "$release" "$archive"
  echo "$archive"
}
