# The compiler and the C++ libraries, which ./bootstrap installs in
# build/toolchain. conda.sh adds CAF, jemalloc and libcsv. LibTorch is not among
# them: it comes from the PyTorch of an interpreter.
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
  - patchelf=0.19
  - sysroot_linux-64=2.28
  # Command-line parsing, logging and formatting.
  - cli11=2.7
  - fmt=12.1
  - spdlog=1.17
  # Header libraries.
  - libboost-headers=1.91
  # Dataset downloads, custom datasets, and TLS.
  - libcurl=8.21.0=hcf29cc6_1 # without ICU, which would add 15 MB to the wheel
  - minizip=4.2
  - openssl=3
  # Scenarios, checksums, compressed datasets and reports.
  - libutf8proc=2.11
  - nlohmann_json=3.12
  - tomlplusplus=3.3
  - xxhash=0.8
  - zlib=1.3
  # Recordings, and line editing in the replay debugger.
  - libedit=3.1
  - sqlite=3.53.4=hbc0de68_0 # without ICU
  - sqlitecpp=3.3
  - zstd=1.5
  # Live metrics.
  - prometheus-cpp=1.3
  # Tests and benchmarks.
  - benchmark=1.9
  - catch2=2.13
  - curl=8
  - etcd=3.4
