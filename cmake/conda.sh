# Provides dependencies from conda-forge: the toolchain with the C++ libraries,
# of which it builds three from source, and a Python with PyTorch.
# Sourced by bootstrap, whose functions and variables it uses.

# setup_script(name [arguments]): runs cmake/name.py. RHEL 8 may have only the
# interpreter of its own tools.
setup_script() {
  local python
  for python in python3 /usr/bin/python3 /usr/libexec/platform-python; do
    if "$python" -E -c 'import sys; sys.exit(sys.version_info < (3, 6))' 2>/dev/null; then
      "$python" -E -B "$root/cmake/$1.py" "${@:2}" || exit
      return
    fi
  done
  die "found no Python 3.6 or later; install it, or load its module"
}

# activate_conda(prefix): also hides other environments and loaded modules.
activate_conda() {
  unset AR AS CFLAGS CMAKE_ARGS CMAKE_INCLUDE_PATH CMAKE_LIBRARY_PATH \
    CMAKE_TOOLCHAIN_FILE COMPILER_PATH CONDA_BUILD_SYSROOT CPATH \
    CPLUS_INCLUDE_PATH CPPFLAGS CXXFLAGS C_INCLUDE_PATH GCC_EXEC_PREFIX LD \
    LDFLAGS LD_RUN_PATH LIBRARY_PATH PKG_CONFIG_PATH PYTHONHOME PYTHONPATH
  export PATH=$1/bin:$PATH CONDA_PREFIX=$1 CMAKE_PREFIX_PATH=$1 \
    CC=$1/bin/gcc CXX=$1/bin/g++ PYTHONNOUSERSITE=1
}

