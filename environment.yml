# The conda-forge environment that ./bootstrap creates in build/conda where it
# does not use Debian's packages. cmake/conda.sh adds CAF and libcsv.
channels:
  - conda-forge
  - nodefaults
dependencies:
  # Tools. The sysroot is the oldest glibc that the program runs on.
  - binutils=2.46
  - ccache=4.14
  - cmake=4.4
  - gxx=14.4
  - make=4.4
  - ninja=1.13
  - sysroot_linux-64=2.28
  # PyTorch with LibTorch, on OpenBLAS.
  - libblas=3.11.0=*openblas
  - pytorch=2.13.0=cpu_generic*
  # C++ libraries; bootstrap says what they are for.
  - cli11=2.7
  - fmt=12.1
  - jemalloc=5.3
  - libboost-headers=1.91
  - libcurl=8.21.0=hcf29cc6_1 # without ICU, which would add 15 MB to the wheel
  - libedit=3.1
  - libprotobuf=7.35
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
  - python=3.12
  - safetensors=0.8
  # Tests, benchmarks and the manual.
  - benchmark=1.9
  - catch2=2.13
  - curl=8
  - doxygen=1.18
  - etcd=3.4
  - networkx=3.7
  - nodejs=24
  - pillow=12.3
  - psutil=7.2
  - pytest=9.1
