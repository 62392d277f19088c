# Implements `bootstrap wheel`: packs the release build, the Python package and
# the shared libraries into dist/*.whl. Sourced by bootstrap, whose functions and
# variables it uses.

wheel_packages=(ca-certificates python3-venv)
# pyproject.toml refers to this directory.
stage=$release/wheel

# stub_library(file [functions]): a shared library whose functions return 0.
stub_library() {
  local file=$1 function
  shift
  for function; do
    echo "long $function(void) { return 0; }"
  done | gcc -x c - -shared -nostdlib -fPIC -s -Wl,-soname,"${file##*/}" -o "$file"
}

# linked_libraries(file): prints "soname path" for all of its dependencies.
linked_libraries() {
  ldd "$1" | awk '$2 == "=>" { print $1, $3 }'
}

# symbols(nm option, files): prints the dynamic symbols that the option selects.
symbols() {
  nm --dynamic --just-symbols "$@" | sort -u
}

# Writes stubs for the libraries that the program loads but never needs. With
# their dependencies, they would make up most of the wheel.
stub_unused_libraries() {
  local folder=$1 libraries opencv soname path
  mkdir "$folder"
  # Video and vision libraries that Debian's LibTorch links.
  find "$release/tests" -path '*/empty_libraries/lib*' \
    -regextype egrep ! -regex '.*opencv_(core|imgcodecs|imgproc).*' \
    -exec cp {} "$folder" \;
  # OpenCV's support for geospatial files and OpenGL.
  libraries=$(linked_libraries "$release/caps_runtime")
  mapfile -t opencv < <(awk '/^libopencv_(core|imgcodecs)/ { print $2 }' <<<"$libraries")
  while read -r soname path; do
    [[ $soname == libgdal.* || $soname == libGLX.* ]] || continue
    # shellcheck disable=SC2046
    stub_library "$folder/$soname" $(comm -12 <(symbols --defined-only "$path") \
      <(symbols --undefined-only "${opencv[@]}"))
  done <<<"$libraries"
}

# add_plugin_aliases(folder of the bundled libraries). auditwheel renames the
# libraries, so a plugin would load second copies. With empty libraries under
# the original names, it resolves its symbols against the program's copies.
add_plugin_aliases() {
  local soname
  for soname in $(linked_libraries "$release/caps_runtime" \
    | grep -oE '^lib(c10|caf_core|fmt|torch)\S*'); do
    stub_library "$1/$soname"
  done
}

# add_licenses(dist-info folder): copies the licenses of the bundled Debian
# packages, and of the development packages for the code compiled from them.
add_licenses() {
  local folder=$1/licenses package
  mkdir -p "$folder"
  cp -rL /usr/share/common-licenses "$folder"
  cp "$root/runtime/reporting/viewer/ui/page/licenses.txt" "$folder/viewer.txt"
  for package in $(grep -oP 'pkg:deb/\w+/\K[^@]+' "$1"/sboms/*.json | sed 's/%2B/+/g') \
    $(printf '%s\n' "${packages[@]}" | grep -e '-dev$'); do
    [[ $package == libtorch-dev ]] && has_own_torch && continue
    cp "/usr/share/doc/$package/copyright" "$folder/$package.txt" \
      || die "cannot find the license of $package; reinstall it with its documentation"
  done
}

build_wheel() {
  packages+=("${wheel_packages[@]}")
  install_packages
  configure release "$release"
  build "$release" caps_runtime_program
  local tools=$release/venv-wheel
  bash "$root/tests/runtime/python/make_venv.sh" /usr/bin/python3 "$tools" \
    "$root/cmake/wheel_requirements.txt"
  export PATH=$tools/bin:$PATH

  say "building the wheel"
  rm -rf "$stage"
  # scikit-build-core does not run CMake itself: it would either compile
  # everything again or change the cache of the release build.
  cmake --install "$release" --component runtime --strip \
    --prefix "$stage/install" >/dev/null
  CAPS_BUNDLE_PROGRAM=1 pip wheel --quiet --no-deps --no-build-isolation \
    --wheel-dir "$stage/plain" "$root"

  stub_unused_libraries "$stage/stubs"
  # Bundle OpenBLAS, whichever BLAS the system's alternatives select.
  local openblas
  openblas=/usr/lib/$(gcc -print-multiarch)/openblas-pthread
  AUDITWHEEL_LD_LIBRARY_PATH=$stage/stubs:$openblas auditwheel repair \
    --zip-compression-level 0 --wheel-dir "$stage/repaired" "$stage"/plain/*.whl \
    2>"$stage/auditwheel.log" || die "auditwheel failed; see $stage/auditwheel.log"

  wheel unpack --dest "$stage/unpacked" "$stage"/repaired/*.whl >/dev/null
  add_plugin_aliases "$stage"/unpacked/*/caps_runtime.libs
  add_licenses "$stage"/unpacked/*/*.dist-info
  mkdir -p "$root/dist"
  rm -f "$root"/dist/caps_runtime-*.whl
  wheel pack --dest-dir "$root/dist" "$stage"/unpacked/* >/dev/null
  rm -rf "$stage"
  ls "$root"/dist/caps_runtime-*.whl
}