# build_from_archive(name prefix [arguments]): runs install_name(prefix
# [arguments]) in the unpacked release, unless that has been done.
build_from_archive() {
  local name=$1 prefix=$2 archive recipe
  shift
  local work=$prefix/src/$name stamp=$prefix/$name.stamp
  recipe=$(declare -f "install_$name" | tr -d '[:space:]')$*
  [[ -f $stamp && $(<"$stamp") == "$recipe" ]] && return
  archive=$(setup_script release_archives "$name" "$release/archives") || exit
  say "building $name"
  rm -rf "$work" "$stamp"
  mkdir -p "$work" "$prefix/share/licenses/$name"
  if ! (cd "$work" && cmake -E tar xf "$archive" && cd ./*/ && "install_$name" "$@") \
    >"$work/log" 2>&1; then
    tail -n 20 "$work/log" >&2
    die "cannot build $name; see above and $work/log"
  fi
  rm -rf "$work"
  printf '%s\n' "$recipe" >"$stamp"
}

# install_caf(prefix compiler-flags). CAF relies on headers that older standard
# libraries included indirectly.
install_caf() {
  # A unity build is several times faster, but these files have clashing names.
  local alone="PROPERTY SKIP_UNITY_BUILD_INCLUSION ON"
  sed -i "1i set_property(SOURCE src/detail/ripemd_160.cpp $alone)" libcaf_core/CMakeLists.txt
  sed -i "1i set_property(SOURCE src/io/network/native_socket.cpp $alone)" libcaf_io/CMakeLists.txt
  # This library carries only control messages, so it need not be fast.
  echo "target_compile_options(libcaf_io_shared PRIVATE -Og)" >>libcaf_io/CMakeLists.txt
  cmake -B build -G Ninja -DCMAKE_POLICY_VERSION_MINIMUM=3.5 \
    -DCMAKE_BUILD_TYPE=Release -DCMAKE_CXX_FLAGS_RELEASE="-DNDEBUG $2" \
    -DCMAKE_CXX_FLAGS="-std=c++11 -w -include cstdint -include limits" \
    -DCMAKE_CXX_COMPILER_LAUNCHER=ccache -DCMAKE_INSTALL_PREFIX="$1" \
    -DCMAKE_INSTALL_LIBDIR=lib -DCMAKE_UNITY_BUILD=ON -DCMAKE_UNITY_BUILD_BATCH_SIZE=0 \
    -DCAF_NO_{EXAMPLES,OPENCL,OPENSSL,PYTHON,TOOLS,UNIT_TESTS}=ON \
    && ninja -C build install && cp LICENSE "$1/share/licenses/caf"
}

# conda-forge's jemalloc finds its thread-local state through the loader. That
# of glibc 2.39 calls `free` there after CUDA is loaded, and never returns.
install_jemalloc() {
  sed -i 's/std::__throw_bad_alloc()/throw std::bad_alloc()/' src/jemalloc_cpp.cpp
  # Only a static library needs this header, for which make compiles everything twice.
  local prefixes=include/jemalloc/internal/private_namespace.h
  ./configure --prefix="$1" --enable-initial-exec-tls --disable-stats && touch $prefixes \
    && make -j2 --old-file=$prefixes CC_MM= EXTRA_CFLAGS=-g0 EXTRA_CXXFLAGS=-g0 \
      install_lib_shared install_include \
    && cp COPYING "$1/share/licenses/jemalloc"
}

install_libcsv() {
  "$CC" -O2 -fPIC -shared -Wl,-soname,libcsv.so.3 -o "$1/lib/libcsv.so.3" libcsv.c \
    && ln -sf libcsv.so.3 "$1/lib/libcsv.so" && cp csv.h "$1/include" \
    && cp COPYING.LESSER "$1/share/licenses/libcsv"
}

refuse_spaces() {
  local path
  path=$(readlink -m "$1")
  [[ $path != *[[:space:]]* ]] \
    || die "conda-forge's compiler cannot work in '$path'; move the clone to a path without spaces"
}

# use_toolchain([command]): creates and activates the toolchain, and runs the
# command during its slowest steps. Users put build/tools on their PATH.
use_toolchain() {
  local prefix=$release/toolchain
  refuse_spaces "$prefix"
  setup_script conda_environment "$prefix" --file "$root/cmake/toolchain.yml"
  activate_conda "$prefix"
  # None of these fills two cores. Unlike background jobs, a pipeline ends at Ctrl-C.
  build_from_archive caf "$prefix" -O2 >&2 | build_from_archive jemalloc "$prefix" >&2 \
    | build_from_archive libcsv "$prefix" >&2 | "${@:-true}" >&2 || exit
  [[ -L $release/tools ]] || { rm -rf "$release/tools" && ln -s toolchain/bin "$release/tools"; }
}

# Provides the default Python, and links the Python package into it, like an
# editable installation.
provide_python() {
  local site
  setup_script conda_environment "$release/conda" --file "$root/environment.yml"
  site=$("$release/conda/bin/python3" -I -c 'import site; print(site.getsitepackages()[0])')
  [[ -s $site/caps_runtime.pth ]] || echo "$root/runtime/python" >"$site/caps_runtime.pth"
}

# Provides Node.js for the viewer, unless that of the caller is new enough.
provide_node() {
  [[ $(node --version 2>/dev/null) =~ ^v([0-9]+) ]] && ((BASH_REMATCH[1] >= 26)) && return
  setup_script conda_environment "$release/conda-nodejs" nodejs=26
  ln -sf "$release"/conda-nodejs/bin/{node,npm,npx} "$release/tools"
}

# Downloads the dataset of the examples, unless it is installed.
provide_fashion_mnist() {
  local data=${CAPS_DATA_DIR:-${XDG_CACHE_HOME:-${HOME:-}/.cache}/caps/datasets} folder
  for folder in /usr/share/datasets/fashion-mnist "$data"/{fashion_mnist,fashion-mnist,FashionMNIST}{,/raw}; do
    [[ -e $folder/train-images-idx3-ubyte.gz || -e $folder/train-images-idx3-ubyte ]] && return
  done
  say "downloading Fashion-MNIST"
  local download=("$release/caps_runtime" download fashion_mnist) problem archive
  problem=$("${download[@]}" 2>&1) && return
  folder=$(mktemp -d)
  archive=$(setup_script release_archives fashion_mnist "$folder" 2>/dev/null) \
    && (cd "$folder" && cmake -E tar xf "$archive") \
    && "${download[@]}" --mirror "file://$(echo "$folder"/*/data/fashion)" >&2 \
    || say "continuing without Fashion-MNIST: ${problem#*error: }"
  rm -rf "$folder"
}
