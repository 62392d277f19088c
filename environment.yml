# The conda-forge environment that ./bootstrap creates in build/conda.
# cmake/conda.sh adds CAF and libcsv. Beside Debian's libraries, it installs only
# Python with its packages, and the tools that are missing or too old.
channels:
  - conda-forge
  - nodefaults
dependencies:
  # Tools. The sysroot is the oldest glibc that the program runs on.
  - binutils=2.46
  - ccache=4.14
  - cmake=4.4
  - gxx
  - gxx_impl_linux-64=16.2
  - make=4.4
  - ninja=1.13
  - sysroot_linux-64=2.28
  # PyTorch with LibTorch, on OpenBLAS.
  - libblas=3.11.0=*openblas
  - pytorch=2.10.0=cpu_generic*
  # C++ libraries; bootstrap says what they are for.
  - cli11=2.7
  - fmt=12.1
  - jemalloc=5.3
  - libboost-headers=1.91
  - libcurl=8.21.0=hcf29cc6_1 # without ICU, which would add 15 MB to the wheel
  - libedit=3.1
  - libprotobuf=6.33
  - minizip=4.2
  - nlohmann_json=3.12
  - openssl=3
  - prometheus-cpp=1.3
  - spdlog=1.17
  - sqlite=3.53.4=hbc0de68_0 # without ICU
  - sqlitecpp=3.3
  - tomlplusplus=3.3
  - xxhash=0.8
  - zlib=1.3
  - zstd=1.5
  # The dependencies of the Python package.
  - cloudpickle=3.1
  - jinja2=3.1
  - matplotlib-base=3.11
  - numpy=2.5
  - optuna=4.8
  - pandas=3.0
  - pip=26
  - python=3.14 # as in .python-version; PyTorch has no build for 3.15 here yet
  - safetensors=0.7
  # Tests, benchmarks and the manual.
  - benchmark=1.9
  - catch2=2.13
  - curl=8
  - doxygen=1.18
  - etcd=3.4
  - networkx=3.7
  - nodejs=26
  - pillow=12.3
  - psutil=7.2
  - pytest=9.1
