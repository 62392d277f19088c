# Provides dependencies from conda-forge: either all of them, plus the two
# libraries that conda-forge lacks, or only the tools and the Python that are too
# old in Debian. Sourced by bootstrap, whose functions and variables it uses.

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
  cmake -B build -G Ninja -DCMAKE_POLICY_VERSION_MINIMUM=3.5 \
    -DCMAKE_BUILD_TYPE=Release -DCMAKE_CXX_FLAGS_RELEASE="-DNDEBUG $2" \
    -DCMAKE_CXX_FLAGS="-std=c++11 -w -include cstdint -include limits" \
    -DCMAKE_CXX_COMPILER_LAUNCHER=ccache -DCMAKE_INSTALL_PREFIX="$1" \
    -DCMAKE_INSTALL_LIBDIR=lib -DCMAKE_UNITY_BUILD=ON -DCMAKE_UNITY_BUILD_BATCH_SIZE=0 \
    -DCAF_NO_{EXAMPLES,OPENCL,OPENSSL,PYTHON,TOOLS,UNIT_TESTS}=ON \
    && ninja -C build install && cp LICENSE "$1/share/licenses/caf"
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

# link_python_package(prefix): like an editable installation of the Python package.
link_python_package() {
  local site
  site=$("$1/bin/python3" -I -c 'import site; print(site.getsitepackages()[0])')
  [[ -s $site/caps_runtime.pth ]] || echo "$root/runtime/python" >"$site/caps_runtime.pth"
}

# use_conda(prefix [further or replaced package specifications]): creates and
# activates the environment for a build.
use_conda() {
  refuse_spaces "$1"
  setup_script conda_environment "$1" --add "${@:2}"
  activate_conda "$1"
  build_from_archive libcsv "$1"
  build_from_archive caf "$1" -O2
  link_python_package "$1"
}

# use_conda_cuda(prefix): the same with a CUDA build of PyTorch, the older GCC
# and Python that it requires, and the toolkit that its CMake package looks for.
use_conda_cuda() {
  local cuda=12.9
  # Hide the toolkits of loaded modules.
  unset CUDACXX CUDAHOSTCXX CUDAToolkit_ROOT CUDA_BIN_PATH CUDA_HOME CUDA_PATH CUDA_ROOT MKLROOT
  # A login node has no driver whose version the solver could detect.
  CONDA_OVERRIDE_CUDA=$cuda use_conda "$1" 'pytorch=2.10.0=cuda129_mkl*' \
    'libblas=3.11.0=*mkl' gxx_impl_linux-64=14.4 python=3.13 \
    cuda-{libraries-dev,nvcc,nvtx-dev,version}=$cuda
}

# has_version(oldest command [arguments]): tests the first version that it prints.
has_version() {
  local found
  found=$("${@:2}" 2>/dev/null | grep -Eo '[0-9]+([.][0-9]+)*' | sed -n 1p) \
    && printf '%s\n' "$1" "$found" | sort --check=quiet --version-sort
}

# provide_tool(package programs...): installs a package of environment.yml, and
# links its programs into build/tools. Each package has an environment of its
# own, which is not on PATH, so that CMake does not find libraries there.
provide_tool() {
  local prefix=$release/conda-${1%%_*} program
  setup_script conda_environment "$prefix" --only "$1"
  mkdir -p "$release/tools"
  PATH=$release/tools:$PATH
  for program in "${@:2}"; do
    ln -sfn "$prefix/bin/$program" "$release/tools/$program"
  done
}

# Installs conda-forge's GCC as build/tools/c++, for a build on Debian's libraries.
provide_compiler() {
  refuse_spaces "$release"
  provide_tool gxx_impl_linux-64
  # Debian's libraries need Debian's glibc, and not the compiler's own.
  local script
  script=$(printf '#!/usr/bin/env bash\nexec %q --sysroot=/ "$@"' \
    "$release/conda-gxx/bin/x86_64-conda-linux-gnu-g++")
  # ccache would take a rewritten file for another compiler.
  [[ $(cat "$release/tools/c++" 2>/dev/null) == "$script" ]] \
    || install /dev/stdin "$release/tools/c++" <<<"$script"
}

# Provides the compiler and CMake, unless those of the caller are new enough.
provide_build_tools() {
  local own_path=$PATH
  [[ ${CXX:-} ]] || has_version 16 c++ -dumpfullversion || provide_compiler
  PATH=$own_path has_version 4.4 cmake --version || provide_tool cmake cmake ctest
}

# Provides Python for a build on Debian's libraries. PyPI's PyTorch would bring
# several gigabytes of CUDA.
provide_python() {
  setup_script conda_environment "$release/conda" --only cloudpickle jinja2 libblas \
    matplotlib-base networkx numpy optuna pandas pillow pip psutil pytest python pytorch safetensors
  link_python_package "$release/conda"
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
